package io.flotilla.schedules;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.KnownStores;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.raft.RaftConfig;
import io.flotilla.raft.RoleKind;
import io.flotilla.testkit.SeededRandom;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Several nodes of one group, with a manual clock. By default the network delivers every message, in order. */
public final class ProtocolCluster {
    public static final long GROUP_ID = 1;
    public static final long GROUP_UID = 0x5EED;
    public static final long ELECTION_TIMEOUT_NS = 1_000_000_000L;
    public static final long HEARTBEAT_NS = 100_000_000L;

    private final SortedMap<Long, ProtocolNode> nodes = new TreeMap<>();
    private final List<Message> network = new ArrayList<>();
    private Predicate<Message> lost = message -> false;
    private long nowNs;
    private long nextHeartbeatNs = HEARTBEAT_NS;
    /** The node whose writes finish only when nothing else happens; 0 for none. */
    private long slowDisk;
    /** Messages and writes that arrive before {@link #fault} happens. */
    private int movesLeft;

    private @Nullable Runnable fault;

    /** Voters 1 to {@code voters} on empty disks. */
    public static ProtocolCluster ofVoters(int voters, long seed) {
        return of(voters, 0, seed, Checks.NONE);
    }

    /** Voters 1 to {@code voters}, then learners, on empty disks. */
    public static ProtocolCluster of(int voters, int learners, long seed, Checks checks) {
        ProtocolCluster cluster = new ProtocolCluster();
        Membership membership = membership(voters, learners);
        for (long id = 1; id <= voters + learners; id++) {
            cluster.add(new ProtocolNode(
                    config(id), membership, new DurableImage(GROUP_UID), new SeededRandom(seed + id), checks));
        }
        return cluster;
    }

    /** Voters 1 to {@code voters}, then learners; host ids are made up. */
    public static Membership membership(int voters, int learners) {
        TreeMap<Long, String> voting = new TreeMap<>();
        TreeMap<Long, String> learning = new TreeMap<>();
        for (long id = 1; id <= voters + learners; id++) {
            (id <= voters ? voting : learning).put(id, "host-" + id);
        }
        return new Membership(voting, learning, new TreeMap<>(), new TreeSet<>());
    }

    /** Pre-vote and check-quorum on, small windows. */
    public static RaftConfig config(long id) {
        return new RaftConfig(
                new ReplicaKey(GROUP_ID, id),
                GROUP_UID,
                ELECTION_TIMEOUT_NS,
                true,
                true,
                1 << 20,
                256,
                1 << 16,
                1 << 16);
    }

    /** Adds a node that was built for another membership, disk or configuration. */
    public void add(ProtocolNode node) {
        nodes.put(node.id(), node);
    }

    public ProtocolNode node(long id) {
        ProtocolNode node = nodes.get(id);
        if (node == null) {
            throw new IllegalArgumentException("no node " + id);
        }
        return node;
    }

    public Iterable<ProtocolNode> nodes() {
        return nodes.values();
    }

    /** Messages for which this is true are lost from now on. */
    public void lose(Predicate<Message> which) {
        lost = which;
    }

    /** Nothing is lost any more. */
    public void heal() {
        lost = message -> false;
    }

    /** Cuts one node off. */
    public void isolate(long id) {
        lose(message -> message.from() == id || message.to() == id);
    }

    /** Makes {@code id} campaign, and runs until nothing moves. */
    public void campaign(long id) {
        node(id).step(new LocalInput.Campaign());
        stabilize();
    }

    /** Proposes one command at {@code id}, which must lead. */
    public void propose(long id, String command) {
        ProtocolNode node = node(id);
        node.step(new LocalInput.Propose(block(node, command)));
    }

    /** A block of one command for the next index of {@code node}'s log and its term. */
    public static EntryBlock block(ProtocolNode node, String command) {
        return EntryBlockBuilder.single(
                EntryKind.COMMAND,
                command.getBytes(StandardCharsets.UTF_8),
                node.raft().lastIndex() + 1,
                node.raft().term(),
                node.config().groupUid());
    }

