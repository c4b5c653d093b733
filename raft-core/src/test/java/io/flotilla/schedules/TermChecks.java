package io.flotilla.schedules;

import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.HeartbeatResponse;
import io.flotilla.model.internal.Message.Replicate;

/**
 * A leader of an earlier term is sent the later term as soon as that term is durable. Otherwise a member between the
 * two terms would stay stuck.
 */
final class TermChecks implements Checks {
    private boolean told;

    @Override
    public void onInput(ProtocolNode node, Object input) {
        told = false;
    }

    @Override
    public void onSend(ProtocolNode node, Message message) {
        told |= message instanceof HeartbeatResponse;
    }

    @Override
    public void onTaken(ProtocolNode node, Object input) {
        if (!(input instanceof Heartbeat || input instanceof Replicate) || node.isGathering()) {
            return;
        }
        boolean earlier = ((Message) input).term() < node.raft().term();
        boolean durable = node.disk().hardState().term() == node.raft().term()
                && VoteChecks.newest(node).equals(node.disk().hardState());
        Checks.expect(!earlier || !durable || told, node, "does not tell its term", input);
    }
}
