package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.shards.Scripts.Script;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.machine.RefusedIds;
import io.flotilla.statemachine.testkit.SmallDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Request ids while the leader refuses commands. */
@Tag("slow")
class RefusedIdsTest {
    private static final int DISK_MEGABYTES = 32;
    private static final Duration RETENTION = Duration.ofSeconds(5);
    private static final Duration LONG_RETENTION = Duration.ofSeconds(100);

    private final ShardStage cluster = new ShardStage(1, 1);

    /** All hosts share one real state disk. */
    @Test
    void refusedRepetitionsRenewOnlyTheirOwnId(@TempDir Path directory) throws Exception {
        try (SmallDisk disk = SmallDisk.mount(directory, DISK_MEGABYTES)) {
            try {
                cluster.machines = Scripts::new;
                cluster.useRocksDb(disk.path());
                cluster.bootstrap();
                repeatOnAFullDisk(disk);
            } finally {
                cluster.close();
            }
        }
    }

    /** The refusals are reported directly, so it needs no disk. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void requestIdIsRetainedWhenTheRenewalListOverflows(boolean moves) {
        cluster.machines = Scripts::new;
        cluster.bootstrap();
        List<String> keys = List.of("a", "b", "c", "d", "e", "f");
        keys.forEach(key -> proposeForLong(key, "put a"));
        cluster.stage.runFor(LONG_RETENTION.toMillis() - 10_000);
        long group = cluster.awaitSettled().groups().get(0).id();
        RefusedIds refused = new RefusedIds(group, cluster.scheduler, () -> cluster.stage.host("h1"), TIMEOUT);
        refused.start();

        IntStream.range(0, 5_000).forEach(number -> refuse(refused, "new" + number, RETENTION));
        keys.forEach(key -> refuse(refused, key, LONG_RETENTION));
        cluster.stage.runFor(1_000);
        if (moves) {
            cluster.await(cluster.on("h1").resize(4, TIMEOUT));
        }
        cluster.stage.runFor(LONG_RETENTION.toMillis() - 30_000);

        assertThat(keys)
                .allSatisfy(key -> assertThat(proposeForLong(key, "put a")).isEqualTo("a"));
        cluster.stage.runFor(LONG_RETENTION.toMillis() + 10_000);
        assertThat(keys)
                .allSatisfy(key -> assertThat(proposeForLong(key, "put a"))
                        .as("it expires in the end")
                        .isEqualTo("aa"));
    }

    private static void refuse(RefusedIds refused, String key, Duration retention) {
        Wire.Reader command = new Wire.Reader(
                Envelope.extended(Lists.bytes(key), 0, Lists.bytes("id"), (int) retention.toSeconds(), new byte[0]));
        command.unsignedByte();
        refused.onRefused(command);
    }

    private String proposeForLong(String key, String script) {
        return cluster.await(TypedShards.of(cluster.on("h1").withRetention(LONG_RETENTION), Scripts.CODEC)
                .propose(key, "id", new Script(script), TIMEOUT));
    }

    private void repeatOnAFullDisk(SmallDisk disk) throws Exception {
        propose("repeated", "put a");
        propose("forgotten", "put b");
        long reserveBytes = (DISK_MEGABYTES << 20) / 10;
        disk.fill(reserveBytes * 3 / 4);
        cluster.stage.runFor(2_000);

        for (int attempt = 0; attempt < 20; attempt++) { // beyond the grace period after the first election
            requireRefusal("repeated", "put a");
            requireRefusal("new", "put c");
            cluster.stage.runFor(3_000);
        }
        requireRefusal("repeated", "put a");
        disk.free();
        cluster.stage.runFor(2_000);

        propose("repeated", "put a");
        propose("forgotten", "put b");
        assertThat(propose("new", "put c")).isEqualTo("abbc");
    }

    private void requireRefusal(String id, String script) {
        assertThatThrownBy(() -> propose(id, script)).hasMessageContaining("has space on its state disk");
    }

    private String propose(String id, String script) {
        return cluster.await(TypedShards.of(cluster.on("h1").withRetention(RETENTION), Scripts.CODEC)
                .propose("key", id, new Script(script), TIMEOUT));
    }
}
