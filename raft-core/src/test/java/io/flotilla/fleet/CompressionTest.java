package io.flotilla.fleet;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.GroupConfig;
import io.flotilla.host.HostCounter;
import io.flotilla.model.Compression;
import io.flotilla.statemachine.StateMachineKind;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compression of log entries and snapshots, through the public API. */
class CompressionTest {
    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);

    @Test
    void compressedEntriesSurviveARestartAndReachALaggingHost() {
        byte[] command = new byte[100_000];
        fleet.crash(3);
        fleet.await(fleet.host(4).groups().setCompression(1, Compression.LZ4, TIMEOUT));
        long index = fleet.await(fleet.host(1).sessions().propose(1, command, TIMEOUT))
                .index();
        fleet.restart(1);
        fleet.restart(2);
        fleet.start(3);
        assertThat(fleet.count(3)).isEqualTo(1L);
        assertThat(fleet.host(3).reads().log(1, index, 1).get(0).command()).isEqualTo(command);
        fleet.await(fleet.host(3).propose(1, command, TIMEOUT));
        assertThat(fleet.count(3)).isEqualTo(2L);
        assertThat(fleet.host(3).info().counters().get("log_bytes")).isLessThan(5_000);

        fleet.await(fleet.host(3).groups().setCompression(1, Compression.NONE, TIMEOUT));
        fleet.await(fleet.host(3).propose(1, command, TIMEOUT));
        assertThat(fleet.count(3)).isEqualTo(3L);
        assertThat(fleet.host(3).info().counters().get("log_bytes")).isGreaterThan(100_000);
    }

    @Test
    void compressedSnapshotIsTransferredAndImported(@TempDir Path directory) {
        Fleet large = new Fleet(StateMachineKind.IN_MEMORY);
        large.machines = (host, group) -> new HostCounter(StateMachineKind.IN_MEMORY, 3_000_000).factory();
        large.create(1, 3);
        large.await(large.host(1).groups().setCompression(1, Compression.LZ4, TIMEOUT));
        large.write(1);
        large.compact(1, 2, 3);
        large.rebuild(3);
        assertThat(large.count(3)).isEqualTo(1L);
        Path file = directory.resolve("export");
        large.host(3).exportSnapshot(1, file);
        assertThat(file.toFile().length()).isLessThan(30_000);
        large.host(4)
                .groups()
                .importSnapshot(GroupConfig.founding(2, 1, Map.of(1L, "h4")), file, large.factory("h4", 2));
        assertThat(large.await(large.host(4).read(2, "count", TIMEOUT))).isEqualTo(1L);
    }
}
