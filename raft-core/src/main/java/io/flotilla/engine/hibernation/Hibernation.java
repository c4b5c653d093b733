package io.flotilla.engine.hibernation;

import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostMessage;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostRequest.Sleep;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.hibernation.HostPulses.Lapse;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.SleepPolicy;
import io.flotilla.engine.worker.Timers;
import io.flotilla.model.LocalInput;
import io.flotilla.model.Member;
import io.flotilla.model.Message;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.raft.Support;
import io.flotilla.replica.Replica;
import io.flotilla.replica.SleepState;
import io.flotilla.replica.SleepState.Phase;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.Request;
import io.flotilla.request.SnapshotRequest;
import java.util.ArrayList;
import java.util.List;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Puts the idle groups of a step worker to sleep, and wakes them. Owned by that worker. The safety argument is in
 * {@link io.flotilla.raft.Suspension}.
 *
 * <p>Replicas that support each other ({@link SupportAgreements}) fall asleep on their own, and any request or message
 * wakes them. If a member's host lacks the support feature, an idle leader adds a sleep offer to its heartbeats
 * instead. The member sleeps and accepts, and the leader sleeps last. Such a pair cannot stay half asleep: an awake
 * leader repeats its heartbeats, and any other awake replica repeats its pre-votes.
 *
 * <p>Convergence. A sleeping replica has no contact with its group, so both kinds of agreement end with a notice, as
 * described in {@link SupportAgreements}. A leader that sleeps without a member's agreement also sends that member a
 * notice. The notified replica then wakes, and stays awake until it agrees with a leader again.
 */
public final class Hibernation implements SleepPolicy {
    /** A group sleeps after this many election timeouts without a request. */
    private static final int IDLE_TIMEOUTS = 3;
    /** If more replicas than this are awake, a leader that has had no requests may sleep at once. */
    private static final int EAGER_SLEEP_THRESHOLD = 1024;

    /** A leader's pending sleep offer, repeated with each heartbeat, and the hosts that have yet to accept it. */
    private record Offer(long id, long index, List<Long> partners, List<String> missing) {}

    private final boolean enabled;
    private final ActiveReplicas groups;
    private final Timers timers;
    private final Outbound outbound;
    private final PeerIncarnations peers;
    private final HostPulses pulses;
    private final SupportAgreements agreements;
    private final LossDetector losses;
    private final ElectionPacer pacer;
    private final ElectionScheduler scheduler;
    private final LapseQueue lapses;
    private final Long2ObjectHashMap<Offer> offers = new Long2ObjectHashMap<>();
    private long nextOfferId;

    /** @param seed a random number that distinguishes this worker from all others, and from its earlier runs */
    public Hibernation(
            EngineConfig config,
            InternalLimits limits,
            int worker,
            long seed,
            ActiveReplicas groups,
            Timers timers,
            Outbound outbound,
            PeerIncarnations peers,
            LossDetector losses) {
        this.enabled = config.hibernation();
        this.pacer = new ElectionPacer(config.maxElections(), limits.pacedRounds(), this::canReachQuorum);
        this.groups = groups;
        this.timers = timers;
        this.outbound = outbound;
        this.peers = peers;
        this.pulses = new HostPulses(worker, seed, outbound);
        this.agreements = new SupportAgreements(enabled && limits.support(), groups, timers, outbound, peers, pulses);
        this.losses = losses;
        this.scheduler = new ElectionScheduler(pacer, groups, timers, peers, pulses);
        this.lapses = new LapseQueue(groups, 2 * limits.manyAwake(), this::applyLapse);
        this.nextOfferId = seed;
    }

    // ---- falling asleep ---------------------------------------------------------------------------------------------

    @Override
    public void onHeartbeat(Replica leader) {
        agreements.onHeartbeat(leader);
        trySleep(leader);
    }

    @Override
    public boolean mayDelayRound(Replica leader) {
        return agreements.isPossibleWithAll(leader) && !losses.isRoundLost(leader);
    }

