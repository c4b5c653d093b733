package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.DirectoryHosts.GROUP;
import static io.flotilla.sim.fleet.episode.Episode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.StoppedHost;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.Quiet;
import io.flotilla.sim.check.Invariant;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Directory state machines in whole hosts, on file systems that lose unsynced data. */
@Tag("slow")
class DirectoryStateMachineTest {
    private static final int LARGE_SEGMENT_BYTES = 8 << 20;

    private final Quiet quiet = new Quiet();
    private Episode episode = newEpisode();

    private static Episode newEpisode() {
        return new Episode(1, Invariant.DIRECTORIES_WHOLE, false, DirectoryFaults.LOG_BUDGET_BYTES);
    }

    @AfterEach
    void close() {
        episode.close();
        quiet.close();
    }

    /** Host h3 is down, and will need a snapshot. */
    private DirectoryHosts withLaggingMember(int segmentBytes) {
        episode.close();
        episode = newEpisode();
        DirectoryHosts hosts = new DirectoryHosts(episode, segmentBytes);
        hosts.write();
        hosts.crash("h3", 0);
        hosts.compact();
        return hosts;
    }

    @Tag("long")
    @Tag("virtual")
    @ParameterizedTest
    @ValueSource(ints = {0, 50, 100})
    void powerFailureAtAnyStepOfAnInstallLosesNothing(int survivalPercent) {
        int step = 0;
        for (boolean failed = true; failed; step++) {
            DirectoryHosts hosts = withLaggingMember(100);
            long count = hosts.write();
            episode.open("h3");
            hosts.disk("h3").cutPowerAfter(step);
            failed = episode.stage.runUntil(hosts.disk("h3")::isOff, 3_000);
            hosts.crash("h3", survivalPercent);

            episode.open("h3");

            assertThat(hosts.count("h3")).as("step %d", step).isEqualTo(count);
            hosts.requireNoLeftovers();
        }
        assertThat(step).as("steps of an install").isGreaterThan(30);
    }

    @Tag("long")
    @Tag("virtual")
    @Test
    void fullDiskAtAnyStepOfAnInstallLosesNothing() {
        for (int step = 0; step < 70; step++) {
            DirectoryHosts hosts = withLaggingMember(100);
            long count = hosts.write();
            episode.open("h3");
            hosts.disk("h3").fillAfter(step);
            episode.stage.runFor(2_000);

            hosts.disk("h3").freeSpace();

            hosts.within(() -> hosts.host("h3").health().ready(), "h3 does not recover from step " + step);
            assertThat(hosts.count("h3")).as("step %d", step).isEqualTo(count);
            hosts.requireNoLeftovers();
        }
    }

    @Test
    void transferWritesNoCopyAndResumesAfterABrokenLink() {
        DirectoryHosts hosts = new DirectoryHosts(episode, LARGE_SEGMENT_BYTES);
        hosts.crash("h3", 0);
        hosts.compact();
        long count = hosts.write();
        episode.stage.setDelays(40);
        episode.open("h3");
        long receiverBefore = hosts.disk("h3").writtenBytes();
        episode.until(() -> !hosts.checkpoints("h1").isEmpty(), "no checkpoint");
        long senderBefore = hosts.disk("h1").writtenBytes();
        episode.until(() -> hosts.disk("h3").writtenBytes() > receiverBefore + LARGE_SEGMENT_BYTES, "no transfer");

        episode.stage.partition(List.of("h1"), List.of("h3"));
        episode.stage.runFor(5_000);
        episode.stage.heal();

        assertThat(hosts.count("h3")).isEqualTo(count);
        assertThat(hosts.disk("h1").writtenBytes()).isEqualTo(senderBefore);
        // Three segments are received, and the state machine writes a fourth when it opens.
        assertThat(hosts.disk("h3").writtenBytes() - receiverBefore)
                .isBetween(4L * LARGE_SEGMENT_BYTES, 4L * LARGE_SEGMENT_BYTES + 4096);
        assertThat(episode.stage.snapshots("h1").commits()
                        + episode.stage.snapshots("h3").commits())
                .isZero();
    }

    @Test
    void checkpointThatChangesFailsOnlyItsTransfer() throws IOException {
        DirectoryHosts hosts = withLaggingMember(LARGE_SEGMENT_BYTES);
        episode.stage.setDelays(40);
        episode.open("h3");
        long before = hosts.disk("h3").writtenBytes();
        episode.until(() -> hosts.disk("h3").writtenBytes() > before, "no transfer");
        for (Path segment : DirectoryHosts.list(hosts.checkpoints("h1").get(0).resolve("segments"))) {
            Files.delete(segment); // it is a link to the live state
            Files.write(segment, new byte[LARGE_SEGMENT_BYTES]);
        }

        long count = hosts.write();

        assertThat(hosts.count("h3")).isEqualTo(count);
        hosts.requireNoLeftovers();
    }

    @Test
    void sessionsArriveWithTheDirectoryAndSurviveARestart() {
        DirectoryHosts hosts = withLaggingMember(100);
        SessionCommand command = episode.await(hosts.host("h2").sessions().prepare(GROUP, new byte[8], TIMEOUT));
        episode.await(hosts.host("h2").propose(command, TIMEOUT));
        hosts.compact();
        long count = hosts.write();
        episode.open("h3");
        hosts.count("h3");
        hosts.crash("h3", 0);
        episode.open("h3");
        hosts.count("h3");
        episode.await(hosts.host("h1").transferLeadership(GROUP, "h3", TIMEOUT));

        var repeated = hosts.host("h3").propose(command, TIMEOUT);
        episode.until(repeated::isDone, "no answer");

        assertThatThrownBy(repeated::join).hasCauseInstanceOf(FlotillaException.ResultUnavailable.class);
        assertThat(hosts.count("h3")).isEqualTo(count);
        assertThat(episode.await(hosts.host("h1").groups().checkConsistency(GROUP, TIMEOUT))
                        .isConsistent())
                .isTrue();
    }

