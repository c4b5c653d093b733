package io.flotilla.cli;

import static io.flotilla.server.TestCluster.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.ClusterClient;
import io.flotilla.ProblemKind;
import io.flotilla.StoppedHost;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.Inspection;
import io.flotilla.server.RecoveryPlan;
import io.flotilla.server.ServerSettings;
import io.flotilla.server.StoppedServer;
import io.flotilla.server.TestCluster;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import io.flotilla.statemachine.Result;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The tool against real servers with shards on RocksDB. */
@Tag("long")
class ShardToolTest {
    private static final int KEYS = 1_000;
    private static final int SPLIT_KEYS = 60;

    private final List<RocksDbStores> stores = new ArrayList<>();

    private static final class Values implements PartitionMachine {
        @Override
        public Result update(PartitionCommand command, WriteView partition) {
            partition.put(new byte[0], command.payload());
            return Result.of(command.applicationVersion());
        }

        @Override
        public byte @Nullable [] lookup(byte[] query, ReadView partition) {
            return partition.get(new byte[0]);
        }
    }

    @AfterEach
    void closeStores() {
        stores.forEach(RocksDbStores::close);
    }

    @Test
    void backupDuringAResizeIsRestoredAndFinishesIt(@TempDir Path root) {
        Path backup = root.resolve("backup");
        try (TestCluster old = new TestCluster(root, "old", "a", "b", "c")) {
            start(old, "a", "b", "c");
            Map<String, String> first = Map.of("FLOTILLA_DEPLOYMENT", "old", "FLOTILLA_SEEDS", old.address("a"));
            Shards shards = Shards.of(old.client());
            IntStream.range(0, KEYS)
                    .mapToObj(i -> shards.propose(keyOf(i), valueOf(i), TIMEOUT))
                    .toList()
                    .forEach(CompletableFuture::join);
            assertThat(run(first, 0, "resize", "2")).contains("2 groups, and nothing moves", "50.0%");
            assertThat(run(first, 2, "resize", "0")).contains("1..1024");

            shards.startResize(5, TIMEOUT).join();
            await().atMost(TIMEOUT).until(() -> shards.status(TIMEOUT).join().remaining() < 0.59);
            assertThat(run(first, 0, "backup", backup.toString())).contains("a consistent cut");
            run(first, 0, "require-version", "1");
            shards.startResize(3, TIMEOUT).join();
            run(first, 0, "status", "--wait", "--timeout=1m");
            assertThat(shards.status(TIMEOUT).join().settled()).isTrue();
            run(first, 0, "check");
        }
        try (TestCluster next = new TestCluster(root, "new", "a", "b")) {
            for (String id : List.of("a", "b")) {
                StoppedServer.restore(next.settings(id).build(), backup, line -> {});
            }
            start(next, "a", "b");
            Shards shards = Shards.of(next.client());

            assertThat(IntStream.range(0, KEYS))
                    .allSatisfy(i -> assertThat(
                                    shards.read(keyOf(i), new byte[0], TIMEOUT).join())
                            .isEqualTo(valueOf(i)));
            await().atMost(TIMEOUT).until(() -> shards.status(TIMEOUT).join().settled());
            assertThat(run(Map.of(), 0, "shards", "--deployment=new", "--seeds=" + next.address("b")))
                    .contains("5 groups, and nothing moves", "No problems.");
        }
    }

    @Test
    void groupThatIsGoneIsGivenUp(@TempDir Path root) {
        try (TestCluster cluster = new TestCluster(root, "lossy", "a", "b", "c")) {
            start(cluster, "a", "b", "c");
            Map<String, String> tool = Map.of("FLOTILLA_DEPLOYMENT", "lossy", "FLOTILLA_SEEDS", cluster.address("a"));
            Shards shards = Shards.of(cluster.client());
            shards.resize(2, TIMEOUT).join();
            cluster.server("a")
                    .host()
                    .groups()
                    .destroy(Shards.MAP_GROUP + 2, TIMEOUT)
                    .join();

            assertThat(run(tool, Flotilla.RISK, "shards", "--accept-loss")).contains("do not answer");
            run(tool, 0, "shards", "--accept-loss", "--force");

            IntStream.range(0, 20)
                    .forEach(i -> shards.propose(keyOf(i), valueOf(i), TIMEOUT).join());
        }
    }