    /**
     * Lets an idle replica sleep if it neither sends nor expects heartbeats. Returns the protocol time at which to
     * call this method again.
     */
    public long maintain(Replica replica) {
        Support support = replica.raft().support();
        boolean leads = replica.raft().role() == RoleKind.LEADER;
        if (leads ? replica.raft().heartbeats() != Support.Heartbeats.NONE : !support.reliesOnPulses()) {
            return timers.protocolNowNs();
        }
        if (leads) {
            trySleep(replica);
        } else if (replica.raft().commitIndex() < replica.raft().lastIndex()
                && timers.protocolNowNs() - support.leaderHeardNs() >= IDLE_TIMEOUTS * replica.electionTimeoutNs()) {
            // The message with the commit index may have been lost.
            agreements.askForHeartbeats(replica);
        } else if (hasIdleTimePassed(replica)) {
            groups.process();
            if (isSettled(replica) && allHostsHibernate(replica)) {
                groups.suspend(replica, Phase.ASLEEP);
            }
        }
        return isSettled(replica)
                ? replica.sleep().sinceNs + IDLE_TIMEOUTS * replica.electionTimeoutNs()
                : timers.protocolNowNs();
    }

    private static boolean isSettled(Replica replica) {
        return replica.sleep().isAwake()
                && replica.isIdle()
                && replica.raft().suspension().isSettled();
    }

    private void trySleep(Replica leader) {
        SleepState state = leader.sleep();
        Offer offer = offers.remove(leader.key().groupId());
        if (!enabled
                || !(hasIdleTimePassed(leader)
                        || (!state.used && (groups.awakeCount() > EAGER_SLEEP_THRESHOLD || pacer.hasBacklog())))) {
            return;
        }
        List<Long> partners = partnersOf(leader);
        // If the leader slept without the agreement of a merely slow member, that member would start an election.
        if (partners == null || !allHostsHibernate(leader) || losses.hasSlowMember(leader, partners)) {
            return;
        }
        List<String> hosts = new ArrayList<>(0);
        for (long partner : partners) {
            if (leader.raft().support().liveness(partner) != Support.Liveness.PULSES) {
                hosts.add(leader.hostOf(partner));
            }
        }
        if (hosts.stream().anyMatch(agreements::isPossibleWith)) {
            return; // that member is about to accept support, so it needs no sleep offer
        }
        if (leader.raft().matchedByAll() < leader.raft().lastIndex()) {
            groups.input(leader, new LocalInput.MatchDue()); // lets the members compact their logs first
        }
        if (offer == null || offer.index != leader.raft().lastIndex() || !offer.partners.equals(partners)) {
            offer = new Offer(nextOfferId++, leader.raft().lastIndex(), partners, new ArrayList<>(hosts));
        }
        SupportAgreements.recordAgreement(leader, "");
        offers.put(leader.key().groupId(), offer);
        for (String host : hosts) {
            send(leader, host, Sleep.Step.OFFER, offer.id);
        }
        sleepIfAccepted(leader, offer);
    }

    private boolean allHostsHibernate(Replica replica) {
        for (Member member : replica.raft().membership().members().values()) {
            if (peers.lacksFeature(member.hostId(), Handshake.HIBERNATION)) {
                return false;
            }
        }
        return true;
    }

    private boolean hasIdleTimePassed(Replica replica) {
        return timers.protocolNowNs() - replica.sleep().sinceNs >= IDLE_TIMEOUTS * replica.electionTimeoutNs();
    }

    private boolean isIdle(Replica replica) {
        return replica.isIdle() && (!replica.sleep().used || hasIdleTimePassed(replica));
    }

    private @Nullable List<Long> partnersOf(Replica leader) {
        // In a group with a witness, the leader stays awake while a member is lost, so that its status reports that
        // only one copy of the data is left.
        boolean waits = !leader.raft().membership().witnesses().isEmpty();
        return isIdle(leader)
                ? leader.raft()
                        .suspension()
                        .partners(member -> !waits && pulses.isLost(leader.hostOf(member)), timers.protocolNowNs())
                : null;
    }

    /** Handles a sleep offer, the acceptance of an offer, or a request to wake. */
    public void onSleep(Sleep message, String host) {
        Replica replica = groups.find(message.groupId(), message.groupUid());
        if (!enabled || replica == null || replica.failure() != null) {
            return;
        }
        if (message.step() == Sleep.Step.WAKE) {
            offers.remove(replica.key().groupId());
            agreements.useHeartbeats(replica, host);
            groups.touch(replica);
            return;
        }
        // First process the heartbeat that came with this message.
        groups.process();
        RaftNode raft = replica.raft();
        if (!pulses.isCurrent(host, message.epoch())
                || !replica.sleep().isAwake()
                || message.term() != raft.term()
                || message.index() != raft.lastIndex()) {
            return;
        }
        if (message.step() == Sleep.Step.ACCEPT) {
            Offer offer = offers.get(message.groupId());
            if (offer != null && offer.id == message.requestId() && offer.missing.remove(host)) {
                sleepIfAccepted(replica, offer);
            }
        } else if (host.equals(leaderHost(replica))
                && isIdle(replica)
                && raft.suspension().isSettled()) {
            SupportAgreements.recordAgreement(replica, host);
            groups.suspend(replica, Phase.ASLEEP);
            send(replica, host, Sleep.Step.ACCEPT, message.requestId());
        }
    }

