package io.flotilla.engine.hibernation;

import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostMessage;
import io.flotilla.codec.HostRequest.Sleep;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.SleepPolicy;
import io.flotilla.engine.worker.Timers;
import io.flotilla.model.LocalInput;
import io.flotilla.model.Member;
import io.flotilla.model.Membership;
import io.flotilla.model.Message;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import io.flotilla.replica.SleepState;
import io.flotilla.replica.SleepState.Phase;
import java.util.ArrayList;
import java.util.List;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Puts the idle groups of a step worker to sleep, and wakes them. Owned by that worker. The safety argument is in {@link
 * io.flotilla.raft.Suspension}.
 *
 * <p>An idle leader adds an offer to its heartbeats. Each idle member sleeps and accepts; the leader sleeps last. Any
 * request or message wakes a replica. A group cannot stay half asleep: an awake leader repeats its heartbeats, any other
 * awake replica repeats its pre-votes, and {@link HostPulses} reports replicas and hosts that are gone.
 *
 * <p>Convergence. A sleeping replica relies on the replicas with which it exchanged the offer, and has no other contact
 * with its group. So a replica that has offered or accepted sends them a notice when that agreement ends: when it stops,
 * learns of a new membership, changes its term or leader, or sleeps again without them. If the notice is lost, the next
 * pulse shows that, and if the pulses are lost too, they time out. Either way the sleeper wakes, and stays awake until it
 * agrees with a leader again.
 */
public final class Hibernation implements SleepPolicy {
    /** Election timeouts without a request after which a group sleeps. */
    private static final int IDLE_TIMEOUTS = 3;
    /** With more awake replicas than this, those that have had no request do not wait that long. */
    private static final int CROWD = 1024;

    /** A leader's standing offer, which it repeats with each heartbeat, and the hosts that have yet to accept it. */
    private record Offer(long id, long index, List<Long> partners, List<String> missing) {}

    private final boolean enabled;
    private final ActiveReplicas groups;
    private final Timers timers;
    private final Outbound outbound;
    private final PeerIncarnations peers;
    private final HostPulses pulses;
    private final ElectionPacer pacer;
    private final Long2ObjectHashMap<Offer> offers = new Long2ObjectHashMap<>();
    private long nextOfferId;

    /** @param seed a random number that tells this worker from all others, and from its earlier runs */
    public Hibernation(
            EngineConfig config,
            int worker,
            long seed,
            ActiveReplicas groups,
            Timers timers,
            Outbound outbound,
            PeerIncarnations peers) {
        this.enabled = config.hibernation();
        this.pacer = new ElectionPacer(config.maxElections(), this::canReachQuorum);
        this.groups = groups;
        this.timers = timers;
        this.outbound = outbound;
        this.peers = peers;
        this.pulses = new HostPulses(worker, seed, outbound);
        this.nextOfferId = seed;
    }

    // ---- falling asleep ---------------------------------------------------------------------------------------------

    @Override
    public void onHeartbeat(Replica leader) {
        SleepState state = leader.sleep();
        Offer offer = offers.remove(leader.key().groupId());
        if (!enabled || !(hasRested(leader) || (!state.used && (groups.count() > CROWD || pacer.hasBacklog())))) {
            return;
        }
        List<Long> partners = partnersOf(leader);
        if (partners == null) {
            return;
        }
        for (Member member : leader.raft().membership().members().values()) {
            if (peers.lacksFeature(member.hostId(), Handshake.HIBERNATION)) {
                return;
            }
        }
        groups.input(leader, new LocalInput.MatchDue()); // lets the members compact their logs first
        List<String> hosts = partners.stream().map(leader::hostOf).toList();
        if (offer == null || offer.index != leader.raft().lastIndex() || !offer.partners.equals(partners)) {
            offer = new Offer(nextOfferId++, leader.raft().lastIndex(), partners, new ArrayList<>(hosts));
        }
        state.sleptIn = leader.raft().membership();
        state.sleptUnder = "";
        offers.put(leader.key().groupId(), offer);
        for (String host : hosts) {
            send(leader, host, Sleep.Step.OFFER, offer.id);
        }
        sleepIfAccepted(leader, offer);
    }

    private boolean hasRested(Replica replica) {
        return timers.protocolNowNs() - replica.sleep().sinceNs >= IDLE_TIMEOUTS * replica.electionTimeoutNs();
    }

    private boolean isIdle(Replica replica) {
        return replica.isIdle() && (!replica.sleep().used || hasRested(replica));
    }

    private @Nullable List<Long> partnersOf(Replica leader) {
        // With a witness, the leader waits out a lost member, so that its status reports the single copy.
        boolean waits = !leader.raft().membership().witnesses().isEmpty();
        return isIdle(leader)
                ? leader.raft()
                        .suspension()
                        .partners(member -> !waits && pulses.isLost(leader.hostOf(member)), timers.protocolNowNs())
                : null;
    }

