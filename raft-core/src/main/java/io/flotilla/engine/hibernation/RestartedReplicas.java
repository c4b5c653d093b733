package io.flotilla.engine.hibernation;

import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.model.LocalInput;
import io.flotilla.model.Membership;
import io.flotilla.model.Message;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Spares a restarted replica the wait for an election timeout. Once all peers have connected, it asks the voters for
 * its leader, and a leader then sends heartbeats. If all voters ask, the group has none, and its first candidate starts
 * an election. Owned by the step worker.
 *
 * <p>Safety: the question changes no term and no vote, and the election is that of a timer that runs fast. The timeout
 * also gives a late peer time to report, in its handshake, that a host's disk was rolled back. So no replica asks
 * before its host has heard from every peer, and a quorum of questions is not enough.
 *
 * <p>Elections take the pacer's slots. The questions have no queue, so a replica asks none if its worker has many
 * others, or some that sleep.
 */
final class RestartedReplicas {
    /** A peer drops this host's messages until it has recorded its restart, so they are repeated, ever later. */
    private static final long FIRST_PAUSE_NS = 100_000_000L;

    /** Each attempt restarts the replica's timer. */
    private static final int MAX_ELECTIONS = 3;

    private static final class Wait {
        /** By then, the replica's own timer has expired. */
        final long untilNs;

        /** The members that have sent a pre-vote, as a question or for an election. */
        final Set<Long> leaderless = new TreeSet<>();

        long dueNs;
        long pauseNs;
        /** Whether the first candidate has campaigned with a log that is behind this replica's. */
        boolean replacesFirst;

        int elections;

        Wait(long untilNs) {
            this.untilNs = untilNs;
        }

        void actFrom(long nowNs) {
            dueNs = nowNs;
            pauseNs = FIRST_PAUSE_NS;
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

    void add(Replica replica) {
        if (!groups.areManyAwake() && groups.suspendedCount() == 0) {
            long nowNs = scheduler.timers().protocolNowNs();
            Wait wait = new Wait(nowNs + 2 * replica.electionTimeoutNs());
            wait.actFrom(nowNs);
            waiting.put(replica, wait);
        }
    }

    /** Call before the replica handles the message. */
    void onMessage(Replica replica, Message message) {
        Wait wait = waiting.isEmpty() ? null : waiting.get(replica);
        if (wait == null || !(message instanceof Message.PreVote preVote)) {
            return;
        }
        if (!preVote.isQuestion() && !replica.raft().suspension().isBetterCandidate(preVote)) {
            waiting.remove(replica); // the sender can win, and a rival would split the vote
            return;
        }
        boolean replaces =
                !wait.replacesFirst && !preVote.isQuestion() && preVote.from() == scheduler.firstCandidate(replica);
        wait.replacesFirst |= replaces;
        // The sender may have started after the earlier questions.
        if (wait.leaderless.add(preVote.from()) || replaces) {
            wait.actFrom(scheduler.timers().protocolNowNs());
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
        if (!hasHeardAllPeers()) {
            return;
        }
        for (Map.Entry<Replica, Wait> each : List.copyOf(waiting.entrySet())) {
            Replica replica = each.getKey();
            Wait wait = each.getValue();
            if (nowNs - wait.dueNs >= 0 && tryAskOrCampaign(replica, wait, nowNs)) {
                wait.dueNs = nowNs + wait.pauseNs;
                wait.pauseNs *= 2;
            }
        }
    }

    /** The transport knows the peers that this host dials, and the records also know those that dial it. */
    private boolean hasHeardAllPeers() {
        return Stream.concat(
                        links.transport().connections().keySet().stream(),
                        scheduler.peers().leaderLookupPeers().stream())
                .allMatch(links::hasSent);
    }

    private boolean lacksLeader(Replica replica) {
        return groups.contains(replica)
                && replica.isActive()
                && replica.sleep().isAwake()
                && !replica.sleep().sawCandidate()
                && replica.raft().leaderId() == 0
                && replica.raft().role() != RoleKind.CANDIDATE;
    }

    /** Returns false if the replica must wait. */
    private boolean tryAskOrCampaign(Replica replica, Wait wait, long nowNs) {
        boolean campaigns = mayCampaign(replica, wait);
        if (!campaigns && replica.raft().nextDeadlineNs() - nowNs < replica.electionTimeoutNs() / 3) {
            return false; // release 0.11 refuses a question, and a late refusal would count in the timer's election
        }
        boolean mayAct = (campaigns && wait.elections == 0)
                ? scheduler.pacer().tryAcquireSlot(replica, nowNs)
                : groups.turns().tryElectOrCheck(replica);
        if (mayAct) {
            wait.elections += campaigns ? 1 : 0;
            groups.input(replica, campaigns ? new LocalInput.Campaign() : new LocalInput.AskForLeader());
        }
        return mayAct;
    }

    /** A lease binds a restarted replica for about an election timeout anyway. */
    private boolean mayCampaign(Replica replica, Wait wait) {
        Membership members = replica.raft().membership();
        return wait.elections < MAX_ELECTIONS
                && members.features().leaseMs() == 0
                && (wait.replacesFirst || scheduler.campaignsFirst(replica))
                && replica.raft().suspension().isWillingCandidate()
                && Stream.of(members.voters().keySet(), members.witnesses().keySet(), members.outgoing())
                        .flatMap(Set::stream)
                        .allMatch(id -> id == replica.key().replicaId() || wait.leaderless.contains(id));
    }
}
