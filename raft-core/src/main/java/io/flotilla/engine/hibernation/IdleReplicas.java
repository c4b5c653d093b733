package io.flotilla.engine.hibernation;

import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostRequest.Sleep;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.liveness.HostPulses;
import io.flotilla.engine.liveness.HostPulses.Lapse;
import io.flotilla.engine.liveness.LossDetector;
import io.flotilla.engine.liveness.SupportAgreements;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import io.flotilla.model.Member;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.raft.Support;
import io.flotilla.replica.Replica;
import io.flotilla.replica.SleepState;
import io.flotilla.replica.SleepState.Phase;
import java.util.ArrayList;
import java.util.List;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Puts the idle replicas of a step worker to sleep. Owned by that worker.
 *
 * <p>Replicas that support each other ({@link SupportAgreements}) fall asleep on their own, and any request or message
 * wakes them. If a member's host lacks the support feature, an idle leader adds a sleep offer to its heartbeats
 * instead. The member sleeps and accepts, and the leader sleeps last. Such a pair cannot stay half asleep: an awake
 * leader repeats its heartbeats, and any other awake replica repeats its pre-votes.
 */
final class IdleReplicas {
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
    private final AwaitedHosts awaited;
    private final Long2ObjectHashMap<Offer> offers = new Long2ObjectHashMap<>();
    private long nextOfferId;

    IdleReplicas(
            boolean enabled,
            long firstOfferId,
            ElectionScheduler scheduler,
            SupportAgreements agreements,
            LossDetector losses,
            AwaitedHosts awaited,
            Outbound outbound) {
        this.awaited = awaited;
        this.enabled = enabled;
        this.nextOfferId = firstOfferId;
        this.groups = scheduler.groups();
        this.timers = scheduler.timers();
        this.peers = scheduler.peers();
        this.pulses = scheduler.pulses();
        this.pacer = scheduler.pacer();
        this.agreements = agreements;
        this.losses = losses;
        this.outbound = outbound;
    }

    /**
     * Lets an idle replica sleep if it neither sends nor expects heartbeats. Returns the protocol time at which to
     * call this method again.
     */
    long maintain(Replica replica) {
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
            if (isAwakeAndQuiescent(replica) && allHostsHibernate(replica)) {
                groups.suspend(replica, Phase.ASLEEP);
            }
        }
        return isAwakeAndQuiescent(replica)
                ? replica.sleep().sinceNs() + IDLE_TIMEOUTS * replica.electionTimeoutNs()
                : timers.protocolNowNs();
    }

    private static boolean isAwakeAndQuiescent(Replica replica) {
        return replica.sleep().isAwake()
                && replica.isIdle()
                && replica.raft().suspension().isSettled();
    }

    void trySleep(Replica leader) {
        SleepState state = leader.sleep();
        Offer offer = offers.remove(leader.key().groupId());
        if (!enabled
                || !(hasIdleTimePassed(leader)
                        || (!state.isUsed() && (groups.awakeCount() > EAGER_SLEEP_THRESHOLD || pacer.hasBacklog())))) {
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

    /** A leader whose change waits for a host that is down needs less time, because it keeps calling that host. */
    boolean hasIdleTimePassed(Replica replica) {
        long idleNs = timers.protocolNowNs() - replica.sleep().sinceNs();
        return idleNs >= IDLE_TIMEOUTS * replica.electionTimeoutNs()
                || (idleNs >= replica.electionTimeoutNs()
                        && replica.raft().support().isChangeBlocked());
    }

    private boolean isIdle(Replica replica) {
        return replica.isIdle() && (!replica.sleep().isUsed() || hasIdleTimePassed(replica));
    }

    private @Nullable List<Long> partnersOf(Replica leader) {
        // In a group with a witness, the leader stays awake while a member is lost, so that its status reports that
        // only one copy of the data is left.
        boolean waits = !leader.raft().membership().witnesses().isEmpty();
        return isIdle(leader)
                ? leader.raft()
                        .suspension()
                        .partners(
                                member -> !waits && pulses.isLost(leader.hostOf(member)),
                                member -> awaited.tryAwait(leader.hostOf(member)),
                                timers.protocolNowNs())
                : null;
    }

    /** Handles a sleep offer, the acceptance of an offer, or a request to wake. */
    void onSleep(Sleep message, String host) {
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

    /**
     * Puts a replica to sleep before its idle time is over, so that it renews its support agreements only when the
     * pacer gives it a slot. If thousands renewed at once, their heartbeats would time out in the queues, and the
     * resulting elections would keep the queues long. A leader with a member that has hibernation turned off stays
     * awake, because that member needs heartbeats.
     */
    void sleepIfSettled(Replica replica, Lapse lapse) {
        groups.process();
        RaftNode raft = replica.raft();
        if (replica.isActive()
                && agreements.reliesOn(replica, lapse)
                && isAwakeAndQuiescent(replica)
                && allHostsHibernate(replica)
                && (raft.role() != RoleKind.LEADER
                        || (agreements.isPossibleWithAll(replica)
                                && raft.suspension().partners(member -> false, timers.protocolNowNs()) != null))) {
            groups.suspend(replica, Phase.ASLEEP);
        }
    }

    /** The host of the leader; empty if none is known, or this replica leads. */
    static String leaderHost(Replica replica) {
        return replica.raft().role() == RoleKind.LEADER
                ? ""
                : replica.hostOf(replica.raft().leaderId());
    }

    void wakeLeader(Replica follower) {
        send(follower, leaderHost(follower), Sleep.Step.WAKE, 0);
    }

    void cancelOffer(long groupId) {
        offers.remove(groupId);
    }

    void cancelAllOffers() {
        offers.clear();
    }
}
