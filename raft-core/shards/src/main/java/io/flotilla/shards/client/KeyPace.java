package io.flotilla.shards.client;

import io.flotilla.FlotillaException;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Estimates how long a busy key needs for a command. Without that, the oldest command of a backlog would always expire
 * in its handler. It times only the oldest refused command, which is the one that may have started. Thread safe.
 */
@SuppressWarnings("UndefinedEquals") // the future of a command equals only itself
final class KeyPace {
    /** A command can also wait for the rest of its key's turn at the leader. */
    private static final long TURN_MS = 300;
    /** The sample of a command that has timed out. */
    private static final long ENDLESS_MS = Integer.MAX_VALUE;

    private final LongSupplier clockMs;
    private @Nullable CompletableFuture<?> oldest;
    private long lastMs;
    /** The lower of the last two samples, so that a single slow call fails no other. 0 if unknown. */
    private long usualMs;

    KeyPace(LongSupplier clockMs) {
        this.clockMs = clockMs;
    }

    /** Begins to time a command, unless an earlier one has yet to end. */
    synchronized void onRefused(CompletableFuture<?> command) {
        if (oldest == null) {
            oldest = command;
            long startMs = clockMs.getAsLong();
            var unused = command.whenComplete((any, failure) -> onEnded(command, startMs, failure));
        }
    }

    synchronized boolean isKnown() {
        return usualMs > 0;
    }

    /** Whether a command has not started, and could not finish. */
    synchronized boolean isTooLate(CompletableFuture<?> command, long leftMs, long timeoutMs) {
        return isKnown() && !command.equals(oldest) && leftMs < Math.min(timeoutMs / 2, usualMs * 5 / 4 + TURN_MS);
    }

    /** The key moves, or its group does not answer, so the commands have not waited for handlers. */
    synchronized void reset() {
        oldest = null;
        lastMs = 0;
        usualMs = 0;
    }

    private synchronized void onEnded(CompletableFuture<?> command, long startMs, @Nullable Throwable failure) {
        if (command.equals(oldest)) {
            oldest = null;
            long tookMs =
                    failure instanceof FlotillaException.DeadlineExceeded ? ENDLESS_MS : clockMs.getAsLong() - startMs;
            usualMs = Math.min(lastMs, tookMs);
            lastMs = tookMs;
        }
    }
}
