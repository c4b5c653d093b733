package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.ProposalResult;
import io.flotilla.codec.StoredRecord;
import io.flotilla.model.EntryBlock;
import io.flotilla.request.Measurements;
import io.flotilla.request.Proposal;
import io.flotilla.request.ProposalBatch;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.statemachine.StorageFullException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Committed entries {@code [low, high)} on their way to a state machine, with the callers to complete, and lookups that go after them. One per replica,
 * reused: owned by the step worker while idle, by an apply thread from hand-over to report. Meanwhile nobody changes its lists, so that the step
 * worker can look for callers whose deadline passes.
 */
public final class ApplyTask implements ReplicaMachine.Results {
    private final Replica replica;
    private final ReplicaMachine machine;
    private final Completions completions;
    private final Measurements metrics;
    final List<EntryBlock> blocks = new ArrayList<>();
    final List<ProposalBatch> batches = new ArrayList<>();
    /** Served after the entries; of machines whose lookups must not run beside updates. */
    final List<LookupTask> lookups = new ArrayList<>(0);
    /** Nothing is applied when the two are equal. */
    long low;

    long high;
    /** Sync the machine instead of applying. */
    boolean syncOnly;
    /** What a sync made durable; 0 for nothing. */
    long syncedIndex;
    /** The session table at that sync; null if it is unchanged. */
    StoredRecord.@Nullable SessionsRecord checkpoint;

    private @Nullable String syncProblem;

    private @Nullable Throwable failure;
    /** Whether a thread has begun to run it. */
    volatile boolean started;

    private int batchAt;
    private int awaitedAt;
    /** Completions for the callers' executor. */
    private List<Runnable> completed = List.of();

    ApplyTask(Replica replica, ReplicaMachine machine, Completions completions, Measurements metrics) {
        this.metrics = metrics;
        this.replica = replica;
        this.machine = machine;
        this.completions = completions;
    }

    /** The replica to report to. */
    public Replica replica() {
        return replica;
    }

    /** True if it makes an on-disk machine durable, which blocks, and applies nothing. */
    public boolean isSync() {
        return syncOnly;
    }

    /** True if the work might wait, for a disk as a rule: it belongs on an apply thread. */
    public boolean mayBlock() {
        return syncOnly || (low < high && machine.applyMayBlock());
    }

    /** Does the work, on an apply thread, or on the step worker's when it does not block; runs user code. */
    public void run() {
        started = true;
        batchAt = 0;
        awaitedAt = 0;
        try {
            if (syncOnly) {
                sync();
            } else if (low < high) {
                long startNs = metrics.now();
                machine.apply(blocks, low, high, batches.isEmpty() ? null : this);
                metrics.since(HostMetrics.Sample.APPLY_NS, startNs);
                metrics.record(HostMetrics.Sample.APPLY_ENTRIES, high - low);
            }
        } catch (Throwable e) { // whatever user code throws fails its replica, and no thread of the host
            failure = e;
        }
        deliver();
        if (failure == null) {
            for (int i = 0; i < lookups.size(); i++) {
                lookups.get(i).run();
            }
        }
    }

    private void sync() throws Exception {
        syncedIndex = 0;
        try {
            syncedIndex = machine.sync();
            checkpoint = machine.checkpointSessions();
        } catch (StorageFullException e) {
            syncProblem = String.valueOf(e.getMessage());
        }
    }

    /** Why there was no space for a sync; null when there was. */
    public @Nullable String syncProblem() {
        return syncProblem;
    }

    /** Why the machine failed; null when it did not. */
    @Nullable
    Throwable failure() {
        return failure;
    }

    @Override
    public void onResult(long index, long value, byte @Nullable [] data) {
        ProposalBatch batch = batchOf(index);
        if (batch == null) {
            return;
        }
        if (completions.isElsewhere()) {
            completeElsewhere(() -> batch.complete(index, value, data));
        } else {
            batch.complete(index, value, data);
        }
    }

    @Override
    public boolean isAwaited(long index) {
        while (awaitedAt < batches.size() && batches.get(awaitedAt).lastIndex() < index) {
            awaitedAt++;
        }
        ProposalBatch batch = awaitedAt < batches.size() ? batches.get(awaitedAt) : null;
        return batch != null
                && batch.firstIndex() <= index
                && !batch.proposal((int) (index - batch.firstIndex())).isDone();
    }

    @Override
    public void onSkipped(long index, @Nullable ProposalResult first, @Nullable FlotillaException cause) {
        ProposalBatch batch = batchOf(index);
        if (batch != null) {
            Proposal proposal = batch.proposal((int) (index - batch.firstIndex()));
            completeElsewhere(
                    cause == null ? () -> proposal.answer(first) : () -> proposal.completeExceptionally(cause));
        }
    }

    private @Nullable ProposalBatch batchOf(long index) {
        while (batchAt < batches.size() && batches.get(batchAt).lastIndex() < index) {
            batchAt++;
        }
        return batchAt < batches.size() && batches.get(batchAt).firstIndex() <= index ? batches.get(batchAt) : null;
    }

    private void completeElsewhere(Runnable completing) {
        if (completed.isEmpty()) {
            completed = new ArrayList<>();
        }
        completed.add(completing);
    }

    private void deliver() {
        if (!completed.isEmpty()) {
            List<Runnable> all = completed;
            completed = List.of();
            Runnable completing = () -> all.forEach(Runnable::run);
            if (!completions.handOver(completing)) {
                completing.run();
            }
        }
    }

    /** Tells the callers that this work is not waited for any longer. Any thread. */
    public void abandon(FlotillaException cause) {
        for (ProposalBatch batch : batches) {
            for (int i = 0; i < batch.count(); i++) {
                batch.proposal(i).completeExceptionally(cause);
            }
        }
        lookups.forEach(lookup -> lookup.abandon(cause));
    }

    void clear() {
        blocks.clear();
        batches.clear();
        lookups.clear();
        started = false;
        syncOnly = false;
        syncProblem = null;
        checkpoint = null;
        failure = null;
    }
}
