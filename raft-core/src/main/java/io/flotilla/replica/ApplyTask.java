package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.ProposalResult;
import io.flotilla.codec.RunResults;
import io.flotilla.codec.StoredRecord;
import io.flotilla.model.CorruptBlockException;
import io.flotilla.model.EntryBlock;
import io.flotilla.request.HeldWakes;
import io.flotilla.request.Measurements;
import io.flotilla.request.OutOfMemoryExit;
import io.flotilla.request.Proposal;
import io.flotilla.request.ProposalBatch;
import io.flotilla.request.Run;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.rsm.RunReader;
import io.flotilla.rsm.SyncPoint;
import io.flotilla.rsm.UserExceptions;
import io.flotilla.statemachine.CommandFailedException;
import io.flotilla.statemachine.StorageFullException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies the committed entries {@code [low, high)}, completes their proposals, prepares new ones, and runs lookups.
 * Each replica reuses one task. An apply thread owns it while it runs; its lists do not change then, so the step worker
 * can check their deadlines.
 */
public final class ApplyTask implements ReplicaMachine.Results {
    /** The results of a run's commands from {@code position} on. */
    private record RunAnswer(Proposal attempt, Run run, int position, RunResults results) {}

    private final Replica replica;
    private final ReplicaMachine machine;
    private final Completions completions;
    private final Measurements metrics;
    private final ReplicaServices services;

    final ApplyBatchSize size = new ApplyBatchSize();
    final List<EntryBlock> blocks = new ArrayList<>();
    final List<ProposalBatch> batches = new ArrayList<>();
    /** Lookups that must not overlap with updates. They run after the entries, for one slice of time. */
    final List<LookupTask> lookups = new ArrayList<>(0);
    /** The range to apply; empty if {@code low == high}. */
    long low;

    long high;
    /**
     * The large command that fills the range; null for none. {@link #blocks} then has only those of its entries that
     * are in memory.
     */
    @Nullable
    CommandRun run;

    /** The proposals to prepare after the entries; null for none. */
    @Nullable
    PrepareBatch preparing;
    /** The leader callback that the task runs instead of applying; null for none. */
    LeaderEvents.@Nullable Event leaderEvent;
    /** Whether the task syncs the state machine instead of applying. */
    boolean syncOnly;
    /** The index that the sync made durable; 0 for none. */
    long syncedIndex;
    /** The checkpoint of the session table taken at the sync; null if the table is unchanged. */
    StoredRecord.@Nullable SessionsRecord checkpoint;

    private @Nullable String syncProblem;

    private @Nullable Throwable failure;
    /** Whether a thread has started to run this task. */
    volatile boolean started;

    private int batchAt;
    private int awaitedAt;
    private boolean holdsWakes;

    /** The run whose results are being collected; null for none. */
    private @Nullable RunAnswer answer;
    /** Actions that complete callers' futures, to be run on the completion executor. */
    private List<Runnable> completed = List.of();

    ApplyTask(Replica replica, ReplicaMachine machine, ReplicaServices services) {
        this.services = services;
        this.metrics = services.host().metrics();
        this.replica = replica;
        this.machine = machine;
        this.completions = services.host().completions();
    }

    public Replica replica() {
        return replica;
    }

    /** Whether this task syncs an on-disk state machine, and applies nothing. */
    public boolean isSync() {
        return syncOnly;
    }

    /** Whether the task has applied entries, and has done nothing else. */
    boolean hasOnlyApplied() {
        return failure == null
                && low < high
                && !syncOnly
                && leaderEvent == null
                && run == null
                && preparing == null
                && lookups.isEmpty();
    }

    /** Releases the memory of the proposals that the task has completed, before the replica takes the task back. */
    void releasePermits() {
        for (int i = 0; i < batches.size(); i++) {
            if (batches.get(i).lastIndex() < high) {
                replica.handle().release(batches.get(i).takePayloadBytes());
                replica.handle().limit().onProgress();
            }
        }
    }

