package io.flotilla.fleet.machines;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.fleet.Alarms;
import io.flotilla.fleet.Fleet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class LeaderTaskTest {
    private final Alarms alarms = new Alarms();
    private final Fleet fleet = alarms.fleet.create(1, 3);
    private final long term = fleet.host(1).leader(1).term();

    private void transferTo(int host) {
        fleet.await(fleet.host(4).transferLeadership(1, host, TIMEOUT));
        fleet.stage.runFor(100);
    }

    private CompletableFuture<?> writeInTerm(int host, long expected) {
        return alarms.client(host, 1).proposeInTerm(expected, Alarms.NO_TIMER, TIMEOUT);
    }

    @Test
    void startLiesBetweenTheCommandsOfTwoTerms() {
        fleet.await(writeInTerm(1, term));
        transferTo(2);
        fleet.await(writeInTerm(2, term + 1));
        assertThat(alarms.calls("h1")).containsSequence("start " + term, "command " + term, "stop " + term);
        assertThat(alarms.calls("h2")).endsWith("command " + term, "start " + (term + 1), "command " + (term + 1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"stop", "close", "destroy", "remove"})
    void stopPrecedesClose(String cause) {
        alarms.set(Alarms.NO_TIMER);
        NodeHost host = fleet.host(1);
        switch (cause) {
            case "stop" -> fleet.await(host.groups().stopReplica(1));
            case "close" -> host.close();
            case "destroy" -> fleet.await(host.groups().destroy(1, TIMEOUT));
            default -> fleet.await(host.groups().removeMember(1, "h1", TIMEOUT));
        }
        fleet.stage.runFor(1_000);
        assertThat(alarms.calls("h1")).endsWith("command " + term, "stop " + term, "close");
    }

    @Test
    void quarantineStopsTheTasks() {
        alarms.failing = "command";
        fleet.assertFails(writeInTerm(1, term), FlotillaException.Unavailable.class, Outcome.UNKNOWN);
        fleet.until(() -> alarms.calls("h1").contains("stop " + term));
    }

    @Test
    void startThatThrowsIsStillStopped() {
        transferTo(2);
        alarms.failing = "start";
        transferTo(1);
        assertThat(alarms.calls("h1")).endsWith("start " + (term + 2), "stop " + (term + 2));
        assertThat(fleet.host(1).health().problemsOf(ProblemKind.QUARANTINED)).isNotEmpty();
        assertThat(fleet.host(1).status()).contains("onLeaderStart");
    }

    @Test
    void deposedLeaderIsFencedEvenWhenItLeadsAgain() {
        transferTo(2);
        fleet.assertFails(writeInTerm(1, term), FlotillaException.NotLeader.class, Outcome.NOT_APPLIED);
        fleet.assertFails(writeInTerm(1, term + 1), FlotillaException.NotLeader.class, Outcome.NOT_APPLIED);
        transferTo(1);
        CompletableFuture<?> stale = writeInTerm(1, term);
        fleet.await(writeInTerm(1, term + 2));
        fleet.assertFails(stale, FlotillaException.NotLeader.class, Outcome.NOT_APPLIED);
        fleet.assertFails(writeInTerm(1, 0), FlotillaException.InvalidRequest.class, Outcome.NOT_APPLIED);
        assertThat(alarms.calls("h1"))
                .filteredOn(call -> call.startsWith("command"))
                .hasSize(1);
    }

    @Test
    void quarantineAtTheStartOfASnapshotInstallStopsTheTasks() {
        alarms.failing = "command";
        alarms.beforeFailure = () -> {
            transferTo(2);
            fleet.stage.partition(List.of("h1"), List.of("h2", "h3", "h4"));
            // Commands of a closed session fill the retained log without reaching the state machine.
            Session session = fleet.await(fleet.host(2).openSession(1, TIMEOUT));
            SessionCommand filler = session.prepare(new byte[1_000_000]);
            fleet.await(session.close(TIMEOUT));
            for (int i = 0; i < 45; i++) {
                fleet.until(fleet.host(2).propose(filler, TIMEOUT)::isDone);
            }
            fleet.await(fleet.host(2).snapshot(1, TIMEOUT));
            fleet.stage.runFor(1_000);
            fleet.stage.heal();
            fleet.until(() -> fleet.host(1).info(1).role().equals("installing"));
        };
        var unused = writeInTerm(1, term);
        fleet.until(() -> fleet.host(1).health().has(ProblemKind.QUARANTINED));
        fleet.stage.runFor(1_000);
        assertThat(fleet.host(1).status()).contains("IllegalStateException");
        assertThat(alarms.calls("h1")).endsWith("stop " + term);
    }
}