    @Test
    void repairedClusterServesOnceItsSurvivorsAreNamed(@TempDir Path root) {
        try (TestCluster cluster = new TestCluster(root, "repaired", "a", "b", "c")) {
            start(cluster, "a", "b", "c");
            Map<String, String> tool =
                    Map.of("FLOTILLA_DEPLOYMENT", "repaired", "FLOTILLA_SEEDS", cluster.address("a"));
            Shards shards = Shards.of(cluster.client());
            shards.propose(keyOf(1), valueOf(1), TIMEOUT).join();
            cluster.awaitSettled();
            Shards.of(cluster.server("a").host())
                    .read(keyOf(1), new byte[0], TIMEOUT)
                    .join();
            cluster.wipe("b");
            cluster.wipe("c");
            cluster.stop("a");
            try (StoppedHost host = StoppedServer.open(cluster.settings("a").build())) {
                host.plans().forEach(host::repair);
            }
            start(cluster, "a", "b", "c");

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(run(tool, 1, "shards")).contains("--survivors"));
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(run(tool, 1, "status")).contains("see flotilla shards"));
            await().atMost(TIMEOUT).until(() -> cluster.server("a").health().has(ProblemKind.RECOVERY_PENDING));
            run(tool, 2, "shards", "--survivors=");
            assertThat(run(tool, 0, "shards", "--survivors=a")).contains("No problems.");
            run(tool, 0, "status", "--wait", "--timeout=1m");

