package io.flotilla.engine;

import io.flotilla.ProblemKind;
import io.flotilla.engine.log.LogWriter;
import io.flotilla.engine.log.StoreStall;
import io.flotilla.internal.ClusterGuard;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Whether a host is disabled, and whether its log store takes writes. Thread safe. */
public final class EngineHealth {
    private static final long SLOW_STORE_MS = 1_000;

    private final LogWriter logWriter;
    private final StoreStall storeStall;
    private final StepWorkers workers;
    private final ThreadWatch watch;
    private final RollbackDetector rollbackDetector;
    private final @Nullable ClusterGuard clusterGuard;

    EngineHealth(
            EngineContext context,
            StepWorkers workers,
            ThreadWatch watch,
            RollbackDetector rollbackDetector,
            @Nullable ClusterGuard clusterGuard) {
        this.logWriter = context.logWriter();
        this.storeStall = context.storeStall();
        this.workers = workers;
        this.watch = watch;
        this.rollbackDetector = rollbackDetector;
        this.clusterGuard = clusterGuard;
    }

    /** Whether the host is disabled because its data belongs to a second cluster, or to an earlier generation. */
    public boolean isSplitBrain() {
        return rollbackDetector.isSplitBrain() || guardFailure() != null;
    }

    /** True while the log store has no space. */
    public boolean isStoreFull() {
        return logWriter.isFull();
    }

    /** Why this host is disabled; null while it is active. */
    public @Nullable String failure() {
        String breakdown = fatalFailure();
        String refusal = breakdown != null ? breakdown : guardFailure();
        return refusal != null ? refusal : rollbackDetector.rollbackReason();
    }

    /** The kind of a {@link #failure}. */
    public ProblemKind failureKind() {
        if (fatalFailure() != null) {
            return ProblemKind.HOST_FAILED;
        } else if (guardFailure() != null) {
            return ProblemKind.OUTDATED_DATA;
        }
        return rollbackDetector.isSplitBrain() ? ProblemKind.SECOND_CLUSTER : ProblemKind.ROLLED_BACK;
    }

    /**
     * Why no replica can be started; null if replicas can be started. A rollback of the log store is not fatal: the
     * replicas start, but stay disabled.
     */
    public @Nullable String fatalFailure() {
        String failure = watch.failure();
        return failure != null ? failure : logWriter.fenceReason();
    }

    /** Whether this host should be given leaderships: a leader with a full or stalled store blocks its group. */
    public boolean acceptsLeaders() {
        return !workers.isDraining() && failure() == null && !isStoreBlocked();
    }

    /** Whether the log store is full, or has left a write waiting for a second. */
    public boolean isStoreBlocked() {
        return isStoreFull() || pendingWriteAgeMs() >= SLOW_STORE_MS;
    }

    /** See {@link LogWriter#takeShortestCommitNs}. */
    public long takeShortestFlushNs() {
        return logWriter.takeShortestCommitNs();
    }

    /** How long the oldest pending write has waited for the log store, in milliseconds; 0 while the disk is full. */
    public long pendingWriteAgeMs() {
        return TimeUnit.NANOSECONDS.toMillis(
                Math.max(logWriter.currentCommitAgeNs(), isStoreFull() ? 0 : storeStall.longestNs()));
    }

    @Nullable
    String guardFailure() {
        return clusterGuard == null ? null : clusterGuard.failure();
    }
}
