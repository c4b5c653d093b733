package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ClientAccess;
import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.shards.format.BackupHolds;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.machine.Step;
import io.flotilla.shards.move.Backups;
import io.flotilla.statemachine.Result;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The public API on simulated hosts. */
class ShardsTest {
    private static final long FIRST = Shards.MAP_GROUP + 1;

    private final ShardStage cluster = new ShardStage(1, 2);

    @Test
    void keysAndRevisionsSurviveResizes() {
        Shards shards = cluster.bootstrap().on("h1");
        Map<String, Long> revisions = new TreeMap<>();
        for (int groups : List.of(5, 1, 3)) {
            for (String key : Workload.KEYS) {
                long revision = write(shards, key, groups + ",").value();
                assertThat(revision).isGreaterThan(revisions.getOrDefault(key, 0L));
                revisions.put(key, revision);
            }
            ShardStatus status = cluster.await(shards.resize(groups, TIMEOUT));
            assertThat(status.groups()).hasSize(groups).allMatch(group -> group.bytes() > 0);
            assertThat(status.problems()).isEmpty();
        }

        Shards fresh = cluster.on("h4");
        assertThat(Workload.KEYS).allMatch(key -> cluster.read(fresh, key).equals("5,1,3,"));
    }

    @Test
    void idleShardsSleep() {
        cluster.await(cluster.bootstrap().on("h1").resize(4, TIMEOUT));
        cluster.stage.runFor(60_000);

        long asleep = cluster.stage.hosts().values().stream()
                .mapToLong(host -> host.info().counters().getOrDefault("replicas_asleep", 0L))
                .sum();
        assertThat(asleep).isGreaterThanOrEqualTo(3 * 5);
    }

    @Test
    void badArgumentsAreRefusedBeforeALog() {
        Shards shards = cluster.bootstrap().on("h1");

        for (CompletableFuture<?> call : List.of(
                shards.propose(new byte[0], new byte[0], TIMEOUT),
                shards.read(new byte[256], new byte[0], TIMEOUT),
                shards.read(new byte[1], new byte[0], Duration.ZERO),
                shards.keys(new byte[] {7}, 10, TIMEOUT),
                shards.keys(null, 0, TIMEOUT),
                shards.resize(0, TIMEOUT),
                shards.confirmSurvivors(List.of(), TIMEOUT),
                shards.confirmSurvivors(List.of("h1", ""), TIMEOUT),
                shards.confirmSurvivors(List.of("h".repeat(70_000)), TIMEOUT),
                shards.resize(1_025, TIMEOUT))) {
            assertThatThrownBy(() -> call.getNow(null)).hasCauseInstanceOf(FlotillaException.InvalidRequest.class);
        }
        cluster.await(shards.propose(new byte[255], new byte[0], TIMEOUT));
    }

    @Test
    void malformedEnvelopesStopNoGroup() {
        Shards shards = cluster.bootstrap().on("h1");
        NodeHost host = cluster.stage.host("h1");
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 400; i++) {
            byte[] garbage = new byte[random.nextInt(40)];
            random.nextBytes(garbage);
            if (garbage.length > 0) {
                garbage[0] = (byte) (2 + i % 36);
            }
            long group = Shards.MAP_GROUP + i / 200;
            byte[] answer = cluster.await(host.propose(group, garbage, TIMEOUT, Routing.FORWARD))
                    .data();
            cluster.await(host.query(group, garbage, TIMEOUT));
            // A random step can be well formed, and only a host can send it.
            assertThat(answer).isNotNull();
        }

