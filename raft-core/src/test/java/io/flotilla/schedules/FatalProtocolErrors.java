package io.flotilla.schedules;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.HardState;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.raft.ProtocolError;
import io.flotilla.raft.RaftConfig;
import io.flotilla.testkit.SeededRandom;
import java.util.List;

/**
 * Errors that must stop a replica, because continuing would make them worse: a disk that lost acknowledged state, a
 * second leader in one term, and a leader of a later term that lacks committed entries. Each is injected only into a
 * copy of an up-to-date follower.
 */
final class FatalProtocolErrors {
    private final ProtocolNode follower;
    private final ProtocolNode leader;
    private final SeededRandom random;
    private final long group;
    private final long uid;

    /** The two must agree about everything, durably. */
    FatalProtocolErrors(ProtocolNode follower, ProtocolNode leader, SeededRandom random) {
        this.follower = follower;
        this.leader = leader;
        this.random = random;
        group = leader.config().key().groupId();
        uid = leader.config().groupUid();
    }

    /**
     * The leader knows that the replica had durable entries which it now lacks. The replica reports that, and accepts
     * nothing.
     */
    void entriesWereLost() {
        HardState hardState = follower.disk().hardState();
        ProtocolNode copy = copy(DurableImage.of(uid, new HardState(hardState.term(), hardState.vote(), 0)));
        stops(copy, heartbeat(leader.id()), "entries were lost");
    }

    /** A follower receives a message from a second leader of the same term. */
    void twoLead(long other) {
        ProtocolNode copy = copy(follower.disk());
        copy.step(heartbeat(leader.id()));
        stops(copy, heartbeat(other), "two leaders");
    }

    /**
     * A leader has another entry at an index that is committed here, within a block that brings more
     * ({@code Invariant.COMMITTED_STAYS}).
     */
    void committedEntryDiffers() {
        ProtocolNode copy = copy(follower.disk());
        copy.step(heartbeat(leader.id()));
        long commit = copy.raft().commitIndex();
        long term = leader.raft().term() + 1;
        EntryBlockBuilder builder = new EntryBlockBuilder();
        builder.add(EntryKind.COMMAND, new byte[] {1});
        builder.add(EntryKind.COMMAND, new byte[] {2});
        EntryBlock block = builder.build(commit, term, uid);
        stops(
                copy,
                new Replicate(group, uid, leader.id(), copy.id(), term, commit - 1, 0, 0, List.of(block)),
                "committed here with terms");
    }

    private Heartbeat heartbeat(long from) {
        long commit = leader.raft().commitIndex();
        return new Heartbeat(group, uid, from, follower.id(), leader.raft().term(), commit, 0);
    }

    private ProtocolNode copy(DurableImage disk) {
        RaftConfig config = follower.config();
        return new ProtocolNode(config, follower.membership(), disk, new SeededRandom(random.nextLong()), Checks.NONE);
    }

    private static void stops(ProtocolNode copy, Message message, String why) {
        try {
            copy.step(message);
        } catch (ProtocolError e) {
            Checks.expect(
                    String.valueOf(e.getMessage()).contains(why), copy, "stops for another reason than: " + why, e);
            return;
        }
        Checks.expect(false, copy, "goes on, though: " + why, message);
    }
}
