package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.StoredRecord;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.DeferredInputs;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.request.Proposal;
import io.flotilla.request.ProposalBatch;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.ReadyRequest;
import io.flotilla.request.Request;
import io.flotilla.request.TransferRequest;
import io.flotilla.spi.LogSize;
import io.flotilla.statemachine.CommandFailedException;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A running replica. It passes inputs to its {@link RaftNode}, and turns each {@link Update} into messages, writes,
 * apply tasks and results. Owned by the step worker of its group; other threads use only its {@link ReplicaHandle}.
 *
 * <p>In each iteration it first gets its messages and requests, and then one call of {@link #process}. {@link
 * PendingRequests} holds the requests, and {@link ApplyFeed} feeds the state machine.
 */
public final class Replica extends Scheduled {
    private final ReplicaKey key;

    // Copies of the key's fields, which every message needs.
    private final long groupId;
    private final long replicaId;

    private final long groupUid;
    private final ReplicaHandle handle;
    private final RaftNode raft;
    final ReplicaServices services;
    private MemberHosts hosts;
    final ApplyFeed feed;
    private final @Nullable GroupClock clock;
    private final @Nullable SpacePause space;
    private final ProposalBatcher batcher;
    /** Created on demand and dropped when the replica sleeps, like {@link #offers}. */
    private @Nullable PendingRequests requests;

    private long lastReadId;
    private final Snapshots snapshots;
    private @Nullable SnapshotOffers offers;
    private final StatusPublisher status;
    final LagMonitor lag;
    /** Null until the replica first hands over its leadership. */
    private @Nullable HandOver handOver;

    /** Null until the replica is first steady, and while it sleeps. */
    @Nullable
    DeferredInputs deferred;

    private final SleepState sleep = new SleepState();
    private RoleKind lastRole = RoleKind.FOLLOWER;
    private @Nullable String failure;
    /**
     * Null unless the state machine is restoring a snapshot, or awaits an upgrade. Meanwhile the replica replicates its
     * log, but serves nothing.
     */
    private @Nullable WaitingLog waitingLog;
    /** Overrides the usual symptoms; null for none. */
    private @Nullable Symptom statusOverride;

    /** The protocol time of the latest call of {@link #process}. */
    private long iterationNs;

    private boolean touched;
    private boolean retired;

    /**
     * @param batcher shared by the replicas of one worker
     * @param firstReadId a random number of at most 62 bits, so that a late response to an earlier process matches no
     *     read
     * @param logSize the size of the stored log that is not replayed; null if it is unknown
     */
    public Replica(
            ReplicaHandle handle,
            RaftNode raft,
            ReplicaServices services,
            ProposalBatcher batcher,
            long firstReadId,
            @Nullable LogSize logSize) {
        this.key = raft.key();
        this.groupId = key.groupId();
        this.replicaId = key.replicaId();
        this.groupUid = handle.groupUid();
        this.handle = handle;
        this.raft = raft;
        this.services = services;
        this.hosts = MemberHosts.of(raft.membership());
        raft.setPeers(services.linksOf(this));
        this.batcher = batcher;
        this.lastReadId = firstReadId;
        this.feed = new ApplyFeed(this, raft, handle.machine(), services);
        this.clock = GroupClock.of(this, services);
        this.space = SpacePause.of(raft, handle, services.host().diskSpace());
        this.snapshots = new Snapshots(this, raft, feed, services, handle.awaitsUpgrade() ? null : logSize);
        this.status = new StatusPublisher(this, raft, handle, services);
        this.lag = new LagMonitor(this, services);
        if (handle.awaitsUpgrade()) {
            enterInstallingState(new Symptom(ProblemKind.NEEDS_UPGRADE, handle.statusText()), logSize);
        }
        publish();
    }

    public ReplicaKey key() {
        return key;
    }

    public long groupId() {
        return groupId;
    }

    /** The incarnation of the group. */
    public long groupUid() {
        return groupUid;
    }

    public ReplicaHandle handle() {
        return handle;
    }

