package io.flotilla.raft;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.HardState;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.HeartbeatResponse;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.ReplicateReject;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.schedules.Checks;
import io.flotilla.schedules.DurableImage;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import io.flotilla.testkit.SeededRandom;
import java.util.ArrayList;
import java.util.List;

/** Replica 1 alone in a test, which plays all the others by hand. */
final class Solo {
    static final long GROUP = ProtocolCluster.GROUP_ID;
    static final long UID = ProtocolCluster.GROUP_UID;
    static final long TIMEOUT = ProtocolCluster.ELECTION_TIMEOUT_NS;

    private Solo() {}

    /** A follower in term {@code term} with one entry per term given; no pre-vote, check-quorum on. */
    static ProtocolNode follower(int voters, long term, long... entryTerms) {
        return node(config(false, true), voters, 0, new HardState(term, 0, 0), entryTerms);
    }

    /** A leader of {@code term} with one entry per term given, and its empty one: all its own writes are durable. */
    static ProtocolNode leader(int voters, long term, long... entryTerms) {
        return lead(config(false, true), voters, 0, term, entryTerms);
    }

    /** The same, with a configuration and learners. */
    static ProtocolNode lead(RaftConfig config, int voters, int learners, long term, long... entryTerms) {
        ProtocolNode node = node(config, voters, learners, new HardState(term - 1, 0, 0), entryTerms);
        node.step(new LocalInput.Campaign());
        node.sync();
        for (long id = 2; id <= voters && node.raft().role() != RoleKind.LEADER; id++) {
            node.step(new VoteResponse(GROUP, UID, id, 1, term, true));
        }
        while (!node.writes().isEmpty()) {
            node.sync();
        }
        node.takeSent();
        return node;
    }

    static ProtocolNode node(RaftConfig config, int voters, int learners, HardState hardState, long... entryTerms) {
        return new ProtocolNode(
                config,
                ProtocolCluster.membership(voters, learners),
                DurableImage.of(UID, hardState, entryTerms),
                new SeededRandom(1),
                Checks.NONE);
    }

    static RaftConfig config(boolean preVote, boolean checkQuorum) {
        RaftConfig whole = ProtocolCluster.config(1);
        return new RaftConfig(whole.key(), UID, TIMEOUT, preVote, checkQuorum, 1 << 20, 256, 1 << 16, 1 << 16);
    }

    /** A Replicate after {@code (previousIndex, previousTerm)} with one entry per term given. */
    static Replicate replicate(
            long from, long term, long previousIndex, long previousTerm, long commit, long... terms) {
        List<EntryBlock> blocks = new ArrayList<>();
        for (int i = 0; i < terms.length; i++) {
            blocks.add(DurableImage.entry(UID, previousIndex + 1 + i, terms[i]));
        }
        return new Replicate(GROUP, UID, from, 1, term, previousIndex, previousTerm, commit, blocks);
    }

    static ReplicateAck ack(long from, long term, long match) {
        return new ReplicateAck(GROUP, UID, from, 1, term, match);
    }

    static ReplicateReject reject(long from, long term, long rejected, long hintIndex, long hintTerm) {
        return new ReplicateReject(GROUP, UID, from, 1, term, rejected, hintIndex, hintTerm);
    }

    static Heartbeat heartbeat(long from, long term, long commit) {
        return new Heartbeat(GROUP, UID, from, 1, term, commit, 0);
    }

    static HeartbeatResponse answer(long from, long term, long readSequence) {
        return new HeartbeatResponse(GROUP, UID, from, 1, term, readSequence);
    }

    static RequestVote requestVote(long from, long term, long lastIndex, long lastTerm) {
        return new RequestVote(GROUP, UID, from, 1, term, lastIndex, lastTerm, false);
    }

    /** Proposes one command at the leader. */
    static void propose(ProtocolNode leader) {
        leader.step(new LocalInput.Propose(ProtocolCluster.block(leader, "x")));
    }

    /** The messages of one kind that were sent since the last call. All others are discarded. */
    static <M extends Message> List<M> sent(ProtocolNode node, Class<M> kind) {
        List<M> found = new ArrayList<>();
        for (Message message : node.takeSent()) {
            if (kind.isInstance(message)) {
                found.add(kind.cast(message));
            }
        }
        return found;
    }

    /** The messages of one kind that were sent to one replica. */
    static <M extends Message> List<M> sentTo(long to, ProtocolNode node, Class<M> kind) {
        List<M> found = sent(node, kind);
        found.removeIf(message -> message.to() != to);
        return found;
    }
}
