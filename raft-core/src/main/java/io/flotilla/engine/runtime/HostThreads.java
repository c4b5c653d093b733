package io.flotilla.engine.runtime;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.SnapshotLimits;
import io.flotilla.replica.Completions;
import io.flotilla.request.OutOfMemoryExit;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import io.flotilla.spi.EngineAgent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A host's thread pools, and the agents that the engine does not depend on. Thread safe. */
public final class HostThreads {
    private static final Logger LOG = LoggerFactory.getLogger(HostThreads.class);

    /** The size of the pools for hashes, for cleanups and for new replicas. */
    public static final int BACKGROUND_THREADS = 2;
    /** The limit is high, because a large state is slow to hash, verify or delete. */
    private static final long BACKGROUND_STUCK_NS = 600_000_000_000L;

    /** All pools, in the order in which they start. */
    private final List<TaskPool> pools = new ArrayList<>();
    /** The pools that replace a thread as soon as its task keeps others waiting. */
    private final List<TaskPool> impatient = new ArrayList<>();

    /**
     * By role: why an agent from {@link #startAgent} has died. The holders exist in advance, because the heap may be
     * full then.
     */
    private final Map<String, AtomicReference<@Nullable Throwable>> agentFailures = new ConcurrentSkipListMap<>();

    private final Completions completions;
    /** Whether user code runs on its own threads, not on the step workers. */
    private final boolean hasApplyThreads;

    public final AgentRunner runner;
    public final TaskPool applyPool;
    public final TaskPool readPool;
    public final TaskPool callbackPool;
    public final SnapshotThreads snapshots;
    public final TaskPool files;
    /** Deletes the state of replicas. */
    public final TaskPool cleanups;
    /** Computes the hashes of consistency checks. */
    public final TaskPool hashes;
    /** Runs the starts that may restore a snapshot. Each task is a {@code MeteredWork}. */
    public final TaskPool recoveries;
    /** Replicas without a snapshot open here, so they never wait for a restore. */
    public final TaskPool openings;

    public HostThreads(
            EngineConfig config, SnapshotLimits limits, AgentRunner runner, Completions completions, Clock clock) {
        this.runner = runner;
        this.completions = completions;
        this.hasApplyThreads = !config.applyWithStep();
        long stuckNs = TimeUnit.MILLISECONDS.toNanos(config.stuckAfterMs());
        long longNs = BACKGROUND_STUCK_NS;
        int few = BACKGROUND_THREADS;
        applyPool = addImpatient(TaskPool.forReplicas("apply", config.applyWorkers(), stuckNs, clock));
        readPool = addImpatient(TaskPool.forReplicas("read", config.readWorkers(), stuckNs, clock));
        callbackPool = add(new TaskPool("callback", config.applyWorkers(), stuckNs, clock));
        cleanups = addImpatient(TaskPool.onDemand("cleanup", few, longNs, clock, "ReplicaResolver.deleteState"));
        snapshots = new SnapshotThreads(config.applyWorkers(), clock);
        add(snapshots.pool());
        hashes = add(TaskPool.onDemand("hash", few, longNs, clock, "the hash of a consistency check"));
        // One thread per incoming transfer, plus one so that chunks are still sent while the others verify files.
        files = addImpatient(
                new TaskPool("transfer", limits.taken() + 1, longNs, clock, "a call of the snapshot storage"));
        recoveries = add(TaskPool.forSnapshots("recovery", limits.taken(), clock, "restoring a snapshot"));
        openings = addImpatient(new TaskPool("open", few, longNs, clock, "the start of a new replica"));
    }

    private TaskPool add(TaskPool pool) {
        pools.add(pool);
        return pool;
    }

    private TaskPool addImpatient(TaskPool pool) {
        impatient.add(pool);
        return add(pool);
    }

    public void startPools(AgentRunner.FailureListener onFailure) {
        for (TaskPool pool : pools) {
            if (hasApplyThreads || (pool != readPool && pool != callbackPool)) {
                pool.start(runner, onFailure);
            }
        }
    }

    /** Replaces the threads whose task keeps others waiting. Call several times a second. */
    public void replaceBlockedThreads(long nowNs) {
        impatient.forEach(pool -> pool.replaceBlockedThreads(nowNs));
        recoveries.replaceSlowThreads(nowNs, false);
    }

    /** Looks for tasks that hang. Call about once a second. */
    public void checkForStuckTasks(long nowNs) {
        pools.forEach(pool -> pool.checkForStuckTasks(nowNs));
    }

    /** Describes each task that hangs, and each save or restore without progress for {@code stalledNs}. */
    public List<Problem> describeStuckTasks(long stalledNs) {
        List<Problem> problems = new ArrayList<>();
        for (TaskPool pool : pools) {
            problems.addAll(pool.describeStuckTasks());
            problems.addAll(pool.describeSlowGroups());
            problems.addAll(pool.describeStalledTasks(stalledNs));
        }
        return problems;
    }

    /**
     * Stops the pools that read or create state machines, closes the state machines, and stops the other pools.
     * Returns false if a call of {@code stop} did.
     */
    public boolean stopPools(Predicate<TaskPool> stop, Runnable closeMachines) {
        List<TaskPool> first = List.of(snapshots.pool(), recoveries, openings, files, hashes, readPool);
        boolean ended = true;
        for (TaskPool pool : first) {
            ended &= stop.test(pool);
        }
        closeMachines.run();
        for (TaskPool pool : pools) {
            ended &= first.contains(pool) || stop.test(pool);
        }
        return ended;
    }

    /** Starts an agent that the engine does not depend on. Its failure is only logged and reported in health. */
    public AgentRunner.Running startAgent(EngineAgent agent) {
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        agentFailures.put(agent.roleName(), failure);
        return runner.start(agent, (dead, cause) -> {
            OutOfMemoryExit.check(cause);
            failure.set(cause);
            LOG.error("agent {} died", dead.roleName(), cause);
        });
    }

    /** Describes each agent from {@link #startAgent} that has died. The replicas continue without it. */
    public List<Problem> describeDeadAgents() {
        return agentFailures.entrySet().stream()
                .filter(agent -> agent.getValue().get() != null)
                .map(dead -> Problem.of(
                        ProblemKind.THREAD_DIED,
                        "the " + dead.getKey() + " thread died ("
                                + dead.getValue().get() + "); restart this host"))
                .toList();
    }

    /** Runs a computation on an apply thread, or on the calling thread if the pool is full or stopped. */
    public void runOnPool(Runnable work) {
        if (!applyPool.offer(work)) {
            work.run();
        }
    }

    /** Completes callers' futures on a thread for user code, or on the calling thread if there is none. */
    public void runCallback(Runnable completing) {
        if (!completions.trySubmit(completing) && !(hasApplyThreads && callbackPool.offer(completing))) {
            completing.run();
        }
    }

    /**
     * Waits for a future of this engine. Blocks; not for engine threads.
     *
     * @throws FlotillaException the failure of the future, {@code DeadlineExceeded} after a timeout, or {@code Stopped}
     *     after an interrupt, whose flag stays set
     */
    public <T> T await(CompletableFuture<T> answer, Duration timeout) {
        if (!runner.await(answer, timeout.toMillis())) {
            throw Thread.currentThread().isInterrupted()
                    ? new FlotillaException.Stopped(Outcome.UNKNOWN, "the calling thread was interrupted")
                    : new FlotillaException.DeadlineExceeded(Outcome.UNKNOWN, "timed out after " + timeout);
        }
        try {
            return answer.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof FlotillaException known) {
                throw known;
            }
            throw e;
        }
    }
}