    private void sleepIfAccepted(Replica leader, Offer offer) {
        if (!offer.missing.isEmpty()) {
            return;
        }
        offers.remove(leader.key().groupId());
        groups.process();
        if (offer.partners.equals(partnersOf(leader))) {
            // Notify the members that are not part of the sleep agreement: a member that seems to be down may be asleep
            // with an older log.
            agreements.notifyMembers(leader, offer.partners);
            groups.suspend(leader, Phase.ASLEEP);
        }
    }

    private void send(Replica replica, String host, Sleep.Step step, long offerId) {
        outbound.send(
                host,
                new Sleep(
                        offerId,
                        replica.key().groupId(),
                        replica.groupUid(),
                        step,
                        replica.raft().term(),
                        replica.raft().lastIndex(),
                        pulses.epochFor(host)));
    }

    // ---- waking -----------------------------------------------------------------------------------------------------

    /**
     * As {@link #onRequest(Replica)}, but a snapshot or a read at an index wakes a parked replica without an election.
     */
    @Override
    public boolean onRequest(Replica replica, Request request) {
        if (replica.sleep().phase == Phase.PARKED
                && (request instanceof SnapshotRequest || (request instanceof ReadRequest read && read.index() >= 0))) {
            wake(replica);
        }
        return onRequest(replica);
    }

    /**
     * Wakes the replica for a request. If the replica needs an election, that election bypasses the pacer's queues.
     *
     * @return false if the replica stays parked, because too many such elections are in progress
     */
    public boolean onRequest(Replica replica) {
        if (replica.sleep().phase == Phase.PARKED && !pacer.tryAcquireUrgentSlot(replica, timers.protocolNowNs())) {
            return false;
        }
        if (!replica.sleep().isAwake()) {
            wakeAndElect(replica);
        }
        replica.sleep().onRequest(timers.protocolNowNs());
        return true;
    }

    /** Wakes the replica for a message. Returns false if the message needs no more handling. */
    public boolean onMessage(Replica replica, Message message) {
        if (!replica.sleep().isAwake()) {
            if (message instanceof Message.HeartbeatResponse
                    && message.term() <= replica.raft().term()) {
                return false;
            }
            if (message instanceof Message.MatchedByAll && isFromLeader(replica, message)) {
                replica.onMessage(message, timers.protocolNowNs());
                if (!replica.isIdle()) {
                    groups.touch(replica); // so that the replica compacts its log
                }
                return false;
            }
            wakeFor(replica, message);
        }
        if (pacer.hasBacklog()
                && replica.raft().leaderId() == 0
                && message instanceof Message.Replicate
                && message.from() == scheduler.firstCandidate(replica)) {
            pacer.onPeerProgress(timers.protocolNowNs());
        }
        if (replica.sleep().awaitsLeader && message.from() == replica.raft().leaderId()) {
            replica.sleep().awaitsLeader = false;
        }
        if (message instanceof Message.Replicate) {
            replica.sleep().sinceNs = timers.protocolNowNs();
        } else if (message instanceof Message.PreVote preVote) {
            onPreVote(replica, preVote);
        } else if (message instanceof Message.ReadIndexRequest) {
            replica.sleep().onRequest(timers.protocolNowNs());
        } else if (message instanceof Message.RequestVote) {
            replica.sleep().sawCandidate = true;
        }
        return true;
    }

    private static boolean isFromLeader(Replica replica, Message message) {
        return message.from() == replica.raft().leaderId()
                && message.term() == replica.raft().term();
    }

    /** Ends the support agreement with the sender of a pre-vote, because the sender evidently has no leader. */
    private void onPreVote(Replica replica, Message.PreVote preVote) {
        RaftNode raft = replica.raft();
        agreements.useHeartbeats(replica, replica.hostOf(preVote.from()));
        if (!raft.support().reliesOnPulses()) {
            return;
        }
        if (preVote.from() == raft.leaderId()) {
            groups.input(replica, new LocalInput.LeaderLost());
        } else if (preVote.lastTerm() < raft.term() || preVote.lastIndex() < raft.membershipIndex()) {
            // The sender's membership may lack the leader, in which case the sender cannot wake the leader itself.
            send(replica, leaderHost(replica), Sleep.Step.WAKE, 0);
        }
    }

