package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.config.Limits;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.RaftNode;
import io.flotilla.request.Proposal;
import io.flotilla.request.ReadRequest;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Passes the committed and durable entries of one replica to its state machine, in order, with one task in flight.
 * Blocks come from memory, or from the log store after a restart or an eviction. Owned by the step worker.
 */
final class ApplyFeed {

    /** A task takes no further block once it has this many uncompressed bytes. */
    private static final long MAX_TASK_BYTES = 4 << 20;

    private static final int READ_BYTES = 1 << 20;

    /** A finished task holds its blocks until the replica takes it back. */
    private static final int MAX_DEFERRED_TASK_BYTES = 16 << 10;

    private final Replica replica;
    private final RaftNode raft;
    private final ReplicaMachine machine;

    private final ReplicaServices services;
    private final SessionExpiry expiry;
    /** Null unless the state machine has leader callbacks. */
    private final @Nullable LeaderEvents leaderEvents;
    /** The task object that is reused; null until it is needed, and while the replica sleeps. */
    private @Nullable ApplyTask reused;

    /** Null unless the group requires an application version. */
    private @Nullable RequiredVersions versions;

    /** Null unless the state machine prepares its commands, and the replica has had a request. */
    private @Nullable Preparations preparations;

    private long applied;

    /** The total size in bytes of the blocks that were fully applied since the replica started. */
    private long appliedBytes;

    /** The stored bytes of the blocks in the running task. */
    private long taskBytes;

    /** A copy, because a running task owns its batch size. */
    private int entriesPerSlice;

    private boolean busy;
    /** While set, only lookups run: nothing is applied or synced. */
    private boolean paused;

    private boolean reading;
    private boolean syncWanted;
    private long synced;
    /** Blocks from the store that continue after {@link #applied}. */
    private List<EntryBlock> fromStore = List.of();
    /** The large command that starts after {@link #applied}; null if there is none, or it has not been seen yet. */
    private @Nullable CommandRun run;
    /** The last committed part of an incomplete run that has counted as progress of the group. */
    private long lastSeenPart;

    /** Lookups for the next task. */
    private final List<LookupTask> lookups = new ArrayList<>(0);

    ApplyFeed(Replica replica, RaftNode raft, ReplicaMachine machine, ReplicaServices services) {
        this.replica = replica;
        this.raft = raft;
        this.machine = machine;
        this.services = services;
        this.applied = machine.appliedIndex();
        this.expiry = new SessionExpiry(services.nowNs(), raft.commitIndex());
        this.versions = RequiredVersions.of(
                raft, replica.handle(), services.peers(), services.host().hostId());
        this.leaderEvents = machine.isLeaderAware() ? new LeaderEvents(raft) : null;
    }

    void setPreparations(@Nullable Preparations source) {
        preparations = source;
    }

    /** Called when the log's memberships have changed, which is before any of their entries is durable. */
    void onMemberships() {
        versions = RequiredVersions.of(
                raft, replica.handle(), services.peers(), services.host().hostId());
    }

    /** The newest application version of the log if the entries up to {@code index} need a newer build; otherwise 0. */
    int missingVersion(long index) {
        return versions != null && index > versions.applyLimit() ? versions.newestVersion() : 0;
    }

    long appliedIndex() {
        return applied;
    }

    /**
     * The highest index whose state the state machine has. It exceeds the applied index while committed parts wait for
     * their tail.
     */
    long readableIndex() {
        return run == null ? applied : run.lastCommittedPart(raft);
    }

    /**
     * The size in bytes of the blocks that have left the in-memory log, but are still buffered here or in a task that
     * has not started.
     */
    long heldBytes() {
        if (busy && task().started && task().low < task().high) {
            return 0;
        }
        long bytes = busy && applied + 1 < raft.firstIndexInMemory() && !task().started ? taskBytes : 0;
        for (int i = 0; i < fromStore.size(); i++) {
            // The task may have the first part of a block.
            bytes += busy && taskBytes > 0 && fromStore.get(i).firstIndex() < task().high
                    ? 0
                    : fromStore.get(i).length();
        }
        return bytes;
    }

    /** The bytes of log that were applied since the replica started. */
    long appliedBytes() {
        return appliedBytes;
    }

    boolean isBusy() {
        return busy;
    }