    /** Whether this task may block, usually on a disk, and so must run on an apply thread. */
    public boolean mayBlock() {
        return syncOnly
                || leaderEvent != null
                || run != null
                || preparing != null
                || (low < high && machine.applyMayBlock());
    }

    /**
     * Runs user code, on an apply thread or, if it does not block, on the step worker.
     *
     * @return false after {@link #detach}: the replica has the task back, and this thread must not touch it
     */
    public boolean run() {
        started = true;
        batchAt = 0;
        awaitedAt = 0;
        try {
            if (syncOnly) {
                sync();
            } else if (leaderEvent != null) {
                machine.notifyLeadership(leaderEvent.term(), leaderEvent.started());
            } else if (low < high) {
                long startNs = metrics.now();
                long beganNs = services.clockNs();
                machine.apply(
                        run == null
                                ? decompressedBlocks()
                                : run.join(new RunReader(services.host().store(), replica.key(), blocks), high),
                        low,
                        high,
                        batches.isEmpty() ? null : this);
                // Other entries than commands say nothing about the state machine, but they must end a probe.
                if (machine.commandIndex() >= low || size.next() == 1) {
                    size.onApplied(run == null ? high - low : 1, services.clockNs() - beganNs);
                }
                metrics.recordSince(HostMetrics.Sample.APPLY_NS, startNs);
                metrics.record(HostMetrics.Sample.APPLY_ENTRIES, high - low);
            }
        } catch (Throwable e) { // an exception in user code fails the replica, not the thread
            OutOfMemoryExit.check(e);
            failure = e;
        } finally {
            afterResults();
        }
        deliverCompletions();
        if (failure == null && preparing != null && !preparing.run()) {
            return false;
        }
        if (failure == null && !lookups.isEmpty()) {
            runLookups();
        }
        return true;
    }

    /** Whether the task's thread is preparing proposals. Call only while that thread cannot leave user code. */
    public boolean isPreparing() {
        return preparing != null && preparing.isRunning();
    }

    /** Ends the task with the proposals that it has prepared so far. Requires {@link #isPreparing}. */
    public void detach() {
        Objects.requireNonNull(preparing).detach();
    }

    /** Leaves the lookups that do not fit in one slice to the next task, so that they take turns with commands. */
    private void runLookups() {
        long endNs = services.clockNs() + ApplyBatchSize.SLICE_NS;
        BooleanSupplier hasTime = () -> services.clockNs() - endNs < 0;
        for (int i = 0; i < lookups.size(); i++) {
            if (!lookups.get(i).runWhile(hasTime)) {
                return;
            }
        }
    }

    /** Changes whenever the state machine takes another command of this task. Thread safe. */
    public long progress() {
        return machine.readingIndex();
    }

    @SuppressWarnings("MixedMutabilityReturnType") // callers only read it
    private List<EntryBlock> decompressedBlocks() {
        for (int i = 0; i < blocks.size(); i++) {
            if (blocks.get(i).isCompressed() && !blocks.get(i).isPacked()) {
                return blocks.stream().map(EntryBlock::withoutLz4).toList();
            }
        }
        return blocks;
    }

    private void sync() throws Exception {
        syncedIndex = 0;
        try {
            SyncPoint durable = machine.advanceDurableState();
            syncedIndex = durable.commandIndex();
            checkpoint = durable.sessions();
        } catch (StorageFullException e) {
            syncProblem = String.valueOf(e.getMessage());
        }
    }

    /** The error message if the sync failed for lack of disk space; otherwise null. */
    public @Nullable String syncProblem() {
        return syncProblem;
    }

    /** Whether the task failed because a block could not be decompressed. */
    boolean foundCorruptBlock() {
        return failure instanceof CorruptBlockException;
    }

