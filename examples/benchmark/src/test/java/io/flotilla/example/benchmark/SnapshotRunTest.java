package io.flotilla.example.benchmark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.config.EngineConfig;
import io.flotilla.testkit.InMemoryDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The whole run with small numbers and log stores in memory: the figures mean nothing here, but all of them must be
 * there.
 */
@Tag("long")
@Tag("release")
final class SnapshotRunTest {
    private final Map<Path, InMemoryDisk> disks = new ConcurrentHashMap<>();

    @Test
    void bothRatiosAndTheMemoryAreMeasured(@TempDir Path directory) throws InterruptedException {
        SnapshotOptions options = SnapshotOptions.parse(List.of(
                "--state=2",
                "--others=2",
                "--groups=3",
                "--snapshot-after=20",
                "--warmup=0",
                "--seconds=1",
                "--turns=1",
                "--dir=" + directory));
        Wiring wiring = new Wiring(
                path -> disks.computeIfAbsent(path, unused -> new InMemoryDisk())
                        .open(),
                Wiring.tcp());
        JsonLine line = new JsonLine();
        try (Cluster cluster = Cluster.open(directory, SnapshotRun.HOSTS, EngineConfig.DEFAULT, wiring)) {
            assertThat(new SnapshotRun(options, cluster, line).run()).isTrue();
        }
        RunLine run = new RunLine(line.toString());
        assertThat(run.json()).contains("\"errors\":0,", "\"stuck\":0");
        assertThat(run.number("stream_p99_ratio").orElseThrow()).isPositive();
        assertThat(run.number("stream_heap_mb").orElseThrow()).isNotNegative();
        assertThat(run.number("stream_outside_heap_mb").orElseThrow()).isNotNegative();
        assertThat(run.number("small_p99_ratio").orElseThrow()).isPositive();
        assertThat(run.number("small_compacted")).hasValue(3);
        assertThat(run.number("small_snapshots_per_s").orElseThrow()).isPositive();
    }

    @Test
    void mistakesInTheOptionsAreNamed() {
        assertThat(SnapshotOptions.parse(List.of()).stateMb).isEqualTo(1024);
        assertThatThrownBy(() -> SnapshotOptions.parse(List.of("--state=0"))).hasMessageContaining("--state");
        assertThatThrownBy(() -> SnapshotOptions.parse(List.of("--stat=1"))).hasMessageContaining("--stat");
    }
}
