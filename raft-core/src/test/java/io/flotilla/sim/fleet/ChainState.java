package io.flotilla.sim.fleet;

import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of every simulated state machine.
 *
 * @param count the number of applied commands
 * @param hash a hash chain over their ids
 * @param index the log index of the last one
 */
record ChainState(long count, long hash, long index) {
    static final ChainState EMPTY = new ChainState(0, 0, 0);

    ChainState next(long commandId, long commandIndex) {
        return new ChainState(count + 1, (hash ^ commandId) * 0x9E3779B97F4A7C15L + 1, commandIndex);
    }

    byte[] encode() {
        return ByteBuffer.allocate(3 * Long.BYTES)
                .putLong(count)
                .putLong(hash)
                .putLong(index)
                .array();
    }

    static ChainState decode(@Nullable Object bytes) {
        ByteBuffer in = ByteBuffer.wrap((byte[]) Objects.requireNonNull(bytes));
        return new ChainState(in.getLong(), in.getLong(), in.getLong());
    }
}