    public RaftNode raft() {
        return raft;
    }

    /** Why the replica is disabled; null while it is active. */
    public @Nullable String failure() {
        return failure;
    }

    /** Limits the replica to elections and replication during a snapshot restore. Call before {@link #process}. */
    public void enterInstallingState(Symptom why, @Nullable LogSize logSize) {
        waitingLog = new WaitingLog(logSize == null ? new LogSize(0, 0) : logSize);
        statusOverride = why;
        feed.setPaused(true);
        raft.serving().deferElections();
    }

    /**
     * Limits the replica to elections and replication until its host is upgraded, because a committed entry or snapshot
     * requires a newer application. It is then treated like one that restores a snapshot. It still applies the entries
     * before that point.
     */
    public void awaitUpgrade(int requiredVersion) {
        handle.publishMissingUpgrade(requiredVersion, applicationVersion());
        waitingLog = new WaitingLog(snapshots.retained().size());
        raft.serving().deferElections();
        publishStatus(iterationNs);
        failPending(new FlotillaException.Unavailable(Outcome.UNKNOWN, key + " is " + handle.statusText(), null));
    }

    /** The highest application version that this host can apply. */
    public int applicationVersion() {
        return Handshake.applicationVersion(
                services.peers().featuresOf(services.host().hostId()));
    }

    /** Null unless the replica {@link #isInstalling}. */
    public @Nullable WaitingLog waitingLog() {
        return waitingLog;
    }

    public boolean isInstalling() {
        return waitingLog != null;
    }

    /** Whether this follower has paused, because its state disk is full. */
    public boolean awaitsSpace() {
        return space != null && space.isWaiting();
    }

    /** Whether the state is in a directory on a full disk. */
    boolean isStateDiskFull() {
        return space != null && space.isDiskFull();
    }

    /** Overrides the usual symptoms; null restores them. */
    public void overrideStatus(@Nullable Symptom symptom) {
        statusOverride = symptom;
    }

    /** The replica id of the member on {@code hostId}; 0 for none. */
    public long memberOn(String hostId) {
        return hosts.memberOn(hostId);
    }

    /** The host of a replica of this group; empty if it is unknown. */
    public String hostOf(long replicaId) {
        // The membership omits this replica if the membership is from an older snapshot or removes this replica.
        return replicaId == this.replicaId ? services.host().hostId() : hosts.hostOf(replicaId);
    }

    /** The leader's host; empty if no leader is known, or the membership has removed the known leader. */
    public String leaderHost() {
        return hostOf(raft.leaderId());
    }

    // ---- inputs -----------------------------------------------------------------------------------------------------

    /**
     * Whether {@code message} is for this replica and comes from the host of its sender. An unknown sender may have
     * joined while this replica was down, so its replica id is bound to the first host that uses that id.
     *
     * @param fromStore the store incarnation of that host, which must match the member's
     * @param isFirstStore whether that is the first store seen for the host; a member without a recorded store is bound
     *     to that first store
     */
    public boolean acceptSender(Message message, String fromHost, long fromStore, boolean isFirstStore) {
        if (message.to() != replicaId) {
            return false;
        }
        if (!isSteady() && raft.leaderId() == 0) {
            // Rebind the id, so that a faulty host cannot lock out a leader or a candidate by using its id first.
            hosts = hosts.withNonMemberMoved(message.from(), fromHost);
        }
        String host = hostOf(message.from(), fromHost);
        boolean matches = fromHost.equals(host) && hosts.isStore(message.from(), fromStore, isFirstStore);
        if (!matches && raft.mayHaveReassignedId(message) && !hosts.isNonMember(message.from())) {
            hosts = hosts.withNonMember(message.from(), fromHost);
            return true;
        }
        return matches;
    }

    /** The host of a replica. An unknown replica is bound to {@code fromHost}. */
    private String hostOf(long replicaId, String fromHost) {
        String host = hosts.hostOf(replicaId);
        if (host.isEmpty()) {
            hosts = hosts.withNonMember(replicaId, fromHost);
            return fromHost;
        }
        return host;
    }

