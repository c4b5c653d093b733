package io.flotilla.schedules;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.ReplicateReject;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.RoleKind;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks a leader's appends to one member (thesis §3.5, §10.2.1). They come from its own log and stay within the
 * window. Acknowledged entries are not sent, and none is repeated without a reason. A probe is no higher than the hint
 * of a rejection that arrived since the last append.
 */
final class FlowChecks implements Checks {

    private final SafetyChecks logs;
    /** By leader and member. */
    private final Map<Long, Map<Long, Flow>> flows = new HashMap<>();
    /** The nodes with several inputs in this iteration, whose outputs may be older than their last input. */
    private final Set<Long> gathered = new HashSet<>();

    FlowChecks(SafetyChecks logs) {
        this.logs = logs;
    }

    /** The match index that a leader can know from the responses in its term. */
    long match(ProtocolNode leader, long member) {
        return flow(leader, member).match;
    }

    @Override
    public void onInput(ProtocolNode node, Object input) {
        if (node.isGathering()) {
            gathered.add(node.id());
        }
        if (node.raft().role() != RoleKind.LEADER) {
            return;
        }
        if (input instanceof Message message) {
            if (message.term() == node.raft().term()) {
                heard(node, message);
            }
        } else if (input instanceof LocalInput.Unreachable unreachable) {
            flow(node, unreachable.replicaId()).probe();
        } else if (input instanceof LocalInput.RangeRead read && read.blocks().isEmpty()) {
            flow(node, read.member()).probe();
        }
    }

    private void heard(ProtocolNode node, Message message) {
        Flow flow = flow(node, message.from());
        flow.lookAt(node);
        if (message instanceof ReplicateAck ack) {
            if (ack.matchIndex() >= flow.match
                    && ack.matchIndex() <= node.raft().lastIndex()) {
                flow.acknowledged(ack.matchIndex());
            }
        } else if (message instanceof ReplicateReject reject && reject.rejectedIndex() > flow.match) {
            if (flow.hint >= 0) {
                // The member may have accepted more since its earlier rejection.
                flow.hint = Math.max(flow.hint, reject.hintIndex());
            } else if (flow.probing && reject.rejectedIndex() == flow.previous) {
                flow.hint = reject.hintIndex();
            }
            flow.probe();
        }
    }

    @Override
    public void onTaken(ProtocolNode node, Object input) {
        if (input instanceof LocalInput.CommitDue) {
            Checks.expect(!node.raft().commitLagging(), node, "does not tell what is committed", input);
        }
    }

    @Override
    public void onUpdate(ProtocolNode node, Update update) {
        gathered.remove(node.id());
    }

    @Override
    public void onSend(ProtocolNode node, Message message) {
        // Only a leader sends appends at the end of an iteration. Those from before it stepped down are obsolete.
        if (message instanceof Replicate replicate && node.raft().role() == RoleKind.LEADER) {
            hasIt(node, replicate);
            sent(node, flow(node, replicate.to()), replicate);
        }
    }

    private void hasIt(ProtocolNode node, Replicate message) {
        Checks.expect(
                logs.termAt(node, message.previousIndex()) == message.previousTerm(),
                node,
                "names a previous entry that it does not have",
                message);
        for (EntryBlock block : message.blocks()) {
            Checks.expect(
                    logs.termAt(node, block.firstIndex()) == block.term()
                            && logs.termAt(node, block.lastIndex()) == block.term(),
                    node,
                    "sends what it does not have",
                    message);
        }
    }

    private void sent(ProtocolNode node, Flow flow, Replicate message) {
        long previous = message.previousIndex();
        List<EntryBlock> blocks = message.blocks();
        long last = blocks.isEmpty() ? previous : blocks.get(blocks.size() - 1).lastIndex();
        int bytes = 0;
        for (EntryBlock block : blocks) {
            bytes += block.length();
        }
        Checks.expect(
                blocks.size() < 2 || bytes <= node.config().maxMessageBytes(),
                node,
                "sends a message too large",
                bytes);
        // The entries that the member needs are compacted, so the leader keeps probing at the start of its log.
        boolean asksForSnapshot = blocks.isEmpty() && previous == node.raft().firstIndex() - 1;
        boolean inOrder = !gathered.contains(node.id());
        if (!asksForSnapshot && inOrder) {
            Checks.expect(previous >= flow.match, node, "sends what was acknowledged", message);
            Checks.expect(
                    flow.hint < 0 || previous <= Math.max(flow.hint, flow.match),
                    node,
                    "looks for agreement above what was refused, hint " + flow.hint,
                    message);
        }
        flow.hint = -1;
        flow.lookAt(node);

        if (!flow.probing && previous < flow.highest) {
            Checks.expect(!inOrder, node, "sends again what is under way, to " + flow.highest, message);
        }
        if (!inOrder) {
            flow.probe();
        }
        if (!flow.probing && last > flow.match && !blocks.isEmpty()) {
            Checks.expect(
                    flow.window.size() < node.config().maxInflightMessages()
                            && flow.bytes < node.config().maxInflightBytes(),
                    node,
                    "sends beyond its window of " + flow.window.size() + " messages, " + flow.bytes + " bytes",
                    message);
            flow.add(last, bytes);
        }
        flow.highest = Math.max(flow.highest, last);
        flow.previous = previous;
    }

    private Flow flow(ProtocolNode leader, long member) {
        Map<Long, Flow> all = flows.computeIfAbsent(leader.id(), id -> new HashMap<>());
        Flow flow = all.get(member);
        if (flow == null || flow.term != leader.raft().term()) {
            flow = new Flow(leader.raft().term());
            all.put(member, flow);
        }
        return flow;
    }

    /** The appends from one leader to one member in one term. */
    private static final class Flow {
        final long term;
        /** Ends and lengths of messages that are sent and not acknowledged. */
        final ArrayDeque<long[]> window = new ArrayDeque<>();

        long bytes;
        long match;
        /** Highest index that was sent, since agreement was last looked for. */
        long highest;
        /** Where the newest message began. */
        long previous = -1;
        /** Looks for agreement: may repeat itself. */
        boolean probing = true;
        /** The hint of the last rejection; -1 for none. */
        long hint = -1;

        Flow(long term) {
            this.term = term;
        }

        void probe() {
            probing = true;
            window.clear();
            bytes = 0;
        }

        /**
         * The entries that a member needs may have been compacted. It counts as needing a snapshot until its next
         * response.
         */
        void lookAt(ProtocolNode leader) {
            if (match + 1 < leader.raft().firstIndex()) {
                probe();
            }
        }

        void add(long last, int length) {
            window.addLast(new long[] {last, length});
            bytes += length;
        }

        void acknowledged(long index) {

            match = index;
            if (index > hint) {
                hint = -1; // the member has accepted more since its rejection
            }
            if (probing && index >= previous) { // a lower index answers an earlier message, not the probe

                probing = false;
                highest = match;
            }
            highest = Math.max(highest, match);
            while (!window.isEmpty() && window.getFirst()[0] <= index) {
                bytes -= window.removeFirst()[1];
            }
        }
    }
}
