package io.flotilla.schedules;

import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.raft.ProtocolError;
import io.flotilla.raft.RaftConfig;
import io.flotilla.raft.RoleKind;
import io.flotilla.testkit.SeededRandom;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs one group under all faults at once, from one seed: lost, duplicated, delayed, reordered, stale and forged
 * messages, partitions, slow writes, crashes that lose unsynced data, wrong answers from stores, pauses of a month and
 * slow state machines. Compactions, elections, transfers and reads run meanwhile. The group must converge in the
 * recovery phase that follows.
 */
public final class ChaosRun {
    private static final int MAX_NETWORK = 120;
    private static final long MAX_STEP_NS = ProtocolCluster.ELECTION_TIMEOUT_NS / 6;
    /** More than there are milliseconds in an int. */
    private static final long MONTH_NS = 30 * 24 * 3600 * 1_000_000_000L;

    private final SeededRandom random;
    private final SafetyChecks checks;
    private final TimerChecks timers = new TimerChecks();
    private final ProtocolNode[] nodes;
    /** The index that each node's state machine has synced, which survives a crash. */
    private final long[] synced;

    private final List<Message> network = new ArrayList<>();
    /** By receiver: the newest message with entries that it got. */
    private final @Nullable Message[] lastEntries;

    private final MessageReplayBuffer drawer;
    private final Forger forger;
    /** Bit i: node i is on this side of a partition. */
    private int side;

    /** A node whose round goes on; null for none. */
    private @Nullable ProtocolNode held;

    private long nowNs;
    private long nextCommand;
    /** By node: the newest name of a read; no two incarnations of a replica give the same. */
    private final long[] readIds;
    /** The weather of this run. */
    private int lossPercent;

    private final int crashPercent;
    private final int syncPercent;
    private final int beatPercent;
    private final int releasePercent;

    /** A group and its weather, both from the seed. */
    public ChaosRun(long seed) {
        random = new SeededRandom(seed);
        ChaosGroup group = ChaosGroup.draw(random);
        checks = new SafetyChecks(group.membership());
        nodes = new ProtocolNode[group.size()];
        synced = new long[nodes.length];
        readIds = new long[nodes.length];
        lastEntries = new @Nullable Message[nodes.length];
        lossPercent = random.nextInt(20);
        crashPercent = random.nextInt(3);
        syncPercent = 20 + random.nextInt(80);
        beatPercent = 10 + random.nextInt(90);
        releasePercent = 2 + random.nextInt(30);
        drawer = new MessageReplayBuffer(random);
        forger = new Forger(random, nodes.length);
        Checks all = allChecks();
        boolean preVote = !random.chance(25);
        boolean checkQuorum = !random.chance(25);
        for (int i = 0; i < nodes.length; i++) {
            RaftConfig config = new RaftConfig(
                    ProtocolCluster.config(i + 1).key(),
                    ProtocolCluster.GROUP_UID,
                    ProtocolCluster.ELECTION_TIMEOUT_NS,
                    preVote,
                    checkQuorum,
                    random.chance(50) ? 200 : 1 << 20,
                    random.chance(50) ? 2 : 64,
                    random.chance(50) ? 100 : 1 << 16,
                    random.chance(50) ? 0 : 1000);
            nodes[i] = new ProtocolNode(
                    config,
                    group.knownTo(i + 1),
                    new DurableImage(ProtocolCluster.GROUP_UID),
                    new SeededRandom(random.nextLong()),
                    all);
            readIds[i] = firstRead();
        }
    }

    private Checks allChecks() {
        LeaderContact contact = new LeaderContact();
        FlowChecks flow = new FlowChecks(checks);
        return new AllChecks(
                checks,
                new VoteChecks(checks, contact),
                new TermChecks(),
                contact,
                timers,
                flow,
                new TransferChecks(checks, flow),
                new AckChecks(checks),
                new ReadChecks(checks.quorums()),
                new MemoryChecks(),
                new WireChecks());
    }

    private long firstRead() {
        return (long) random.nextInt(1 << 30) << 20;
    }

    public SafetyChecks checks() {
        return checks;
    }

    /** Does {@code steps} random things. */
    public void storm(int steps) {
        for (int i = 0; i < steps; i++) {
            disturb();
        }
    }

    private void disturb() {
        if (held != null && random.chance(releasePercent)) {
            held.gather(false);
            held = null;
        }
        ProtocolNode node = nodes[random.nextInt(nodes.length)];
        int dice = random.nextInt(1000);
        if (dice < 500 && network.isEmpty()) {
            stir(node);
        } else if (dice < 500) {
            for (int i = random.nextInt(4); i >= 0; i--) {
                deliver();
            }
        } else if (dice < 640) {
            if (random.chance(syncPercent)) {
                node.sync();
            }
        } else if (dice < 720) {
            node.apply(1 + random.nextInt(20));
        } else if (dice < 800) {
            propose(node);
        } else if (dice < 850) {
            pass(node);
        } else if (dice < 890) {
            if (random.chance(beatPercent)) {
                beat(node);
            }
        } else if (dice < 920) {
            read(node);
        } else if (dice < 935) {
            if (random.chance(2)) {
                readWrongRange(node);
            } else {
                node.readRange();
            }
        } else if (dice < 950 && held == null) {
            held = node;
            held.gather(true);
        } else {
            disturbRarely(node, random.nextInt(125));
        }
        gather();
    }

