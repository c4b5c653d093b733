package io.flotilla.sim.check;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.buffer.ByteView;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.MembershipCodec;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.HardState;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryCursor;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.Message;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.Violation;
import io.flotilla.sim.World;
import io.flotilla.sim.work.Operation;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.WriteBatch;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.TreeMap;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;

/**
 * Feeds scripted writes, messages and applied commands to the {@link Facts} of an otherwise idle world, with all
 * checkers on. Each replica of group 1 has its own host.
 */
final class FactsDriver {
    static final long GROUP = 1;
    static final long UID = 77;

    final World world;
    final Facts facts;
    final GroupFacts group;

    FactsDriver() {
        this(3);
    }

    FactsDriver(int voters) {
        world = World.still(shape(voters));
        facts = world.facts();
        group = facts.group(GROUP);
    }

    /** Every replica has the bootstrap entry, of term 1. */
    static FactsDriver founded(int voters) {
        FactsDriver tap = new FactsDriver(voters);
        for (long replica = 1; replica <= voters; replica++) {
            tap.saves(replica, 1, 0, founding(voters));
        }
        return tap;
    }

    /**
     * Three replicas. The first was elected in term 2, and its first entry, at index 2, is durable everywhere. Only
     * entry 1 is announced as committed.
     */
    static FactsDriver led() {
        FactsDriver tap = founded(3);
        tap.elects(1, 2);
        for (long replica = 1; replica <= 3; replica++) {
            tap.saves(replica, empty(2, 2));
        }
        return tap;
    }

    /** {@code replica} campaigns, gets all votes, and sends a heartbeat. */
    void elects(long replica, long term) {
        for (ReplicaFacts voter : group.replicas) {
            saves(voter.id, term, replica);
        }
        stands(replica, term);
        says(heartbeat(replica, term, 0));
    }

    /** Sends a vote request that matches the replica's log. */
    void stands(long replica, long term) {
        Chain log = disk(replica);
        says(new Message.RequestVote(
                GROUP, UID, replica, other(replica), term, log.last(), log.term(log.last()), false));
    }

    /** Term and vote became durable, and blocks with them. */
    void saves(long replica, long term, long vote, EntryBlock... blocks) {
        save(replica, new HardState(term, vote, 0), blocks);
    }

    /** Blocks became durable, in one write. */
    void saves(long replica, EntryBlock... blocks) {
        save(replica, null, blocks);
    }

    private void save(long replica, @Nullable HardState state, EntryBlock... blocks) {
        for (EntryBlock block : blocks) {
            askFor(replica, block);
        }
        savesUnasked(replica, state, blocks);
    }

    /** Registers a proposal at the host of {@code replica} for each command in the block. */
    private void askFor(long replica, EntryBlock block) {
        EntryCursor cursor = new EntryCursor();
        cursor.wrap(block);
        while (cursor.next()) {
            if (cursor.kind() == EntryKind.COMMAND) {
                byte[] command = new byte[cursor.payloadLength()];
                cursor.buffer().getBytes(cursor.payloadOffset(), command);
                asks(replica, command);
            }
        }
    }

    /** A client proposes a command at the host of {@code replica}. */
    void asks(long replica, byte[] command) {
        Operation operation = Operation.propose(GROUP, command, "a command");
        operation.ask(hostOf(replica));
        world.checkers().onCall(group, operation);
    }

    SimHost hostOf(long replica) {
        return world.hosts().get(group.replica(replica).host);
    }

    /** As {@code saves}, without registering proposals. A null {@code state} leaves the term and vote unchanged. */
    void savesUnasked(long replica, @Nullable HardState state, EntryBlock... blocks) {
        WriteBatch batch = new WriteBatch();
        batch.writes().add(new LogWrite(new ReplicaKey(GROUP, replica), UID, 1, state, 0, List.of(blocks), 0));
        facts.onSaved(hostOf(replica), batch);
    }

