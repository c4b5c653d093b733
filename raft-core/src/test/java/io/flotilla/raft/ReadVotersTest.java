package io.flotilla.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Update.ReadReady;
import io.flotilla.schedules.ProtocolNode;
import org.junit.jupiter.api.Test;

/** The voters that a leader queries to confirm its leadership for a read. */
class ReadVotersTest {
    private static final long MS = 1_000_000L;

    private final ProtocolNode leader = ready(3);
    private long rounds;

    private static ProtocolNode ready(int voters) {
        ProtocolNode leader = Solo.leader(voters, 1);
        for (long id = 2; id <= voters; id++) {
            leader.step(Solo.ack(id, 1, 1));
        }
        leader.step(new LocalInput.CommitDue()); // every member knows the commit index
        leader.takeSent();
        return leader;
    }

    /** Starts a quorum confirmation and returns the members queried. */
    private Long[] read() {
        leader.step(new LocalInput.Read(++rounds));
        return asked(leader);
    }

    private static Long[] asked(ProtocolNode leader) {
        return Solo.sent(leader, Heartbeat.class).stream().map(Heartbeat::to).toArray(Long[]::new);
    }

    private void pass(long ns) {
        leader.advanceTo(leader.nowNs() + ns);
    }

    private void answer(long id) {
        leader.step(Solo.answer(id, 1, rounds));
    }

    /** An occasional round queries all voters: reads until the next such round. */
    private void readUntilAllAreAsked() {
        while (read().length < 2) {
            answer(2);
            answer(3);
        }
    }

    @Test
    void queriesOnlyEnoughVotersForAQuorum() {
        assertThat(read()).containsExactly(2L);
        answer(2);
        assertThat(leader.reads()).extracting(ReadReady::readId).containsExactly(1L);

        ProtocolNode five = ready(5);
        five.step(new LocalInput.Read(1));
        assertThat(asked(five)).containsExactly(2L, 3L);
    }

    @Test
    void queriesAllVotersForALargeBatchOfReads() {
        leader.step(new LocalInput.Read(1, 8));
        assertThat(asked(leader)).containsExactly(2L, 3L);
    }

    @Test
    void queriesOtherVotersUntilALateVoterRespondsAgain() {
        read();
        pass(4 * MS);
        leader.step(new LocalInput.CommitDue());
        assertThat(asked(leader)).isEmpty();
        assertThat(leader.raft().wantsCommitDue()).isTrue();

        pass(MS);
        leader.step(new LocalInput.CommitDue());
        assertThat(asked(leader)).containsExactly(2L, 3L);
        answer(3);
        assertThat(leader.reads()).hasSize(1);
        assertThat(read()).containsExactly(3L);

        answer(3);
        answer(2);
        assertThat(read()).containsExactly(2L);
    }

    @Test
    void unreachableVoterIsNotQueried() {
        read();
        answer(2);
        leader.step(new LocalInput.Unreachable(2));
        assertThat(read()).containsExactly(3L);
    }

    @Test
    void consistentlyFasterVoterIsPreferred() {
        for (int time = 1; time <= 8; time++) {
            readUntilAllAreAsked();
            pass(MS);
            answer(3);
            pass(3 * MS);
            answer(2);
            assertThat(read()).as("after %d times", time).containsExactly(time < 8 ? 2L : 3L);
            answer(2);
            answer(3);
        }
    }
}