    /** Whether {@code message} is for an earlier replica on this host, and comes from the host of its sender. */
    public boolean isForFormerReplica(Message message, String fromHost) {
        return message.to() < key.replicaId() && fromHost.equals(hostOf(message.from(), fromHost));
    }

    /**
     * Handles a message addressed to an earlier replica on this host. If the sender was removed from the group, tells
     * it so.
     */
    public void onMessageForFormerReplica(Message message, long nowNs) {
        raft.notifyIfRemoved(message.from(), nowNs);
    }

    /** Called when a peer asks whether its leaderless replica was removed from the group. */
    public void onRemovalQuery(long replicaId, String fromHost, long nowNs) {
        if (fromHost.equals(hostOf(replicaId, fromHost))) {
            raft.notifyIfRemoved(replicaId, nowNs);
        }
    }

    public void onMessage(Message message, long nowNs) {
        if (message instanceof Message.LagReport report) {
            lag.onReport(report, nowNs);
            return;
        }
        if (message instanceof Message.MatchedByAll) {
            mark(SNAPSHOTS);
        }
        lag.beforeMessage(message);
        if (clock != null) {
            clock.onMessage(message);
        }
        observeClock();
        raft.step(message, nowNs);
    }

    public void onInput(LocalInput input, long nowNs) {
        if (input instanceof LocalInput.MatchDue) {
            mark(SNAPSHOTS);
        }
        observeClock();
        raft.step(input, nowNs);
    }

    private void observeClock() {
        if (raft.usesLeases()) {
            raft.observeClock(services.clockNs());
        }
    }

    /** Queues a proposal until the end of the iteration. */
    public void propose(Proposal proposal) {
        handle().limit().resetSubmissionTime();
        requests().add(proposal);
    }

    /** Queues a read until the end of the iteration. */
    public void read(ReadRequest read) {
        requests().add(read);
    }

    /** Keeps a read whose lookup has signalled "not yet". Returns false if it must find another replica or leader. */
    public boolean onNotYet(ReadRequest read) {
        return isActive() && !isInstalling() && requests().tryKeepWaiting(read);
    }

    public void awaitReady(ReadyRequest request) {
        requests().add(request);
    }

    /** Starts or forwards a leadership transfer. Only one can be in progress. */
    public void transfer(TransferRequest request, long nowNs) {
        requests().add(request, nowNs);
    }

    /**
     * The voters that may be given this leader's leadership now, the best first. Every transfer chooses among them. A
     * voter with a damaged state or a full state disk is only the last resort of a leader that cannot serve.
     */
    public List<Long> successors(long nowNs) {
        return HandOver.successors(this, services, lag.cannotServe(), nowNs);
    }

    public HandOver handOver() {
        if (handOver == null) {
            handOver = new HandOver(this, services);
        }
        return handOver;
    }

    /** Forgets all attempts to hand over, because their cause has ended. */
    public void resetHandOver() {
        handOver = null;
    }

    /** Whether a leadership transfer is in progress, or waits for its target. */
    public boolean hasTransfer() {
        return raft.isTransferring() || (requests != null && requests.hasTransfer());
    }

    /** Queues a request to read or change the membership. */
    public void queueMembershipCall(Request request) {
        requests().addMembershipCall(request);
    }