    /** Whether all entries up to {@code lastIndex} are applied and, for an on-disk state machine, synced. */
    boolean isIdle(long lastIndex) {
        return !busy
                && applied == lastIndex
                && (machine.kind() != StateMachineKind.ON_DISK || machine.commandIndex() <= synced);
    }

    /**
     * Pauses or resumes updates, so that a snapshot can capture the state. Lookups continue. Pause only while no task
     * runs.
     */
    void setPaused(boolean value) {
        paused = value;
    }

    long syncedIndex() {
        return synced;
    }

    /** Makes the next task a sync; false if there is nothing to sync. */
    boolean requestSync() {
        syncWanted = machine.kind() == StateMachineKind.ON_DISK && machine.commandIndex() > synced;
        return syncWanted;
    }

    boolean isSyncWaiting() {
        return syncWanted;
    }

    /** Adds a lookup to the next task, so that the lookup does not overlap with updates. */
    void add(LookupTask lookup) {
        lookups.add(lookup);
    }

    /** False if {@link #submitNextTask} is sure to find no work. */
    boolean mayHaveTask(long wanted) {
        return wanted > applied || syncWanted || leaderEvents != null || preparations != null || !lookups.isEmpty();
    }

    /** See {@link ApplyBatchSize#entriesPerSlice}. */
    int entriesPerSlice() {
        return entriesPerSlice;
    }

    /** Whether only further entries can wait for the end of the running task, and that task holds little memory. */
    boolean mayDeferTaskEnd() {
        return busy && !paused && !mayHaveTask(0) && taskBytes <= MAX_DEFERRED_TASK_BYTES;
    }

    /** Submits the next task, unless one is in flight or there is no work. Returns whether it did. */
    boolean submitNextTask(long wanted) {
        if (!mayHaveTask(wanted)) {
            return false;
        }
        long applyTo = paused ? applied : wanted;
        if (versions != null) {
            applyTo = Math.min(applyTo, Math.min(versions.applyLimit(), versions.lastIndexOfVersionAt(applied + 1)));
        }
        if (leaderEvents != null) {
            if (!busy && !paused && submit(leaderEvents.take(applied))) {
                return true;
            }
            applyTo = Math.min(applyTo, leaderEvents.applyLimit());
        }
        boolean syncs = syncWanted && !paused;
        Preparations due = !busy && !syncs && preparations != null && preparations.isDue(applied) ? preparations : null;
        if (busy || (applyTo <= applied && !syncs && due == null && lookups.isEmpty())) {
            return false;
        }
        ApplyTask task = task();
        taskBytes = 0;
        if (syncs) {
            syncWanted = false;
            task.syncOnly = true;
        } else if (applyTo <= applied || !fillTask(Math.min(applyTo, applied + ApplyBatchSize.MAX_ENTRIES))) {
            if (due == null && lookups.isEmpty()) {
                return false;
            }
            task.low = applied + 1;
            task.high = task.low;
        }
        if (due != null) {
            task.preparing = due.take(task.high - 1);
        }
        if (!lookups.isEmpty()) {
            task.lookups.addAll(lookups);
            lookups.clear();
        }
        busy = true;
        services.apply(task);
        return true;
    }

    /** Called when the replica's role or term has changed. */
    void onLeadership() {
        if (leaderEvents != null) {
            leaderEvents.onLeadership();
        }
    }

    /**
     * Reports the end of a disabled replica's leadership. If a task is running, call this again when the task has
     * ended.
     */
    void stopLeading() {
        if (leaderEvents != null && !busy) {
            submit(leaderEvents.takeStop());
        }
    }

    private boolean submit(LeaderEvents.@Nullable Event event) {
        if (event == null) {
            return false;
        }
        ApplyTask task = task();
        task.leaderEvent = event;
        task.low = applied + 1;
        task.high = task.low;
        taskBytes = 0;
        busy = true;
        services.apply(task);
        return true;
    }

    private ApplyTask task() {
        if (reused == null) {
            reused = new ApplyTask(replica, machine, services);
        }
        return reused;
    }

    /** Whether blocks from the log store are buffered here, or wait for an apply thread. */
    boolean holdsReadEntries() {
        return !fromStore.isEmpty() || heldBytes() > 0;
    }

    boolean isWaitingForAThread() {
        return busy && !task().started;
    }

    /** Drops the buffered blocks. They are read again if they are needed. */
    void discard() {
        fromStore = List.of();
    }