        assertThat(cluster.stage.hosts().values())
                .allMatch(each -> each.health().ready());
        assertThatThrownBy(() ->
                        Envelope.open(cluster.await(host.propose(FIRST, new byte[] {1, 9}, TIMEOUT, Routing.FORWARD))
                                .data()))
                .hasMessageContaining("only through Shards");
        write(shards, "a", "1,");
    }

    @Test
    void clientsSendOnlyEnvelopes() {
        List<String> seen = new ArrayList<>();
        cluster.clients = cluster.clients.and(request -> {
            if (request.operation() == ClientAccess.Operation.PROPOSE) {
                seen.add("payload of " + request.payload().remaining());
            }
        });
        cluster.keys = (request, key) -> {
            if (key.length != 1) {
                throw new FlotillaException.PermissionDenied("not this key");
            }
        };
        ClusterClient web = cluster.bootstrap().client("web");
        Shards shards = Shards.of(web, cluster.scheduler);

        write(shards, "a", "1,");
        assertThat(seen).containsOnly("payload of 2");
        for (CompletableFuture<?> call : List.of(
                shards.read(bytes("ab"), new byte[0], TIMEOUT),
                shards.keys(null, 1, TIMEOUT),
                shards.resize(3, TIMEOUT),
                shards.confirmSurvivors(List.of("h1"), TIMEOUT),
                web.endPosition(FIRST, TIMEOUT),
                web.query(FIRST, Opcode.PAGE.toBytes(), TIMEOUT),
                web.propose(FIRST, new Step.Fence(99).encode(), TIMEOUT, Routing.FORWARD),
                web.propose(Shards.MAP_GROUP, Opcode.REPLACE.toBytes(), TIMEOUT, Routing.FORWARD))) {
            assertThatThrownBy(() -> cluster.await(call)).hasCauseInstanceOf(FlotillaException.PermissionDenied.class);
        }
        Shards admin = Shards.of(cluster.client("ops"), cluster.scheduler);
        assertThat(cluster.await(admin.resize(3, TIMEOUT)).groups()).hasSize(3);
    }

    @Test
    void largeRowMovesInPiecesAndOversizedPartitionStays() {
        Shards shards = cluster.bootstrap().on("h1");
        List<String> moving =
                keysOf(cluster.await(shards.status(TIMEOUT)).groups().get(1));
        String large = "x".repeat(20_000);
        String oversized = "y".repeat(ShardStage.LIMITS.partitionBytes());
        moving.forEach(key -> write(shards, key, "1,"));
        write(shards, moving.get(0), large);
        write(shards, moving.get(1), oversized);

        ShardStatus status = cluster.await(shards.resize(1, TIMEOUT));

        assertThat(status.leftBehind()).containsExactly(RowKeys.hash(bytes(moving.get(1))));
        assertThat(status.problemValues()).singleElement().returns(ProblemKind.KEYS_TOO_LARGE, Problem::kind);
        assertThat(keysOf(status.groups().get(1))).containsExactly(moving.get(1));
        assertThat(cluster.read(shards, moving.get(0))).isEqualTo("1," + large);
        assertThat(cluster.read(shards, moving.get(1))).isEqualTo("1," + oversized);
    }

    @Test
    void blockedMoveSaysWhyAndKeepsItsKeysInService() {
        Shards shards = cluster.bootstrap().on("h1");
        List<String> moving =
                keysOf(cluster.await(shards.status(TIMEOUT)).groups().get(1));
        forReplicasOf(FIRST, host -> cluster.await(host.groups().stopReplica(FIRST)));

        CompletableFuture<ShardStatus> replaced = shards.resize(1, TIMEOUT);
        assertThatThrownBy(() -> cluster.await(shards.resize(1, Duration.ofSeconds(10))))
                .cause()
                .isInstanceOfSatisfying(
                        FlotillaException.DeadlineExceeded.class,
                        e -> assertThat(e.outcome()).isEqualTo(Outcome.APPLIED));
        moving.forEach(key -> write(shards, key, "1,"));
        assertThat(cluster.await(shards.status(TIMEOUT)))
                .matches(found -> found.problemsOf(ProblemKind.SHARD_UNAVAILABLE).stream()
                        .anyMatch(problem -> Objects.equals(problem.group(), FIRST)));

        assertThat(cluster.await(shards.resize(2, TIMEOUT)).remaining()).isZero();
        assertThatThrownBy(() -> cluster.await(replaced)).hasMessageContaining("has replaced");
    }

    @Test
    void movedKeysAreServedWithoutTheirSourceAndKnownRoutesWithoutTheMap() {
        Shards shards = cluster.bootstrap().on("h1");
        List<String> moving = new ArrayList<>(
                keysOf(cluster.await(shards.status(TIMEOUT)).groups().get(1)));
        moving.sort(Comparator.comparingLong(key -> RowKeys.hash(bytes(key))));
        moving.forEach(key -> write(shards, key, "x".repeat(500)));
        cluster.stage.setDelays(20);
        cluster.await(shards.startResize(1, TIMEOUT));
        while (!keysOf(cluster.await(shards.status(TIMEOUT)).groups().get(0)).contains(moving.get(0))) {
            cluster.stage.runFor(10);
        }
        forReplicasOf(FIRST + 1, host -> cluster.await(host.groups().stopReplica(FIRST + 1)));

        Shards fresh = cluster.on("h2");
        cluster.await(
                fresh.read(bytes("key0"), new byte[0], Duration.ofSeconds(1)).handle((any, failure) -> 0));
        write(fresh, moving.get(0), "y");
        assertThat(cluster.await(shards.status(TIMEOUT)).move()).isNotNull();
        forReplicasOf(Shards.MAP_GROUP, host -> cluster.await(host.groups().stopReplica(Shards.MAP_GROUP)));
        assertThat(cluster.read(fresh, moving.get(0))).endsWith("xy");
    }

    @Test
    void targetRequiresTheVersionOfItsSource() {
        cluster.applicationVersion = 2;
        Shards shards = cluster.bootstrap().on("h1");
        String key =
                keysOf(cluster.await(shards.status(TIMEOUT)).groups().get(1)).get(0);
        cluster.await(cluster.stage.host("h1").groups().requireVersion(FIRST + 1, 2, TIMEOUT));

        cluster.await(shards.resize(1, TIMEOUT));

        assertThat(write(shards, key, "1,").data()).containsExactly(2);
    }

    @Test
    void backupSuspendsAResizeUntilItEndsOrExpires() {
        Shards shards = cluster.bootstrap().on("h1");
        ShardService service = cluster.service("h2");
        long token = cluster.await(service.beginBackup(TIMEOUT));
        CompletableFuture<ShardStatus> resize = shards.resize(3, TIMEOUT);
        for (int i = 0; i < 5; i++) {
            cluster.stage.runFor(2_000);
            cluster.await(service.continueBackup(TIMEOUT));
        }
        assertThat(cluster.await(shards.status(TIMEOUT)).problemValues())
                .extracting(Problem::kind)
                .containsExactly(ProblemKind.MOVES_SUSPENDED);
        cluster.await(service.finishBackup(token, TIMEOUT));
        cluster.await(resize);

        long stale = cluster.await(service.beginBackup(TIMEOUT));
        cluster.await(shards.resize(4, TIMEOUT));
        assertThatThrownBy(() -> cluster.await(service.finishBackup(stale, TIMEOUT)))
                .hasCauseInstanceOf(FlotillaException.SnapshotFailed.class);
    }

    @Test
    void eachBackupEndsOnlyItsOwnSuspension() {
        Shards shards = cluster.bootstrap().on("h1");
        Backups backups = cluster.service("h2").backups();
        List<BackupHolds.Token> tokens = Stream.generate(() -> cluster.await(backups.begin(TIMEOUT)))
                .limit(BackupHolds.MAX_BACKUPS)
                .toList();
        assertThatThrownBy(() -> cluster.await(backups.begin(Duration.ofMillis(500))))
                .hasMessageContaining("5 backups are running");
        BackupHolds.Token last = tokens.get(4);
        assertThat(BackupHolds.Token.parse(last.text())).isEqualTo(last);
        assertThat(Long.parseLong(last.text())).as("as release 0.7 reads it").isEqualTo(last.number());
        CompletableFuture<ShardStatus> resize = shards.resize(3, TIMEOUT);

        // One ends twice, as after a retry, and three fall silent.
        cluster.await(backups.finish(tokens.get(0), TIMEOUT));
        cluster.await(backups.finish(tokens.get(0), TIMEOUT));
        for (long ms = 0; ms < 2 * cluster.limits.suspensionMs(); ms += 2_000) {
            cluster.await(backups.renew(last, TIMEOUT));
            cluster.stage.runFor(2_000);
        }
        assertThat(resize).isNotDone();
        assertThat(cluster.await(backups.finish(last, TIMEOUT)).suspension).isZero();
        cluster.await(resize);
    }

    @Test
    @Tag("slow")
    void runsOnRocksDb(@TempDir Path directory) {
        cluster.useRocksDb(directory);
        cluster.services = (id, time) -> ShardService.builder(cluster.databases(id), Lists::new)
                .scheduler(time)
                .build();
        try {
            Shards shards = cluster.bootstrap().on("h1");
            Workload.KEYS.forEach(key -> write(shards, key, key.repeat(3_000)));
            assertThat(cluster.await(shards.resize(2, TIMEOUT)).groups())
                    .allMatch(group -> group.bytes() > 100_000)
                    .allMatch(group -> group.hidden() != null);
            assertThat(Workload.KEYS).allMatch(key -> cluster.read(shards, key).equals(key.repeat(3_000)));
            assertThat(cluster.await(shards.keys(null, 1_000, TIMEOUT)).keys()).hasSizeBetween(10, 50);
        } finally {
            cluster.close();
        }
    }

    private Result write(Shards shards, String key, String item) {
        return cluster.await(shards.propose(bytes(key), bytes(item), TIMEOUT));
    }

    private void forReplicasOf(long group, Consumer<NodeHost> action) {
        cluster.stage.hosts().values().stream()
                .filter(host -> host.info().groups().stream().anyMatch(each -> each.groupId() == group))
                .toList()
                .forEach(action);
    }

    private static List<String> keysOf(ShardStatus.Group group) {
        return Workload.KEYS.stream()
                .filter(key -> group.ranges().stream().anyMatch(range -> range.contains(bytes(key))))
                .toList();
    }
}