    private void wakeFor(Replica replica, Message message) {
        if (message.from() == replica.raft().leaderId()) {
            boolean unsure = replica.sleep().phase == Phase.UNSURE;
            groups.resume(replica);
            if (message instanceof Message.PreVote) {
                // A PreVote from our leader means that it has restarted or stepped down.
                groups.input(replica, new LocalInput.LeaderLost());
            } else if (unsure && !replica.raft().support().reliesOnPulses()) {
                // If the leader has seen no gap in the pulses, it sends no heartbeats until it is asked.
                send(replica, leaderHost(replica), Sleep.Step.WAKE, 0);
            }
        } else {
            wake(replica);
        }
        if (message instanceof Message.PreVote preVote
                && replica.raft().suspension().isBetterCandidate(preVote)) {
            // Campaign too: the sender's pacer has allowed an election for the group, but the sender will likely lose.
            groups.input(replica, new LocalInput.ElectionDue());
        }
    }

    @Override
    public void wake(Replica replica) {
        groups.resume(replica);
        String leaderHost = leaderHost(replica);
        if (replica.raft().support().reliesOnPulses()) {
            replica.sleep().awaitsLeader = true;
        } else if (pulses.isLost(leaderHost)) {
            groups.input(replica, new LocalInput.LeaderLost());
        } else if (!leaderHost.isEmpty()) {
            // Wake the leader; otherwise this replica would time out although the leader is healthy.
            send(replica, leaderHost, Sleep.Step.WAKE, 0);
            replica.sleep().awaitsLeader = true;
        }
    }

    private void wakeAndElect(Replica replica) {
        if (!replica.sleep().isAwake()) {
            wake(replica);
        }
        if (replica.raft().leaderId() == 0) {
            groups.input(replica, new LocalInput.ElectionDue());
        }
    }

    /** The host of the leader; empty if none is known, or this replica leads. */
    private static String leaderHost(Replica replica) {
        return replica.raft().role() == RoleKind.LEADER
                ? ""
                : replica.hostOf(replica.raft().leaderId());
    }

    @Override
    public void onGone(Replica replica) {
        offers.remove(replica.key().groupId());
        agreements.withdraw(replica);
    }

    @Override
    public void onMembership(Replica replica) {
        onGone(replica);
    }

    @Override
    public void onLeadership(Replica replica) {
        // End all agreements: the next leader may be unable to reach a replica that relies on the former leader.
        onGone(replica);
        replica.sleep().triedElection &= replica.raft().leaderId() == 0;
    }

    // ---- liveness of hosts ------------------------------------------------------------------------------------------

    public void onPulse(HostMessage.Pulse pulse, String host) {
        boolean returned = !pulses.isAlive(host);
        Lapse lapse = pulses.onPulse(host, pulse, timers.protocolNowNs());
        if (lapse != null) {
            queueRecheck(lapse);
        }
        if (returned) {
            scheduler.retrySooner(host);
            onReachable(host);
        }
        Replica replica = pulse.notice() ? groups.find(pulse.groupId()) : null;
        if (replica != null) {
            offers.remove(pulse.groupId());
            agreements.onNotice(replica, host);
            queueRecheck(replica, host);
        }
    }

    public void onSupport(HostMessage.Support message, String host) {
        agreements.onSupport(message, host);
    }

    public void onEcho(HostRequest.Echo echo, String host) {
        losses.onEcho(echo, host);
    }

    @Override
    public void onUnanswered(Replica leader) {
        losses.suspectMostOverdueMember(leader);
    }

    /**
     * Wakes the leaders whose member on that host may never have been started. Such a member cannot wake its leader.
     */
    public void onReachable(String host) {
        boolean forbidsSleep = peers.lacksFeature(host, Handshake.HIBERNATION);
        for (Replica replica : groups.all()) {
            RaftNode raft = replica.raft();
            if (forbidsSleep && replica.memberOn(host) != 0) {
                scheduler.queueToWake(replica);
            }
            if (raft.role() == RoleKind.LEADER
                    && raft.matchedByAll() == 0
                    && !raft.isStreamingTo(replica.memberOn(host))) {
                queueRecheck(replica, host);
            }
        }
    }

    /** The time from which {@link #onHeartbeatInterval} has work; {@code Long.MAX_VALUE} for never. */
    public long nextBeatNs() {
        return losses.needsEchoes() ? timers.nowNs() : pulses.nextDeadlineNs(timers);
    }

