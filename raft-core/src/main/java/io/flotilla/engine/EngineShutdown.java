package io.flotilla.engine;

import io.flotilla.FlotillaException;
import io.flotilla.engine.runtime.TaskPool;
import io.flotilla.engine.runtime.Uninterruptible;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.EngineAgent;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The steps of {@link Engine#close}. Every wait ends once its step makes no progress, and ignores interrupts. A step
 * that throws is logged and the next one runs, so that callers are still answered and the log store is closed. Used by
 * the closing thread.
 */
final class EngineShutdown {
    private static final Logger LOG = LoggerFactory.getLogger(EngineShutdown.class);

    private static final long STOP_TIMEOUT_MS = 5_000;
    private static final long DRAIN_TIMEOUT_MS = 2_000;
    private static final long PROGRESS_CHECK_MS = 100;
    private static final int CLOSING_TASKS = 256;

    private final EngineContext context;
    private final AgentRunner threads;
    /** The error with which the calls still in flight are failed. */
    private final FlotillaException cause;

    EngineShutdown(EngineContext context, FlotillaException cause) {
        this.context = context;
        this.threads = context.threads().runner;
        this.cause = cause;
    }

    void awaitStarts(CompletableFuture<?> starts) {
        if (!await(starts, STOP_TIMEOUT_MS)) {
            LOG.error("a state machine is still opening; it will be closed when it returns");
        }
    }

    void awaitDrain(CompletableFuture<?> drained) {
        if (!await(drained, DRAIN_TIMEOUT_MS)) {
            LOG.info("some leadership transfers or writes of group clocks did not finish before shutdown");
        }
    }

    /** Returns false if an agent may still be running. */
    boolean stopAgents(List<AgentRunner.Running> agents) {
        boolean ended = true;
        for (AgentRunner.Running agent : agents) {
            ended &= stopThread(agent::stop);
        }
        return ended;
    }

    /** Returns false if the thread may still be running. {@code stop} takes a timeout in milliseconds. */
    boolean stopThread(LongPredicate stop) {
        return tryStep("stop a thread", () -> Uninterruptible.await(context.clock(), STOP_TIMEOUT_MS, stop));
    }

    void closeTransport() {
        runStep("close the transport", context.links().transport()::close);
    }

    /**
     * Closes the state machines on the apply threads, and stops all threads for user code. A thread that hangs is
     * abandoned.
     */
    void stopUserCode(List<Runnable> closeMachines) {
        Predicate<TaskPool> stop =
                pool -> tryStep("stop the " + pool.role() + " threads", () -> pool.stop(STOP_TIMEOUT_MS, cause));
        boolean ended = context.threads().stopPools(stop, () -> closeStateMachines(closeMachines));
        if (!ended) {
            LOG.error("abandoning threads that are stuck in user code");
        }
    }

    /** Waits for as long as state machines keep closing, and gives up once none has closed for the stop timeout. */
    private void closeStateMachines(List<Runnable> closeMachines) {
        TaskPool pool = context.threads().applyPool;
        AtomicInteger open = new AtomicInteger(closeMachines.size());
        CompletableFuture<?> closed = submitCloseTasks(closeMachines, pool, open);
        int fewest = Integer.MAX_VALUE;
        long idleMs = 0;
        while (idleMs < STOP_TIMEOUT_MS) {
            // The queue may still hold the state machines of replicas that were stopped earlier.
            int left = open.get() + pool.queuedCount();
            idleMs = left < fewest ? 0 : idleMs;
            fewest = Math.min(fewest, left);
            if (await(closed, PROGRESS_CHECK_MS)) {
                return;
            }
            idleMs += PROGRESS_CHECK_MS;
        }
        LOG.error("no state machine has closed for {} ms; {} are left open", STOP_TIMEOUT_MS, open.get());
    }

    /**
     * Closes the state machines in a few shared tasks, because the pool's queue may be too small for one task per
     * replica.
     */
    private static CompletableFuture<?> submitCloseTasks(
            List<Runnable> closeMachines, TaskPool pool, AtomicInteger open) {
        List<CompletableFuture<@Nullable Void>> tasks = new ArrayList<>();
        Queue<Runnable> remaining = new ConcurrentLinkedQueue<>(closeMachines);
        for (int i = 0; i < Math.min(closeMachines.size(), CLOSING_TASKS); i++) {
            CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
            tasks.add(done);
            boolean accepted = pool.offer(() -> {
                for (Runnable work = remaining.poll(); work != null; work = remaining.poll()) {
                    work.run();
                    open.decrementAndGet();
                }
                done.complete(null);
            });
            if (!accepted) {
                LOG.warn("the queue for user code is full; a state machine is left open");
                done.complete(null);
            }
        }
        return CompletableFuture.allOf(tasks.toArray(CompletableFuture[]::new));
    }

    /** Fails the calls that are still in flight. The workers' threads must have been stopped. */
    void failCalls(List<StepWorker> workers) {
        for (StepWorker worker : workers) {
            runStep("fail the calls of " + worker.roleName(), () -> worker.close(cause));
        }
    }

    /** Call once the log writer has stopped. Returns false if the write hangs, and so may still use the store. */
    boolean saveRecords(LogDb store, List<WriteBatch.RecordWrite> records) {
        if (records.isEmpty()) {
            return true;
        }
        LastWrite write = new LastWrite(store, records);
        AgentRunner.Running thread = threads.start(write, (agent, failure) -> write.ended.complete(null));
        boolean ended = await(write.ended, STOP_TIMEOUT_MS);
        return ended ? stopThread(thread::stop) : thread.stop(0);
    }

    /** Writes records on a thread of its own, which the closing thread can abandon. */
    private static final class LastWrite implements EngineAgent {
        final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
        private final LogDb store;
        private final List<WriteBatch.RecordWrite> records;

        LastWrite(LogDb store, List<WriteBatch.RecordWrite> records) {
            this.store = store;
            this.records = records;
        }

        @Override
        public int doWork() {
            if (!ended.isDone()) {
                WriteBatch batch = new WriteBatch();
                batch.records().addAll(records);
                try {
                    store.save(batch);
                } catch (LogDbException | RuntimeException e) {
                    LOG.error(
                            "cannot save {}; rebuild these replicas if their state machines have failed",
                            records.stream().map(WriteBatch.RecordWrite::key).toList(),
                            e);
                }
                ended.complete(null);
            }
            return 0;
        }

        @Override
        public String roleName() {
            return "last-write";
        }
    }

    void closeStore(LogDb store) {
        try {
            store.close();
        } catch (LogDbException | RuntimeException e) {
            LOG.warn("cannot close the log store: {}", e.getMessage());
        }
    }

    private boolean await(CompletableFuture<?> future, long timeoutMs) {
        return Uninterruptible.await(context.clock(), timeoutMs, remainingMs -> threads.await(future, remainingMs));
    }

    private static void runStep(String action, Runnable step) {
        tryStep(action, () -> {
            step.run();
            return true;
        });
    }

    /** Returns the result of the step, or false if it throws. */
    private static boolean tryStep(String action, BooleanSupplier step) {
        try {
            return step.getAsBoolean();
        } catch (RuntimeException e) {
            LOG.error("cannot {}; the shutdown continues", action, e);
            return false;
        }
    }
}
