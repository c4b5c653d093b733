package io.flotilla.fleet.requests;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.SHORT;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.Outcome;
import io.flotilla.Reads;
import io.flotilla.ReplicaRole;
import io.flotilla.client.Session;
import io.flotilla.fleet.Fleet;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ReadsTest {
    private final Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);

    private CompletableFuture<?> leaseRead() {
        return fleet.host(1).reads().withLease(1, "count", SHORT);
    }

    private void acquireLease(long ms) {
        fleet.await(fleet.host(4).groups().setLease(1, Duration.ofMillis(ms), TIMEOUT));
        fleet.await(leaseRead());
    }

    @Test
    void leaseReadNeedsNoNetworkUntilTheLeaseEndsEvenAcrossAPause() {
        acquireLease(800);
        fleet.write(1);
        fleet.mute(1, 2);
        fleet.mute(1, 3);
        assertThat(fleet.await(leaseRead())).isEqualTo(1L);

        fleet.stage.sleep(730);

        fleet.assertFails(leaseRead(), FlotillaException.class, Outcome.NOT_APPLIED);
    }

    @Test
    void votersHonourALeaseAboveTheElectionTimeoutAcrossARestart() {
        acquireLease(6_000);
        fleet.crash(1);
        fleet.restart(2);
        fleet.restart(3);
        long startMs = fleet.stage.nowMs();

        fleet.write(2);

        assertThat(fleet.stage.nowMs() - startMs).isGreaterThanOrEqualTo(6_000);
    }

    @Test
    void transferEndsTheLeaseOfALeaderThatHearsNothingMore() {
        acquireLease(6_000);
        fleet.stage.runFor(50);
        fleet.stage.setLoss("h2", "h1", 100);
        fleet.stage.setLoss("h3", "h1", 100);
        var unused = fleet.host(1).transferLeadership(1, 2, TIMEOUT);
        fleet.until(() -> fleet.host(2).info(1).replicaRole() == ReplicaRole.LEADER);
        fleet.write(2);

        assertThat(fleet.host(1).info(1).replicaRole()).isEqualTo(ReplicaRole.LEADER);
        fleet.assertFails(leaseRead(), FlotillaException.class, Outcome.NOT_APPLIED);
    }

    @Test
    void readAtAnIndexWaitsForItAndNeedsNoLeader() {
        fleet.mute(1, 3);
        long index = fleet.write(1).index();
        Reads reads = fleet.host(3).reads();
        fleet.assertFails(
                reads.atIndex(1, index, "count", SHORT), FlotillaException.DeadlineExceeded.class, Outcome.NOT_APPLIED);
        assertThat(fleet.await(reads.atIndex(1, 0, "count", SHORT))).isEqualTo(0L);

        fleet.stage.heal();

        assertThat(fleet.await(reads.atIndex(1, index, "count", TIMEOUT))).isEqualTo(1L);
    }

    @Test
    void logIsReadInBoundedPiecesUntilItIsCompacted() {
        Session session = fleet.await(fleet.host(1).openSession(1, TIMEOUT));
        long index = fleet.write(1).index();
        fleet.await(session.propose(COMMAND, TIMEOUT));
        Reads reads = fleet.host(1).reads();

        assertThat(reads.log(1, index, 1_000))
                .allMatch(entry -> Arrays.equals(entry.command(), COMMAND))
                .extracting(LogEntry::type)
                .containsExactly(LogEntry.Type.COMMAND, LogEntry.Type.SESSION_COMMAND);
        assertThat(reads.log(1, 1, 1)).extracting(LogEntry::type).containsExactly(LogEntry.Type.MEMBERSHIP);
        assertThat(reads.log(1, index + 2, 1_000)).isEmpty();

        fleet.compact(1);
        assertThatThrownBy(() -> reads.log(1, 1, 1_000))
                .isInstanceOfSatisfying(
                        FlotillaException.LogCompacted.class,
                        e -> assertThat(e.firstIndex())
                                .isEqualTo(fleet.host(1).info(1).firstIndex()));
    }
}