    /** Nothing is under way: gets something going. */
    private void stir(ProtocolNode node) {
        if (random.chance(10)) {
            pass(node);
        } else if (random.chance(30)) {
            node.sync();
        } else {
            propose(node);
        }
    }

    private void disturbRarely(ProtocolNode node, int dice) {
        if (dice < 10) {
            side = side != 0 ? 0 : random.nextInt(1 << nodes.length);
        } else if (dice < 20) {
            node.step(new LocalInput.Unreachable(1 + random.nextInt(nodes.length)));
        } else if (dice < 30) {
            node.step(new LocalInput.Transfer(1 + random.nextInt(nodes.length + 1)));
        } else if (dice < 32) {
            node.step(new LocalInput.StepDown());
        } else if (dice < 40) {
            node.step(new LocalInput.Campaign());
        } else if (dice < 60) {
            int i = (int) node.id() - 1;
            synced[i] = node.appliedIndex();
        } else if (dice < 70) {
            compact(node);
        } else if (dice < 70 + 10 * crashPercent) {
            restart(node);
        } else if (dice < 95) {
            node.step(new LocalInput.CommitDue());
        } else if (dice < 110) {
            deliver(drawer.any());
        } else if (dice < 120) {
            forge();
        } else if (dice < 124) {
            forger.mislead(node, nodes[random.nextInt(nodes.length)]);
        } else if (random.chance(10)) {
            nowNs += MONTH_NS;
        }
    }

    private void restart(ProtocolNode node) {
        if (random.chance(50)) {
            crash(node);
        } else {
            node.stopAndStart();
            begun(node);
        }
    }

    private void crash(ProtocolNode node) {
        node.restart(synced[(int) node.id() - 1]);
        begun(node);
    }

    private void begun(ProtocolNode node) {
        held = node == held ? null : held;
        readIds[(int) node.id() - 1] = firstRead();
    }

    private void forge() {
        Message message =
                network.isEmpty() || random.chance(30) ? drawer.any() : network.get(random.nextInt(network.size()));
        if (message != null) {
            forger.forge(message, nodes);
        }
    }

    /** The store answers with entries of another term. The replica may be quarantined for it, and is started again. */
    private void readWrongRange(ProtocolNode node) {
        try {
            node.readWrongRange();
        } catch (ProtocolError e) {
            expect(String.valueOf(e.getMessage()).contains("the store returned"), "stops for another reason: " + e);
            crash(node);
        }
    }

    private void deliver() {
        if (network.isEmpty()) {
            return;
        }
        int at = random.chance(70) ? 0 : random.nextInt(network.size());
        Message message = random.chance(3) ? network.get(at) : network.remove(at);
        // A TimeoutNow gets lost more often, so that transfers end in every way.
        int loss = message instanceof Message.TimeoutNow ? 50 : lossPercent;
        if (!isCut(message) && !random.chance(loss)) {
            deliver(message);
        }
    }

    /** Gives a message to its receiver; entries are at times followed by those that came before them, once more. */
    private void deliver(@Nullable Message message) {
        if (message == null) {
            return;
        }
        int receiver = (int) message.to() - 1;
        nodes[receiver].step(message);
        Message before = lastEntries[receiver];
        if (message instanceof Message.Replicate) {
            lastEntries[receiver] = message;
            if (before != null && random.chance(10)) {
                nodes[receiver].step(before);
            }
        }
    }

    private boolean isCut(Message message) {
        return ((side >> (message.from() - 1)) & 1) != ((side >> (message.to() - 1)) & 1);
    }

    private void propose(ProtocolNode node) {
        if (!node.raft().canPropose()) {
            return;
        }
        EntryBlockBuilder builder = new EntryBlockBuilder();
        int count = 1 + random.nextInt(4);
        for (int i = 0; i < count; i++) {
            builder.add(EntryKind.COMMAND, Long.toString(nextCommand++).getBytes(StandardCharsets.UTF_8));
        }
        node.step(new LocalInput.Propose(
                builder.build(node.raft().lastIndex() + 1, node.raft().term(), ProtocolCluster.GROUP_UID)));
    }

    private void read(ProtocolNode node) {
        long readId = ++readIds[(int) node.id() - 1];
        checks.onReadAsked(node, readId);
        node.step(new LocalInput.Read(readId));
    }

