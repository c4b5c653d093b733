package io.flotilla.fleet.failures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.failures.FileCounters.Mistake;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.WriteBatch;
import io.flotilla.statemachine.StateMachineKind;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No start puts a replica behind commands that its state machine did not complete, and every refusal has a remedy. */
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
                .hasMessageContainingAll("did not complete the command at index", "Groups.rebuild");
        assertThat(Failures.restart(fleet, 3).get(1L)).hasMessageContaining("did not complete the command at index");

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

    @Test
    void resumeDoesNotSkipTheCommandOnWhichUpdateThrew() {
        counters.repaired.add("h3");
        failInABatchOfSix(Mistake.THROWS_AT_INVALID_COMMAND);
        fleet.await(fleet.host(3).groups().resume(1));

        assertThat(Failures.restart(fleet, 3).get(1L)).hasMessageContaining("did not complete the command at index");
    }

    @Test
    void resumeAndStartReplicaReplayTheCommandAfterAnOrdinaryException() {
        counters.repaired.add("h3");
        failInABatchOfSix(Mistake.THROWS_BEFORE_INVALID_COMMAND);
        fleet.await(fleet.host(3).groups().resume(1));

        fleet.host(3).groups().startReplica(1, fleet.factory("h3", 1));

        assertThat(fleet.count(3)).isEqualTo(6L);
    }

    @Test
    void acceptStateStartsAGroupWhoseMajorityIsRefused() {
        for (int host = 2; host <= 3; host++) {
            counters.mistakes.put("h" + host, Mistake.THROWS_AT_INVALID_COMMAND);
        }
        var unused = fleet.host(1).propose(1, FileCounters.INVALID, TIMEOUT, Routing.FORWARD);
        awaitQuarantine(2);
        awaitQuarantine(3);
        fleet.stage.runFor(500);
        counters.mistakes.clear();
        for (int host = 2; host <= 3; host++) {
            fleet.await(fleet.host(host).groups().resume(1));
            assertThat(Failures.restart(fleet, host).get(1L)).hasMessageContaining("StoppedHost.acceptState");
        }

        for (int host = 2; host <= 3; host++) {
            fleet.crash(host);
            try (StoppedHost stopped = fleet.stage.stopped("h" + host)) {
                stopped.acceptState(1);
            }
            fleet.start(host);
        }

        assertThat(fleet.write(1).value()).isEqualTo(2);
        assertThat(fleet.count(3)).isEqualTo(2L);
    }

    @Test
    void verifyRefusesAnIndexThatCoversAnIncompleteCommand() {
        long failed = failInABatchOfSix(Mistake.THROWS_AT_INVALID_COMMAND);
        fleet.stage.runFor(500);
        fleet.crash(3);

        try (StoppedHost stopped = fleet.stage.stopped("h3")) {
            stopped.verify(1, failed - 1);
            assertThatThrownBy(() -> stopped.verify(1, failed))
                    .isInstanceOf(FlotillaException.BadDirectory.class)
                    .hasMessageContaining("did not complete the command at index " + failed);
            stopped.acceptState(1);
            stopped.verify(1, failed);
        }
    }

    @Test
    void inMemoryReplicaStartsAfterAnOlderReleaseHasReplayedTheFailedBatch() throws LogDbException {
        Fleet memory = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);
        memory.crash(3);
        for (int i = 0; i < 6; i++) {
            memory.write(1);
        }
        memory.disk("h3", 1).duringNextUpdate(() -> {
            throw new IllegalStateException("a bug");
        });
        memory.start(3);
        memory.until(() -> memory.host(3).info(1).replicaRole() == ReplicaRole.QUARANTINED);
        memory.stage.runFor(500);
        memory.crash(3);
        // Release 0.5 replays the batch and takes a snapshot, but leaves the record as it is.
        WriteBatch unchanged = new WriteBatch();
        try (LogDb store = memory.stage.disk("h3").open()) {
            String key = RecordKeys.readingKey(1);
            unchanged
                    .records()
                    .add(new WriteBatch.RecordWrite(key, store.records().get(key)));
        }
        memory.start(3);
        memory.write(1); // the leader tells the members what they may compact only after a write
        memory.compact(3);
        memory.crash(3);
        try (LogDb store = memory.stage.disk("h3").open()) {
            store.save(unchanged);
        }

        memory.start(3);

        assertThat(memory.count(3)).isEqualTo(7L);
    }

    /** Returns the index of the invalid command. */
    private long failInABatchOfSix(Mistake mistake) {
        fleet.crash(3);
        counters.mistakes.put("h3", mistake);
        long index = fleet.await(fleet.host(1).propose(1, FileCounters.INVALID, TIMEOUT, Routing.FORWARD))
                .index();
        for (int i = 0; i < 5; i++) {
            fleet.write(1);
        }
        fleet.start(3);
        awaitQuarantine(3);
        counters.mistakes.clear();
        return index;
    }

    private void awaitQuarantine(int host) {
        fleet.until(() -> fleet.host(host).info(1).replicaRole() == ReplicaRole.QUARANTINED);
    }
}
