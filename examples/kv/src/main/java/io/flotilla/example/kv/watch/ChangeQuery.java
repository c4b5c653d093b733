package io.flotilla.example.kv.watch;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.store.ChangeHistory;
import io.flotilla.example.kv.store.Changes;
import io.flotilla.example.kv.store.KeyFilter;
import io.flotilla.example.kv.store.KvCommand;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A request for the first matching changes of a group after one log index and up to another. Encoded big-endian: i32
 * group, i64 after, i64 upTo, u16 waitMs, u8 exact, prefix.
 *
 * @param waitMs how long a node waits for the group to advance; 0 if it is known to have advanced
 */
public record ChangeQuery(int group, long after, long upTo, int waitMs, KeyFilter filter) {
    /** The limit on one result, unless that holds a single command. */
    static final int RESULT_BYTES = 128 << 10;

    private static final int HEADER_BYTES = 23;

    /** Returns null if the history does not reach back far enough. */
    public @Nullable Changes readFrom(ChangeHistory.Group history) {
        return history.read(after, upTo, filter, RESULT_BYTES);
    }

    public byte[] encode() {
        return ByteBuffer.allocate(HEADER_BYTES + filter.prefix().length)
                .putInt(group)
                .putLong(after)
                .putLong(upTo)
                .putChar((char) waitMs)
                .put((byte) (filter.exact() ? 1 : 0))
                .put(filter.prefix())
                .array();
    }

    /** @throws FlotillaException.InvalidRequest if the length is invalid */
    public static ChangeQuery decode(byte[] bytes) {
        if (bytes.length < HEADER_BYTES || bytes.length > HEADER_BYTES + KvCommand.MAX_KEY_BYTES) {
            throw new FlotillaException.InvalidRequest("a request for changes cannot have " + bytes.length + " bytes");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        byte[] prefix = Arrays.copyOfRange(bytes, HEADER_BYTES, bytes.length);
        return new ChangeQuery(
                in.getInt(), in.getLong(), in.getLong(), in.getChar(), new KeyFilter(prefix, in.get() == 1));
    }
}
