package io.flotilla.engine.hibernation;

import static io.flotilla.engine.hibernation.IdleReplicas.leaderHost;

import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.liveness.HostPulses.Lapse;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Timers;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Replaces the leader of an awake follower without waiting for the follower's election timer, once the leader's host
 * has refused a connection or has sent nothing for an election timeout. Owned by the step worker.
 *
 * <p>All followers forget the leader, and the group's first candidate campaigns, so the survivors share the
 * leaderships. The others campaign a little later, if no election has begun.
 *
 * <p>Safety: this is the same as an election timer that runs fast, and a pre-vote that the network delays. The full
 * argument is under "Failover" in {@code docs/internals/architecture.md}.
 */
final class Failover {
    /** Hosts notice a silence up to one heartbeat interval apart, and the first candidate needs time to ask. */
    private static final int HEAD_START_BEATS = 2;

    private sealed interface Wait {}

    /** The follower keeps its leader until the silence is long enough, and a lease has ended. */
    private record ForSilence(String host, boolean refused, long heardNs) implements Wait {}

    /** The follower has forgotten its leader, and leaves the election to another voter. */
    private record ForCandidate(long term, long untilNs) implements Wait {}

    private final ElectionScheduler scheduler;
    private final ActiveReplicas groups;
    private final Timers timers;
    private final PeerLinks links;
    private final int replicasPerCall;
    private final Map<Replica, Wait> waiting = new LinkedHashMap<>();

    Failover(ElectionScheduler scheduler, PeerLinks links, int replicasPerCall) {
        this.scheduler = scheduler;
        this.groups = scheduler.groups();
        this.timers = scheduler.timers();
        this.links = links;
        this.replicasPerCall = replicasPerCall;
    }

    /** Starts the failover of the replica, if it follows a leader on a host that the lapse has shown to be lost. */
    void onLapse(Replica replica, Lapse lapse) {
        String host = lapse.host();
        boolean isLost = lapse.refused()
                ? !scheduler.pulses().isAlive(host)
                : scheduler.pulses().isLost(host);
        if (isLost && host.equals(leaderHost(replica)) && isRunning(replica)) {
            Wait wait = new ForSilence(
                    host, lapse.refused(), replica.raft().support().leaderHeardNs());
            waiting.put(replica, wait);
            advance(replica, wait);
        }
    }

    /**
     * Whether an awake replica must not sleep through this lapse. Asleep, it would leave a pre-vote unanswered, or
     * campaign at its next request although another voter goes first.
     */
    boolean needsAwake(Replica replica, Lapse lapse) {
        return lapse.host().equals(leaderHost(replica))
                && (lapse.refused() || replica.sleep().heldPreVote(timers.protocolNowNs()) != null);
    }

    /**
     * Lets a replica without a leader campaign if it must refuse this pre-vote, because the sender will likely lose. A
     * follower ignores the pre-vote, and keeps it: the sender may only be the first to notice that the leader is lost.
     */
    void onPreVote(Replica replica, Message.PreVote preVote, boolean wasSuspended) {
        RaftNode raft = replica.raft();
        if (raft.leaderId() != 0) {
            if (raft.role() != RoleKind.LEADER && preVote.from() != raft.leaderId() && !preVote.isQuestion()) {
                replica.sleep().holdPreVote(preVote, timers.protocolNowNs() + replica.electionTimeoutNs());
            }
        } else if ((wasSuspended || hasLostLeaderOfSameTerm(replica, preVote))
                && replica.sleep().mayCampaignEarly(timers.protocolNowNs())
                && raft.suspension().isBetterCandidate(preVote)) {
            // This needs no slot, because the sender's pacer has allowed an election for the group.
            groups.input(replica, new LocalInput.ElectionDue());
        }
    }

