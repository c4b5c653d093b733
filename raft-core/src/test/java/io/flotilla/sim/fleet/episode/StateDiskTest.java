package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.StateHosts.GROUP;
import static io.flotilla.sim.fleet.episode.StateHosts.TABLE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.StateInfo;
import io.flotilla.StoppedHost;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import io.flotilla.statemachine.testkit.fs.CrashFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The owner and the space of a state disk. */
@Tag("slow")
class StateDiskTest {
    private final StateHosts hosts = new StateHosts(1, Duration.ZERO);
    private final Episode episode = hosts.episode;

    @AfterEach
    void close() {
        hosts.close();
    }

    @Test
    void recordedDirectoryWithoutAnOwnerIsAdopted() throws IOException {
        ReplicaDirectory directory = hosts.directory("h3");
        String owner = directory.owner();
        hosts.crash("h3");
        Files.delete(directory.path().resolve("OWNER"));
        episode.open("h3");

        assertThat(directory.owner()).isEqualTo(owner).matches("deployment=\\S+ host=h3 store=[0-9a-f]{16}");
        assertThat(hosts.scan("h3")).isTrue();
    }

    @Test
    void unrecordedDirectoryWithoutAnOwnerIsNeitherOpenedNorDeleted() throws IOException {
        ReplicaDirectory former = new ReplicaDirectory(hosts.root("h4"), GROUP, 4);
        Path file = Files.write(former.openLive().resolve("data"), new byte[100]);

        hosts.addSpare();
        hosts.configure(config -> config.withReplicas(4));
        hosts.within(() -> hosts.reports("h4", "has no record of"), "the directory is not refused");
        hosts.within(() -> hosts.reports("h4", "/state/1-4 (108 bytes)"), "the directory is not reported");
        assertThat(Files.size(file)).isEqualTo(100);
    }

    @Test
    void offlineDiscardKeepsAForeignDirectory() throws IOException {
        ReplicaDirectory directory = hosts.directory("h3");
        hosts.crash("h3");
        directory.setOwner("deployment=other host=h3 store=0000000000000001");
        try (StoppedHost stopped = hosts.stage.stopped("h3")) {
            stopped.discard(GROUP);
        }
        episode.open("h3");
        hosts.writeFor(10_000);

        assertThat(directory.hasState()).isTrue();
    }

    private void fill(String hostId, int capacityBytes, int freeBytes) throws IOException {
        CrashFileSystem disk = hosts.disk(hostId);
        disk.setCapacity(capacityBytes);
        Files.write(disk.getPath("/other"), new byte[(int) (capacityBytes - freeBytes - disk.usedBytes())]);
    }

    @Test
    void hostWithLowSpaceWarnsAndGetsNoNewGroups() throws IOException {
        fill("h4", 1_000_000, 50_000);
        hosts.addSpare();
        hosts.writeFor(3_000);
        for (long group = 2; group < 6; group++) {
            episode.await(hosts.host("h1").groups().create(group, Episode.TIMEOUT));
        }
        hosts.writeFor(10_000);

        assertThat(hosts.host("h4").info().groups()).isEmpty();
        assertThat(hosts.host("h4").info().state()).isEqualTo(new StateInfo(50_000, 100_000, 0, 0));
        assertThat(hosts.host("h4").health().problemsOf(ProblemKind.STATE_DISK_LOW))
                .singleElement()
                .asString()
                .contains("/state");
    }

    @Test
    void groupsMoveAwayFromALeaderWithLowSpace() throws IOException {
        String full = hosts.leader();
        fill(full, 2 * TABLE_BYTES, 100_000);
        hosts.addSpare();
        hosts.within(() -> hosts.reports(full, ProblemKind.STATE_DISK_LOW), "there is no warning");
        hosts.configure(config -> config.withHost(full, new PlacementConfig.Host("", "", true)));

        hosts.within(() -> hosts.votes("h4") && !hosts.reports(full, ProblemKind.STATE_DISK_LOW), "the group stays");
    }

    @Test
    void snapshotOfAVoterMayUseTheReserve() throws IOException {
        hosts.crash("h3");
        hosts.compactPast(hosts.host("h1").info(GROUP).lastIndex() + 1, List.of("h1", "h2"));
        fill("h3", 10_000_000, TABLE_BYTES + 500_000);
        episode.open("h3");

        assertThat(hosts.scan("h3")).isTrue();
        assertThat(hosts.disk("h3").refusedWrites()).isZero();
    }

    @Test
    void rebuiltReplicaMayUseTheReserve() throws IOException {
        var rebuilt = hosts.host("h3").groups().rebuild(GROUP, Episode.TIMEOUT);
        episode.until(() -> DirectoryHosts.list(hosts.root("h3")).isEmpty(), "the old state stays");
        fill("h3", 10_000_000, TABLE_BYTES + 500_000);
        episode.await(rebuilt);
        assertThat(hosts.scan("h3")).isTrue();
    }
}
