package io.flotilla.replica;

import io.flotilla.CommandFailure;
import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.LeaderInfo;
import io.flotilla.Outcome;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.codec.StoredRecord;
import io.flotilla.codec.StoredRecord.RetainedLogRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.MemoryBudget;
import io.flotilla.request.ProposalLimit;
import io.flotilla.request.RequestMemory;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.rsm.SkippedEntries;
import io.flotilla.snapshot.SnapshotMeter;
import io.flotilla.statemachine.CommandFailedException;
import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.directory.StateHome;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The view that other threads have of a replica: the status that its step worker publishes, and the memory limit of
 * its proposals. Thread safe. Once the replica runs, only its step worker calls the {@code publish} methods, except
 * {@link #publishStuck}.
 */
public final class ReplicaHandle {
    /** The election timeouts that a new group has for its first election. */
    private static final int CREATION_TIMEOUTS = 2;

    private static final long FIRST_LEADER_TERM = 2;
    /** The election of a leadership transfer may take this fraction of an election timeout. */
    private static final int TRANSFER_SHARE = 4;

    /** The index of the entry with the initial membership. */
    private static final long BOOTSTRAP_INDEX = 1;

    private static final List<Symptom> STARTING = List.of(new Symptom(ProblemKind.STARTING, "starting"));

    // These indexes change with every write. A volatile store would wait for all earlier stores that missed the CPU
    // cache.
    private static final AtomicLongFieldUpdater<ReplicaHandle> LAST_INDEX =
            AtomicLongFieldUpdater.newUpdater(ReplicaHandle.class, "lastIndex");
    private static final AtomicLongFieldUpdater<ReplicaHandle> COMMIT_INDEX =
            AtomicLongFieldUpdater.newUpdater(ReplicaHandle.class, "commitIndex");

    private final GroupConfig config;
    private final long groupUid;
    private final int worker;
    private final boolean witness;
    private final ReplicaMachine machine;
    private final MemoryBudget memory;
    private final ProposalLimit limit;

    /** An immutable value that is replaced on each change. */
    private volatile ReplicaStatus status;

    private volatile @Nullable CommandFailure commandFailure;
    /**
     * The log indexes are outside {@link #status}, because they change with every write, and a new record would
     * allocate 256 bytes. They are written in the order last, commit, first, and read in the opposite order, so every
     * reader sees {@code first - 1 ≤ commit ≤ last}.
     */
    private volatile long firstIndex;

    private volatile long commitIndex;
    private volatile long lastIndex;
    private volatile @Nullable String refusal;
    /** The match index of each member, if this replica is the leader. */
    private volatile MatchIndexes matched = MatchIndexes.NONE;
    /** Describes a state machine call that hangs; null if none does. */
    private volatile @Nullable String stuck;

    private volatile ServingState serving = ServingState.CATCHING_UP;

    private volatile @Nullable SnapshotRecord snapshot;

    private volatile long fetchedBytes;
    private volatile SnapshotMeter snapshotMeter = new SnapshotMeter();
    private volatile long logBytes;

    /** Why this replica cannot fetch a snapshot, or as a leader supply one; null if nothing hinders that. */
    private volatile @Nullable String snapshotFailure;

    /** Why the replica lacks the snapshot that it should have, for the host's health; null if it does not. */
    private volatile @Nullable Symptom saveProblem;

    /** The number of exports that need the newest snapshot's file. Changed under this object's lock. */
    private volatile int exports;
    /**
     * Called with the group id after a change of status, membership, snapshot or first index. Set before the replica
     * starts.
     */
    private LongConsumer watcher = groupId -> {};

    /** Why the replica waits for a newer build of the application; null if it does not. */
    private volatile @Nullable String missingUpgrade;
    /** Whether the state machine was left unopened for an entry that the log has since dropped. */
    private volatile boolean openable;

    private volatile Divergence divergence = new Divergence();
    /** When the registry has created this replica, on the real clock; null for any other start. */
    private volatile @Nullable Long createdNs;
    /** When the replica last lost its leader to a new term, on the real clock; null if it never has. */
    private volatile @Nullable Long leaderLostNs;

    private volatile boolean declinesLeadership;
    /** Whether another voter has a newer build of the application. */
    private volatile boolean outdated;

    private volatile long commandsPausedUntilNs = Long.MIN_VALUE;

    private volatile boolean failedForSpace;
    private volatile boolean invited;
    private volatile boolean replacement;
    private volatile boolean destroyed;
    /** A copy of {@code status.isRemoved()}, because every request reads it. */
    private volatile boolean removed;

    private volatile StoredRecord.@Nullable SessionsRecord sessions;
    private volatile @Nullable RetainedLogRecord retainedLog;
    /** Null unless subscriptions are reading this replica's log. */
    private volatile @Nullable Runnable subscriptionListener;

    private volatile @Nullable MembershipEntry committedMembership;

    /** @param worker number of the step worker that owns the replica */
    public ReplicaHandle(
            GroupConfig config,
            long groupUid,
            int worker,
            Membership membership,
            ReplicaMachine machine,
            RequestMemory memory) {
        this.config = config;
        this.groupUid = groupUid;
        this.worker = worker;
        this.witness = membership.isWitness(config.replicaId());
        this.machine = machine;
        this.memory = memory.budget();
        this.limit = memory.newLimit(config.maxUncommittedBytes());
        LeaderInfo nobody = new LeaderInfo(config.groupId(), 0, "", 0);
        this.status = new ReplicaStatus(
                membership, BOOTSTRAP_INDEX, nobody, ReplicaPhase.STARTING, ReplicaRole.WAITING, STARTING, false);
    }

    public ReplicaKey key() {
        return new ReplicaKey(config.groupId(), config.replicaId());
    }

    public GroupConfig config() {
        return config;
    }

    public long groupUid() {
        return groupUid;
    }

    public int worker() {
        return worker;
    }

    public Membership membership() {
        return status.membership();
    }

    public ReplicaMachine machine() {
        return machine;
    }

    /** The newest recorded snapshot; null for none. */
    public @Nullable SnapshotRecord snapshot() {
        return snapshot;
    }

    public void publishSnapshot(SnapshotRecord newest) {
        snapshot = newest;
        notifyWatcher();
    }

    /** The bytes that a new member would have to receive, estimated as the newest snapshot and the entries after it. */
    public long estimatedBytes() {
        SnapshotRecord newest = snapshot();
        return logBytes + (newest == null ? 0 : newest.length());
    }

    void publishLogBytes(long bytes) {
        logBytes = bytes;
    }

    /** Bytes received so far of the snapshot that was last fetched from another host. */
    public long fetchedBytes() {
        return fetchedBytes;
    }

    /** The progress of the last fetch, plus that of the last save or install. */
    public long snapshotProgress() {
        return fetchedBytes + snapshotMeter.bytes();
    }

    public @Nullable String snapshotFailure() {
        return snapshotFailure;
    }

    public void publishSnapshotFailure(@Nullable String reason) {
        snapshotFailure = reason;
    }

    public @Nullable Symptom saveProblem() {
        return saveProblem;
    }

    void publishSaveProblem(@Nullable Symptom problem) {
        saveProblem = problem;
    }

    /** Keeps the newest snapshot's file until {@link #endExport}. Any thread may call it. */
    public synchronized void beginExport() {
        exports++;
    }

    /** Null unless the state machine has thrown on a command, and the next start tries it again. */
    public @Nullable CommandFailure commandFailure() {
        return commandFailure;
    }

    void publishCommandFailure(Throwable cause, boolean durable) {
        long index = machine().failedIndex();
        if (index > 0 && !durable) {
            String detail = cause instanceof CommandFailedException known ? known.detail() : cause.toString();
            commandFailure = new CommandFailure(
                    key().groupId(), index, detail.substring(0, Math.min(detail.length(), Limits.MAX_REASON_BYTES)));
        }
    }

    public synchronized void endExport() {
        exports--;
    }

    public boolean isExporting() {
        return exports > 0;
    }

    public void publishSnapshotMeter(SnapshotMeter meter) {
        snapshotMeter = meter;
    }

    public void publishFetched(long bytes) {
        fetchedBytes = bytes;
    }

    /** The memory limit for this replica's proposals. It borrows from the host's budget. */
    public ProposalLimit limit() {
        return limit;
    }

    /** The error for a request of this many bytes that {@link #limit} has refused. */
    public FlotillaException busyError(long bytes) {
        if (limit.isRetired()) {
            return new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED, key() + " is stopping; try again, or use another host", null);
        }
        long used = limit.bytes();
        String reached = used + Math.max(bytes, Limits.MAX_PAYLOAD_BYTES) > config.maxUncommittedBytes()
                ? "the limit of the group is " + config.maxUncommittedBytes()
                : "all groups of this host together have " + memory.reservedBytes() + ", and the limit of the host is "
                        + memory.limitBytes()
                        + "; a group gets at most half of what the others leave, and groups that make no progress share half of the limit";
        return new FlotillaException.Busy(
                "group " + config.groupId() + " has " + used + " bytes of proposals in flight; " + reached);
    }

    /** The error for a lookup that threw {@code cause}. */
    public FlotillaException lookupFailure(Throwable cause) {
        if (machine.hasFailed()) {
            return new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    key() + " serves no reads, because its state machine has failed; read on another host",
                    cause);
        }
        return machine.isClosed() || (machine.isStopping() && cause instanceof StoppedException)
                ? new FlotillaException.Unavailable(
                        Outcome.NOT_APPLIED, key() + " the state machine is closed: " + statusText(), cause)
                : new FlotillaException.LookupFailed(cause);
    }

    /** Releases the permits of an appended batch. */
    void release(long bytes) {
        limit.release(bytes);
    }

    /**
     * Called when the replica has stopped. Its memory limit grants no more permits, and returns its memory to the host.
     */
    public void retire() {
        limit.retire();
    }

    /** The bytes of proposals in flight. */
    public long uncommittedBytes() {
        return limit.bytes();
    }

    /** The leader, as far as this replica knows. */
    public LeaderInfo leader() {
        return status.leader();
    }

    /** The current status. The same object is returned until the status changes. */
    public ReplicaStatus status() {
        return status;
    }

    public GroupInfo info() {
        ReplicaStatus now = status;
        List<Symptom> symptoms = symptoms();
        long first = firstIndex;
        long commit = commitIndex;
        long last = lastIndex;
        return new GroupInfo(
                config.groupId(),
                config.replicaId(),
                now.membership(),
                now.membershipIndex(),
                now.role().name().toLowerCase(Locale.ROOT),
                now.leader(),
                last,
                commit,
                machine.appliedIndex(),
                first,
                Symptom.textOf(symptoms),
                matched.toMap(),
                Symptom.problemsOf(symptoms, key(), now.membership()));
    }

    /** A state machine that hangs overrides everything else. */
    public List<Symptom> symptoms() {
        String hangs = stuck;
        return hangs != null ? List.of(new Symptom(ProblemKind.STUCK, hangs)) : status.symptoms();
    }

    /** The status for operators. */
    public String statusText() {
        return Symptom.textOf(symptoms());
    }

    /** The status as problems. */
    public List<Problem> problems() {
        return Symptom.problemsOf(symptoms(), key(), membership());
    }

    /**
     * Whether the group requires a newer application version than this host's, so that the replica only votes and
     * stores.
     */
    public boolean awaitsUpgrade() {
        return missingUpgrade != null;
    }

    @Nullable
    String missingUpgrade() {
        return missingUpgrade;
    }

    /** Marks the replica as waiting. Before its start, this also says that it has no state machine. */
    public void publishMissingUpgrade(int requiredVersion, int hostVersion) {
        missingUpgrade = describeMissingUpgrade(requiredVersion, hostVersion);
    }

    public static String describeMissingUpgrade(int requiredVersion, int hostVersion) {
        return "the group requires application version " + requiredVersion + ", but this host has version "
                + hostVersion + "; upgrade this host";
    }

    /** Whether the replica must be restarted, because it has no state machine and no longer needs an upgrade. */
    public boolean isOpenable() {
        return openable;
    }

    void publishOpenable() {
        openable = true;
        notifyWatcher();
    }

    /** Whether the state is known to be damaged. The replica then counts towards a quorum, but not as a copy. */
    public boolean isDamaged() {
        return machine.damage().reason() != null;
    }

    /** Whether the state is known to differ from that of a majority; see {@link Divergence}. */
    public boolean isDivergent() {
        return divergence.isFound();
    }

    /** Shares the mark that outlasts this run of the replica. Call before the replica starts. */
    public void setDivergence(Divergence mark) {
        divergence = mark;
    }

    /** Marks an initial member of a group that the registry is creating. Call before the replica starts. */
    public void setCreatedAt(long nowNs) {
        createdNs = nowNs;
    }

    void onLeaderLost(long nowNs) {
        leaderLostNs = nowNs;
    }

    /**
     * Whether an ordinary election explains the replica's state: the first one of a new group, or the moment of a
     * leadership transfer, with which placement evens out groups that come and go.
     */
    public boolean isInOrdinaryElection(long nowNs) {
        if (status.hasFailed() || isStuck()) {
            return false;
        }
        long timeoutNs = TimeUnit.MILLISECONDS.toNanos(config().electionTimeoutMs());
        Long created = createdNs;
        Long lost = leaderLostNs;
        return (created != null
                        && nowNs - created < CREATION_TIMEOUTS * timeoutNs
                        && leader().term() <= FIRST_LEADER_TERM)
                || (lost != null
                        && nowNs - lost < timeoutNs / TRANSFER_SHARE
                        && status.isActive()
                        && serving == ServingState.SERVING
                        && status.symptoms().stream()
                                .allMatch(each -> each.kind() == ProblemKind.NO_LEADER
                                        || each.kind() == ProblemKind.LEADER_TRANSFER));
    }

    public void declineLeadership() {
        declinesLeadership = true;
    }

    /** Returns whether that is a change. */
    public boolean setOutdated(boolean value) {
        boolean changed = outdated != value;
        outdated = value;
        return changed;
    }

    /** @param ns on the real clock; {@code Long.MIN_VALUE} ends the pause */
    public void pauseCommandsUntil(long ns) {
        commandsPausedUntilNs = ns;
    }

    /** Whether a leader lets its proposals wait, for a backup. */
    public boolean areCommandsPaused(long nowNs) {
        return nowNs < commandsPausedUntilNs;
    }

    /** Whether another voter should lead, because of the state or its store, or as the application has said. */
    boolean shouldNotLead() {
        StateHome home = machine.home();
        return declinesLeadership
                || outdated
                || isDamaged()
                || isDivergent()
                || (home != null && home.storeRefusal() != null);
    }

    /** Whether the state is in a shared store that refuses writes, so that the next entry fails this replica. */
    public boolean isStoreRefusing() {
        StateHome home = machine.home();
        return home != null && home.storeRefusesWrites();
    }

    public ServingState serving() {
        return serving;
    }

    void publishServing(ServingState state) {
        serving = state;
    }

    /** Whether a call into the replica's state machine hangs. */
    public boolean isStuck() {
        return stuck != null;
    }

    /** Publishes the description of a stuck state machine call. Pass null once the call has returned. */
    public void publishStuck(@Nullable String text) {
        stuck = text;
    }

    /** Whether the replica is quarantined only until its state disk has room, or its store takes writes. */
    public boolean hasFailedForSpace() {
        return failedForSpace;
    }

    /** Publishes that the replica is disabled until its next start. */
    public void publishFailure(String reason) {
        publishFailure(ProblemKind.REPLICA_FAILED, reason);
    }

    void publishFailure(ProblemKind kind, String reason) {
        publishPhase(ReplicaPhase.FAILED, kind, "failed: " + reason);
    }

    /** Publishes why an initial member still waits. Its phase stays. */
    public void publishWaiting(String reason) {
        publishPhase(status.phase(), ProblemKind.CONFLICTING_GROUP, "waiting: " + reason);
    }

    void publishQuarantine(String reason, boolean forSpace) {
        failedForSpace = forSpace;
        publishQuarantine(reason);
    }

    public void publishQuarantine(String reason) {
        publishPhase(ReplicaPhase.QUARANTINED, ProblemKind.QUARANTINED, "quarantined: " + reason);
    }

    public void publishRemoval() {
        publishPhase(
                ReplicaPhase.REMOVED,
                ProblemKind.REMOVED,
                "removed from its group; it must rejoin to become a member again");
    }

    /** Publishes that this initial member is deleted, because another initial member has another group. */
    public void publishRefusal(String reason) {
        refusal = reason;
        publishPhase(ReplicaPhase.REMOVED, ProblemKind.CONFLICTING_GROUP, reason);
    }

    /** The reason of {@link #publishRefusal}; null if it was not called. */
    public @Nullable String refusal() {
        return refusal;
    }

    /** Whether the group has removed the replica. That is permanent. */
    public boolean isRemoved() {
        return removed;
    }

    public void publishDestruction() {
        destroyed = true;
        publishPhase(ReplicaPhase.REMOVED, ProblemKind.REMOVED, "its group was destroyed");
    }

    /** Whether the replica was removed because its group was destroyed. */
    public boolean isDestroyed() {
        return destroyed;
    }

    /** Whether this run of the replica began with an invitation. */
    public boolean isInvited() {
        return invited;
    }

    /** Whether a rebuild has deleted a replica of the group to make way for this one. */
    public boolean isReplacement() {
        return replacement;
    }

    public void markReplacement() {
        replacement = true;
    }

    /** Call before the replica starts. */
    public void markInvited() {
        invited = true;
    }

    /** Whether the replica was started as a witness. That never changes. */
    public boolean isWitness() {
        return witness;
    }

    /** The session checkpoint that this run of the replica wrote last; null if it wrote none. */
    public StoredRecord.@Nullable SessionsRecord sessions() {
        return sessions;
    }

    public void publishSessions(StoredRecord.SessionsRecord checkpoint) {
        sessions = checkpoint;
    }

    /** The latest stored description of the applied log; null if there is none. */
    public @Nullable RetainedLogRecord retainedLog() {
        return retainedLog;
    }

    public void publishRetainedLog(RetainedLogRecord record) {
        retainedLog = record;
    }

    /**
     * Publishes the stored term, so that the repair count is right before the first step. Call before the replica
     * starts.
     */
    public void restoreTerm(long term) {
        status = status.withLeader(new LeaderInfo(config.groupId(), 0, "", term));
    }

    /** Continues from a stored record, unless it belongs to another replica. Call before the replica starts. */
    public void restoreRetainedLog(@Nullable RetainedLogRecord record) {
        if (record == null || record.replicaId() != config.replicaId() || record.groupUid() != groupUid) {
            return;
        }
        retainedLog = record;
        SkippedEntries skipped = machine.skippedEntries();
        if (skipped != null) {
            skipped.restore(record);
        }
    }

    /** The newest membership known to be committed; null until the replica is active. */
    public @Nullable MembershipEntry committedMembership() {
        return committedMembership;
    }

    void publishCommitted(MembershipEntry committed) {
        committedMembership = committed;
        notifyWatcher();
    }

    /** The first index that is still in the log; 0 until the replica is active. */
    public long firstIndex() {
        return firstIndex;
    }

    /** Publishes a phase other than {@code RUNNING}, and why the replica is in it. */
    public void publishPhase(ReplicaPhase phase, ProblemKind kind, String text) {
        publishPhase(phase, List.of(new Symptom(kind, text)));
    }

    public void publishPhase(ReplicaPhase phase, List<Symptom> symptoms) {
        ReplicaRole role = switch (phase) {
            case INSTALLING -> ReplicaRole.INSTALLING;
            case FAILED -> ReplicaRole.FAILED;
            case QUARANTINED -> ReplicaRole.QUARANTINED;
            case REMOVED -> ReplicaRole.REMOVED;
            default -> ReplicaRole.WAITING;
        };
        publishPhase(phase, role, symptoms, false);
    }

    /** @param routine see {@link ReplicaStatus#isRoutine} */
    void publishPhase(ReplicaPhase phase, ReplicaRole role, List<Symptom> symptoms, boolean routine) {
        ReplicaStatus now = status;
        if (now.phase() != phase
                || now.role() != role
                || now.isRoutine() != routine
                || !now.symptoms().equals(symptoms)) {
            assert now.phase().mayBecome(phase) : key() + " cannot go from " + now.phase() + " to " + phase;
            removed = phase == ReplicaPhase.REMOVED;
            status = new ReplicaStatus(
                    now.membership(), now.membershipIndex(), now.leader(), phase, role, symptoms, routine);
            notifyWatcher();
        }
    }

    void publishMembership(Membership membership, long index) {
        status = status.withMembership(membership, index);
    }

    void publishLeader(LeaderInfo leader) {
        status = status.withLeader(leader);
        notifyWatcher();
        if (leader.replicaId() != config.replicaId()) {
            matched = MatchIndexes.NONE;
        }
    }

    /** Publishes the match index of each member; empty unless the replica is the leader. */
    void publishMatched(SortedMap<Long, Long> nowMatched) {
        matched = nowMatched.isEmpty() ? MatchIndexes.NONE : new MatchIndexes(nowMatched);
    }

    void publishIndexes(long first, long commit, long last) {
        LAST_INDEX.lazySet(this, last);
        COMMIT_INDEX.lazySet(this, commit);
        if (firstIndex != first) {
            firstIndex = first;
            notifyWatcher();
        }
    }

    public void setWatcher(LongConsumer newWatcher) {
        watcher = newWatcher;
    }

    public void notifyWatcher() {
        watcher.accept(config.groupId());
        notifySubscriptions();
    }

    /**
     * Sets the callback that runs when the replica has applied entries, has changed its status or has stopped. The
     * callback must not block. Null removes it.
     */
    public void setSubscriptionListener(@Nullable Runnable listener) {
        subscriptionListener = listener;
    }

    boolean hasSubscriptions() {
        return subscriptionListener != null;
    }

    public void notifySubscriptions() {
        Runnable listener = subscriptionListener;
        if (listener != null) {
            listener.run();
        }
    }
}
