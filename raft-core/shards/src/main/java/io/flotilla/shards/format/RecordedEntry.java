package io.flotilla.shards.format;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A command with the recordings of the calls that it causes. Only the leader that prepares the command writes it.
 *
 * @param tookMs how long the leader has needed. No state depends on it
 * @param command a user's command, a {@link Delivery}, settlements or due timers, without the application's payloads
 * @param recordings by the position of their item in the command; null for an item that has none
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record RecordedEntry(long tookMs, byte[] command, List<@Nullable Recording> recordings) {
    /** Stands for a command that the leader has not prepared. */
    public static final RecordedEntry NONE = new RecordedEntry(0, new byte[0], List.of());

    /** The bytes of an entry beside its command, its recordings and one byte for each position. */
    public static final int OVERHEAD_BYTES = 1 + Long.BYTES + Integer.BYTES;

    /** Decodes the bytes after {@link Opcode#RECORDED}. */
    public static RecordedEntry read(Wire.Reader in) {
        RecordedEntry entry = new RecordedEntry(in.number(0, Integer.MAX_VALUE), in.bytes(), new ArrayList<>());
        while (in.hasMore()) {
            entry.recordings.add(in.flag() ? Recording.read(in) : null);
        }
        return entry;
    }

    public @Nullable Recording at(int position) {
        return position < recordings.size() ? recordings.get(position) : null;
    }

    public byte[] encode() {
        int size = OVERHEAD_BYTES + command.length + recordings.size();
        for (Recording each : recordings) {
            size += each == null ? 0 : each.size();
        }
        Wire.Writer out =
                new Wire.Writer(Opcode.RECORDED.code(), size).number(tookMs).bytes(command);
        for (Recording each : recordings) {
            out.flag(each != null);
            if (each != null) {
                each.write(out);
            }
        }
        return out.toBytes();
    }
}
