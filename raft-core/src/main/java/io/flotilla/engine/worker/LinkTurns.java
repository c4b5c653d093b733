package io.flotilla.engine.worker;

import io.flotilla.engine.flow.PeerLink;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.flow.Turn;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/**
 * Decides which links a group's work needs, and takes its {@link Turn} on them. Work waits only for a congested peer
 * that it cannot do without. A silent peer returns no turns, so it neither refuses work nor helps with it. Owned by the
 * step worker. The safety argument is in {@code ControlWindow}.
 */
public record LinkTurns(PeerLinks links, Timers timers) {
    /** Whether any work may be refused now. */
    public boolean areLimited() {
        return links.isAnyCongested(timers.nowNs());
    }

    /** Takes a turn for a message to one host. Like the other methods, returns false if the work must wait. */
    public boolean tryTake(Turn turn, String hostId) {
        PeerLink link = areLimited() ? links.liveLink(hostId, timers.nowNs()) : null;
        if (link != null) {
            if (link.refuses(turn, timers.nowNs())) {
                return false;
            }
            link.take(turn, timers.nowNs());
        }
        return true;
    }

    /** A leader's read needs a quorum, and a follower's needs the leader. */
    public boolean tryRead(Turn turn, Replica replica) {
        return !areLimited()
                || (replica.raft().role() == RoleKind.LEADER
                        ? tryWithQuorum(turn, replica)
                        : tryTake(turn, replica.leaderHost()));
    }

    /** An election needs a quorum, and so does a sleeping replica that checks its peers. */
    public boolean tryElectOrCheck(Replica replica) {
        return !areLimited() || tryWithQuorum(Turn.ELECTION, replica);
    }

    /** A heartbeat round is repeated if the link to any member that owes an answer has room. */
    boolean tryRepeatRound(Replica leader) {
        return tryWithMembers(
                Turn.REPEAT, leader, leader.raft().support()::hasUnansweredRound, free -> !free.isEmpty());
    }

    private boolean tryWithQuorum(Turn turn, Replica replica) {
        long self = replica.key().replicaId();
        return tryWithMembers(
                turn,
                replica,
                member -> true,
                free -> replica.raft()
                        .suspension()
                        .hasQuorumWithout(member -> member != self && !free.contains(member)));
    }

    /** @param suffice whether the members whose links have room are enough, if another link refuses */
    private boolean tryWithMembers(
            Turn turn, Replica replica, LongPredicate isRecipient, Predicate<List<Long>> suffice) {
        long nowNs = timers.nowNs();
        List<PeerLink> live = new ArrayList<>();
        List<Long> free = new ArrayList<>();
        for (long member : replica.raft().membership().members().keySet()) {
            PeerLink link = member != replica.key().replicaId() && isRecipient.test(member)
                    ? links.liveLink(replica.hostOf(member), nowNs)
                    : null;
            if (link != null) {
                live.add(link);
                if (!link.refuses(turn, nowNs)) {
                    free.add(member);
                }
            }
        }
        if (free.size() < live.size() && !suffice.test(free)) {
            return false;
        }
        // A read that can do without a full link must leave its turns to the reads that need it.
        live.stream()
                .filter(link -> turn != Turn.READ || !link.refuses(turn, nowNs))
                .forEach(link -> link.take(turn, nowNs));
        return true;
    }
}