    private static boolean hasLostLeaderOfSameTerm(Replica replica, Message.PreVote preVote) {
        return replica.sleep().hasKnownLeader()
                && replica.raft().role() != RoleKind.CANDIDATE
                && preVote.term() > replica.raft().term();
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Call every few milliseconds while this is not empty. */
    void advance() {
        if (waiting.isEmpty()) {
            return;
        }
        int advanced = 0;
        for (Map.Entry<Replica, Wait> each : List.copyOf(waiting.entrySet())) {
            if (advance(each.getKey(), each.getValue()) && ++advanced == replicasPerCall) {
                return;
            }
        }
    }

    /** Returns whether the wait has ended. */
    private boolean advance(Replica replica, Wait wait) {
        if (!isRunning(replica) || isObsolete(replica.raft(), wait)) {
            waiting.remove(replica);
        } else if (wait instanceof ForSilence silence && isOver(replica, silence)) {
            forgetLeader(replica, silence.host());
        } else if (wait instanceof ForCandidate candidate && drainedNs() - candidate.untilNs() >= 0) {
            waiting.remove(replica);
            campaign(replica, false);
        } else {
            return false;
        }
        return true;
    }

    /** Also replays the replica's deferred inputs, which may include a message of its leader. */
    private boolean isRunning(Replica replica) {
        return groups.find(replica.key().groupId()) == replica
                && replica.sleep().isAwake()
                && replica.failure() == null
                && !replica.raft().support().reliesOnPulses();
    }

    private static boolean isObsolete(RaftNode raft, Wait wait) {
        if (wait instanceof ForCandidate candidate) {
            return raft.leaderId() != 0 || raft.term() != candidate.term() || raft.role() != RoleKind.FOLLOWER;
        }
        return raft.leaderId() == 0
                || (wait instanceof ForSilence silence && raft.support().leaderHeardNs() != silence.heardNs());
    }

    private boolean isOver(Replica replica, ForSilence wait) {
        if (replica.sleep().awaitsLeader()) {
            return true; // its timer has run only since it woke, and it has heard nothing but the pulses that have
            // ended
        }
        long silentNs = drainedNs() - wait.heardNs();
        long leaseNs = replica.raft().membership().features().leaseMs() * 1_000_000L;
        long timeoutNs = replica.electionTimeoutNs();
        return (leaseNs == 0 || silentNs > leaseNs)
                && (wait.refused()
                        || (silentNs >= timeoutNs && links.isSilent(wait.host(), timeoutNs, timers.nowNs())));
    }

    private void forgetLeader(Replica replica, String lostHost) {
        long nowNs = timers.protocolNowNs();
        // A replica that was woken has a caller, and the first candidate may be asleep.
        boolean goesFirst = replica.sleep().awaitsLeader()
                || scheduler.firstCandidate(replica, lostHost) == replica.key().replicaId();
        long headStartNs = HEAD_START_BEATS * timers.heartbeatPeriodNs() + 2 * links.medianRoundTripNs();
        waiting.put(replica, new ForCandidate(replica.raft().term(), nowNs + headStartNs));
        Message.PreVote held = replica.sleep().heldPreVote(nowNs);
        groups.input(replica, new LocalInput.LeaderLost());
        if (held != null) {
            onPreVote(replica, held, false);
            groups.receive(replica, held);
        } else if (goesFirst) {
            campaign(replica, true);
        }
    }

    private void campaign(Replica replica, boolean isUrgent) {
        long nowNs = timers.protocolNowNs();
        if (replica.sleep().mayCampaignEarly(nowNs)
                && replica.raft().suspension().isWillingToLead()
                && ((isUrgent && scheduler.pacer().tryAcquireUrgentSlot(replica, nowNs))
                        || groups.hooks().tryAcquireElectionSlot(replica))) {
            groups.input(replica, new LocalInput.ElectionDue());
        }
    }

    /** The protocol time up to which all received frames have been handled. */
    private long drainedNs() {
        return timers.protocolNowNs() - timers.backlogNs();
    }
}
