package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.shards.format.Opcode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import org.agrona.IoUtil;
import org.jspecify.annotations.Nullable;

/**
 * Backs up a cluster under load while its sink is down, and restores that into a new cluster, which then resizes. What
 * was acknowledged before the backup must be there, with its timers, events and request ids, and the bank must balance.
 */
record RestoreEpisode(ShardRun run, ShardStage cluster, Workload workload, FeatureChecks checks, Bank bank, long seed) {
    private static final Map<Long, String> MEMBERS = Map.of(1L, "h1", 2L, "h2", 3L, "h3");

    void check() {
        Path directory = temporaryDirectory();
        ShardStage restored = new ShardStage(seed + 1, 1);
        try {
            cluster.await(cluster.on("h1").acknowledgeRepair(TIMEOUT)); // a backup keeps an earlier warning
            long startMs = cluster.stage.nowMs();
            Map<Long, Path> exports = export(cluster, directory);
            restored.applicationVersion = cluster.applicationVersion;
            FeatureChecks next = checks.continueIn(restored);
            Bank restoredBank = bank.continueIn(restored);
            importInto(restored, exports);
            restored.bootstrap();
            Shards shards = restored.on("h1");
            var unused = shards.startResize(1 + (int) (seed % 5), TIMEOUT);
            workload.repeatLastRequests(shards, startMs).forEach(restored::await);
            restored.awaitSettled();
            Workload.KEYS.forEach(
                    key -> workload.checkList(key, restored.read(shards, key), startMs, "restored state"));
            next.audit();
            restoredBank.audit();
            assertThat(restored.awaitSettled().warnings())
                    .as("a consistent cut leaves no doubt")
                    .isEmpty();
            run.count("restore");
        } catch (MovedMeanwhile e) {
            run.count("failed backup");
        } finally {
            restored.close();
            IoUtil.delete(directory.toFile(), false);
        }
    }

    static void importInto(ShardStage restored, Map<Long, Path> exports) {
        exports.forEach((group, file) -> MEMBERS.forEach((replica, id) -> {
            try (StoppedHost host = restored.stage.stopped(id)) {
                host.importSnapshot(GroupConfig.founding(group, replica, MEMBERS), file);
            }
        }));
    }

    static Map<Long, Path> export(ShardStage cluster, Path directory) {
        Map<Long, Path> exports = new TreeMap<>();
        ShardService service = cluster.service("h1");
        try {
            long token = cluster.await(service.beginBackup(TIMEOUT));
            String hold = cluster.await(service.holdDeliveries(TIMEOUT)).orElseThrow();
            for (long group : cluster.await(cluster.stage.host("h1").groups().list(TIMEOUT))
                    .keySet()) {
                cluster.await(service.continueBackup(TIMEOUT));
                cluster.await(service.continueHold(hold, TIMEOUT));
                NodeHost host = cluster.stage.host(
                        cluster.await(cluster.stage.host("h1").groups().membership(group, TIMEOUT))
                                .membership()
                                .voters()
                                .values()
                                .iterator()
                                .next());
                cluster.await(host.read(group, Opcode.STATE.toBytes(), TIMEOUT));
                cluster.await(host.snapshot(group, TIMEOUT));
                exports.put(group, directory.resolve("group-" + group));
                host.exportSnapshot(group, exports.get(group));
            }
            if (!cluster.await(service.endHold(hold, TIMEOUT))) {
                throw new MovedMeanwhile(null);
            }
            cluster.await(service.finishBackup(token, TIMEOUT));
        } catch (CompletionException e) {
            throw new MovedMeanwhile(e);
        }
        return exports;
    }

    static Path temporaryDirectory() {
        try {
            return Files.createTempDirectory("shards-backup");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A replica or a key has moved during the backup, or its hold has lapsed. */
    static final class MovedMeanwhile extends RuntimeException {
        private static final long serialVersionUID = 1;

        MovedMeanwhile(@Nullable Throwable cause) {
            super(cause);
        }
    }
}
