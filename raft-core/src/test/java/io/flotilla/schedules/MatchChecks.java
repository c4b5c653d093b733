package io.flotilla.schedules;

import static io.flotilla.schedules.Guarantee.LEADER_COMPLETENESS;

import io.flotilla.model.internal.Message;
import io.flotilla.raft.RoleKind;
import java.util.HashMap;
import java.util.Map;

/**
 * A leader counts a member's entries only if that member has acknowledged them in the leader's term (thesis §3.6.2). A
 * wrong count seldom leads to a wrong commit, so this checks the count itself.
 */
final class MatchChecks implements Checks {
    private record Follower(long id, long term) {}

    private final SafetyChecks logs;
    private final Map<Follower, Long> acknowledged = new HashMap<>();

    MatchChecks(SafetyChecks logs) {
        this.logs = logs;
    }

    @Override
    public void onSend(ProtocolNode node, Message message) {
        if (message instanceof Message.ReplicateAck ack) {
            acknowledged.merge(new Follower(node.id(), ack.term()), ack.matchIndex(), Math::max);
        }
    }

    @Override
    public void onTaken(ProtocolNode node, Object input) {
        if (input instanceof Message message && node.raft().role() == RoleKind.LEADER) {
            logs.expect(
                    LEADER_COMPLETENESS,
                    node.raft().matched().getOrDefault(message.from(), 0L)
                            <= acknowledged.getOrDefault(
                                    new Follower(message.from(), node.raft().term()), 0L),
                    node,
                    "counts entries that the sender has not acknowledged in this term",
                    message);
        }
    }
}
