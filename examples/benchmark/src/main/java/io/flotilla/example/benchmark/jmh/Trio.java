package io.flotilla.example.benchmark.jmh;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.HardState;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.InitialState;
import io.flotilla.raft.RaftConfig;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RaftObserver;
import io.flotilla.raft.RoleKind;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Three Raft replicas of one group with instant delivery, instant durability and a stopped clock, so that only the
 * protocol's own cost remains. Owned by one thread.
 */
final class Trio {
    private static final long GROUP = 1;
    private static final long GROUP_UID = 0x5eed;
    private static final long LEADER = 1;
    private static final int REPLICAS = 3;
    private static final long ELECTION_TIMEOUT_NS = 1_000_000_000L;
    private static final long NOW_NS = 0;
    private static final int MAX_INFLIGHT_BYTES = 8 << 20;
    private static final int MAX_INFLIGHT_MESSAGES = 256;
    private static final int MAX_MESSAGE_BYTES = 1 << 20;
    private static final int CACHED_BYTES = 1 << 20;

    private final RaftNode[] peers = new RaftNode[REPLICAS + 1];
    private final Deque<Message> network = new ArrayDeque<>();
    private final EntryBlockBuilder builder = new EntryBlockBuilder();

    /** Creates the replicas, and elects the first. */
    Trio() {
        TreeMap<Long, String> voters = new TreeMap<>();
        for (long id = 1; id <= REPLICAS; id++) {
            voters.put(id, "host-" + id);
        }
        Membership membership = Membership.ofVoters(voters);
        for (int id = 1; id <= REPLICAS; id++) {
            RaftConfig config = new RaftConfig(
                    new ReplicaKey(GROUP, id),
                    GROUP_UID,
                    ELECTION_TIMEOUT_NS,
                    true,
                    true,
                    MAX_INFLIGHT_BYTES,
                    MAX_INFLIGHT_MESSAGES,
                    MAX_MESSAGE_BYTES,
                    CACHED_BYTES);
            InitialState start = new InitialState(HardState.EMPTY, new TermRuns(0, 0), 0, membership, 0);
            SplittableRandom random = new SplittableRandom(id);
            peers[id] = new RaftNode(config, start, random::nextLong, RaftObserver.NONE, NOW_NS);
        }
        leader().step(new LocalInput.Campaign(), NOW_NS);
        runUntilIdle();
        if (leader().role() != RoleKind.LEADER) {
            throw new IllegalStateException("replica 1 should lead, but is " + leader().obstacles(NOW_NS));
        }
    }

    /**
     * Proposes one block of {@code entries} and steps all replicas until nothing is left to do. Returns the commit
     * index.
     */
    long replicate(int entries, byte[] payload) {
        for (int i = 0; i < entries; i++) {
            builder.add(EntryKind.COMMAND, payload);
        }
        EntryBlock block = builder.build(leader().lastIndex() + 1, leader().term(), GROUP_UID);
        leader().step(new LocalInput.Propose(block), NOW_NS);
        runUntilIdle();
        return leader().commitIndex();
    }

    /** Steps all replicas through one ReadIndex request. Returns the commit index. */
    long read(long readId) {
        leader().step(new LocalInput.Read(readId), NOW_NS);
        runUntilIdle();
        return leader().commitIndex();
    }

    RaftNode leader() {
        return peers[(int) LEADER];
    }

    private void runUntilIdle() {
        boolean busy = true;
        while (busy) {
            busy = false;
            for (int id = 1; id <= REPLICAS; id++) {
                busy |= drain(peers[id]);
            }
            for (Message m = network.poll(); m != null; m = network.poll()) {
                peers[(int) m.to()].step(m, NOW_NS);
                busy = true;
            }
        }
    }

    private boolean drain(RaftNode peer) {
        if (!peer.hasUpdate()) {
            return false;
        }
        Update update = peer.update();
        network.addAll(update.messages);
        long durable = update.write == null ? 0 : update.write.writeId();
        long applyTo = update.applyTo;
        if (durable > 0) {
            peer.step(new LocalInput.Durable(durable), NOW_NS);
        }
        peer.step(new LocalInput.Applied(applyTo), NOW_NS);
        return true;
    }
}