            assertThat(shards.read(keyOf(1), new byte[0], TIMEOUT).join()).isEqualTo(valueOf(1));
        }
    }

    @Test
    void recoveredClusterNamesItsSurvivorsItself(@TempDir Path root) throws IOException {
        try (TestCluster cluster = new TestCluster(root, "lost", "a", "b", "c")) {
            cluster.bootstrap = ServerSettings.BootstrapMode.MANUAL;
            StoppedServer.bootstrap(cluster.settings("b").build());
            start(cluster, "a", "b", "c");
            Shards shards = Shards.of(cluster.client());
            assertThat(shards.propose(keyOf(1), valueOf(1), TIMEOUT).join().value())
                    .as("application version")
                    .isEqualTo(1);
            Map<String, String> tool = Map.of(
                    "FLOTILLA_SETTINGS",
                    Files.writeString(
                                    root.resolve("a.conf"),
                                    "deployment = lost\nid = a\ndirectory = lost-a\nlisten = " + cluster.address("a"))
                            .toString());
            assertThat(run(tool, 0, "status", "--wait", "--timeout=1m"))
                    .contains("1 groups of 3 replicas", "shard-map (3 replicas)");
            run(tool, 0, "check");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(cluster.directory("a").resolve("server.json"))
                            .content()
                            .contains("100.0 % of the keys, with the hashes 00000000-ffffffff"));
            cluster.stopAtOnce(List.of("a", "c"));
            cluster.wipe("c");

            String output = run(tool, 0, "inspect", "--json");
            String file = Files.writeString(root.resolve("a.json"), output).toString();
            assertThat(run(tool, 2, "recover", file, "--force")).contains("[b] lost, but they are running");
            cluster.wipe("b");
            assertThat(run(tool, 2, "recover", file, file, "--force")).contains("described twice");
            String plan = run(tool, 3, "recover", file);
            assertThat(plan).contains("lost [b, c]", "4 are repaired", "shard-map");
            assertThat(run(tool, 2, "recover", file, "--plan=other", "--force")).contains("not other");
            assertThat(run(tool, 0, "inspect", "--json")).isEqualTo(output);
            String apply = plan.replaceFirst("(?s).*(--plan=\\S+).*", "$1");
            run(tool, 0, "recover", file, apply);
            assertThat(run(tool, 2, "recover", file, "--withdraw")).contains("give no files");
            assertThat(run(tool, 0, "recover", "--withdraw")).contains("no longer has plan");
            assertThat(run(tool, 1, "recover", "--withdraw")).contains("Nothing was changed");
            assertThat(run(tool, 2, "recover")).contains("FILE");
            run(tool, 0, "recover", file, apply);
            start(cluster, "b", "c", "a");
            assertThat(shards.read(keyOf(1), new byte[0], TIMEOUT).join()).isEqualTo(valueOf(1));
            run(tool, 0, "status", "--wait", "--timeout=1m");

            cluster.stopAtOnce(List.of("a", "b", "c"));
            assertThat(run(tool, 2, "recover", file, apply)).contains("has already started under plan");
            run(tool, 0, "discard", String.valueOf(Shards.MAP_GROUP + 1), "--force");
            Files.writeString(Path.of(file), run(tool, 0, "inspect", "--json"));
            assertThat(run(tool, 3, "recover", file))
                    .contains("1 have no usable copy")
                    .containsPattern("1000000001 +100.0 % of the keys");
            assertThat(run(tool, 0, "recover", file, "--force")).contains("1 have no usable copy");
        }
    }

    @Test
    void copyIsKeptUntilTheChosenStateIsVerified(@TempDir Path root) throws IOException {
        long group = Shards.MAP_GROUP + 1;
        List<String> survivors = List.of("a", "b");
        byte[] value = new byte[200_000];
        new Random(1).nextBytes(value);
        try (TestCluster cluster = new TestCluster(root, "damaged", "a", "b", "c", "d")) {
            cluster.replicas = 4;
            start(cluster, "a", "b", "c", "d");
            Shards shards = Shards.of(cluster.client());
            IntStream.range(0, 10)
                    .forEach(i -> shards.propose(keyOf(i), value, TIMEOUT).join());
            await().atMost(TIMEOUT)
                    .until(() ->
                            cluster.admin().check(group, TIMEOUT).failures().isEmpty());
            cluster.stopAtOnce(survivors);
            start(cluster, "a", "b"); // RocksDB turns its WAL into table files
            cluster.stopAtOnce(List.of("a", "b", "c", "d"));
            List.of("c", "d").forEach(cluster::wipe);

            String chosen = recover(cluster, survivors, group).server();
            try (Stream<Path> files = Files.walk(cluster.directory(chosen))) {
                List<Path> tables = files.filter(file -> file.toString().matches(".*/" + group + "-.*sst"))
                        .toList();
                assertThat(tables).isNotEmpty();
                for (Path table : tables) {
                    byte[] bytes = Files.readAllBytes(table);
                    bytes[bytes.length / 2] = 0;
                    bytes[bytes.length / 2 + 1] = 0;
                    Files.write(table, bytes);
                }
            }
            survivors.forEach(id -> launch(cluster, id));
            await().atMost(TIMEOUT)
                    .until(
                            () -> cluster.server(chosen).health(),
                            health -> health.has(ProblemKind.DAMAGED) || health.has(ProblemKind.QUARANTINED));
            cluster.stopAtOnce(survivors);

            assertThat(recover(cluster, survivors, group).discards()).containsExactly(chosen);
            start(cluster, "a", "b", "c", "d");
            assertThat(IntStream.range(0, 10))
                    .allSatisfy(i -> assertThat(
                                    shards.read(keyOf(i), new byte[0], TIMEOUT).join())
                            .isEqualTo(value));
        }
    }

    static LongStream seeds() {
        long first = Long.getLong("property.seed", 1);
        return LongStream.range(first, first + Long.getLong("operator.seeds", 1));
    }

    /** The seed chooses both sizes and the kept side. The sides run one after the other, as with a broken link. */
    @ParameterizedTest(name = "-Dproperty.seed={0}")
    @MethodSource("seeds")
    void keptSideHasAllItsWritesAfterResizesOnBothSides(long seed, @TempDir Path root) {
        SplittableRandom random = new SplittableRandom(seed);
        List<String> all = List.of("a", "b", "c");
        try (TestCluster cluster = new TestCluster(root, "split", "a", "b", "c")) {
            start(cluster, "a", "b", "c");
            resizeAndWrite(cluster, all, 2, 0);
            cluster.awaitReplicated();
            cluster.stopAtOnce(all);

            cluster.recover(List.of("c"));
            start(cluster, "c");
            try (ClusterClient client = cluster.connect(List.of("c"))) {
                List.of("a", "b").forEach(id -> ClusterAdmin.of(client).remove(id, true, TIMEOUT, line -> {}));
            }
            resizeAndWrite(cluster, List.of("c"), random.nextBoolean() ? 1 : 3, 1);
            cluster.stop("c");
            start(cluster, "a", "b");
            resizeAndWrite(cluster, List.of("a", "b"), random.nextBoolean() ? 1 : 3, 2);
            cluster.stopAtOnce(List.of("a", "b"));

            boolean keepsMajority = random.nextInt(3) > 0;
            cluster.recover(all, keepsMajority ? "a" : "c");
            all.forEach(id -> launch(cluster, id));
            if (!keepsMajority) {
                List.of("a", "b").forEach(id -> cluster.admin().readmit(id, TIMEOUT));
            }
            Shards shards = Shards.of(cluster.client());
            shards.resize(4, TIMEOUT).join(); // it may meet the ids of the other side's groups
            assertThat(IntStream.range(0, SPLIT_KEYS))
                    .allSatisfy(i -> assertThat(
                                    shards.read(keyOf(i), new byte[0], TIMEOUT).join())
                            .containsExactly(keepsMajority ? 2 : 1));
            cluster.awaitSettled();
        }
    }

    @Test
    void shardOfTheOtherSideReplacesNoKeyOfTheKeptSide(@TempDir Path root) {
        List<String> all = List.of("a", "b", "c");
        List<String> kept = List.of("a", "b");
        long lost = Shards.MAP_GROUP + 2;
        try (TestCluster cluster = new TestCluster(root, "split", "a", "b", "c")) {
            start(cluster, "a", "b", "c");
            resizeAndWrite(cluster, all, 2, 0);
            cluster.awaitReplicated();
            cluster.stopAtOnce(all);
            cluster.recover(List.of("c"));
            start(cluster, "c");
            try (ClusterClient client = cluster.connect(List.of("c"))) {
                kept.forEach(id -> ClusterAdmin.of(client).remove(id, true, TIMEOUT, line -> {}));
            }
            resizeAndWrite(cluster, List.of("c"), 2, 1);
            cluster.stop("c");
            start(cluster, "a", "b");
            resizeAndWrite(cluster, kept, 2, 2);
            cluster.stopAtOnce(kept);
            for (String id : kept) {
                try (StoppedHost host = StoppedServer.open(cluster.settings(id).build())) {
                    host.discard(lost);
                }
            }

            assertThatThrownBy(() -> cluster.recover(all, "a")).hasMessageContaining("flotilla discard " + lost);
            try (StoppedHost host = StoppedServer.open(cluster.settings("c").build())) {
                host.discard(lost);
            }
            assertThat(cluster.recover(all, "a").withoutCopy())
                    .extracting(Inspection.Contents::group)
                    .containsExactly(lost);
            all.forEach(id -> launch(cluster, id));

            Shards shards = Shards.of(cluster.client());
            List<ShardStatus.Range> ranges = await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> shards.status(TIMEOUT).join().lost(), found -> !found.isEmpty());
            shards.acceptLoss(ranges, TIMEOUT).join();
            assertThat(IntStream.range(0, SPLIT_KEYS)
                            .mapToObj(i ->
                                    shards.read(keyOf(i), new byte[0], TIMEOUT).join()))
                    .contains(new byte[] {2})
                    .doesNotContain(new byte[] {1}, new byte[] {0});
        }
    }

    private static void resizeAndWrite(TestCluster cluster, List<String> seeds, int groups, int value) {
        try (ClusterClient client = cluster.connect(seeds)) {
            Shards shards = Shards.of(client);
            shards.resize(groups, TIMEOUT).join();
            IntStream.range(0, SPLIT_KEYS)
                    .forEach(i -> shards.propose(keyOf(i), new byte[] {(byte) value}, TIMEOUT)
                            .join());
        }
    }

    private static RecoveryPlan.Group recover(TestCluster cluster, List<String> survivors, long group) {
        List<Inspection> files = cluster.inspect(survivors);
        List<RecoveryPlan> plans = survivors.stream()
                .map(id -> StoppedServer.recover(cluster.settings(id).build(), files))
                .toList();
        return plans.get(0).groups().stream()
                .filter(each -> each.id() == group)
                .findFirst()
                .orElseThrow();
    }

    private void start(TestCluster cluster, String... ids) {
        List.of(ids).forEach(id -> launch(cluster, id));
        List.of(ids).forEach(id -> cluster.server(id).ready(TIMEOUT).join());
    }

    private void launch(TestCluster cluster, String id) {
        ServerSettings settings = cluster.settings(id).build();
        RocksDbStores own = new RocksDbStores(settings.stateDirectory(), 16 << 20);
        stores.add(own);
        cluster.adjust = builder -> builder.groups(0)
                .host(config -> config.applicationVersion(1))
                .extension(
                        new ShardServer(ShardService.builder(own, Values::new).build(), (request, key) -> {}));
        cluster.start(settings);
    }

    private static byte[] keyOf(int number) {
        return ("key" + number).getBytes(UTF_8);
    }

    private static byte[] valueOf(int number) {
        return Integer.toString(number).repeat(2_000).getBytes(UTF_8);
    }

    private static String run(Map<String, String> environment, int exitCode, String... arguments) {
        StringWriter out = new StringWriter();
        int found = Flotilla.run(arguments, environment, new PrintWriter(out), new PrintWriter(out));
        assertThat(found).as("%s:%n%s", List.of(arguments), out).isEqualTo(exitCode);
        return out.toString();
    }
}
