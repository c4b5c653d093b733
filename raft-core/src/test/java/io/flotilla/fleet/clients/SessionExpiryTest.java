package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterClient;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.SessionCount;
import io.flotilla.sim.ClientProcess;
import io.flotilla.sim.Stage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader closes the managed sessions that have long been unused. */
class SessionExpiryTest {
    private static final long MINUTE_MS = 60_000;

    private final Service service = new Service();
    private final Fleet fleet = service.fleet;
    private final Stage stage = service.stage;
    private long count;

    @Test
    void sessionsDoNotPileUpOverAWeekOfRestarts() {
        int most = 0;
        for (int restart = 0; restart < 100; restart++) {
            fleet.restart(1 + restart % 3);
            for (int i = 0; i < 4; i++) {
                for (int host = 1; host <= 3; host++) {
                    write(host);
                }
                most = Math.max(most, sessions());
                stage.sleep(25 * MINUTE_MS);
            }
        }
        assertThat(stage.nowMs()).isGreaterThan(6 * 24 * 60 * MINUTE_MS);
        assertThat(most).isBetween(3, 6);
    }

    @Test
    void onlyManagedSessionsAreClosedAndTheirOwnersOpenOthers() {
        Session own = fleet.await(fleet.host(2).openSession(1, TIMEOUT));
        SessionCommand prepared = fleet.await(fleet.host(2).sessions().prepare(1, COMMAND, TIMEOUT));
        write(2);
        for (int i = 0; i < 6; i++) {
            write(1);
            stage.sleep(16 * MINUTE_MS);
        }
        write(1);
        assertThat(sessions()).isEqualTo(3);

        write(2);
        assertThat(fleet.await(own.propose(COMMAND, TIMEOUT)).value()).isEqualTo(++count);
        assertThat(fleet.await(fleet.host(3).propose(prepared, TIMEOUT)).value())
                .isEqualTo(++count);
    }

    /** A repetition in the closed session could not tell whether the first attempt was applied. */
    @Test
    void firstWriteAfterALongIdleTimeSurvivesAFailover() {
        write(2);
        for (int i = 0; i < 2; i++) {
            stage.sleep(31 * MINUTE_MS);
            write(1);
        }
        stage.runFor(200);
        stage.world().hosts().get(0).pause(20_000_000_000L);

        write(2);
    }

    /** Each write opens another session. */
    @ParameterizedTest
    @ValueSource(ints = {29, 31, 59})
    void sessionsOfRareWritersDoNotPileUp(int minutes) {
        for (int round = 0; round < 12; round++) {
            for (int host = 1; host <= 3; host++) {
                write(host);
            }
            assertThat(sessions()).isLessThanOrEqualTo(12);
            stage.sleep(minutes * MINUTE_MS);
        }
    }

    @Test
    void idleGroupSleepsWithItsSessions() {
        ClusterClient client = service.start("h1:1").client();
        fleet.await(client.propose(1, COMMAND, TIMEOUT));
        stage.runFor(MINUTE_MS);
        long index = fleet.host(1).info(1).appliedIndex();

        stage.sleep(120 * MINUTE_MS);
        stage.runFor(MINUTE_MS);
        client.close();
        stage.runFor(1_000);

        assertThat(fleet.host(1).info(1).appliedIndex()).isEqualTo(index);
        assertThat(fleet.host(1).info().counters()).containsEntry("replicas_asleep", 1L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void clientClosesItsSessionInAGroupThatIsAwake(boolean leaderMoves) {
        ClusterClient client = service.start("h1:1").client();
        count = fleet.await(client.propose(1, COMMAND, TIMEOUT)).value();
        if (leaderMoves) {
            fleet.await(fleet.host(1).transferLeadership(1, 2, TIMEOUT));
        }
        for (int second = 0; second < 60; second++) {
            write(1);
            stage.runFor(1_000);
        }
        assertThat(fleet.host(3).info().counters()).containsEntry("sessions", 2L);

        client.close();

        assertThat(sessions()).isEqualTo(1);
        assertThat(fleet.host(3).info().counters()).containsEntry("sessions", 1L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void clientThatCannotReachTheLeaderWakesNoGroupWhenItCloses(boolean isRelayed) {
        ClientProcess process = service.start("h3:1");
        process.network().setCut("h1", isRelayed);
        ClusterClient client = process.client();
        fleet.await(client.propose(1, COMMAND, TIMEOUT));
        if (!isRelayed) {
            fleet.await(fleet.host(1).transferLeadership(1, 2, TIMEOUT));
        }
        stage.runFor(MINUTE_MS);

        client.close();

        assertThat(sessions()).isEqualTo(1);
        for (int host = 1; host <= 3; host++) {
            assertThat(fleet.host(host).info().counters()).containsEntry("replicas_asleep", 1L);
        }
    }

    @Test
    void sessionExpiresAtTheFirstWriteOfARareWriterAfterItsPeriod() {
        write(2);
        stage.runFor(MINUTE_MS);
        stage.sleep(27 * MINUTE_MS);
        write(1);
        assertThat(sessions()).isEqualTo(2);

        stage.sleep(27 * MINUTE_MS);
        write(1);

        assertThat(sessions()).isEqualTo(1);
    }

    @Test
    void readThatWakesAGroupLetsItCloseTheExpiredSessions() {
        write(2);
        write(3);
        stage.runFor(MINUTE_MS);
        stage.sleep(31 * MINUTE_MS);
        assertThat(sessions()).isEqualTo(2);

        fleet.await(fleet.host(2).query(1, Service.COUNT, TIMEOUT));
        stage.runFor(2_000);

        assertThat(sessions()).isZero();
        write(2);
    }

    private void write(int host) {
        assertThat(fleet.await(fleet.host(host).propose(1, COMMAND, TIMEOUT)).value())
                .isEqualTo(++count);
    }

    private int sessions() {
        stage.runFor(200);
        return SessionCount.of(fleet.host(1), 1);
    }
}
