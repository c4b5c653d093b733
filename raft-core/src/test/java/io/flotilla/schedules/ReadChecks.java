package io.flotilla.schedules;

import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.HeartbeatResponse;
import io.flotilla.model.internal.Message.ReadIndexRequest;
import io.flotilla.model.internal.Message.ReadIndexResponse;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.RoleKind;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongPredicate;

/**
 * A leader serves a read only if a quorum was in its term after the read arrived (thesis §6.4). A member confirms that
 * by answering a heartbeat round that began after the read, or by requesting that read in that term. Older responses do
 * not count.
 */
final class ReadChecks implements Checks {
    private final Quorums quorums;
    private final Map<Long, View> views = new HashMap<>();

    ReadChecks(Quorums quorums) {
        this.quorums = quorums;
    }

    @Override
    public void onInput(ProtocolNode node, Object input) {
        if (node.raft().role() != RoleKind.LEADER) {
            return;
        }
        View view = view(node);
        if (input instanceof LocalInput.Read read) {
            view.asked.put(node.id() + "/" + read.readId(), view.newest);
        } else if (input instanceof ReadIndexRequest request
                && request.term() == node.raft().term()) {
            view.asked.putIfAbsent(request.from() + "/" + request.requestId(), view.newest);
        } else if (input instanceof HeartbeatResponse answer
                && answer.term() == node.raft().term()) {
            view.answered.merge(answer.from(), answer.readSequence(), Math::max);
        }
    }

    @Override
    public void onSend(ProtocolNode node, Message message) {
        if (message.term() != node.raft().term()) {
            return;
        }
        if (message instanceof Heartbeat heartbeat) {
            View view = view(node);
            view.newest = Math.max(view.newest, heartbeat.readSequence());
        } else if (message instanceof ReadIndexResponse response && response.index() > 0) {
            confirmed(node, response.to(), response.requestId());
        }
    }

    @Override
    public void onRead(ProtocolNode node, Update.ReadReady ready) {
        String read = node.id() + "/" + ready.readId();
        // A follower's read is served by its leader's answer, maybe in the round in which it comes to lead itself.
        if (node.raft().role() == RoleKind.LEADER && view(node).asked.containsKey(read)) {
            confirmed(node, node.id(), ready.readId());
        }
    }

    private void confirmed(ProtocolNode node, long asker, long readId) {
        String read = asker + "/" + readId;
        View view = view(node);
        Long before = view.asked.get(read);
        LongPredicate confirms =
                id -> before != null && (id == node.id() || id == asker || view.answered.getOrDefault(id, 0L) > before);
        Checks.expect(
                quorums.beforeThisIteration(node).agree(confirms)
                        || quorums.now(node).agree(confirms),
                node,
                "serves a read that no quorum confirmed, asked after round " + before,
                read + ", answered " + view.answered);
    }

    private View view(ProtocolNode node) {
        View view = views.get(node.id());
        if (view == null || view.term != node.raft().term()) {
            view = new View(node.raft().term());
            views.put(node.id(), view);
        }
        return view;
    }

    /** One leader in one term. */
    private static final class View {
        final long term;
        /** By asker and name: the newest round when it was asked for. */
        final Map<String, Long> asked = new HashMap<>();
        /** By member: the newest round that it answered. */
        final Map<Long, Long> answered = new HashMap<>();

        long newest;

        View(long term) {
            this.term = term;
        }
    }
}