    /** The quarantine reason for a task that has failed. */
    String describeFailure() {
        if (failure instanceof CommandFailedException thrown) {
            return "state machine failed at or after index " + low + ": " + thrown.getMessage()
                    + "; the next start tries again";
        }
        String where = leaderEvent != null ? "in " + leaderEvent : "at or after index " + low;
        return failure instanceof CorruptBlockException corrupt
                ? "the log is corrupt " + where + ": " + corrupt.getMessage()
                        + "; call Groups.rebuild on this host, or restore a backup if all replicas report this"
                : "state machine failed " + where + ": " + UserExceptions.describe(Objects.requireNonNull(failure));
    }

    /** See {@link ReplicaMachine#loneCommandIndex}. */
    long loneCommandIndex() {
        return machine.loneCommandIndex();
    }

    /** Why the task failed; null if it did not. */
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
        int slot = (int) (index - batch.firstIndex());
        Proposal proposal = batch.proposal(slot);
        Run joined = proposal.run();
        if (joined != null) {
            if (answer == null && !proposal.isDone()) {
                int position = batch.positionInRun(slot);
                answer = new RunAnswer(
                        proposal, joined, position, new RunResults(index, batch.term(), joined.count() - position));
            }
            if (answer != null) {
                answer.results.add(value, data);
                if (answer.position + answer.results.count() == joined.count()) {
                    answerRun();
                }
            }
        } else if (completesHere(proposal)) {
            batch.complete(index, value, data);
        } else {
            deferCompletion(() -> batch.complete(index, value, data));
        }
    }

    /** Prepares this thread for completing a proposal; false if the completion executor must do that. */
    private boolean completesHere(Proposal proposal) {
        if (proposal.isForRemoteCaller()) {
            holdsWakes = true;
            HeldWakes.hold();
        } else if (completions.hasExecutor()) {
            return false;
        } else {
            releaseWakes(); // the caller's callback may run here
        }
        return true;
    }

    /** Passes on the results that a run has so far. */
    private void answerRun() {
        RunAnswer next = answer;
        if (next != null) {
            answer = null;
            Executor executor = completesHere(next.attempt) ? Runnable::run : this::deferCompletion;
            next.run.onResults(next.position, next.results, executor, null);
        }
    }

    @Override
    public void afterResults() {
        answerRun();
        releaseWakes();
    }

    private void releaseWakes() {
        if (holdsWakes) {
            holdsWakes = false;
            HeldWakes.release();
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
            answerRun();
            int slot = (int) (index - batch.firstIndex());
            Proposal whole = batch.proposal(slot);
            Run joined = whole.run();
            Proposal proposal = joined != null ? joined.claim(batch.positionInRun(slot)) : whole;
            if (proposal != null) {
                deferCompletion(
                        cause == null ? () -> proposal.answer(first) : () -> proposal.completeExceptionally(cause));
            }
        }
    }

    private @Nullable ProposalBatch batchOf(long index) {
        while (batchAt < batches.size() && batches.get(batchAt).lastIndex() < index) {
            batchAt++;
        }
        ProposalBatch batch =
                batchAt < batches.size() && batches.get(batchAt).firstIndex() <= index ? batches.get(batchAt) : null;
        if (batch != null && run != null) {
            // The caller is about to be answered, and its next large command may need this memory.
            replica.handle().release(batch.takePayloadBytes());
        }
        return batch;
    }

    private void deferCompletion(Runnable completing) {
        if (completed.isEmpty()) {
            completed = new ArrayList<>();
        }
        completed.add(completing);
    }

    private void deliverCompletions() {
        if (!completed.isEmpty()) {
            List<Runnable> all = completed;
            completed = List.of();
            Runnable completing = () -> all.forEach(Runnable::run);
            if (!completions.trySubmit(completing)) {
                completing.run();
            }
        }
    }

    /** Fails the requests of a task that will not run or is no longer awaited. Thread safe. */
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
        leaderEvent = null;
        run = null;
        preparing = null;
        syncProblem = null;
        checkpoint = null;
        failure = null;
    }
}
