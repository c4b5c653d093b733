package io.flotilla.schedules;

import io.flotilla.model.internal.Message;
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
                run.act(action);
            } catch (RuntimeException | AssertionError failure) {
                lines.add(step + " FAILS");
                break;
            }
            lines.add(node == null ? step.stripTrailing() : step + " " + stateOf(node));
            run.settle();
        }
        return lines;
    }

    private static String describe(Action action, ProtocolNode node, ScheduleRun run) {
        int argument = action.argument();
        String peer = "replica " + argument;
        return "replica " + node.id() + " "
                + switch (action.kind()) {
                    case START_ELECTED -> "leads, and all catch up";
                    case START_JOINING -> "leads, and appends a joint entry that swaps " + digits(argument);
                    case START_JOINT -> "leads, and all store a joint entry that swaps " + digits(argument);
                    case START_COMPACTED -> "leads, and compacts entries that " + peer + " lacks";
                    case START_DIVERGED -> "stores entries alone, while " + peer + " replaces it as leader";
                    case START_TIED -> "stores entries alone, while " + peer + " commits as many others";
                    case START_OVERTAKEN -> "stores an entry alone, while " + peer + " commits several others";
                    case START_PROBED -> "leads, and probes the log of " + peer;
                    case START_LEASED -> "leads, and gets a lease of " + ScheduleRun.LEASES_MS[0] + " ms";
                    case START_LEASE_MISSED -> "leads, and enables leases without " + peer;
                    case START_SUPPORTED -> "leads, relies on pulses, and has sent " + peer + " entries";
                    case SWEEP -> "replays its deferred inputs";
                    case DELIVER -> "receives " + describe(run.linkOf(action).getFirst());
                    case DELIVER_NEWEST ->
                        "receives early " + describe(run.linkOf(action).getLast());
                    case DELIVER_ALL ->
                        "receives " + run.linkOf(action).size() + ", up to "
                                + describe(run.linkOf(action).getLast());
                    case DELAY -> "will get late " + describe(run.linkOf(action).getFirst());
                    case DELIVER_DELAYED ->
                        "receives late " + describe(run.linkOf(action).getFirst());
                    case DROP -> "misses " + describe(run.linkOf(action).getFirst());
                    case DISCONNECT -> "loses its connection from replica " + action.replica();
                    case DUPLICATE ->
                        "will twice get " + describe(run.linkOf(action).getFirst());
                    case SYNC -> "syncs its oldest log write";
                    case SYNC_ALL -> "syncs all its log writes";
                    case CRASH -> "crashes and restarts";
                    case RESTART -> "stops and restarts";
                    case TIMEOUT, ELECTION_DUE -> "times out";
                    case ELAPSE -> "sees " + ScheduleRun.ELAPSED_MS[argument] + " ms pass, and the others 10 % more";
                    case CAMPAIGN -> "starts an election";
                    case ASK_FOR_LEADER -> "asks for its leader";
                    case LEADER_LOST -> "presumes its leader dead";
                    case RESUME -> "resumes its timers";
                    case SUPPORT -> "and its leader rely on pulses";
                    case LAPSE -> argument == 0 ? "stops relying on pulses" : "loses its leader's support";
                    case READ -> "gets a read";
                    case COMPACT -> "saves a snapshot, and compacts its log";
                    case INSTALL ->
                        "installs the snapshot up to " + node.acceptedOffer().index();
                    case PROPOSE -> argument == 0 ? "gets a command" : "gets " + (argument + 1) + " commands";
                    case HEARTBEAT -> "sends heartbeats";
                    case SEND_COMMIT -> "sends its commit index";
                    case SEND_MATCH -> "sends the index that all have stored";
                    case OVERDUE -> "misses a response of " + peer;
                    case CREDIT -> "loses or regains its credit for " + peer;
                    case OFFER -> "offers a snapshot to " + peer;
                    case TRANSFER -> "transfers its leadership to " + peer;
                    case STEP_DOWN -> "steps down";
                    case STEP_DOWN_AND_WAIT -> "steps down, and waits for another leader";
                    case LEASE_READ -> "gets a lease read";
                    case SET_LEASE -> "is asked for a lease of " + ScheduleRun.LEASES_MS[argument] + " ms";
                    case CHANGE -> "is asked to swap the roles of " + digits(argument);
                    case ADD ->
                        "is asked to add a "
                                + List.of("voter", "learner", "witness").get(argument);
                    case REMOVE -> "is asked to remove " + peer;
                    case RECORD_STORES -> "learns the stores of its members";
                };
    }

    private static String digits(int ids) {
        return Integer.toString(ids).replaceAll("\\B", ", ");
    }

    private static String describe(Message message) {
        String detail = "";
        if (message instanceof Message.Replicate append) {
            detail = ", " + (append.blocks().isEmpty() ? "probe" : "entry") + " after " + append.previousIndex();
        } else if (message instanceof Message.ReplicateAck ack) {
            detail = ", index " + ack.matchIndex();
        } else if (message instanceof Message.SnapshotOffer offer) {
            detail = ", index " + offer.index();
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
        if (node.isSteady()) { // reading an index would replay the inputs
            return node.id() + ": " + raft.role().name().toLowerCase(Locale.ROOT) + ", term " + raft.term()
                    + ", steady";
        }
        return node.id() + ": " + raft.role().name().toLowerCase(Locale.ROOT) + ", term " + raft.term() + ", last "
                + raft.lastIndex() + ", durable " + raft.durableIndex() + ", commit " + raft.commitIndex()
                + (raft.membershipIndex() == 0 ? "" : "; " + ScheduleGroup.describe(raft.membership()));
    }
}
