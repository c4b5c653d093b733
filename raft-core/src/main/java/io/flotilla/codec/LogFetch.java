package io.flotilla.codec;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.config.Limits;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A subscription's request for the executed commands of a group. Between hosts it is a host call. Little endian:
 *
 * <pre>
 * request  i64 incarnation, i64 history, i64 groupId, i64 fromIndex, i32 waitMs, i32 maxBytes
 * batch    i64 incarnation, i64 history, i64 groupUid, i64 nextIndex, i32 nextBytes, u8 gap,
 *          u8 length, leader's host id, then to the end:
 *          i64 index, i64 term, i64 sessionId (0 for none), i64 sequence, i32 length, command
 * </pre>
 *
 * @param waitMs how long the replica may wait for the next entry to be applied
 * @param maxBytes limits the size of the commands, even if the batch is then empty
 */
public record LogFetch(long groupId, LogPosition from, int waitMs, int maxBytes) {
    /** The name of the host call. */
    public static final String SERVICE = "flotilla.log.follow";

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

    private static final int REQUEST_BYTES = 4 * Long.BYTES + 2 * Integer.BYTES;
    private static final int BATCH_HEADER_BYTES = 4 * Long.BYTES + Integer.BYTES + 2;
    private static final int COMMAND_HEADER_BYTES = 4 * Long.BYTES + Integer.BYTES;

    /** Why a replica cannot continue from the requested position. */
    public enum Gap {
        NONE(0),
        COMPACTED(1),
        /** The replica has another history. */
        REPLACED(2);

        private final byte code;

        Gap(int code) {
            this.code = (byte) code;
        }

        private static Gap of(byte code) {
            require(code >= NONE.code && code <= REPLACED.code, "gap", code);
            return code == NONE.code ? NONE : code == COMPACTED.code ? COMPACTED : REPLACED;
        }
    }

    /**
     * The response to a fetch.
     *
     * @param next the position to fetch next; after a compaction, the first that the replica can serve
     * @param nextBytes the suggested {@code maxBytes} of the next fetch; 0 if the replica has nothing more to serve
     * @param leaderHost the leader that the replica knows; empty for none
     * @param commands all executed commands from the requested position to {@code next}, unless there is a gap
     */
    public record Batch(
            long groupUid, LogPosition next, int nextBytes, Gap gap, String leaderHost, List<LogEntry> commands) {
        /** The error for a gap after {@code from}; null if there is none. */
        public FlotillaException.@Nullable LogCompacted error(long groupId, LogPosition from) {
            return switch (gap) {
                case NONE -> null;
                case COMPACTED -> new FlotillaException.LogCompacted(groupId, from.nextIndex(), next.nextIndex());
                case REPLACED -> new FlotillaException.LogCompacted(groupId, from);
            };
        }
    }

    /** Whether a host call is a fetch, whose answer may be as large as any command. */
    public static boolean isService(String name) {
        return name.equals(SERVICE);
    }

    /** Returns another position in the same history. */
    public static LogPosition withIndex(LogPosition position, long nextIndex) {
        return new LogPosition(nextIndex, position.incarnation(), position.history());
    }

    /** Returns this fetch, with a shorter wait if it exceeds the limit. */
    public LogFetch withWaitOfAtMost(int limitMs) {
        return new LogFetch(groupId, from, Math.min(waitMs, limitMs), maxBytes);
    }

    public byte[] encode() {
        byte[] bytes = new byte[REQUEST_BYTES];
        begin(from, bytes)
                .putLong(groupId)
                .putLong(from.nextIndex())
                .putInt(waitMs)
                .putInt(maxBytes);
        return bytes;
    }

    /** Encodes the response to this request. */
    public byte[] encodeBatch(Batch batch) {
        byte[] leader = batch.leaderHost.getBytes(StandardCharsets.UTF_8);
        int length = BATCH_HEADER_BYTES + leader.length;
        for (LogEntry entry : batch.commands) {
            length += COMMAND_HEADER_BYTES + entry.command().length;
        }
        byte[] bytes = new byte[length];
        ByteBuffer out = begin(batch.next, bytes);
        out.putLong(batch.groupUid)
                .putLong(batch.next.nextIndex())
                .putInt(batch.nextBytes)
                .put(batch.gap.code);
        out.put((byte) leader.length).put(leader);
        for (LogEntry entry : batch.commands) {
            out.putLong(entry.index()).putLong(entry.term());
            out.putLong(entry.sessionId()).putLong(entry.sequence());
            out.putInt(entry.command().length).put(entry.command());
        }
        return bytes;
    }

    /** Decodes a request. Throws {@link FlotillaException.InvalidRequest} if it is malformed. */
    public static LogFetch decode(byte[] bytes) {
        require(bytes.length == REQUEST_BYTES, "request length", bytes.length);
        ByteBuffer in = wrap(bytes);
        LogPosition history = readHistory(in);
        LogFetch fetch = new LogFetch(in.getLong(), withIndex(history, in.getLong()), in.getInt(), in.getInt());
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
        LogPosition history = readHistory(in);
        long groupUid = in.getLong();
        long nextIndex = in.getLong();
        require(nextIndex >= from.nextIndex(), "nextIndex", nextIndex);
        int nextBytes = in.getInt();
        require(nextBytes >= 0 && nextBytes <= LARGE_IS_NEXT, "nextBytes", nextBytes);
        Gap gap = Gap.of(in.get());
        String leader = new String(readBytes(in, Byte.toUnsignedInt(in.get())), StandardCharsets.UTF_8);
        List<LogEntry> commands = new ArrayList<>();
        long previous = from.nextIndex() - 1;
        while (in.hasRemaining()) {
            LogEntry entry = readCommand(in, history);
            require(entry.index() > previous && entry.index() < nextIndex, "index", entry.index());
            previous = entry.index();
            commands.add(entry);
        }
        return new Batch(groupUid, withIndex(history, nextIndex), nextBytes, gap, leader, commands);
    }

    private static ByteBuffer begin(LogPosition position, byte[] target) {
        return wrap(target).putLong(position.incarnation()).putLong(position.history());
    }

    /** Reads what {@link #begin} has written. The result's index means nothing. */
    private static LogPosition readHistory(ByteBuffer in) {
        return new LogPosition(1, in.getLong(), in.getLong());
    }

    private static LogEntry readCommand(ByteBuffer in, LogPosition history) {
        require(in.remaining() >= COMMAND_HEADER_BYTES, "command header length", in.remaining());
        long index = in.getLong();
        long term = in.getLong();
        long sessionId = in.getLong();
        long sequence = in.getLong();
        return new LogEntry(
                index,
                term,
                LogEntry.Type.COMMAND,
                readBytes(in, in.getInt()),
                sessionId,
                sequence,
                withIndex(history, index + 1));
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
