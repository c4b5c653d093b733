package io.flotilla.schedules;

import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.raft.RoleKind;
import java.util.HashMap;
import java.util.Map;

/** When every node heard its leader last, as seen from outside. Checks nothing itself. */
final class LeaderContact implements Checks {
    private final Map<Long, Long> heardNs = new HashMap<>();
    private long termBefore;

    /** True while a node must protect the leader that it knows (thesis §4.2.3). */
    boolean isSettled(ProtocolNode node) {
        if (!node.config().checkQuorum() || node.raft().leaderId() == 0) {
            return false;
        }
        return node.raft().role() == RoleKind.LEADER
                || node.nowNs() - heardNs.getOrDefault(node.id(), 0L)
                        < node.config().electionTimeoutNs();
    }

    @Override
    public void onInput(ProtocolNode node, Object input) {
        termBefore = node.raft().term();
    }

    @Override
    public void onTaken(ProtocolNode node, Object input) {
        if (!(input instanceof Message message) || message.from() != node.raft().leaderId()) {
            return;
        }
        boolean always = message instanceof Replicate || message instanceof Heartbeat;
        boolean first = message.kind().isFromLeader() && message.term() > termBefore;
        if (message.term() == node.raft().term() && (always || first)) {
            heardNs.put(node.id(), node.nowNs());
        }
    }
}
