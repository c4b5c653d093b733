package io.flotilla.fleet.requests;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.SHORT;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.Limits;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class SessionTest {
    private static Session open(Fleet fleet, int host) {
        return fleet.await(fleet.host(host).openSession(1, TIMEOUT));
    }

    @ParameterizedTest
    @EnumSource(StateMachineKind.class)
    void proposalsWhoseAnswersAreLostRunOnce(StateMachineKind kind) {
        Fleet fleet = new Fleet(kind).create(1, 3);
        Session session = open(fleet, 4);
        fleet.stage.setLoss("h1", "h4", 100);
        List<CompletableFuture<ProposalResult>> results = IntStream.range(0, 200)
                .mapToObj(i -> session.propose(COMMAND, TIMEOUT))
                .toList();
        fleet.stage.runFor(100);
        assertThat(fleet.count(2)).isEqualTo(200L);

        fleet.crash(1);

        assertThat(results.stream().map(result -> fleet.await(result).value()))
                .doesNotHaveDuplicates()
                .allMatch(value -> value <= 200);
        assertThat(fleet.count(2)).isEqualTo(200L);
    }

    @Test
    void timedOutCommandIsRepeatedThroughAnotherHost() {
        Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);
        Session session = open(fleet, 4);
        SessionCommand command = session.prepare(COMMAND);
        fleet.stage.setLoss("h1", "h4", 100);
        fleet.assertFails(session.propose(command, SHORT), FlotillaException.DeadlineExceeded.class, Outcome.UNKNOWN);
        fleet.stage.heal();
        for (int i = 0; i < 200; i++) {
            fleet.await(session.propose(COMMAND, TIMEOUT));
        }

        assertThat(fleet.await(fleet.host(2).propose(SessionCommand.fromBytes(command.toBytes()), TIMEOUT))
                        .value())
                .isEqualTo(1);
        assertThat(fleet.count(2)).isEqualTo(201L);
    }

    @ParameterizedTest
    @EnumSource(StateMachineKind.class)
    void tableSurvivesAnInstallAndARestart(StateMachineKind kind) {
        Fleet fleet = new Fleet(kind).create(1, 1);
        Session session = open(fleet, 4);
        SessionCommand command = session.prepare(COMMAND);
        fleet.await(session.propose(command, TIMEOUT));
        fleet.compact(1);
        fleet.await(fleet.host(4).reconfigure(1, Map.of("h2", MemberSpec.voter("")), TIMEOUT));

        for (int i = 0; i < 3; i++) {
            fleet.assertFails(
                    session.propose(command, TIMEOUT), FlotillaException.ResultUnavailable.class, Outcome.APPLIED);
            fleet.stage.runFor(i * 11_000L);
            fleet.restart(2);
            fleet.stage.runFor(2_000); // until h4 has connected again
        }
        assertThat(fleet.await(session.propose(COMMAND, TIMEOUT)).value()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onDiskStateAheadOfTheCheckpointIsNotAppliedAgain(boolean hasCheckpoint) {
        Fleet fleet = new Fleet(ON_DISK).create(1, 1);
        fleet.disk("h1", 1).writeThrough();
        Session session = open(fleet, 4);
        fleet.await(session.propose(COMMAND, TIMEOUT));
        fleet.stage.runFor(hasCheckpoint ? 11_000 : 0);
        SessionCommand command = session.prepare(COMMAND);
        fleet.await(session.propose(command, TIMEOUT));

        fleet.restart(1);

        fleet.assertFails(
                session.propose(command, TIMEOUT), FlotillaException.ResultUnavailable.class, Outcome.APPLIED);
        assertThat(fleet.count(1)).isEqualTo(2L);
    }

    @Test
    void leastRecentlyUsedSessionExpiresAndNeverRunsAgain() {
        Fleet fleet = new Fleet(IN_MEMORY).create(1, 1);
        Session used = open(fleet, 4);
        Session idle = open(fleet, 4);
        SessionCommand command = idle.prepare(COMMAND);
        fleet.await(idle.propose(command, TIMEOUT));
        fleet.await(used.propose(COMMAND, TIMEOUT));
        for (int i = 2; i < Limits.MAX_SESSIONS; i++) {
            open(fleet, 1);
        }
        fleet.compact(1);
        fleet.restart(1);

        open(fleet, 1);

        fleet.assertFails(idle.propose(command, TIMEOUT), FlotillaException.SessionExpired.class, Outcome.UNKNOWN);
        assertThat(fleet.await(used.propose(COMMAND, TIMEOUT)).value()).isEqualTo(3);
    }

    @Test
    void limitsGiveTypedErrors() {
        Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);
        Session session = open(fleet, 2);
        SessionCommand old = session.prepare(COMMAND);
        fleet.await(fleet.host(1).propose(old, TIMEOUT));
        List<CompletableFuture<ProposalResult>> window = IntStream.range(0, Limits.SESSION_WINDOW)
                .mapToObj(i -> session.propose(COMMAND, TIMEOUT))
                .toList();
        fleet.assertFails(session.propose(COMMAND, TIMEOUT), FlotillaException.Busy.class, Outcome.NOT_APPLIED);
        window.forEach(fleet::await);

        fleet.assertFails(session.propose(old, TIMEOUT), FlotillaException.SessionExpired.class, Outcome.UNKNOWN);
        fleet.assertFails(
                session.propose(new byte[Limits.MAX_SESSION_PAYLOAD_BYTES + 1], TIMEOUT),
                FlotillaException.PayloadTooBig.class,
                Outcome.NOT_APPLIED);
        fleet.await(session.propose(new byte[Limits.MAX_SESSION_PAYLOAD_BYTES], TIMEOUT));
        SessionCommand late = session.prepare(COMMAND);
        fleet.await(session.close(TIMEOUT));
        fleet.assertFails(
                session.propose(COMMAND, TIMEOUT), FlotillaException.SessionExpired.class, Outcome.NOT_APPLIED);
        fleet.assertFails(
                fleet.host(1).propose(late, TIMEOUT), FlotillaException.SessionExpired.class, Outcome.UNKNOWN);
        assertThatThrownBy(() -> SessionCommand.fromBytes(COMMAND))
                .isInstanceOf(FlotillaException.InvalidRequest.class);
        assertThat(fleet.count(1)).isEqualTo(Limits.SESSION_WINDOW + 2L);
    }
}
