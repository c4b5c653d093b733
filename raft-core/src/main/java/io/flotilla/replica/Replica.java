package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.LocalInput;
import io.flotilla.model.Message;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.Update;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.request.Proposal;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.ReadyRequest;
import io.flotilla.request.Request;
import io.flotilla.request.TransferRequest;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One replica at run time: what arrives goes to the protocol ({@link RaftNode}); what its {@link Update} asks becomes messages, writes, apply work and
 * answers. Owned by the step worker of its group; every method but the accessors of its handle is called there.
 *
 * <p>Within a turn: {@code on…} and requests first, then {@link #process} once, which submits what callers want and carries out the update. Who waits for
 * what is in {@link PendingRequests}, what the state machine gets in {@link ApplyFeed}, what other threads see in {@link ReplicaHandle}.
 */
public final class Replica extends Scheduled {
    private final ReplicaKey key;
    private final long groupUid;
    private final ReplicaHandle handle;
    private final RaftNode raft;
    private final ReplicaServices services;
    private MemberHosts hosts;
    private final ApplyFeed feed;
    private final ProposalBatcher batcher;
    /** Created on demand and dropped in sleep, as is {@link #offers}. */
    private @Nullable PendingRequests requests;

    private long lastReadId;
    private final Snapshots snapshots;
    private @Nullable SnapshotOffers offers;
    private final StatusPublisher status;
    private final SleepState sleep = new SleepState();
    private RoleKind lastRole = RoleKind.FOLLOWER;
    private @Nullable String failure;
    /** Its state machine is made anew meanwhile: it votes and takes entries, and does nothing else. */
    private boolean installing;
    /** What an operator has to know before anything else; null for nothing. */
    private @Nullable String note;

    /** When the present turn ends, or the last one did. */
    private long iterationNs;

    private boolean touched;
    private boolean retired;

    /**
     * A replica whose protocol is {@code raft}.
     *
     * @param batcher shared by the replicas of one worker
     * @param firstReadId a random number of at most 62 bits: a late answer to an earlier incarnation of this replica must name no read of this one
     */
    public Replica(
            ReplicaHandle handle, RaftNode raft, ReplicaServices services, ProposalBatcher batcher, long firstReadId) {
        this.key = raft.key();
        this.groupUid = handle.groupUid();
        this.handle = handle;
        this.raft = raft;
        this.services = services;
        this.hosts = MemberHosts.of(raft.membership());
        this.batcher = batcher;
        this.lastReadId = firstReadId;
        this.feed = new ApplyFeed(this, raft, handle.machine(), services);
        this.snapshots = new Snapshots(this, raft, feed, services);
        this.status = new StatusPublisher(this, raft, handle, services);
        publish();
    }

    public ReplicaKey key() {
        return key;
    }

    /** Which incarnation of the group. */
    public long groupUid() {
        return groupUid;
    }

    public ReplicaHandle handle() {
        return handle;
    }

    /** The protocol, for the worker's timers and questions. */
    public RaftNode raft() {
        return raft;
    }

    /** Why it takes no part any more; null while it does. */
    public @Nullable String failure() {
        return failure;
    }

    /** From its first turn on it only votes and takes entries, because its state machine recovers apart from it. */
    public void enterInstallingState(String why) {
        installing = true;
        note = why;
        feed.hold(true);
    }

    /** True for one that only votes and takes entries. */
    public boolean isInstalling() {
        return installing;
    }

    /** Says what an operator has to know before anything else; null for nothing any more. */
    public void note(@Nullable String words) {
        note = words;
    }

    /** The member that lives on {@code hostId}; 0 for none. */
    public long memberOn(String hostId) {
        return hosts.memberOn(hostId);
    }

    /** The host of a replica of this group; empty if this one has never heard of it. */
    public String hostOf(long replicaId) {
        // Its own membership can omit it: one from a snapshot that predates it, or the one that removes it.
        return replicaId == key.replicaId() ? services.hostId() : hosts.hostOf(replicaId);
    }

    /** The leader's host; empty if no leader is known, or only one that the membership has removed. */
    public String leaderHost() {
        return hostOf(raft.leaderId());
    }

    // ---- what arrives -----------------------------------------------------------------------------------------------

    /**
     * True if {@code message} names this replica and comes from the host that holds its sender. Of one that this replica has never heard of, whoever speaks
     * first in its name holds it: it may have come while this one was away.
     *
     * @param fromStore log store of the host that speaks: a member counts with the one on record
     * @param isFirstStore it is the store with which the host was met first, which counts where none is on record
     */
    public boolean isFrom(Message message, String fromHost, long fromStore, boolean isFirstStore) {
        if (message.to() != key.replicaId()) {
            return false;
        }
        if (raft.leaderId() == 0) {
            // A faulty host must not keep a leader or a candidate out by using its id first.
            hosts = hosts.moved(message.from(), fromHost);
        }
        String host = hostOf(message.from(), fromHost);
        return fromHost.equals(host) && hosts.isStore(message.from(), fromStore, isFirstStore);
    }

    /** The host of a replica, which is the one that speaks if nobody has heard of it before. */
    private String hostOf(long replicaId, String fromHost) {
        String host = hosts.hostOf(replicaId);
        if (host.isEmpty()) {
            hosts = hosts.with(replicaId, fromHost);
            return fromHost;
        }
        return host;
    }

    /** True if {@code message} is for a replica that was on this host before this one, and comes from the host that holds its sender. */
    public boolean isForFormer(Message message, String fromHost) {
        return message.to() < key.replicaId() && fromHost.equals(hostOf(message.from(), fromHost));
    }

    /** A message for a replica that was on this host before this one. */
    public void onMessageForFormer(Message message, long nowNs) {
        raft.notifyIfRemoved(message.from(), nowNs);
    }

    /** The host of another replica, which hears nobody, asks whether that was removed. */
    public void onOrphan(long replicaId, String fromHost, long nowNs) {
        if (fromHost.equals(hostOf(replicaId, fromHost))) {
            raft.notifyIfRemoved(replicaId, nowNs);
        }
    }

    /** A message from another replica. */
    public void onMessage(Message message, long nowNs) {
        observeClock();
        raft.step(message, nowNs);
    }

    /** An input of the engine. */
    public void onInput(LocalInput input, long nowNs) {
        observeClock();
        raft.step(input, nowNs);
    }

    private void observeClock() {
        if (raft.usesLeases()) {
            raft.observeClock(services.clockNs());
        }
    }

    /** A proposal waits for the end of the turn. */
    public void propose(Proposal proposal) {
        requests().add(proposal);
    }

    /** A read waits for the end of the turn. */
    public void read(ReadRequest read) {
        requests().add(read);
    }

    /** Someone wants to know when the replica can serve. */
    public void awaitReady(ReadyRequest request) {
        requests().add(request);
    }

    /** Someone asks for another leader; one at a time. */
    public void transfer(TransferRequest request, long nowNs) {
        requests().add(request, nowNs);
    }

    /** Queues a read or a change of the membership. */
    public void membershipCall(Request request) {
        requests().addMembershipCall(request);
    }

    /** Apply work came back. */
    public void onApplied(ApplyTask task, long nowNs) {
        requests().onApplied(task, nowNs);
        Throwable cause = task.failure();
        if (cause != null) {
            feed.onFailed(task);
            fail("state machine failed at or after index " + task.low + ": " + cause, cause);
            return;
        }
        int blocks = task.blocks.size();
        if (feed.onDone(task)) {
            raft.step(new LocalInput.Applied(feed.appliedIndex()), nowNs);
            snapshots.onApplied(blocks);
        }
        requests().serveReads();
    }

    /** The log reader answered. {@code member} 0: for apply. */
    public void onRange(long member, long low, List<EntryBlock> blocks, long nowNs) {
        if (member == 0) {
            feed.onRange(low, blocks);
        } else {
            raft.step(new LocalInput.RangeRead(member, low, blocks), nowNs);
        }
    }

    // ---- the turn ---------------------------------------------------------------------------------------------------

    /** Ends the turn of this replica: submits what callers want, carries out the update, feeds the state machine, publishes. */
    public void process(long nowNs) {
        touched = false;
        iterationNs = nowNs;
        sleep.quiet = sleep.quiet && raft.isQuiet();
        if (failure != null) {
            return;
        }
        if (!installing) {
            snapshots.process(nowNs);
        }
        // What became committed is applied first: completed callers propose again, and that goes out in this turn.
        drain();
        if (failure == null && requests().submit(nowNs)) {
            drain();
        }
        publish();
    }

    private void drain() {
        // Inline apply steps the protocol again, so there may be a second update; each round makes progress.
        while (failure == null) {
            boolean fed = feed.feed(raft.applyTo());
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
            hosts = MemberHosts.of(update.memberships).knowing(hosts);
            services.recordMemberships(key.groupId(), groupUid, update.memberships);
        }
        for (int i = 0; i < update.messages.size(); i++) {
            Message message = update.messages.get(i);
            String host = hostOf(message.to());
            if (message instanceof Message.Invite invite && raft.membership().isWitness(invite.to())) {
                services.send(
                        host,
                        new HostRequest.WitnessInvite(
                                0, key.groupId(), groupUid, 0, invite.from(), invite.to(), invite.store()));
            } else if (!host.isEmpty()
                    && !(message instanceof Message.Invite && !raft.membership().contains(message.to()))) {
                services.send(host, installing ? flagged(message, host) : message);
            }
        }
        if (update.write != null) {
            services.save(update.write);
        }
        for (int i = 0; i < update.ranges.size(); i++) {
            services.readRange(this, update.ranges.get(i));
        }
        requests().onUpdate(update);
        for (int i = 0; i < update.snapshotsWanted.size(); i++) {
            offers().offer(update.snapshotsWanted.get(i), iterationNs);
        }
        if (update.snapshotOffer != null) {
            services.fetch(this, update.snapshotOffer, hostOf(update.snapshotOffer.from()));
        }
        if (update.leftByRepair) {
            fail(
                    "the group was repaired on another host and continues without this replica; its log is "
                            + "kept and may hold entries that the group has lost; to rejoin, discard the replica "
                            + "(StoppedHost.discard) and join",
                    null);
        } else if (update.removed) {
            requests().onRemoved();
            // Published first: callers whose requests fail here retry elsewhere only if they see the removal.
            handle.publishRemoval();
            disable("removed from its group", null);
            services.onRemoved(this);
        } else if (raft.isDestroyed()) {
            destroy();
        }
    }

    /** Tells the leader that the state machine is not restored yet, unless its host could not read that. */
    private Message flagged(Message message, String host) {
        return message instanceof Message.ReplicateAck ack && !services.lacksFeature(host, Handshake.RESTORING_ACKS)
                ? ack.whileRestoring()
                : message;
    }

    /** The group was destroyed: fails all callers and deletes this replica, even a quarantined one. */
    public void destroy() {
        if (!handle.isRemoved()) {
            failPending(new FlotillaException.GroupDestroyed(Outcome.UNKNOWN, key.groupId()));
            disable("its group was destroyed", null);
            handle.publishDestruction();
            services.onRemoved(this);
        }
    }

    private void onLeadership(boolean transferred) {
        RoleKind role = raft.role();
        if (lastRole == RoleKind.LEADER && role != RoleKind.LEADER) {
            requests().onLeadershipLost(transferred);
        }
        lastRole = role;
        publish();
        publishStatus(iterationNs);
        services.onLeadership(this);
    }

    private void publish() {
        status.publish();
        if (raft.hasCommittedInTerm()) {
            requests().onReady();
        }
    }

    // ---- callers ----------------------------------------------------------------------------------------------------

    /** The callers that wait here. */
    public Callers callers() {
        return new Callers(requests, snapshots);
    }

    /** Whether a proposal or a ReadIndex request is on its way through the group. */
    public boolean hasRequestsInProgress() {
        return requests != null && requests.isInProgress();
    }

    /** When its callers need a check for other reasons than a deadline; {@code Long.MAX_VALUE} for never. */
    public long nextPollNs(long nowNs, long protocolNowNs) {
        return requests == null ? Long.MAX_VALUE : requests.nextPollNs(nowNs, protocolNowNs);
    }

    /** The bytes of log entries that it keeps on the heap, other than proposals. */
    public long heldBytes() {
        return failure != null ? 0 : raft.heldBytes() + feed.heldBytes();
    }

    public long appliedIndex() {
        return feed.appliedIndex();
    }

    /** Removes and returns the requests that the successor of this replica can serve after a snapshot install. */
    public List<Request> takeRepeatable() {
        return requests().takeRepeatable();
    }

    /** Tells every caller that waits here. */
    public void failPending(FlotillaException cause) {
        if (requests != null) {
            requests.failAll(cause);
        }
        snapshots.failAll(cause);
    }

    // ---- the end, and how it stands ---------------------------------------------------------------------------------

    /**
     * This replica is quarantined: the reason is recorded durably and stays visible, its callers are told, other groups go
     * on. It neither votes nor acknowledges any more, after a restart neither.
     */
    public void fail(String reason, @Nullable Throwable cause) {
        if (failure == null) {
            disable(reason, cause);
            handle.publishQuarantine(reason);
            services.onFailure(key, reason, cause);
        }
    }

    /** This replica takes part no more in this run, for a reason that is not its own. */
    public void disable(String reason, @Nullable Throwable cause) {
        if (failure != null) {
            return;
        }
        failure = reason;
        status.publishFailure(reason);
        raft.evictEntries();
        feed.discard();
        requests().failAll(reason, cause);
        handle.machine().stopSaving();
        snapshots.failAll(new FlotillaException.Unavailable(Outcome.UNKNOWN, key + " is disabled: " + reason, cause));
        services.onLeadership(this);
    }

    /** Refreshes the words an operator sees. */
    public void publishStatus(long nowNs) {
        if (failure == null) {
            String active = handle.isWitness() ? "witness" : raft.role().describe();
            String role = installing ? "installing" : active;
            String words = note;
            handle.publishRole(role, words != null ? words : raft.status(nowNs));
            handle.publishMatched(raft.matched());
        }
    }

    // ---- work on other threads, and what the log may forget ---------------------------------------------------------

    /** True while another thread works for this replica, which is not let go before that has ended. */
    public boolean isBusy() {
        return feed.isBusy() || snapshots.isSaving();
    }

    public SleepState sleep() {
        return sleep;
    }

    /** Frees the queues and buffers that a suspended replica does not need. */
    public void shrink() {
        if (requests != null && requests.isEmpty()) {
            lastReadId = requests.lastReadId();
            requests = null;
        }
        offers = null;
        feed.shrink();
        raft.shrink();
    }

    PendingRequests requests() {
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

    /** Whether everything is applied, synced and compacted, and no caller waits, so that no timer is needed. */
    public boolean isIdle() {
        return failure == null
                && !installing
                && callers().isEmpty()
                && feed.isIdle(raft.lastIndex())
                && snapshots.isIdle(iterationNs)
                && compactable() < raft.firstIndex();
    }

    public long electionTimeoutNs() {
        return handle.config().electionTimeoutMs() * 1_000_000L;
    }

    /** Asks for a sync of an on-disk machine as its next work; false if there is nothing to sync. */
    public boolean requestSync() {
        return feed.requestSync();
    }

    /** True if the state machine is durable by itself, so that the log may forget what it has synced. */
    public boolean keepsOwnState() {
        return handle.machine().kind() == StateMachineKind.ON_DISK;
    }

    /** Entries up to here are durable in the machine's own state or in a snapshot, and in every member's log: nobody needs them from this one. */
    public long compactable() {
        SnapshotRecord newest = handle.snapshot();
        long covered = keepsOwnState() ? feed.syncedIndex() : newest == null ? 0 : newest.index();
        return snapshots.compactionIndex(covered, services.allPeersSupportSnapshotTransfer());
    }

    // ---- notes of the worker ----------------------------------------------------------------------------------------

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

    /** The replica never acts again, so it gives its state machine no more work. */
    public void retire() {
        retired = true;
    }
}
