package io.flotilla.engine.hibernation;

import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Lets a restarted replica ask the voters for its leader once a peer has connected. A leader that sleeps, or relies on
 * pulses, then sends heartbeats. Owned by the step worker.
 *
 * <p>Safety: the question changes no term and no vote. An election still waits for the replica's timer, even if no
 * voter has a leader. That wait lets a late peer report, in its handshake, that the voters' disks were rolled back. The
 * voters cannot wait for that peer instead, because it may have joined after their disks were copied.
 *
 * <p>The questions have no queue, so a replica asks none if its worker has many others, or some that sleep.
 */
final class RestartedReplicas {
    /** A peer drops this host's messages until it has recorded its restart, so they are repeated, ever later. */
    private static final long FIRST_PAUSE_NS = 100_000_000L;

    private static final class Wait {
        /** Before the replica's timer can expire. A late refusal would count in the timer's election. */
        final long untilNs;

        long dueNs;
        long pauseNs = FIRST_PAUSE_NS;

        Wait(long nowNs, long electionTimeoutNs) {
            this.untilNs = nowNs + electionTimeoutNs * 2 / 3;
            this.dueNs = nowNs;
        }
    }

    private final ElectionScheduler scheduler;
    private final ActiveReplicas groups;
    private final PeerLinks links;
    private final Map<Replica, Wait> waiting = new LinkedHashMap<>();

    RestartedReplicas(ElectionScheduler scheduler, PeerLinks links) {
        this.scheduler = scheduler;
        this.groups = scheduler.groups();
        this.links = links;
    }

    /**
     * Whether the message is a member's question, and the replica is not the leader. Such a replica must not handle it,
     * because that would move its next election.
     */
    static boolean isQuestionForAnother(Replica replica, Message message) {
        return message instanceof Message.PreVote preVote
                && preVote.isQuestion()
                && replica.raft().role() != RoleKind.LEADER
                && replica.raft().membership().members().containsKey(message.from());
    }

    void add(Replica replica) {
        // The question would start the lease's clock, and so shorten the wait for a late peer.
        boolean hasLease = replica.raft().membership().features().leaseMs() > 0;
        if (!hasLease && !groups.areManyAwake() && groups.suspendedCount() == 0) {
            waiting.put(replica, new Wait(scheduler.timers().protocolNowNs(), replica.electionTimeoutNs()));
        }
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Call every few milliseconds while this is not empty. */
    void advance() {
        if (waiting.isEmpty()) {
            return;
        }
        long nowNs = scheduler.timers().protocolNowNs();
        waiting.entrySet().removeIf(each -> nowNs - each.getValue().untilNs >= 0 || !lacksLeader(each.getKey()));
        if (links.transport().connections().keySet().stream().noneMatch(links::hasSent)) {
            return;
        }
        for (Map.Entry<Replica, Wait> each : List.copyOf(waiting.entrySet())) {
            Wait wait = each.getValue();
            if (nowNs - wait.dueNs >= 0 && groups.turns().tryElectOrCheck(each.getKey())) {
                groups.input(each.getKey(), new LocalInput.AskForLeader());
                wait.dueNs = nowNs + wait.pauseNs;
                wait.pauseNs *= 2;
            }
        }
    }

    private boolean lacksLeader(Replica replica) {
        return groups.contains(replica)
                && replica.isActive()
                && replica.sleep().isAwake()
                && !replica.sleep().sawCandidate()
                && replica.raft().leaderId() == 0
                && replica.raft().role() != RoleKind.CANDIDATE;
    }
}