    /** A message leaves the host of its sender. */
    void says(Message message) {
        says(message, message.from());
    }

    /** A message leaves the host of {@code fromHostOf}, regardless of its sender field. */
    void says(Message message, long fromHostOf) {
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameWriter.typeOf(message));
        if (!writer.add(message)) {
            throw new IllegalArgumentException("too much for one frame: " + message);
        }
        sends(writer, fromHostOf);
    }

    /** The host of {@code replica} forwards a proposal. */
    void forwards(long replica, byte[] command) {
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameType.REQUEST);
        writer.add(new HostRequest.Propose(1, GROUP, UID, 1000, command));
        sends(writer, replica);
    }

    private void sends(FrameWriter writer, long fromHostOf) {
        FrameParts parts = new FrameParts();
        writer.finish(parts);
        byte[] frame = new byte[parts.totalLength()];
        int at = 0;
        for (int i = 0; i < parts.count(); i++) {
            System.arraycopy(parts.array(i), parts.offset(i), frame, at, parts.length(i));
            at += parts.length(i);
        }
        facts.onFrame(hostOf(fromHostOf), 0, new ByteView(frame), frame.length);
    }

    /** A leader announces its commit index. */
    void commits(long replica, long term, long index) {
        says(heartbeat(replica, term, index));
    }

    /** A state machine applied a command. The state and result hashes are derived from the index. */
    void applies(long replica, long index, String command) {
        facts.onApply(GROUP, replica, index, hashOf(command), 10 * index, 10 * index + 1);
    }

    Chain disk(long replica) {
        return group.replica(replica).disk;
    }

    /** Another member of the group. */
    static long other(long replica) {
        return replica == 1 ? 2 : 1;
    }

    static Message.Heartbeat heartbeat(long replica, long term, long commit) {
        return new Message.Heartbeat(GROUP, UID, replica, other(replica), term, commit, 0);
    }

    static Message.VoteResponse vote(long voter, long candidate, long term, boolean granted) {
        return new Message.VoteResponse(GROUP, UID, voter, candidate, term, granted);
    }

    static Message.ReplicateAck ack(long replica, long leader, long term, long match) {
        return new Message.ReplicateAck(GROUP, UID, replica, leader, term, match);
    }

    /** Entry 1, of term 1, with three initial members. */
    static EntryBlock founding() {
        return founding(3);
    }

    private static EntryBlock founding(int voters) {
        return members(Membership.ofVoters(new TreeMap<>(shape(voters).founders(GROUP))), 1, 1);
    }

    private static Shape shape(int voters) {
        return Shape.plain().with(Setting.HOSTS, voters).with(Setting.VOTERS, voters);
    }

    /** A membership entry. */
    static EntryBlock members(Membership membership, long index, long term) {
        return EntryBlockBuilder.single(EntryKind.MEMBERSHIP, MembershipCodec.encode(membership), index, term, UID);
    }

    /** The entry with which a leader opens its term. */
    static EntryBlock empty(long index, long term) {
        return EntryBlockBuilder.single(EntryKind.EMPTY, new byte[0], index, term, UID);
    }

    static EntryBlock commands(long firstIndex, long term, String... commands) {
        EntryBlockBuilder builder = new EntryBlockBuilder();
        for (String command : commands) {
            builder.add(EntryKind.COMMAND, command.getBytes(StandardCharsets.UTF_8));
        }
        return builder.build(firstIndex, term, UID);
    }

    static long hashOf(String command) {
        byte[] bytes = command.getBytes(StandardCharsets.UTF_8);
        return Chain.hashOf(new ByteView(bytes), 0, bytes.length);
    }

    /** Asserts that the action violates the invariant, with a message that contains the given text. */
    static void breaks(Invariant invariant, String words, ThrowingCallable happening) {
        assertThatThrownBy(happening)
                .isInstanceOf(Violation.class)
                .hasMessageStartingWith(invariant + ": ")
                .hasMessageContaining(words);
    }
}
