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
 * Spares a restarted replica the wait for an election timeout. It asks for its leader with a pre-vote, at its start and
 * when a peer connects. A leader then sends heartbeats. Only a member without a leader answers or asks too. Once all
 * voters have done so, the group's first candidate starts its election. Owned by the step worker.
 *
 * <p>Safety: the question changes no term and no vote, and the election is that of a timer that runs fast. A quorum of
 * answers is not enough to skip the timeout. The silent voter may be a distant leader, or the only host whose handshake
 * shows that another host's disk was rolled back.
 *
 * <p>Elections take the pacer's slots. The questions have no queue, so a replica asks none if its worker has many
 * others, or some that sleep.
 */
final class RestartedReplicas {
    /** A question from a lower id makes a pre-candidate withdraw, so a replica may have to start again. */
    private static final int MAX_ELECTIONS = 3;

    /** A peer drops this host's messages until it has recorded its restart, so a question is repeated, ever later. */
    private static final long FIRST_PAUSE_NS = 100_000_000L;

    private static final class Wait {
        /** By then, the replica's own timer has expired. */
        final long untilNs;

        long askAtNs;
        long pauseNs;
        /** The members that have asked or answered. */
        final Set<Long> leaderless = new TreeSet<>();

        boolean campaigns;
        int elections;

        Wait(long untilNs) {
            this.untilNs = untilNs;
        }

        void askFrom(long nowNs) {
            askAtNs = nowNs;
            pauseNs = FIRST_PAUSE_NS;
        }
    }

    private final ElectionScheduler scheduler;
    private final ActiveReplicas groups;
    private final PeerLinks links;
    private final Map<Replica, Wait> waiting = new LinkedHashMap<>();

    RestartedReplicas(ElectionScheduler scheduler, PeerLinks links) {
        this.links = links;
        this.scheduler = scheduler;
        this.groups = scheduler.groups();
    }

    void add(Replica replica) {
        if (!groups.areManyAwake() && groups.suspendedCount() == 0) {
            long nowNs = scheduler.timers().protocolNowNs();
            Wait wait = new Wait(nowNs + 2 * replica.electionTimeoutNs());
            wait.askFrom(nowNs);
            waiting.put(replica, wait);
        }
    }

    /** The earlier questions to that host may have been dropped. */
    void onConnected(String host) {
        waiting.forEach((replica, wait) -> {
            if (replica.memberOn(host) != 0) {
                wait.askFrom(scheduler.timers().protocolNowNs());
            }
        });
    }

    /** Call before the replica handles the message. */
    void onMessage(Replica replica, Message message) {
        Wait wait = waiting.isEmpty() ? null : waiting.get(replica);
        if (wait != null && message instanceof Message.PreVote question) {
            wait.leaderless.add(message.from());
            long first = scheduler.firstCandidate(replica);
            wait.campaigns |= first == replica.key().replicaId()
                    || (first == question.from() && replica.raft().suspension().isBetterCandidate(question));
        } else if (wait != null && message instanceof Message.PreVoteResponse) {
            wait.leaderless.add(message.from());
            wait.campaigns |= wait.elections == 0 && scheduler.campaignsFirst(replica);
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
        for (Map.Entry<Replica, Wait> each : List.copyOf(waiting.entrySet())) {
            Replica replica = each.getKey();
            Wait wait = each.getValue();
            if (wait.campaigns && tryCampaign(replica, wait, nowNs)) {
                wait.campaigns = false;
            } else if (wait.elections == 0
                    && nowNs - wait.askAtNs >= 0
                    && expectsAnswer(replica, wait)
                    && groups.turns().tryElectOrCheck(replica)) {
                wait.askAtNs = nowNs + wait.pauseNs;
                wait.pauseNs *= 2;
                groups.input(replica, new LocalInput.AskForLeader());
            }
        }
    }

    /** Asking for a host that is down would only disturb the elections of the others. */
    private boolean expectsAnswer(Replica replica, Wait wait) {
        long nowNs = scheduler.timers().nowNs();
        return wait.leaderless.isEmpty()
                || silentVoterHosts(replica, wait)
                        .anyMatch(host -> !links.isSilent(host, replica.electionTimeoutNs(), nowNs));
    }

    private static Stream<String> silentVoterHosts(Replica replica, Wait wait) {
        Membership membership = replica.raft().membership();
        return membership.members().entrySet().stream()
                .filter(member ->
                        member.getKey() != replica.key().replicaId() && !wait.leaderless.contains(member.getKey()))
                .filter(member -> !membership.learners().containsKey(member.getKey())
                        || membership.outgoing().contains(member.getKey()))
                .map(member -> member.getValue().hostId());
    }

    private boolean lacksLeader(Replica replica) {
        return groups.contains(replica)
                && replica.isActive()
                && replica.sleep().isAwake()
                && !replica.sleep().sawCandidate()
                && replica.raft().leaderId() == 0
                && replica.raft().role() != RoleKind.CANDIDATE;
    }

    private boolean tryCampaign(Replica replica, Wait wait, long nowNs) {
        if (wait.elections == MAX_ELECTIONS
                || !replica.raft().suspension().isWillingCandidate()
                || silentVoterHosts(replica, wait).findAny().isPresent()
                || (wait.elections == 0 && !scheduler.pacer().tryAcquireSlot(replica, nowNs))) {
            return false;
        }
        wait.elections++;
        groups.input(replica, new LocalInput.Campaign());
        return true;
    }
}
