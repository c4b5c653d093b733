package io.flotilla.sim.fleet;

import io.flotilla.statemachine.TimedStateMachine;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of every simulated state machine.
 *
 * @param count the number of applied commands
 * @param hash a hash chain over their ids
 * @param index the log index of the last one
 * @param timeMs the group time of the last one
 * @param deadlineMs the only deadline; {@link #NO_DEADLINE} for none
 */
record ChainState(long count, long hash, long index, long timeMs, long deadlineMs) {
    static final long NO_DEADLINE = TimedStateMachine.NO_DEADLINE;
    static final ChainState EMPTY = new ChainState(0, 0, 0, 0, NO_DEADLINE);

    /** The longer delays let the group fall asleep. */
    private static final long[] DELAYS_MS = {0, 20, 300, 4_000, 15_000};

    /** A timer entry has a negative id, and clears a due deadline. Every third command sets one, unless one is set. */
    ChainState next(long commandId, long commandIndex, long nowMs) {
        long deadline = deadlineMs;
        if (commandId < 0 && deadline <= nowMs) {
            deadline = NO_DEADLINE;
        } else if (commandId > 0 && commandId % 3 == 0 && deadline == NO_DEADLINE) {
            deadline = nowMs + DELAYS_MS[(int) (commandId % DELAYS_MS.length)];
        }
        return new ChainState(count + 1, (hash ^ commandId) * 0x9E3779B97F4A7C15L + 1, commandIndex, nowMs, deadline);
    }

    byte[] encode() {
        return ByteBuffer.allocate(5 * Long.BYTES)
                .putLong(count)
                .putLong(hash)
                .putLong(index)
                .putLong(timeMs)
                .putLong(deadlineMs)
                .array();
    }

    static ChainState decode(@Nullable Object bytes) {
        ByteBuffer in = ByteBuffer.wrap((byte[]) Objects.requireNonNull(bytes));
        return new ChainState(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong());
    }
}
