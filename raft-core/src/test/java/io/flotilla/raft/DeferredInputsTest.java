package io.flotilla.raft;

import static io.flotilla.schedules.ProtocolCluster.GROUP_ID;
import static io.flotilla.schedules.ProtocolCluster.GROUP_UID;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaFieldAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.schedules.ProtocolCluster;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Replica 1 leads term 1, and all three replicas have committed entry 1. */
class DeferredInputsTest {
    private final ProtocolCluster cluster = ProtocolCluster.ofVoters(3, 1);
    private final RaftNode follower = cluster.node(2).raft();
    private final DeferredInputs deferred = new DeferredInputs(follower.key(), GROUP_UID);

    @BeforeEach
    void followSteadily() {
        cluster.campaign(1);
        cluster.run(ProtocolCluster.HEARTBEAT_NS);
        assertThat(follower.trySteady(deferred)).as("with an election timer").isFalse();
        follower.support().relyOnPulses();
        assertThat(follower.trySteady(deferred)).isTrue();
    }

    private static EntryBlock block(long index, long term, int bytes) {
        return EntryBlockBuilder.single(EntryKind.COMMAND, new byte[bytes], index, term, GROUP_UID);
    }

    private static Replicate append(long from, long term, long previousTerm, long commit, EntryBlock... blocks) {
        long previous = blocks.length == 0 ? 1 : blocks[0].firstIndex() - 1;
        return new Replicate(GROUP_ID, GROUP_UID, from, 2, term, previous, previousTerm, commit, List.of(blocks));
    }

    private long store(long index) {
        return requireNonNull(deferred.tryDefer(append(1, 1, 1, index - 1, block(index, 1, 8)), 0))
                .writeId();
    }

    private static ReplicateAck ack(long from, long index) {
        return new ReplicateAck(GROUP_ID, GROUP_UID, from, 1, 1, index);
    }

    @Test
    void followerDefersOnlyAnAppendThatExtendsItsLog() {
        EntryBlock membership = MembershipChange.entry(follower.membership(), 2, 1, GROUP_UID);

        assertThat(List.of(
                        append(3, 1, 1, 1, block(2, 1, 8)),
                        append(1, 2, 1, 1, block(2, 1, 8)),
                        append(1, 1, 0, 1, block(2, 1, 8)),
                        append(1, 1, 1, 1, block(2, 2, 8)),
                        append(1, 1, 1, 1, block(1, 1, 8)),
                        append(1, 1, 1, 1, block(3, 1, 8)),
                        append(1, 1, 1, 3, block(2, 1, 8)),
                        append(1, 1, 1, -1, block(2, 1, 8)),
                        append(1, 1, 1, 1),
                        append(1, 1, 1, 1, block(2, 1, 8), block(3, 1, 8)),
                        append(1, 1, 1, 1, block(2, 1, 16 << 10)),
                        append(1, 1, 1, 1, membership)))
                .allSatisfy(append -> assertThat(deferred.tryDefer(append, 0)).isNull());
        for (long index = 2; index < 26; index++) {
            store(index);
        }
        assertThat(deferred.tryDefer(append(1, 1, 1, 1, block(26, 1, 8)), 0)).isNull();
        assertThat(follower.lastIndex()).isEqualTo(25);
        assertThat(follower.commitIndex()).isEqualTo(24);
        assertThat(deferred.isSteady()).isFalse();
    }

    @Test
    void entryIsAcknowledgedOnceWhenItsWriteIsDurable() {
        long first = store(2);
        long second = store(3);
        assertThat(deferred.takeAcknowledgement()).isNull();

        assertThat(deferred.tryDeferDurable(first)).isTrue();
        assertThat(deferred.takeAcknowledgement()).isEqualTo(ack(2, 2));
        assertThat(deferred.takeAcknowledgement()).isNull();

        assertThat(follower.update().messages).isEmpty();
        assertThat(deferred.tryDeferDurable(second)).isFalse();
        follower.step(new LocalInput.Durable(second), 0);
        assertThat(follower.update().messages).containsExactly(ack(2, 3));
    }

    @Test
    void truncationDropsTheAcknowledgementOfADeferredEntry() {
        long write = store(2);

        follower.step(append(3, 2, 1, 1, block(2, 2, 8)), 0);
        assertThat(follower.update().messages).isEmpty();
        follower.step(new LocalInput.Durable(write), 0);

        assertThat(follower.update().messages).isEmpty();
        assertThat(follower.durableIndex()).isEqualTo(1);
    }

    @Test
    void voteCountsTheDeferredEntries() {
        store(2);

        follower.step(new RequestVote(GROUP_ID, GROUP_UID, 3, 2, 2, 1, 1, true), 0);

        assertThat(requireNonNull(requireNonNull(follower.update().write).hardState())
                        .vote())
                .isZero();
    }

    @Test
    void leaderDefersOnlyTheReportsThatCompleteNoQuorum() {
        RaftNode leader = cluster.node(1).raft();
        DeferredInputs reports = new DeferredInputs(leader.key(), GROUP_UID);
        cluster.propose(1, "a");
        long write = cluster.node(1).writes().getLast().writeId();
        assertThat(leader.trySteady(reports)).isTrue();

        assertThat(reports.tryDefer(ack(2, 2), false, 0)).isTrue();
        assertThat(reports.tryDeferDurable(write)).isFalse();
        assertThat(reports.tryDefer(ack(3, 2), false, 0)).isFalse();

        cluster.node(1).sync();
        assertThat(leader.commitIndex()).isEqualTo(2);
        assertThat(leader.trySteady(reports)).isTrue();
        assertThat(reports.tryDefer(ack(3, 2), false, 0))
                .as("nothing would send replica 3 the commit index")
                .isFalse();
        assertThat(reports.tryDefer(ack(3, 2), true, 0)).isTrue();
    }

    @Test
    void onlyWhatNoDeferredInputChangesIsReadWithoutAReplay() {
        List<String> methods = new ClassFileImporter()
                .importClass(RaftNode.class).getFieldAccessesFromSelf().stream()
                        .filter(access -> access.getName().equals("state"))
                        .filter(access -> access.getAccessType() == JavaFieldAccess.AccessType.GET)
                        .map(access -> access.getOrigin().getName())
                        .toList();

        // A steady replica has no update that clearTaken could clear.
        assertThat(methods)
                .containsOnly(
                        "raft", "replay", "clearTaken", "key", "term", "role", "leaderId", "membership", "usesLeases");
    }
}
