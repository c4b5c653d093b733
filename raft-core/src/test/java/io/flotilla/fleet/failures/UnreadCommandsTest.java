package io.flotilla.fleet.failures;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ReplicaRole;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.failures.FileCounters.Mistake;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No start puts a replica behind commands that its state machine has never read. */
class UnreadCommandsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(25);

    private final FileCounters counters;
    private final Fleet fleet;

    UnreadCommandsTest(@TempDir Path root) {
        counters = new FileCounters(root);
        fleet = counters.fleet;
        fleet.write(1);
        fleet.count(3);
        fleet.stage.runFor(500);
    }

    @ParameterizedTest
    @EnumSource(names = {"BREAKS_AT_INVALID_COMMAND", "THROWS_AT_INVALID_COMMAND"})
    void resumeDoesNotStartAStateWhoseIndexCoversUnreadCommands(Mistake mistake) {
        failInABatchOfSix(mistake);
        fleet.await(fleet.host(3).groups().resume(1));

        assertThat(fleet.host(3)
                        .groups()
                        .startAll(group -> fleet.machines.apply("h3", group))
                        .get(1L))
                .hasMessageContainingAll("never read the command at index", "Groups.rebuild");
        assertThat(Failures.restart(fleet, 3).get(1L)).hasMessageContaining("never read the command at index");

        fleet.await(fleet.host(3).groups().rebuild(1, TIMEOUT));
        assertThat(fleet.count(3)).isEqualTo(6L);
    }

    @Test
    void stateWhoseIndexWasSetBackReplaysTheUnreadCommands() {
        failInABatchOfSix(Mistake.BREAKS_AT_INVALID_COMMAND);
        counters.repaired.add("h3");
        fleet.await(fleet.host(3).groups().resume(1));

        assertThat(Failures.restart(fleet, 3)).isEmpty();
        assertThat(fleet.count(3)).isEqualTo(6L);

        assertThat(Failures.restart(fleet, 3)).isEmpty();
        assertThat(fleet.count(3)).isEqualTo(6L);
    }

    @Test
    void replicaThatHasReadBatchesMayNotSkipOneAfterARestart() {
        counters.mistakes.put("h3", Mistake.SKIPS_BATCHES);
        fleet.restart(3);
        fleet.write(1);

        awaitQuarantine(3);

        counters.mistakes.clear();
        fleet.await(fleet.host(3).groups().resume(1));
        assertThat(Failures.restart(fleet, 3)).isEmpty();
        assertThat(fleet.count(3)).isEqualTo(2L);
    }

    @Test
    void newReplicaThatHasSkippedABatchFailsAtItsFirstRead() {
        counters.mistakes.put("h4", Mistake.SKIPS_BATCHES);
        fleet.await(fleet.host(1).addMember(1, "h4", "", TIMEOUT));
        fleet.stage.runFor(1000);
        counters.mistakes.clear();
        fleet.write(1);

        awaitQuarantine(4);

        assertThat(fleet.host(4).info(1).status()).contains("has begun to read a later batch");
        fleet.await(fleet.host(4).groups().rebuild(1, TIMEOUT));
        assertThat(fleet.count(4)).isEqualTo(2L);
    }

    private void failInABatchOfSix(Mistake mistake) {
        fleet.crash(3);
        counters.mistakes.put("h3", mistake);
        fleet.await(fleet.host(1).propose(1, FileCounters.INVALID, TIMEOUT));
        for (int i = 0; i < 5; i++) {
            fleet.write(1);
        }
        fleet.start(3);
        awaitQuarantine(3);
        counters.mistakes.clear();
    }

    private void awaitQuarantine(int host) {
        fleet.until(() -> fleet.host(host).info(1).replicaRole() == ReplicaRole.QUARANTINED);
    }
}
