package io.flotilla.fleet.membership;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.SHORT;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Full replicas on h1 and h2, and a witness on h3 that joined after the log was compacted. */
@Tag("slow")
class WitnessTest {
    private final Fleet fleet = new Fleet(ON_DISK).create(1, 2);

    @BeforeEach
    void addWitness() {
        fleet.write(1);
        fleet.compact(1, 2);
        fleet.await(fleet.host(2).groups().setMember(1, "h3", MemberSpec.witness(""), TIMEOUT));
        fleet.stage.runFor(1_500);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void writesContinueAfterTheLossOfAnyMember(int lost) {
        fleet.write(3);
        fleet.crash(lost);
        int full = lost == 1 ? 2 : 1;
        fleet.stage.runFor(5_000);

        assertThat(fleet.write(full).value()).isEqualTo(3);
        assertThat(fleet.host(full).health().has(ProblemKind.SINGLE_COPY)).isEqualTo(lost != 3);

        fleet.start(lost);
        assertThat(fleet.count(3 - full)).isEqualTo(3L);
        fleet.until(() -> !fleet.host(full).health().has(ProblemKind.SINGLE_COPY)
                && fleet.host(3).health().ready());
        assertThat(fleet.host(3).info(1).replicaRole()).isEqualTo(ReplicaRole.WITNESS);
        assertThat(fleet.disk("h3", 1).open()).isZero();
    }

    @Test
    void witnessDoesNotOvertakeAFullReplicaThatKeepsUp() {
        long lastIndex = fleet.host(3).info(1).lastIndex();
        fleet.mute(1, 2);
        fleet.assertFails(
                fleet.host(1).propose(1, COMMAND, SHORT, Routing.FORWARD),
                FlotillaException.DeadlineExceeded.class,
                Outcome.UNKNOWN);
        assertThat(fleet.host(3).info(1).lastIndex()).isEqualTo(lastIndex);

        fleet.crash(1);

        assertThat(fleet.count(2)).isEqualTo(1L);
    }

    /** h1 drops the messages of h2 until it has recorded the restart, which its store cannot do. */
    @Test
    void leaderWithAStalledStoreStepsDownForAVoterThatHasRestarted() {
        fleet.write(1);
        fleet.stage.runFor(500);
        fleet.stage.hangStore("h1", true);
        fleet.restart(2);

        fleet.until(() -> fleet.host(2).info(1).role().equals("leader"));
        assertThat(fleet.write(2).value()).isEqualTo(3);
    }

    @Test
    void groupWaitsForTheOnlyCopy() {
        fleet.crash(2);
        fleet.write(1);
        fleet.crash(1);
        fleet.start(2);
        fleet.assertFails(fleet.host(2).read(1, "count", TIMEOUT), FlotillaException.class, Outcome.NOT_APPLIED);

        fleet.start(1);

        assertThat(fleet.count(2)).isEqualTo(2L);
    }

    @Test
    void witnessServesNoDataAndBecomesAVoterOnlyAsANewReplica() {
        NodeHost witness = fleet.host(3);
        fleet.assertFails(
                witness.read(1, "count", TIMEOUT), FlotillaException.WitnessReplica.class, Outcome.NOT_APPLIED);
        assertThatThrownBy(() -> witness.staleRead(1, "count")).isInstanceOf(FlotillaException.WitnessReplica.class);
        fleet.assertFails(
                witness.transferLeadership(1, 3, TIMEOUT), FlotillaException.InvalidRequest.class, Outcome.NOT_APPLIED);
        fleet.assertFails(
                witness.addMember(1, "h3", "", TIMEOUT), FlotillaException.InvalidRequest.class, Outcome.NOT_APPLIED);

        fleet.await(witness.groups().removeMember(1, "h3", TIMEOUT));
        fleet.await(witness.addMember(1, "h3", "", TIMEOUT));

        assertThat(fleet.count(3)).isEqualTo(1L);
    }
}
