package io.flotilla.spi;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs agents, the engine's event loops. In production, an agent runs on a dedicated thread that parks when idle, or on
 * the transport's event loop. A simulation runs all agents on one thread.
 */
public interface AgentRunner {
    /**
     * Starts an agent. Its {@code onStart}, {@code doWork} and {@code onClose} are called by one thread at a time.
     *
     * @param onFailure called once if {@code doWork} throws; the agent is then stopped and closed
     */
    Running start(EngineAgent agent, FailureListener onFailure);

    /**
     * Waits for {@code future} while agents keep running. Returns false after {@code timeoutMs}, or if the thread is
     * interrupted; the interrupt flag stays set.
     */
    default boolean await(CompletableFuture<?> future, long timeoutMs) {
        try {
            future.get(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException | CancellationException e) {
            return true;
        }
        return future.isDone();
    }

    /**
     * Notified when an agent fails: on the agent's thread, or on a thread that could not schedule it. The agent no
     * longer runs.
     */
    @FunctionalInterface
    interface FailureListener {
        void onFailure(EngineAgent agent, Throwable cause);
    }

    /** A started agent. Thread safe. */
    interface Running {
        /** Schedules the agent to run at least once after this call. Cheap if it is already running. */
        void wake();

        /**
         * Stops the agent after its current iteration and calls its {@code onClose}. Returns false if that does not
         * finish within {@code timeoutMs}.
         */
        boolean stop(long timeoutMs);

        /**
         * Whether the agent's thread has ended without a call of the failure listener. Must neither block nor allocate.
         */
        default boolean hasEnded() {
            return false;
        }

        /**
         * Whether the agent's thread is known to use no processor now, because it sleeps or waits for a lock. Must not
         * block.
         */
        default boolean isBlocked() {
            return false;
        }
    }
}
