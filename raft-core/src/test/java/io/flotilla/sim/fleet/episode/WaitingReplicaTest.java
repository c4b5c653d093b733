package io.flotilla.sim.fleet.episode;

import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.fleet.episode.FragileMachine.Fault;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica that cannot restore still completes a quorum. */
@Tag("slow")
class WaitingReplicaTest {
    private final Episode episode = new Episode(1, Invariant.RESTORES_CONTAINED, false, 2 << 20);
    private final Stage stage = episode.stage;
    private Fault fault = Fault.NONE;

    private void open(StateMachineKind kind) {
        var shared = new FragileMachine.Shared(episode, (hostId, group) -> hostId.equals("h3") ? fault : Fault.NONE);
        episode.machines = hostId -> FragileMachine.factory(kind, shared, hostId);

        List.of("h1", "h2", "h3").forEach(episode::open);
        episode.create(1, 2, "h1", "h2", "h3");
        episode.await(stage.host("h1").transferLeadership(1, "h1", Episode.TIMEOUT));

        stage.runFor(1_000);
    }

    @AfterEach
    void close() {
        episode.close();
    }

    private void write(String hostId, int count) {
        for (int i = 0; i < count; i++) {
            episode.await(stage.host(hostId).sessions().propose(1, new byte[64 << 10], Episode.TIMEOUT));
            stage.runFor(250);
        }
    }

    private void restoreWith(Fault next) {
        open(StateMachineKind.ON_DISK);
        stage.crash("h3");
        write("h1", 60);
        episode.open("h3");
        fault = next;
        stage.runFor(120_000);
    }

    @ParameterizedTest
    @CsvSource({"RESTORE_HANGS,5", "RESTORE_HANGS,100", "RESTORE_THROWS,100", "RESTORE_TRICKLES,100"})
    void groupSurvivesTheLossOfAFollower(Fault restore, int writes) {
        restoreWith(restore);
        write("h1", writes);
        stage.crash("h2");
        stage.runFor(120_000);
        write("h1", 60);
    }

    @ParameterizedTest
    @ValueSource(ints = {22, 100})
    void groupSurvivesTheLossOfItsLeader(int writes) {
        restoreWith(Fault.RESTORE_THROWS);
        write("h1", writes);
        stage.crash("h1");
        write("h2", 50);
    }

    @ParameterizedTest
    @CsvSource({"full,22", "full,100", "hung,22"})
    void groupSurvivesAFollowerThatCannotStore(String disk, int writes) {
        restoreWith(Fault.RESTORE_THROWS);
        write("h1", writes);
        if (disk.equals("full")) {
            stage.disk("h2").setFull(true);
        } else {
            stage.hangStore("h2", true);
        }
        write("h1", 60);
    }

    @Test
    void slowRetryOfAFailedRestoreTakesEntries() {
        open(StateMachineKind.ON_DISK);
        stage.crash("h3");
        write("h1", 60);
        episode.open("h3");
        fault = Fault.RESTORE_THROWS;
        episode.until(
                () -> stage.host("h3").status().contains("from its snapshot: java.io.IOException"),
                "the restore does not fail");
        fault = Fault.RESTORE_TRICKLES;
        stage.runFor(120_000);
        write("h1", 100);
        stage.crash("h2");
        stage.runFor(120_000);
        write("h1", 20);
    }
}