    /** Called when an apply task has finished. */
    public void onApplied(ApplyTask task, long nowNs) {
        if (requests != null) {
            requests.onApplied(task, nowNs);
        }
        Throwable cause = task.failure();
        if (cause != null) {
            String reason = task.describeFailure();
            // A start rebuilds an in-memory state from the snapshot and the log, so such a failure must not outlast it.
            // Nor must one that has left the state on disk as it was.
            boolean durable = (isOnDisk() && !(cause instanceof CommandFailedException)) || task.foundCorruptBlock();
            handle.publishCommandFailure(cause, durable);
            feed.onFailed(task);
            quarantine(reason, cause, durable);
            stopLeadingIfDisabled();
            return;
        }
        if (task.isSync()) {
            snapshots.beforeSyncEnds(nowNs);
        }
        if (feed.onDone(task)) {
            raft.step(new LocalInput.Applied(feed.appliedIndex()), nowNs);
            if (handle.hasSubscriptions()) {
                mark(SNAPSHOTS);
                handle.notifySubscriptions();
            }
            snapshots.onApplied();
            if (clock != null) {
                clock.onApplied();
            }
        }
        if (isMarked(REQUESTS)) {
            requests().serveReads();
        }
        stopLeadingIfDisabled();
    }

    private void stopLeadingIfDisabled() {
        // Also for a retired replica: a failure cancels its snapshot install, so its state machine stays open.
        if (failure != null) {
            feed.stopLeading();
        }
    }

    /** Called when the log reader has read entries for {@code member}. Member 0 stands for the local state machine. */
    public void onRange(long member, long low, List<EntryBlock> blocks, long nowNs) {
        if (member == 0) {
            feed.onRange(low, blocks);
        } else {
            raft.step(new LocalInput.RangeRead(member, low, blocks), nowNs);
        }
    }

    // ---- processing -------------------------------------------------------------------------------------------------

    /** Submits the queued requests, handles the resulting update, feeds the state machine, and publishes the status. */
    public void process(long nowNs) {
        touched = false;
        iterationNs = nowNs;
        if (sleep.isQuiet() && !raft.isQuiet()) {
            sleep.endQuiet();
        }
        if (failure != null) {
            return;
        }
        if (feed.missingVersion(raft.commitIndex()) != 0 && !isInstalling()) {
            awaitUpgrade(feed.missingVersion(raft.commitIndex()));
        }
        assertWorkIsMarked();
        if (isMarked(SNAPSHOTS) && !isInstalling()) {
            snapshots.process(nowNs);
        }
        // Apply committed entries first, so that follow-up proposals from their callers are sent in this iteration.
        drainUpdates();
        if (failure == null
                && (handOver != null || raft.serving().awaitsSuccessor())
                && handOver().process(nowNs)) {
            drainUpdates();
        }
        if (clock != null && !clock.isRunning()) {
            clock.tryStart(!requests().proposals().isEmpty(), nowNs);
            drainUpdates();
        }
        if (failure == null && isMarked(REQUESTS)) {
            submitRequests(requests(), nowNs);
        }
        if (failure == null && lag.check()) {
            lag.process(nowNs);
            drainUpdates();
        }
        publish();
        rescheduleClock();
    }

    /** Ends the iteration after {@link #onApplied} if no other work is left. Otherwise {@link #process} must follow. */
    public boolean trySkipProcessing(long nowNs) {
        if (touched
                || failure != null
                || clock != null
                || isMarked(REQUESTS | SNAPSHOTS)
                || feed.mayHaveTask(raft.applyTo())
                || lag.check()) {
            return false;
        }
        assertWorkIsMarked();
        assert !raft.hasUpdate() : key + " has an update, but is not scheduled for processing";
        iterationNs = nowNs;
        return true;
    }

    // ---- deferred inputs --------------------------------------------------------------------------------------------

    /** Whether a caller waits for this follower to apply entries. */
    boolean awaitsApply() {
        return requests != null && lastRole != RoleKind.LEADER && !requests.isEmpty();
    }

    boolean hasNoWork() {
        return !touched && isActive() && !isMarked(REQUESTS | SNAPSHOTS);
    }

    /** Whether the replica may defer an input now. */
    boolean isSteady() {
        return deferred != null && hasNoWork() && deferred.isSteady();
    }

    private void assertWorkIsMarked() {
        assert isMarked(SNAPSHOTS) || !snapshots.hasWork() : key + " has snapshot work that no event has marked";
        assert isMarked(REQUESTS) || requests == null || !requests.hasWork() : key + " has unmarked requests";
    }