    @Test
    void backupIsOneFileThatStartsANewGroup(@TempDir Path directory) {
        DirectoryHosts hosts = new DirectoryHosts(episode, 100_000);
        long count = hosts.write();
        Path backup = directory.resolve("backup");
        hosts.host("h1").exportSnapshot(GROUP, backup);
        hosts.requireNoLeftovers();
        List.of("h1", "h2", "h3", "h4").forEach(hostId -> hosts.crash(hostId, 0));
        try (StoppedHost stopped = episode.stage.stopped("h4")) {
            stopped.importSnapshot(GroupConfig.founding(GROUP, 1, Map.of(1L, "h4")), backup);
        }

        episode.open("h4");

        assertThat(hosts.count("h4")).isEqualTo(count);
        hosts.within(() -> episode.stage.snapshots("h4").names().isEmpty(), "the imported file stays");
        hosts.crash("h4", 0);
        episode.open("h4");
        assertThat(hosts.count("h4")).isEqualTo(count);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void failedImportLeavesNothing(boolean powerFails, @TempDir Path directory) {
        DirectoryHosts hosts = new DirectoryHosts(episode, 100);
        hosts.write();
        Path backup = directory.resolve("backup");
        hosts.host("h1").exportSnapshot(GROUP, backup);
        GroupConfig founding = GroupConfig.founding(7, 1, Map.of(1L, "h4"));
        if (powerFails) {
            hosts.disk("h4").cutPowerAfter(30);
        } else {
            hosts.disk("h4").fillAfter(30);
        }

        assertThatThrownBy(
                        () -> hosts.host("h4").groups().importSnapshot(founding, backup, episode.machines.apply("h4")))
                .isInstanceOf(FlotillaException.Unavailable.class);
        if (powerFails) {
            hosts.crash("h4", 100);
            assertThat(hosts.entries("h4")).isNotEmpty();
            episode.open("h4");
        }

        hosts.requireNoLeftovers();
    }

    @Test
    void directoryThatTheHostDidNotCreateSurvivesAFailedStart() {
        DirectoryHosts hosts = new DirectoryHosts(episode, 100);
        hosts.compact();
        hosts.crash("h3", 100);
        episode.stage.wipe("h3");
        List<Path> before = hosts.entries("h3");

        assertThatThrownBy(() -> episode.open("h3")
                        .startReplica(
                                GroupConfig.founding(GROUP, 3, Map.of(1L, "h1", 2L, "h2", 3L, "h3")),
                                episode.machines.apply("h3")))
                .hasMessageContaining("/state/1-3 belongs to");
        hosts.crash("h3", 100);
        episode.open("h3");
        episode.stage.runFor(5_000);

        assertThat(hosts.entries("h3")).isNotEmpty().containsAll(before);
    }

    @Test
    void slowCheckpointThatChecksItsSignalIsMadeOnlyOnce() {
        DirectoryHosts hosts = withLaggingMember(100);
        hosts.copySeconds = 90;
        episode.open("h3");

        episode.stage.runFor(80_000);

        assertThat(hosts.checkpoints("h1")).hasSize(1);
        assertThat(hosts.checkpoints("h2")).isEmpty();
        assertThat(hosts.host("h1").health().problemsOf(ProblemKind.NO_PROGRESS))
                .isEmpty();
        assertThat(hosts.count("h3")).isEqualTo(hosts.count("h1"));
    }

    @Test
    void rebuildReplacesTheDirectory() {
        DirectoryHosts hosts = new DirectoryHosts(episode, 100);
        hosts.compact();
        long count = hosts.write();

        episode.await(hosts.host("h3").groups().rebuild(GROUP, TIMEOUT));

        assertThat(hosts.count("h3")).isEqualTo(count);
        hosts.requireNoLeftovers();
        assertThat(DirectoryHosts.list(hosts.root("h3")))
                .containsExactly(hosts.root("h3").resolve("1-4"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 5})
    void nextStartFinishesTheDeletionOfARemovedReplica(int step) {
        DirectoryHosts hosts = new DirectoryHosts(episode, 100);
        hosts.disk("h3").cutPowerAfter(step);
        var unused = hosts.host("h1").groups().removeMember(GROUP, "h3", TIMEOUT);
        episode.until(hosts.disk("h3")::isOff, "nothing is deleted");
        hosts.crash("h3", 50);

        episode.open("h3");

        hosts.requireNoLeftovers();
        assertThat(hosts.entries("h3")).isEmpty();
    }

    @Test
    void discardingAReplicaOfAStoppedHostDeletesItsDirectory() {
        DirectoryHosts hosts = new DirectoryHosts(episode, 100);
        hosts.write();
        hosts.crash("h3", 0);
        try (StoppedHost stopped = episode.stage.stopped("h3")) {
            stopped.verify(GROUP);
            stopped.discard(GROUP);
        }

        assertThat(hosts.entries("h3")).isEmpty();
    }
}
