package io.flotilla.sim.fleet;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** The data of a command's result, which depends only on the command. */
final class ResultData {
    /**
     * Sizes just above the data that a batch always keeps, just above the data that a replica may always cache, and two
     * that fill the limits.
     */
    private static final int[] SIZES = {0, 300, 5_000, 200_000, 700_000};

    private ResultData() {}

    static byte @Nullable [] of(FleetSettings settings, long commandId) {
        int size = settings.largeResults() ? SIZES[(int) (commandId % SIZES.length)] : 0;
        return size == 0 ? null : ByteBuffer.allocate(size).putLong(commandId).array();
    }
}