    private void pass(ProtocolNode node) {
        nowNs += Math.floorMod(random.nextLong(), MAX_STEP_NS);
        node.advanceTo(nowNs);
        boolean ended = !node.transfers().isEmpty();
        node.transfers().clear();
        if (ended && random.chance(50)) {
            // The caller repeats its request.
            node.step(new LocalInput.Transfer(1 + random.nextInt(nodes.length)));
        }
    }

    private void beat(ProtocolNode node) {
        for (ProtocolNode each : nodes) {
            if (each == node || each.raft().role() == RoleKind.LEADER) {
                each.step(new LocalInput.HeartbeatDue());
            }
            if (each.raft().role() == RoleKind.LEADER) {
                each.step(new LocalInput.MatchDue());
            }
        }
    }

    /**
     * A log compacts the entries that it knows every member to have, but keeps those that its own state machine lacks.
     */
    private void compact(ProtocolNode node) {
        if (node.raft().matchedByAll() > 0) {
            synced[(int) node.id() - 1] = node.appliedIndex();
            node.step(new LocalInput.Compact(node.raft().matchedByAll()));
            expect(node.raft().firstIndex() <= node.appliedIndex() + 1, "forgot what is not applied");
        }
    }

    private void gather() {
        for (ProtocolNode node : nodes) {
            for (Message message : node.takeSent()) {
                network.add(message);
                drawer.offer(message);
            }
        }
        while (network.size() > MAX_NETWORK) {
            network.remove(random.nextInt(network.size()));
        }
    }

    /**
     * Everything works from now on: the group must have a leader, agree, take a proposal and serve a read everywhere.
     */
    public void peace() {
        side = 0;
        lossPercent = 0;
        if (held != null) {
            held.gather(false);
        }
        calm(20);
        timers.spread();
        ProtocolNode leader = leader();
        for (ProtocolNode node : nodes) {
            expect(
                    node.raft().term() == leader.raft().term() && node.raft().leaderId() == leader.id(),
                    "replica " + node.id() + " does not know who leads: "
                            + node.raft().obstacles(nowNs));
            expect(
                    checks.readsWaiting(node).isEmpty(),
                    "replica " + node.id() + " forgot reads " + checks.readsWaiting(node));
        }
        long before = checks.committedIndex();
        long served = checks.readsServed();
        propose(leader);
        for (ProtocolNode node : nodes) {
            read(node);
        }
        calm(3);
        expect(checks.committedIndex() > before, "a proposal was not committed");
        expect(checks.readsServed() >= served + nodes.length, "a read was not served");
        for (ProtocolNode node : nodes) {
            expect(
                    node.appliedIndex() == leader.raft().lastIndex(),
                    "replica " + node.id() + " applied " + node.appliedIndex() + " of "
                            + leader.raft().lastIndex() + "; " + leader.raft().obstacles(nowNs) + "; "
                            + node.raft().obstacles(nowNs));
        }
        for (ProtocolNode node : nodes) {
            if (node != leader) {
                lastStraws(node, leader);
            }
        }
    }

    private void lastStraws(ProtocolNode follower, ProtocolNode leader) {
        FatalProtocolErrors straw = new FatalProtocolErrors(follower, leader, random);
        straw.entriesWereLost();
        straw.committedEntryDiffers();
        for (ProtocolNode other : nodes) {
            if (other != follower && other != leader) {
                straw.twoLead(other.id());
            }
        }
    }

    /** Lets {@code timeouts} election timeouts pass. */
    private void calm(int timeouts) {
        long end = nowNs + timeouts * ProtocolCluster.ELECTION_TIMEOUT_NS;
        while (nowNs < end) {
            nowNs += ProtocolCluster.HEARTBEAT_NS;
            for (ProtocolNode node : nodes) {
                node.advanceTo(nowNs);
                node.step(new LocalInput.HeartbeatDue());
            }
            settle();
        }
    }

    private void settle() {
        boolean moved = true;
        while (moved) {
            moved = false;
            for (ProtocolNode node : nodes) {
                moved |= node.sync();
                moved |= node.readRange();
                moved |= node.apply(Integer.MAX_VALUE) > 0;
                network.addAll(node.takeSent());
            }
            moved |= !network.isEmpty();
            List<Message> now = List.copyOf(network);
            network.clear();
            for (Message message : now) {
                nodes[(int) message.to() - 1].step(message);
            }
        }
    }

    private ProtocolNode leader() {
        ProtocolNode found = null;
        for (ProtocolNode node : nodes) {
            if (node.raft().role() == RoleKind.LEADER
                    && (found == null || node.raft().term() > found.raft().term())) {
                found = node;
            }
        }
        if (found == null) {
            throw new AssertionError("nobody leads; " + nodes[0].raft().obstacles(nowNs));
        }
        return found;
    }

    private static void expect(boolean holds, String what) {
        if (!holds) {
            throw new AssertionError(what);
        }
    }
}