    private void submitRequests(PendingRequests pending, long nowNs) {
        for (boolean more = pending.submit(nowNs); more; more = failure == null && pending.appendMore(nowNs)) {
            drainUpdates();
        }
        if (!pending.hasWork()) {
            unmark(REQUESTS);
        }
    }

    private void rescheduleClock() {
        if (clock != null) {
            services.reschedule(clock);
        }
    }

    /** Null unless the state machine uses group time. */
    @Nullable
    GroupClock clock() {
        return clock;
    }

    /** Records the group time in the log if a deadline is pending. Call before a leadership transfer. */
    public void recordTime(long nowNs) {
        if (clock != null) {
            clock.recordTime(nowNs);
        }
    }

    private void drainUpdates() {
        // Applying entries on this thread steps the protocol again, which may produce another update. Each pass of the
        // loop makes progress.
        while (failure == null) {
            boolean fed = feed.submitNextTask(space == null ? raft.applyTo() : space.applyLimit(feed.appliedIndex()));
            if (raft.hasUpdate()) {
                handleUpdate(raft.update());
            } else if (!fed) {
                return;
            }
        }
    }

    private void handleUpdate(Update update) {
        if (update.leadershipChanged) {
            onLeadership(raft.isTransferring() || (update.transfer != null && update.transfer.success()));
        }
        if (update.memberships != null) {
            hosts = MemberHosts.of(update.memberships).withNonMembersOf(hosts);
            services.save(groupId, new StoredRecord.MembershipsRecord(groupId, groupUid, update.memberships));
            feed.onMemberships();
            if (handle.awaitsUpgrade() && handle.machine().isAbsent() && feed.missingVersion(Long.MAX_VALUE) == 0) {
                handle.publishOpenable();
            }
        }
        for (int i = 0; i < update.messages.size(); i++) {
            MemberPeers.send(update.messages.get(i), this, lag, services);
        }
        if (update.write != null) {
            services.save(update.write);
            if (waitingLog != null) {
                waitingLog.add(update.write.blocks(), services.snapshots());
            }
        }
        for (int i = 0; i < update.ranges.size(); i++) {
            services.readRange(this, update.ranges.get(i));
        }
        if (update.transfer != null) {
            handOver().onEnded(update.transfer);
        }
        if (requests != null) {
            requests.onUpdate(update);
        }
        for (int i = 0; i < update.snapshotsWanted.size(); i++) {
            offers().offer(update.snapshotsWanted.get(i), iterationNs);
        }
        if (update.snapshotOffer != null) {
            services.snapshots().fetch(this, update.snapshotOffer, hostOf(update.snapshotOffer.from()));
        }
        if (update.leftByRepair) {
            fail(
                    "the group was repaired on another host and continues without this replica; its log is "
                            + "kept and may hold entries that the group has lost; to rejoin, discard the replica "
                            + "(StoppedHost.discard) and join",
                    null);
        } else if (update.removed) {
            requests().onRemoved();
            // Publish the removal first: callers whose requests fail here retry elsewhere only if they see the removal.
            handle.publishRemoval();
            disable(ProblemKind.REPLICA_FAILED, "removed from its group", null);
            services.onRemoved(this);
        } else if (raft.isDestroyed()) {
            destroy();
        }
    }

    /** The group was destroyed: fails all callers and deletes this replica, even a quarantined one. */
    public void destroy() {
        if (!handle.isRemoved()) {
            failPending(new FlotillaException.GroupDestroyed(Outcome.UNKNOWN, key.groupId()));
            handle.publishDestruction(); // first, so that no status sees a failed replica
            disable(ProblemKind.REPLICA_FAILED, "its group was destroyed", null);
            services.onRemoved(this);
        }
    }

    private void onLeadership(boolean transferred) {
        RoleKind role = raft.role();
        if (lastRole == RoleKind.LEADER && role != RoleKind.LEADER) {
            requests().onLeadershipLost(transferred);
        } else if (role == RoleKind.LEADER) {
            hosts = hosts.withoutOverrides(); // a leader's own log decides the ids
        }

        lastRole = role;
        feed.onLeadership();
        publish();
        publishStatus(iterationNs);
        services.onLeadership(this);
    }