    void shrink() {
        if (!busy) {
            reused = null;
            machine.shrink();
        }
    }

    private boolean fillTask(long last) {
        if (run != null) {
            return fillTask(run);
        }
        ApplyTask task = task();
        long low = applied + 1;
        long high = Math.min(last + 1, low + task.size.next());
        if (!fromStore.isEmpty()) {
            task.blocks.addAll(fromStore);
            high = Math.min(high, fromStore.get(fromStore.size() - 1).lastIndex() + 1);
        } else if (!raft.collect(low, high, task.blocks)) {
            if (!reading) {
                reading = true;
                services.readRange(replica, new Update.RangeWanted(0, low, last + 1, READ_BYTES));
            }
            return false;
        }
        if (EntryKind.isInRun(task.blocks.get(0).kind())) {
            EntryBlock first = task.blocks.get(0);
            task.blocks.clear();
            run = new CommandRun(first);
            return fillTask(run);
        }
        setRange(task, Math.min(high, limitBlocks(task.blocks, high) + 1), last);
        return true;
    }

    /**
     * Gives the task a whole run, unless its end is not committed yet. No limit can fall inside a run, except that of a
     * leadership whose first entry was overwritten.
     */
    private boolean fillTask(CommandRun next) {
        long last = next.lastIndex(raft);
        if (last == 0) {
            if (raft.applyTo() > lastSeenPart) {
                lastSeenPart = raft.applyTo();
                replica.handle().limit().onProgress();
            }
            return false;
        }
        ApplyTask task = task();
        if (!raft.collect(applied + 1, last + 1, task.blocks)) {
            fromStore.stream().filter(block -> block.lastIndex() <= last).forEach(task.blocks::add);
        }
        task.blocks.forEach(block -> taskBytes += block.length());
        task.run = next;
        setRange(task, last + 1, raft.applyTo());
        return true;
    }

    /** Ends the task before {@code high}. The entries up to {@code last} are committed. */
    private void setRange(ApplyTask task, long high, long last) {
        long low = applied + 1;
        task.low = low;
        task.high = high;
        if (versions != null) {
            machine.setApplicationVersion(versions.versionAt(low));
        }
        if (!fromStore.isEmpty()) {
            // Keep the rest for the next task, except for a block whose end may still be overwritten.
            fromStore = fromStore.stream()
                    .filter(block -> block.lastIndex() >= task.high && block.lastIndex() <= last)
                    .toList();
        }
        replica.takeBatches(low, high, task.batches);
        for (int i = 0; i < task.batches.size(); i++) {
            services.host()
                    .metrics()
                    .recordSince(
                            HostMetrics.Sample.REPLICATION_NS,
                            task.batches.get(i).measuredNs());
        }
    }

    /**
     * Trims {@code blocks} to those that start before {@code high}, stopping at a large command or at
     * {@link #MAX_TASK_BYTES}. Returns the last index of the remaining blocks.
     */
    private long limitBlocks(List<EntryBlock> blocks, long high) {
        int count = 0;
        long uncompressedBytes = 0;
        while (count < blocks.size()
                && uncompressedBytes < MAX_TASK_BYTES
                && blocks.get(count).firstIndex() < high
                && !EntryKind.isInRun(blocks.get(count).kind())) {
            taskBytes += blocks.get(count).length();
            uncompressedBytes += blocks.get(count++).uncompressedLength();
        }
        if (count < blocks.size()) {
            blocks.subList(count, blocks.size()).clear();
        }
        return blocks.get(count - 1).lastIndex();
    }

    /** Called when the task has succeeded. Returns whether it applied any entries. */
    boolean onDone(ApplyTask done) {
        boolean applies = !done.syncOnly && done.low < done.high;
        if (applies) {
            applied = done.high - 1;
            entriesPerSlice = done.size.entriesPerSlice();
            replica.handle().limit().onProgress();
            checkSessions();
            if (done.run != null) {
                appliedBytes += done.run.onApplied(replica.snapshots().retained()::onApplied);
                run = null;
                done.blocks.clear();
            }
            for (int i = 0; i < done.blocks.size(); i++) {
                EntryBlock block = done.blocks.get(i);
                if (block.lastIndex() <= applied) {
                    appliedBytes += block.uncompressedLength();
                    replica.snapshots().retained().onApplied(block.lastIndex(), block.length());
                }
            }
        } else if (done.syncOnly) {
            if (done.checkpoint != null && replica.failure() == null) {
                // Write the session checkpoint before any compaction that this sync allows.
                replica.handle().publishSessions(done.checkpoint);
                services.save(replica.groupId(), done.checkpoint);
                replica.snapshots().retained().onSessionTableStored(done.checkpoint.table().length);
            }
            if (done.syncedIndex > 0 && replica.failure() == null) {
                replica.snapshots().recordRetainedLog(done.checkpoint != null);
            }
            synced = Math.max(synced, done.syncedIndex);
        }
        if (!done.lookups.isEmpty()) {
            takeBackLookups(done.lookups);
        }
        done.clear();
        busy = false;
        return applies;
    }

