package io.flotilla.chaos;

import io.flotilla.model.MemberRole;
import io.flotilla.model.Message;
import io.flotilla.raft.RaftNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Runs a schedule again, and describes each step and the state of the replica afterwards. */
final class ScheduleTrace {
    private ScheduleTrace() {}

    /** One line for each action, up to the one that fails. */
    static List<String> lines(Schedule schedule, Guarantee guarantee) {
        ScheduleRun run = new ScheduleRun(schedule, guarantee);
        List<String> lines = new ArrayList<>();
        for (Action action : schedule.actions()) {
            ProtocolNode node = run.actorOf(action);
            String step = String.format(
                    Locale.ROOT,
                    "%3d. %-72s",
                    lines.size() + 1,
                    node == null ? action + " is skipped" : describe(action, node, run));
            try {
                run.perform(action);
            } catch (RuntimeException | AssertionError failure) {
                lines.add(step + " FAILS");
                break;
            }
            lines.add(node == null ? step.stripTrailing() : step + " " + stateOf(node));
        }
        return lines;
    }

    private static String describe(Action action, ProtocolNode node, ScheduleRun run) {
        String replica = "replica " + node.id();
        return switch (action.kind()) {
            case DELIVER -> replica + " receives " + describe(run.linkOf(action).getFirst());
            case DROP -> replica + " misses " + describe(run.linkOf(action).getFirst());
            case DUPLICATE ->
                "the network duplicates " + describe(run.linkOf(action).getFirst());
            case SYNC -> replica + " syncs its oldest log write";
            case TIMEOUT -> replica + " times out";
            case HEARTBEAT -> replica + " sends heartbeats";
            case CRASH -> replica + " crashes and restarts";
            case PROPOSE -> replica + " gets a command";
            case READ -> replica + " gets a read";
            case CHANGE ->
                replica + " is asked for the voters "
                        + ScheduleRun.targetOf(action, node).entrySet().stream()
                                .filter(member -> member.getValue().role() == MemberRole.VOTER)
                                .map(member -> member.getKey().replace("host-", ""))
                                .toList();
        };
    }

    private static String describe(Message message) {
        String detail = "";
        if (message instanceof Message.Replicate append) {
            detail = ", " + (append.blocks().isEmpty() ? "probe" : "entry") + " after " + append.previousIndex();
        } else if (message instanceof Message.ReplicateAck ack) {
            detail = ", index " + ack.matchIndex();
        } else if (message instanceof Message.VoteResponse vote) {
            detail = vote.granted() ? ", granted" : ", refused";
        } else if (message instanceof Message.PreVoteResponse vote) {
            detail = vote.granted() ? ", granted" : ", refused";
        }
        return message.getClass().getSimpleName() + " from " + message.from() + " (term " + message.term() + detail
                + ")";
    }

    private static String stateOf(ProtocolNode node) {
        RaftNode raft = node.raft();
        return node.id() + ": " + raft.role().name().toLowerCase(Locale.ROOT) + ", term " + raft.term() + ", last "
                + raft.lastIndex() + ", durable " + raft.durableIndex() + ", commit " + raft.commitIndex();
    }
}
