package io.flotilla.codec;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.config.Limits;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A subscription's request for the executed commands of a group. Between hosts it is a host call. Little endian:
 *
 * <pre>
 * request  i64 groupId, i64 fromIndex, i32 waitMs, i32 maxBytes
 * batch    i64 groupUid, i64 nextIndex, i32 nextBytes, u8 compacted, u8 length, leader's host id, then to the end:
 *          i64 index, i64 term, i64 sessionId (0 for none), i64 sequence, i32 length, command
 * </pre>
 *
 * @param waitMs how long the replica may wait for {@code fromIndex} to be applied
 * @param maxBytes limits the size of the commands, even if the batch is then empty
 */
public record LogFetch(long groupId, long fromIndex, int waitMs, int maxBytes) {
    public static final String SERVICE = "flotilla.log.fetch";
    /** The {@code waitMs} of a local fetch, which waits as long as the replica is active. Invalid between hosts. */
    public static final int NO_TIMEOUT = -1;

    /**
     * The highest {@code nextBytes}. It announces a command that does not fit in a frame. A subscriber then fetches
     * with {@link #LARGE_BYTES}.
     */
    public static final int LARGE_IS_NEXT = 2 << 20;

    /** The highest valid {@code maxBytes}. Any batch fits. */
    public static final int LARGE_BYTES = Limits.MAX_LARGE_MESSAGE_BYTES + 4096;

    /** The highest valid {@code waitMs}. */
    public static final int MAX_WAIT_MS = 60_000;

    private static final int REQUEST_BYTES = 2 * Long.BYTES + 2 * Integer.BYTES;
    private static final int BATCH_HEADER_BYTES = 2 * Long.BYTES + Integer.BYTES + 2;
    private static final int COMMAND_HEADER_BYTES = 4 * Long.BYTES + Integer.BYTES;

    /**
     * The response to a fetch.
     *
     * @param nextIndex the index to fetch next; if {@code compacted}, the first index that the replica can serve
     * @param nextBytes the suggested {@code maxBytes} of the next fetch; 0 if the replica has nothing more to serve
     * @param leaderHost the leader that the replica knows; empty for none
     * @param commands all executed commands in {@code [fromIndex, nextIndex)}, unless {@code compacted}
     */
    public record Batch(
            long groupUid,
            long nextIndex,
            int nextBytes,
            boolean compacted,
            String leaderHost,
            List<LogEntry> commands) {
        public byte[] encode() {
            byte[] leader = leaderHost.getBytes(StandardCharsets.UTF_8);
            int length = BATCH_HEADER_BYTES + leader.length;
            for (LogEntry entry : commands) {
                length += COMMAND_HEADER_BYTES + entry.command().length;
            }
            ByteBuffer out = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
            out.putLong(groupUid).putLong(nextIndex).putInt(nextBytes).put((byte) (compacted ? 1 : 0));
            out.put((byte) leader.length).put(leader);
            for (LogEntry entry : commands) {
                out.putLong(entry.index()).putLong(entry.term());
                out.putLong(entry.sessionId()).putLong(entry.sequence());
                out.putInt(entry.command().length).put(entry.command());
            }
            return out.array();
        }
    }

    public byte[] encode() {
        return wrap(new byte[REQUEST_BYTES])
                .putLong(groupId)
                .putLong(fromIndex)
                .putInt(waitMs)
                .putInt(maxBytes)
                .array();
    }

    /** Decodes a request. Throws {@link FlotillaException.InvalidRequest} if it is malformed. */
    public static LogFetch decode(byte[] bytes) {
        require(bytes.length == REQUEST_BYTES, "request length", bytes.length);
        ByteBuffer in = wrap(bytes);
        LogFetch fetch = new LogFetch(in.getLong(), in.getLong(), in.getInt(), in.getInt());
        require(fetch.fromIndex >= 1, "fromIndex", fetch.fromIndex);
        require(fetch.waitMs >= 0 && fetch.waitMs <= MAX_WAIT_MS, "waitMs", fetch.waitMs);
        require(
                fetch.maxBytes >= 1 && (fetch.maxBytes <= LARGE_IS_NEXT || fetch.maxBytes == LARGE_BYTES),
                "maxBytes",
                fetch.maxBytes);
        return fetch;
    }

    /** Decodes the response to this request. Throws {@link FlotillaException.InvalidRequest} if it is malformed. */
    public Batch decodeBatch(byte[] bytes) {
        require(bytes.length >= BATCH_HEADER_BYTES, "batch length", bytes.length);
        ByteBuffer in = wrap(bytes);
        long groupUid = in.getLong();
        long nextIndex = in.getLong();
        require(nextIndex >= fromIndex, "nextIndex", nextIndex);
        int nextBytes = in.getInt();
        require(nextBytes >= 0 && nextBytes <= LARGE_IS_NEXT, "nextBytes", nextBytes);
        boolean compacted = in.get() != 0;
        String leader = new String(readBytes(in, Byte.toUnsignedInt(in.get())), StandardCharsets.UTF_8);
        List<LogEntry> commands = new ArrayList<>();
        long previous = fromIndex - 1;
        while (in.hasRemaining()) {
            LogEntry entry = readCommand(in);
            require(entry.index() > previous && entry.index() < nextIndex, "index", entry.index());
            previous = entry.index();
            commands.add(entry);
        }
        return new Batch(groupUid, nextIndex, nextBytes, compacted, leader, commands);
    }

    private static LogEntry readCommand(ByteBuffer in) {
        require(in.remaining() >= COMMAND_HEADER_BYTES, "command header length", in.remaining());
        long index = in.getLong();
        long term = in.getLong();
        long sessionId = in.getLong();
        long sequence = in.getLong();
        LogEntry.Type type = sessionId == 0 ? LogEntry.Type.COMMAND : LogEntry.Type.SESSION_COMMAND;
        return new LogEntry(index, term, type, readBytes(in, in.getInt()), sessionId, sequence);
    }

    private static byte[] readBytes(ByteBuffer in, int length) {
        require(length >= 0 && length <= in.remaining(), "field length", length);
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }

    private static ByteBuffer wrap(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private static void require(boolean valid, String field, long value) {
        if (!valid) {
            throw new FlotillaException.InvalidRequest("malformed log fetch: " + field + " cannot be " + value);
        }
    }
}