    private void publish() {
        status.publish();
        if (isMarked(REQUESTS) && raft.hasCommittedInTerm() && lag.hasCaughtUp()) {
            requests().onReady();
        }
    }

    // ---- callers ----------------------------------------------------------------------------------------------------

    public Callers callers() {
        return new Callers(requests, snapshots);
    }

    /** Whether a proposal or a ReadIndex request is in flight. */
    public boolean hasRequestsInProgress() {
        return requests != null && requests.isInProgress();
    }

    /** When the pending requests need a check other than for a deadline; {@code Long.MAX_VALUE} for never. */
    public long nextPollNs(long nowNs, long protocolNowNs) {
        return requests == null || !isMarked(REQUESTS) ? Long.MAX_VALUE : requests.nextPollNs(nowNs, protocolNowNs);
    }

    /** The bytes of log entries that the replica keeps on the heap, other than proposals. */
    public long heldBytes() {
        return failure != null ? 0 : raft.heldBytes() + feed.heldBytes();
    }

    /** Whether entries from the log store wait for the state machine. */
    public boolean holdsReadEntries() {
        return isActive() && feed.holdsReadEntries();
    }

    /** Drops the entries that were read for the state machine. Returns false if they wait for an apply thread. */
    public boolean tryDiscardReadEntries() {
        return feed.tryDiscard();
    }

    public long appliedIndex() {
        return feed.appliedIndex();
    }

    /** See {@link ApplyFeed#readableIndex}. */
    long readableIndex() {
        return feed.readableIndex();
    }

    /** Removes and returns the requests that the successor of this replica can serve after a snapshot install. */
    public List<Request> takeRepeatable() {
        return requests().takeRepeatable();
    }

    public void failPending(FlotillaException cause) {
        if (requests != null) {
            requests.failAll(cause);
        }
        snapshots.failAll(cause);
    }

    // ---- failure and status -----------------------------------------------------------------------------------------

    /**
     * Quarantines this replica: records the reason durably, and fails its requests. It no longer votes or
     * acknowledges, even after a restart. Other groups are not affected.
     */
    public void fail(String reason, @Nullable Throwable cause) {
        quarantine(reason, cause, true);
    }

    private void quarantine(String reason, @Nullable Throwable cause, boolean durable) {
        if (failure == null) {
            String awaited = handle.machine().restartCondition(cause);
            String text = awaited == null ? reason : reason + "; the replica restarts by itself once " + awaited;
            disable(ProblemKind.REPLICA_FAILED, text, cause);
            handle.publishQuarantine(text, awaited != null);
            services.onFailure(key, text, cause, durable && awaited == null);
        }
    }

    /** Disables this replica until its next start, without a quarantine. */
    public void disable(ProblemKind kind, String reason, @Nullable Throwable cause) {
        if (failure != null) {
            return;
        }
        failure = reason;
        status.publishFailure(kind, reason);
        raft.evictEntries();
        feed.discard();
        requests().failAll(reason, cause);
        handle.machine().stopSaving();
        snapshots.failAll(new FlotillaException.Unavailable(Outcome.UNKNOWN, key + " is disabled: " + reason, cause));
        stopLeadingIfDisabled();
        rescheduleClock();
        services.onLeadership(this);
    }

    /** Why the replica makes no progress; empty if it does. */
    List<Symptom> symptoms(long nowNs) {
        List<Symptom> symptoms = new ArrayList<>(0);
        raft.obstacles(nowNs).forEach(obstacle -> symptoms.add(Symptom.of(obstacle)));
        if (!symptoms.isEmpty()) {
            symptoms.addAll(RequiredVersions.oldMembers(raft, services.peers()));
        }
        Symptom behind = lag.problem();
        if (behind != null) {
            symptoms.add(behind);
        }
        return List.copyOf(symptoms);
    }

