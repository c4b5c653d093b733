package io.flotilla.chaos;

import io.flotilla.model.LocalInput;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.Message;
import io.flotilla.raft.RaftConfig;
import io.flotilla.raft.RoleKind;
import io.flotilla.testkit.SeededRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Performs the actions of a {@link Schedule} on {@link ProtocolNode}s, and checks the rules of one guarantee. Each
 * replica has its own clock, and applies its committed entries at once.
 */
public final class ScheduleRun {
    /** Each AppendEntries message carries one entry, so that a follower can have any prefix of the leader's log. */
    private static final int MAX_MESSAGE_BYTES = 1;

    private final SafetyChecks checks;
    private final List<ProtocolNode> nodes = new ArrayList<>();
    /** The messages in flight, by sender and receiver. */
    private final List<ArrayDeque<Message>> links = new ArrayList<>();

    private long lastId;

    public ScheduleRun(Schedule schedule, Guarantee guarantee) {
        Membership membership = ProtocolCluster.membership(Schedule.VOTERS, Schedule.REPLICAS - Schedule.VOTERS);
        checks = new SafetyChecks(membership, EnumSet.of(guarantee));
        Checks all = guarantee == Guarantee.LINEARIZABLE_READS
                ? new AllChecks(new ReadChecks(checks.quorums()), checks)
                : checks;
        for (int id = 1; id <= Schedule.REPLICAS; id++) {
            RaftConfig usual = ProtocolCluster.config(id);
            RaftConfig config = new RaftConfig(
                    usual.key(),
                    usual.groupUid(),
                    usual.electionTimeoutNs(),
                    schedule.preVote(),
                    schedule.checkQuorum(),
                    usual.maxInflightBytes(),
                    usual.maxInflightMessages(),
                    MAX_MESSAGE_BYTES,
                    usual.cachedBytes());
            nodes.add(new ProtocolNode(
                    config, membership, new DurableImage(usual.groupUid()), new SeededRandom(id), all));
        }
        while (links.size() < Schedule.REPLICAS * Schedule.REPLICAS) {
            links.add(new ArrayDeque<>());
        }
    }

    public SafetyChecks checks() {
        return checks;
    }

    /** Whether a replica knows that a membership with other voters than the initial ones is committed. */
    public boolean hasChangedVoters() {
        return nodes.stream()
                .anyMatch(node -> !node.raft()
                        .committedMembership()
                        .membership()
                        .voters()
                        .equals(node.membership().voters()));
    }

    /** @throws AssertionError if the action breaks a rule of the guarantee */
    public void perform(Action action) {
        ProtocolNode node = actorOf(action);
        if (node == null) {
            return;
        }
        switch (action.kind()) {
            case DELIVER -> node.step(linkOf(action).removeFirst());
            case DROP -> linkOf(action).removeFirst();
            case DUPLICATE -> linkOf(action).addLast(linkOf(action).getFirst());
            case SYNC -> node.sync();
            case TIMEOUT -> node.advanceTo(Math.max(node.nowNs(), node.raft().nextDeadlineNs()));
            case HEARTBEAT -> node.step(new LocalInput.HeartbeatDue());
            case CRASH -> node.restart(0);
            case PROPOSE -> node.step(new LocalInput.Propose(ProtocolCluster.block(node, "command " + ++lastId)));
            case READ -> {
                checks.onReadAsked(node, ++lastId);
                node.step(new LocalInput.Read(lastId));
            }
            case CHANGE -> {
                long[] hosts = LongStream.rangeClosed(1, Schedule.REPLICAS).toArray();
                node.step(new LocalInput.Reconfigure(targetOf(action, node), ProtocolCluster.stores(hosts)));
            }
        }
        while (node.readRange() || node.apply(Integer.MAX_VALUE) > 0) {
            // Each call has done the work.
        }
        node.takeSent().forEach(message -> link(message.from(), message.to()).addLast(message));
    }

    /** The replica that takes the action, or that its message is for; null if the action is skipped. */
    @Nullable
    ProtocolNode actorOf(Action action) {
        ProtocolNode node = nodes.get(action.replica() - 1);
        return switch (action.kind()) {
            case DELIVER, DROP, DUPLICATE -> linkOf(action).isEmpty() ? null : nodes.get(action.peer() - 1);
            case SYNC -> node.writes().isEmpty() ? null : node;
            case TIMEOUT -> node.raft().nextDeadlineNs() == Long.MAX_VALUE ? null : node;
            case CRASH, READ -> node;
            case HEARTBEAT, CHANGE -> leaderFrom(action.replica());
            case PROPOSE -> {
                ProtocolNode leader = leaderFrom(action.replica());
                yield leader != null && leader.raft().canPropose() ? leader : null;
            }
        };
    }

    ArrayDeque<Message> linkOf(Action action) {
        return link(action.replica(), action.peer());
    }

    private ArrayDeque<Message> link(long from, long to) {
        return links.get((int) ((from - 1) * Schedule.REPLICAS + to - 1));
    }

    /** The members that a change asks for, by host id. */
    static SortedMap<String, MemberSpec> targetOf(Action change, ProtocolNode leader) {
        SortedMap<String, MemberSpec> target = new TreeMap<>();
        Membership now = leader.raft().membership();
        now.members().forEach((id, member) -> {
            boolean swaps = id == change.replica() || id == change.peer();
            boolean votes = now.voters().containsKey(id) != swaps;
            target.put(member.hostId(), votes ? MemberSpec.voter("") : MemberSpec.learner(""));
        });
        return target;
    }

    private @Nullable ProtocolNode leaderFrom(int replica) {
        for (int i = 0; i < nodes.size(); i++) {
            ProtocolNode node = nodes.get((replica - 1 + i) % nodes.size());
            if (node.raft().role() == RoleKind.LEADER) {
                return node;
            }
        }
        return null;
    }
}