    /** See {@link Replica#tryDiscardReadEntries}. */
    boolean tryDiscard() {
        if (isWaitingForAThread()) {
            return false;
        }
        discard();
        return true;
    }

    /** Lets a leader close the expired sessions, also in a group that applies nothing. */
    void maintain() {
        if (!busy && !paused) {
            checkSessions();
        }
    }

    private void checkSessions() {
        if (expiry.isDue(raft, applied, services.nowNs())) {
            expiry.takeClosings(raft, machine, services.nowNs()).forEach(services::offer);
        }
    }

    /** Puts the lookups for which a task had no time before those that have arrived since. */
    private void takeBackLookups(List<LookupTask> ofTask) {
        ofTask.removeIf(lookup -> {
            FlotillaException cause = lookup.stopCause;
            if (cause != null && !lookup.isDone()) {
                services.runCallback(() -> lookup.abandon(cause));
            }
            return cause != null || lookup.isDone();
        });
        lookups.addAll(0, ofTask);
    }

    /** Called when the task has failed. No further entries are applied. */
    void onFailed(ApplyTask failed) {
        failed.clear();
        busy = false;
    }

    /** The lookups of the running task and the next. */
    Stream<LookupTask> lookups() {
        return busy ? Stream.concat(task().lookups.stream(), lookups.stream()) : lookups.stream();
    }

    /** Whether callers wait for the running task or the next. */
    boolean hasCallers() {
        return !lookups.isEmpty()
                || (busy && !(task().batches.isEmpty() && task().lookups.isEmpty()));
    }

    /** Collects the requests whose deadline has passed, so that slow user code does not delay their timeouts. */
    void collectLate(long nowNs, List<Proposal> lateProposals, List<ReadRequest> lateReads) {
        for (int i = 0; i < lookups.size(); i++) {
            lookups.get(i).collectLate(nowNs, lateReads);
        }
        if (busy) {
            ApplyTask task = task();
            for (int i = 0; i < task.batches.size(); i++) {
                task.batches.get(i).collectLate(nowNs, lateProposals);
            }
            for (int i = 0; i < task.lookups.size(); i++) {
                task.lookups.get(i).collectLate(nowNs, lateReads);
            }
        }
    }

    /** Called when the replica stops checking deadlines, although the running task or lookups may never return. */
    void handOverDeadlines(List<LookupTask> runningLookups) {
        long latestNs = services.nowNs() + Limits.MAX_TIMEOUT.toNanos();
        List<Proposal> proposals = new ArrayList<>(0);
        List<ReadRequest> reads = new ArrayList<>(0);
        collectLate(latestNs, proposals, reads);
        runningLookups.forEach(lookup -> lookup.collectLate(latestNs, reads));
        proposals.forEach(services::failAtDeadline);
        reads.forEach(services::failAtDeadline);
    }

    /** Removes the lookups that are in no task yet. Those that the running task leaves over fail with {@code cause}. */
    List<LookupTask> takeLookups(FlotillaException cause) {
        if (busy) {
            task().lookups.forEach(lookup -> lookup.stopCause = cause);
        }
        List<LookupTask> all = new ArrayList<>(lookups);
        lookups.clear();
        return all;
    }

    /** Called when the log reader has read blocks from {@code low}. The list is empty if the log does not have them. */
    void onRange(long low, List<EntryBlock> blocks) {
        reading = false;
        if (low != applied + 1 || replica.failure() != null) {
            return;
        }
        if (blocks.isEmpty()) {
            replica.fail(
                    "entry " + low + " is needed for replay but is not in the log, which begins at "
                            + raft.firstIndex(),
                    null);
            return;
        }
        fromStore = blocks;
    }
}