    /** Adds a joining host, which knows only its own id and replica 1. */
    public ProtocolNode join(long id) {
        TreeMap<Long, String> voters = new TreeMap<>();
        voters.put(1L, "host-1");
        TreeMap<Long, String> self = new TreeMap<>();
        self.put(id, "host-" + id);
        ProtocolNode node = new ProtocolNode(
                config(id),
                new Membership(voters, self, new TreeMap<>(), new TreeSet<>()),
                new DurableImage(GROUP_UID),
                new SeededRandom(id),
                Checks.NONE);
        add(node);
        return node;
    }

    /** The change that makes these hosts the voters of the group. */
    public static SortedMap<String, MemberSpec> voters(long... hosts) {
        TreeMap<String, MemberSpec> target = new TreeMap<>();
        for (long host : hosts) {
            target.put("host-" + host, MemberSpec.voter("host-" + host + ":1"));
        }
        return target;
    }

    /** The stores of these hosts, which were met and never lost. */
    public static KnownStores stores(long... hosts) {
        TreeMap<String, Long> stores = new TreeMap<>();
        for (long host : hosts) {
            stores.put("host-" + host, 100 + host);
        }
        return new KnownStores(stores, stores);
    }

    /** From now on the disk of {@code id} writes only when nothing else moves. */
    public void slowDisk(long id) {
        slowDisk = id;
    }

    /** Something happens once, when so many messages and writes more have arrived. */
    public void after(int moves, Runnable what) {
        movesLeft = moves;
        fault = what;
    }

    private void onMoved() {
        Runnable due = fault;
        if (due != null && --movesLeft == 0) {
            fault = null;
            due.run();
        }
    }

    /** Collects the sent messages, and drops those that the network loses. */
    public void collect() {
        for (ProtocolNode node : nodes.values()) {
            for (Message message : node.takeSent()) {
                if (!lost.test(message)) {
                    network.add(message);
                }
            }
        }
    }

    /** Delivers, syncs, reads and applies until nothing moves. */
    public void stabilize() {
        boolean moved = true;
        while (moved) {
            moved = false;
            collect();
            while (!network.isEmpty()) {
                Message message = network.remove(0);
                ProtocolNode receiver = nodes.get(message.to());
                if (receiver != null) {
                    receiver.step(message);
                    onMoved();
                }
                moved = true;
            }
            for (ProtocolNode node : nodes.values()) {
                moved |= node.id() != slowDisk && sync(node);
                moved |= node.readRange();
                moved |= node.apply(Integer.MAX_VALUE) > 0;
            }
            moved = moved || (slowDisk != 0 && sync(node(slowDisk)));
        }
    }

    private boolean sync(ProtocolNode node) {
        boolean synced = node.sync();
        if (synced) {
            onMoved();
        }
        return synced;
    }

    /** Time passes in heartbeat intervals; everything moves in between. */
    public void run(long durationNs) {
        long end = nowNs + durationNs;
        while (nowNs < end) {
            nowNs += HEARTBEAT_NS / 10;
            for (ProtocolNode node : nodes.values()) {
                node.advanceTo(nowNs);
            }
            if (nowNs >= nextHeartbeatNs) {
                nextHeartbeatNs += HEARTBEAT_NS;
                for (ProtocolNode node : nodes.values()) {
                    node.step(new LocalInput.HeartbeatDue());
                }
            }
            for (ProtocolNode node : nodes.values()) {
                if (node.raft().wantsCommitDue()) {
                    node.step(new LocalInput.CommitDue());
                }
            }
            stabilize();
        }
    }

    /** The leader of the highest term; there must be one. */
    public ProtocolNode leader() {
        ProtocolNode found = leaderOrNull();
        if (found == null) {
            throw new AssertionError("nobody leads");
        }
        return found;
    }

    private @Nullable ProtocolNode leaderOrNull() {
        ProtocolNode found = null;
        for (ProtocolNode node : nodes.values()) {
            if (node.raft().role() == RoleKind.LEADER
                    && (found == null || node.raft().term() > found.raft().term())) {
                found = node;
            }
        }
        return found;
    }

    public long nowNs() {
        return nowNs;
    }
}
