package io.flotilla.schedules;

import static io.flotilla.schedules.Schedule.MAX_REPLICAS;

import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.Message;
import io.flotilla.raft.RaftConfig;
import io.flotilla.raft.RoleKind;
import io.flotilla.schedules.Schedule.Setting;
import io.flotilla.testkit.SeededRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The replicas of a {@link Schedule} and the links between them. Replica {@code n} runs on the host "host-n". */
final class ScheduleGroup {
    private static final int IDS = MAX_REPLICAS + 1;

    private final Schedule schedule;
    private final Checks checks;
    /** By replica id; null until the replica has started. */
    private final @Nullable ProtocolNode[] nodes = new ProtocolNode[IDS];
    /** The messages in flight, by sender and receiver. */
    private final List<ArrayDeque<Message>> links = new ArrayList<>();

    /** The delayed messages, by sender and receiver. */
    private final List<ArrayDeque<Message>> delayed = new ArrayList<>();

    private final boolean[] lacksCredit = new boolean[IDS * IDS];

    ScheduleGroup(Schedule schedule, Checks checks) {
        this.schedule = schedule;
        this.checks = checks;
        while (links.size() < IDS * IDS) {
            links.add(new ArrayDeque<>());
            delayed.add(new ArrayDeque<>());
        }
        Membership initial = membership(schedule.roles());
        initial.members().keySet().forEach(id -> start(id, initial, initial.isWitness(id)));
    }

    static Membership membership(String roles) {
        List<SortedMap<Long, String>> byRole = List.of(new TreeMap<>(), new TreeMap<>(), new TreeMap<>());
        for (long id = 1; id <= roles.length(); id++) {
            byRole.get("vlw".indexOf(roles.charAt((int) id - 1))).put(id, hostOf(id));
        }
        return new Membership(byRole.get(0), byRole.get(1), byRole.get(2), new TreeSet<>());
    }

    static String hostOf(long id) {
        return "host-" + id;
    }

    static String describe(Membership membership) {
        return "voters " + membership.voters().keySet()
                + (membership.witnesses().isEmpty()
                        ? ""
                        : ", witness " + membership.witnesses().keySet())
                + (membership.learners().isEmpty()
                        ? ""
                        : ", learners " + membership.learners().keySet())
                + (membership.isJoint() ? ", old voters " + membership.outgoing() : "");
    }

    /** The members that a {@code CHANGE}, {@code ADD} or {@code REMOVE} asks for; null if it cannot change any. */
    static @Nullable SortedMap<String, MemberSpec> targetOf(Action action, Membership now) {
        SortedMap<String, MemberSpec> target = new TreeMap<>();
        now.members().forEach((id, member) -> {
            boolean swaps = action.kind() == Action.Kind.CHANGE && action.names(id);
            boolean votes = (member.target() == MemberRole.VOTER) != swaps;
            MemberRole role = member.witness() ? MemberRole.WITNESS : votes ? MemberRole.VOTER : MemberRole.LEARNER;
            target.put(member.hostId(), new MemberSpec(role, ""));
        });
        if (action.kind() == Action.Kind.REMOVE) {
            return target.remove(hostOf(action.argument())) == null ? null : target;
        }
        if (action.kind() == Action.Kind.ADD) {
            MemberRole role = List.of(MemberRole.VOTER, MemberRole.LEARNER, MemberRole.WITNESS)
                    .get(action.argument());
            // The engine refuses more witnesses than voters.
            boolean isSecondWitness = role == MemberRole.WITNESS && target.containsValue(MemberSpec.witness(""));
            target.put(hostOf(now.highestReplicaId() + 1), new MemberSpec(role, ""));
            return now.highestReplicaId() == MAX_REPLICAS || isSecondWitness ? null : target;
        }
        return target;
    }

    private void start(long id, Membership membership, boolean witness) {
        RaftConfig usual = ProtocolCluster.config(id);
        RaftConfig config = new RaftConfig(
                usual.key(),
                usual.groupUid(),
                usual.electionTimeoutNs(),
                schedule.has(Setting.PRE_VOTE),
                schedule.has(Setting.CHECK_QUORUM),
                usual.maxInflightBytes(),
                usual.maxInflightMessages(),
                schedule.has(Setting.LARGE_MESSAGES) ? usual.maxMessageBytes() : 1,
                schedule.has(Setting.NO_CACHE) ? 0 : usual.cachedBytes(),
                !witness);
        ProtocolNode node =
                new ProtocolNode(config, membership, new DurableImage(usual.groupUid()), new SeededRandom(id), checks);
        node.setPeers((member, bytes, lags) -> !lacksCredit[indexOf(id, member)]);
        nodes[(int) id] = node;
    }

    /** Null unless the replica has started, and has not learned of its removal. */
    @Nullable
    ProtocolNode running(long id) {
        ProtocolNode node = id < IDS ? nodes[(int) id] : null;
        return node == null || node.isRemoved() ? null : node;
    }

    /** The replicas that have ever started. */
    List<ProtocolNode> started() {
        List<ProtocolNode> started = new ArrayList<>();
        for (ProtocolNode node : nodes) {
            if (node != null) {
                started.add(node);
            }
        }
        return started;
    }

    /** The first replica, from {@code id} on, that considers itself the leader. */
    @Nullable
    ProtocolNode leaderFrom(int id) {
        for (int i = 0; i < IDS; i++) {
            ProtocolNode node = running((id + i) % IDS);
            if (node != null && node.raft().role() == RoleKind.LEADER) {
                return node;
            }
        }
        return null;
    }

    /** The leader with the highest term. */
    @Nullable
    ProtocolNode newestLeader() {
        return started().stream()
                .filter(node -> !node.isRemoved() && node.raft().role() == RoleKind.LEADER)
                .max(Comparator.comparingLong(node -> node.raft().term()))
                .orElse(null);
    }

    boolean usesLeases() {
        return started().stream()
                .anyMatch(node -> node.raft().membership().features().leaseMs() > 0);
    }

    ArrayDeque<Message> link(long from, long to) {
        return links.get(indexOf(from, to));
    }

    ArrayDeque<Message> delayed(long from, long to) {
        return delayed.get(indexOf(from, to));
    }

    /** Returns whether the link has credit now. */
    boolean toggleCredit(long from, long to) {
        lacksCredit[indexOf(from, to)] ^= true;
        return !lacksCredit[indexOf(from, to)];
    }

    /**
     * Queues the messages that a replica has sent. As in the engine, an invitation starts its receiver, which knows
     * only itself and the leader. A message to a replica that does not run is lost.
     */
    void collect(ProtocolNode sender) {
        for (Message message : sender.takeSent()) {
            if (message instanceof Message.Invite && nodes[(int) message.to()] == null) {
                Membership known = new Membership(
                        new TreeMap<>(Map.of(message.from(), hostOf(message.from()))),
                        new TreeMap<>(Map.of(message.to(), hostOf(message.to()))),
                        new TreeMap<>(),
                        new TreeSet<>());
                start(message.to(), known, sender.raft().membership().isWitness(message.to()));
            }
            if (running(message.to()) != null) {
                link(message.from(), message.to()).addLast(message);
            }
        }
    }

    private static int indexOf(long from, long to) {
        return (int) (from * IDS + to);
    }
}