    /** Handles an offer, an acceptance or a request to wake. */
    public void onSleep(Sleep message, String host) {
        Replica replica = groups.find(message.groupId(), message.groupUid());
        if (!enabled || replica == null || replica.failure() != null) {
            return;
        }
        if (message.step() == Sleep.Step.WAKE) {
            keepAwake(replica);
            return;
        }
        groups.act(); // the heartbeat that came with this message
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
            replica.sleep().sleptIn = raft.membership();
            replica.sleep().sleptUnder = host;
            groups.suspend(replica, Phase.ASLEEP);
            send(replica, host, Sleep.Step.ACCEPT, message.requestId());
        }
    }

    private void sleepIfAccepted(Replica leader, Offer offer) {
        if (!offer.missing.isEmpty()) {
            return;
        }
        offers.remove(leader.key().groupId());
        groups.act();
        if (offer.partners.equals(partnersOf(leader))) {
            notifyMembers(leader, offer.partners); // one that seems to be down may be asleep with an older log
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

    /** A caller's request is about to reach the replica. Its election, if it needs one, does not wait for the pacer. */
    public void onRequest(Replica replica) {
        if (!replica.sleep().isAwake()) {
            wakeAndElect(replica);
        }
        replica.sleep().onRequest(timers.protocolNowNs());
    }

    /** Wakes the replica for a message. Returns false for a late heartbeat response, which a sleeping leader drops. */
    public boolean onMessage(Replica replica, Message message) {
        if (!replica.sleep().isAwake()) {
            if (message instanceof Message.HeartbeatResponse
                    && message.term() <= replica.raft().term()) {
                return false;
            }
            wakeFor(replica, message);
        }
        if (pacer.hasBacklog()
                && replica.raft().leaderId() == 0
                && message instanceof Message.Replicate
                && message.from() == firstCandidate(replica)) {
            pacer.onPeerProgress(timers.protocolNowNs());
        }
        if (replica.sleep().awaitsLeader && message.from() == replica.raft().leaderId()) {
            replica.sleep().awaitsLeader = false;
        }
        if (message instanceof Message.ReadIndexRequest) {
            replica.sleep().onRequest(timers.protocolNowNs());
        } else if (message instanceof Message.RequestVote) {
            replica.sleep().sawCandidate = true;
        }
        return true;
    }

    private void wakeFor(Replica replica, Message message) {
        if (message.from() == replica.raft().leaderId()) {
            groups.resume(replica);
            if (message instanceof Message.PreVote) {
                groups.input(replica, new LocalInput.LeaderLost()); // it has restarted or stepped down
            }
        } else {
            wake(replica);
        }
        if (message instanceof Message.PreVote preVote
                && replica.raft().suspension().isBetterCandidate(preVote)) {
            // The sender's pacer has admitted an election for this group, which the sender is unlikely to win.
            groups.input(replica, new LocalInput.ElectionDue());
        }
    }

    @Override
    public void wake(Replica replica) {
        groups.resume(replica);
        String leaderHost = leaderHost(replica);
        if (pulses.isLost(leaderHost)) {
            groups.input(replica, new LocalInput.LeaderLost());
        } else if (!leaderHost.isEmpty()) {
            send(replica, leaderHost, Sleep.Step.WAKE, 0); // or this replica would time out on a healthy leader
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

    private void keepAwake(Replica replica) {
        offers.remove(replica.key().groupId());
        groups.touch(replica);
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
        notifyMembers(replica, List.of());
        replica.sleep().sleptIn = null;
    }

    @Override
    public void onMembership(Replica replica) {
        onGone(replica); // a member that was removed in its sleep gets no more heartbeats
    }

    @Override
    public void onLeadership(Replica replica) {
        endAgreement(replica);
        replica.sleep().triedElection &= replica.raft().leaderId() == 0;
    }

    /** The next leader may be unable to reach a replica that still sleeps under the former one. */
    private void endAgreement(Replica replica) {
        SleepState state = replica.sleep();
        if (state.sleptIn == null) {
            return;
        }
        if (state.sleptUnder.isEmpty()) {
            onGone(replica);
        } else {
            pulses.sendNotice(state.sleptUnder, replica.key().groupId());
            state.sleptIn = null;
        }
    }

    private void notifyMembers(Replica replica, List<Long> except) {
        Membership sleptIn = replica.sleep().sleptIn;
        if (sleptIn == null) {
            return;
        }
        sleptIn.members().forEach((id, member) -> {
            if (id != replica.key().replicaId() && !except.contains(id)) {
                pulses.sendNotice(member.hostId(), replica.key().groupId());
            }
        });
    }

    // ---- liveness of hosts ------------------------------------------------------------------------------------------

    public void onPulse(HostMessage.Pulse pulse, String host) {
        boolean returned = !pulses.isHeard(host);
        if (!pulses.onPulse(host, pulse, timers.protocolNowNs())) {
            doubt(host);
        }
        if (returned) {
            retrySooner(host);
            onReachable(host);
        }
        Replica replica = pulse.notice() ? groups.find(pulse.groupId()) : null;
        if (replica != null) {
            offers.remove(pulse.groupId());
            doubt(replica, host);
        }
    }

    /** Wakes the leaders whose member on that host may never have been started, because it cannot wake them itself. */
    public void onReachable(String host) {
        for (Replica replica : groups.all()) {
            RaftNode raft = replica.raft();
            if (raft.role() == RoleKind.LEADER
                    && raft.matchedByAll() == 0
                    && !raft.isStreamingTo(replica.memberOn(host))) {
                doubt(replica, host);
            }
        }
    }

    /** The protocol time from which {@link #beat} has work; {@code Long.MAX_VALUE} for never. */
    public long nextBeatNs() {
        return pulses.nextDeadlineNs(timers.protocolNowNs());
    }

    /** Called at most once per heartbeat interval. A host with a stalled log store goes silent, so its groups wake. */
    public void beat(boolean storeStalled) {
        if (!storeStalled) {
            pulses.sendPulses(timers.protocolNowNs(), timers.heartbeatPeriodNs());
        }
        for (String host : pulses.expire(timers.protocolNowNs())) {
            electWithout(host);
            doubt(host);
        }
    }

    /** A follower that woke while its leader's host was already silent need not wait out a second timeout. */
    private void electWithout(String lostHost) {
        List<Replica> orphans = new ArrayList<>();
        for (int i = 0; i < groups.count(); i++) {
            Replica replica = groups.get(i);
            if (replica.sleep().awaitsLeader && replica.failure() == null && lostHost.equals(leaderHost(replica))) {
                orphans.add(replica);
            }
        }
        for (Replica orphan : orphans) {
            if (admitElection(orphan)) {
                groups.input(orphan, new LocalInput.LeaderLost());
                groups.input(orphan, new LocalInput.ElectionDue());
            }
        }
    }

    /** Queues every sleeping replica that relies on the host. */
    private void doubt(String host) {
        offers.clear();
        groups.all().forEach(replica -> doubt(replica, host));
    }

    private void doubt(Replica replica, String host) {
        boolean leads = replica.raft().role() == RoleKind.LEADER;
        if (replica.sleep().phase == Phase.ASLEEP
                && (leads ? replica.memberOn(host) != 0 : host.equals(leaderHost(replica)))) {
            replica.sleep().phase = Phase.UNSURE;
            pacer.enqueue(replica, !leads && campaignsFirst(replica), timers.protocolNowNs());
        }
    }

    // ---- paced elections --------------------------------------------------------------------------------------------

    @Override
    public void onStarted(Replica replica) {
        pulses.limitTimeout(replica.handle().config().electionTimeoutMs());
    }

    @Override
    public boolean admitElection(Replica replica) {
        if (!replica.sleep().isAwake()) {
            return false;
        }
        if ((replica.sleep().used && !hasRested(replica)) || pacer.tryAdmit(replica, timers.protocolNowNs())) {
            return true;
        }
        park(replica);
        return false;
    }

    private void park(Replica replica) {
        groups.input(replica, new LocalInput.LeaderLost());
        groups.suspend(replica, Phase.PARKED);
        for (Member member : replica.raft().membership().members().values()) {
            if (!peers.isOwn(member.hostId()) && !peers.lacksFeature(member.hostId(), Handshake.HIBERNATION)) {
                pulses.expect(member.hostId(), timers.protocolNowNs());
            }
        }
        pacer.enqueue(replica, campaignsFirst(replica), timers.protocolNowNs());
    }

    private boolean canReachQuorum(Replica replica) {
        return replica.raft().suspension().hasQuorumWithout(member -> pulses.isLost(replica.hostOf(member)));
    }

    /** A lost host is back, so the groups that have a member on it get another regular turn. */
    private void retrySooner(String host) {
        for (Replica replica : pacer.retries()) {
            if (replica.memberOn(host) != 0) {
                replica.sleep().triedElection = false;
                pacer.enqueue(replica, campaignsFirst(replica), timers.protocolNowNs());
            }
        }
    }

    private boolean campaignsFirst(Replica replica) {
        return firstCandidate(replica) == replica.key().replicaId();
    }

    /** The group id picks one live voter to go first, which spreads the leaders and avoids split votes; 0 for none. */
    private long firstCandidate(Replica replica) {
        List<Long> voters = new ArrayList<>();
        replica.raft().membership().voters().forEach((id, host) -> {
            if (!pulses.isLost(host)) {
                voters.add(id);
            }
        });
        return voters.isEmpty() ? 0 : voters.get(Math.floorMod(replica.key().groupId(), voters.size()));
    }

    /** Whether replicas are queued, so that {@link #admitQueued} must be called soon. */
    public boolean hasBacklog() {
        return pacer.hasBacklog();
    }

    public void admitQueued() {
        pacer.admit(timers.protocolNowNs(), replica -> {
            if (replica.sleep().phase != Phase.UNSURE || campaignsFirst(replica)) {
                wakeAndElect(replica);
            } else {
                wake(replica);
            }
        });
    }
}