    /** Runs the periodic checks, about once a second. Returns whether the replica must be processed. */
    public boolean checkLag() {
        snapshots.recheckCompaction();
        feed.maintain();
        return lag.maintain();
    }

    /** Called when the state's mark of damage was set or cleared. */
    public void onDamageChanged() {
        lag.onDamageChanged();
    }

    /** Refreshes the status text. */
    public void publishStatus(long nowNs) {
        if (failure == null) {
            status.publishRole(statusOverride == null && clock != null ? clock.problem() : statusOverride, lag, nowNs);
            handle.publishLogBytes(snapshots.bytesSinceSnapshot());
        }
    }

    // ---- background work and compaction -----------------------------------------------------------------------------

    /** Whether another thread is working for this replica. The replica cannot be released until that work ends. */
    public boolean isBusy() {
        return feed.isBusy() || snapshots.isSaving();
    }

    /** Whether another thread applies entries, or syncs the state machine. */
    public boolean isApplying() {
        return feed.isBusy();
    }

    public SleepState sleep() {
        return sleep;
    }

    /** Frees the queues and buffers that a suspended replica does not need. */
    public void releaseBuffers() {
        if (requests != null && requests.isEmpty()) {
            lastReadId = requests.lastReadId();
            requests = null;
            unmark(REQUESTS);
        }
        offers = null;
        deferred = null;
        feed.shrink();
        raft.shrink();
    }

    /** Takes the batches of proposals that have entries in {@code [low, high)}. */
    void takeBatches(long low, long high, List<ProposalBatch> into) {
        if (requests != null) {
            requests.proposals().take(low, high, into);
        }
    }

    /** Marks the requests, because the caller may add one. */
    private PendingRequests requests() {
        mark(REQUESTS);
        if (requests == null) {
            requests = new PendingRequests(this, services, batcher, feed, lastReadId);
        }
        return requests;
    }

    public Snapshots snapshots() {
        return snapshots;
    }

    public SnapshotOffers offers() {
        if (offers == null) {
            offers = new SnapshotOffers(this, snapshots, services);
        }
        return offers;
    }

    /** Whether everything is applied, synced and compacted, and no caller needs the protocol's timers. */
    public boolean isIdle() {
        return failure == null
                && !isInstalling()
                && (clock == null || !clock.isBlocked())
                && callers().allowSleep()
                && lag.isIdle(iterationNs)
                && feed.isIdle(raft.lastIndex())
                && snapshots.isIdle()
                && compactableIndex() < raft.firstIndex();
    }

    public long electionTimeoutNs() {
        return handle.config().electionTimeoutMs() * 1_000_000L;
    }

    /** Schedules a sync of an on-disk state machine; false if there is nothing to sync, or no space for it. */
    public boolean requestSync() {
        return !isStateDiskFull() && feed.requestSync();
    }

    /** Whether a sync was requested, and waits for the end of another task. */
    public boolean isSyncWaiting() {
        return feed.isSyncWaiting();
    }

    /** Whether the state machine is durable by itself, so that the log can be compacted up to its last sync. */
    public boolean isOnDisk() {
        return handle.machine().kind() == StateMachineKind.ON_DISK;
    }

    /**
     * The index up to which the log can be compacted: those entries are in the state machine's durable state or in a
     * snapshot, no member needs them, and they are not retained for subscribers.
     */
    public long compactableIndex() {
        return snapshots.compactionIndex();
    }

    // ---- scheduling -------------------------------------------------------------------------------------------------

    /** Marks the replica as having work in this iteration; false if it was already marked, or is retired. */
    public boolean touch() {
        boolean first = !touched && !retired;
        touched = true;
        return first;
    }

    /** Whether the replica has neither failed nor been retired. */
    public boolean isActive() {
        return failure == null && !retired;
    }

    public boolean isRetired() {
        return retired;
    }

    /** Makes sure that the replica is never processed again, so that it gives its state machine no more work. */
    public void retire() {
        retired = true;
        rescheduleClock();
    }
}