    /** Called at most once per interval. A host with a stalled log store sends no pulses, so its groups wake. */
    public void onHeartbeatInterval(boolean storeStalled) {
        agreements.setPaused(storeStalled);
        if (!storeStalled) {
            pulses.sendPulses(timers.nowNs(), timers.heartbeatPeriodNs());
        }
        for (Lapse lapse : pulses.expire(timers.protocolNowNs() - timers.backlogNs())) {
            queueRecheck(lapse);
        }
        losses.sendEchoes();
    }

    private void queueRecheck(Lapse lapse) {
        offers.clear();
        lapses.add(lapse);
    }

    /**
     * Applies pending lapses (gaps in a peer's pulses) to the next batch of replicas. Returns the batch size; if it is
     * not 0, more work may remain.
     */
    public int applyLapses() {
        return lapses.applyNextBatch();
    }

    /** Whether {@link #applyLapses} has work left. */
    public boolean hasLapses() {
        return lapses.hasWork();
    }

    /**
     * Ends the replica's support agreements that depend on the interrupted pulses, and queues the replica to wake if it
     * is asleep.
     */
    private void applyLapse(Replica replica, Lapse lapse) {
        if (groups.areManyAwake() && replica.sleep().isAwake()) {
            sleepIfSettled(replica, lapse);
        }
        if (agreements.onLapse(replica, lapse)) {
            queueRecheck(replica, lapse.host());
        }
        // A follower that woke while its leader's host was already silent need not wait out a second timeout.
        if (replica.sleep().isAwake()
                && replica.sleep().awaitsLeader
                && replica.failure() == null
                && !replica.raft().support().reliesOnPulses()
                && pulses.isLost(lapse.host())
                && lapse.host().equals(leaderHost(replica))
                && tryAcquireElectionSlot(replica)) {
            groups.input(replica, new LocalInput.LeaderLost());
            groups.input(replica, new LocalInput.ElectionDue());
        }
    }

    /**
     * Puts a replica to sleep before its idle time is over, so that it renews its support agreements only when the
     * pacer gives it a slot. If thousands renewed at once, their heartbeats would time out in the queues, and the
     * resulting elections would keep the queues long. A leader with a member on an older release stays awake, because
     * that member needs heartbeats.
     */
    private void sleepIfSettled(Replica replica, Lapse lapse) {
        groups.process();
        RaftNode raft = replica.raft();
        if (replica.isActive()
                && agreements.reliesOn(replica, lapse)
                && isSettled(replica)
                && allHostsHibernate(replica)
                && (raft.role() != RoleKind.LEADER
                        || (agreements.isPossibleWithAll(replica)
                                && raft.suspension().partners(member -> false, timers.protocolNowNs()) != null))) {
            groups.suspend(replica, Phase.ASLEEP);
        }
    }

    private void queueRecheck(Replica replica, String host) {
        boolean leads = replica.raft().role() == RoleKind.LEADER;
        if (leads ? replica.memberOn(host) != 0 : host.equals(leaderHost(replica))) {
            scheduler.queueToWake(replica);
        }
    }

    // ---- paced elections --------------------------------------------------------------------------------------------

    @Override
    public void onStarted(Replica replica) {
        pulses.limitTimeout(replica.handle().config().electionTimeoutMs());
    }

    @Override
    public boolean tryAcquireElectionSlot(Replica replica) {
        if (!replica.sleep().isAwake()) {
            return false;
        }
        long nowNs = timers.protocolNowNs();
        if ((replica.sleep().used && !hasIdleTimePassed(replica) && pacer.tryAcquireUrgentSlot(replica, nowNs))
                || pacer.tryAcquireSlot(replica, nowNs)) {
            return true;
        }
        scheduler.park(replica);
        return false;
    }

    private boolean canReachQuorum(Replica replica) {
        return replica.raft().suspension().hasQuorumWithout(member -> pulses.isLost(replica.hostOf(member)));
    }

    /** Whether replicas are queued, so that {@link #wakeQueued} must be called soon. */
    public boolean hasBacklog() {
        return pacer.hasBacklog();
    }

    public void wakeQueued() {
        pacer.wakeQueued(timers.protocolNowNs(), timers.backlogNs(), replica -> {
            if (replica.sleep().phase != Phase.UNSURE || scheduler.campaignsFirst(replica)) {
                wakeAndElect(replica);
            } else {
                wake(replica);
            }
        });
    }
}
