package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.format.Failures;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.testkit.SmallDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;

/**
 * The sink stays down while events fill real state disks, under crashes and partitions. No replica may fail, a refused
 * command may have no effect, and the service must recover by itself once the sink returns. The hosts run on virtual
 * time, and RocksDB's threads on real time.
 */
final class FullDiskEpisode {
    private static final List<String> SERVERS = List.of("h1", "h2", "h3");
    private static final int DISK_MEGABYTES = 24;
    private static final byte[] RECEIPT = {1};

    /** Publishes each command, except the receipts that the sink sends. */
    private static final class Feed implements PartitionMachine {
        @Override
        public Result update(PartitionCommand command, WriteView view) {
            if (command.payload().length == RECEIPT.length) {
                view.put(RECEIPT, RECEIPT);
            } else {
                Partition.of(view).emit(command.payload());
            }
            return Result.NONE;
        }

        @Override
        public byte[] lookup(byte[] query, ReadView partition) {
            return query;
        }
    }

    private final SplittableRandom random;
    private final ShardStage cluster;
    private final List<SmallDisk> disks = new ArrayList<>();
    private final Set<String> accepted = new TreeSet<>();
    private final Set<String> refused = new TreeSet<>();
    private final Set<String> delivered = new TreeSet<>();
    private boolean sinkIsDown = true;
    private int sent;

    private FullDiskEpisode(long seed) {
        this.random = new SplittableRandom(seed);
        this.cluster = new ShardStage(seed, 1 + (int) (seed % 2));
        cluster.machines = Feed::new;
        cluster.sink = this::deliver;
    }

    static void run(long seed, Path directory) throws Exception {
        FullDiskEpisode episode = new FullDiskEpisode(seed);
        try {
            episode.start(directory);
            episode.fill();
            episode.stayFull();
            episode.recover();
        } finally {
            episode.cluster.close();
            for (SmallDisk disk : episode.disks) {
                disk.close();
            }
        }
    }

    /** All groups are on the same three hosts, so that their disks fill together. */
    private void start(Path directory) throws IOException, InterruptedException {
        for (String id : SERVERS) {
            disks.add(SmallDisk.mount(directory.resolve(id), DISK_MEGABYTES));
        }
        cluster.useRocksDb(id -> directory.resolve(id).resolve("disk"));
        cluster.bootstrap();
        NodeHost host = cluster.stage.host("h1");
        PlacementConfig config =
                Objects.requireNonNull(cluster.await(host.placement().read(TIMEOUT)));
        cluster.await(host.placement().update(config.withHost("h4", new PlacementConfig.Host("", "", true)), TIMEOUT));
        Set<Long> groups = cluster.await(host.groups().list(TIMEOUT)).keySet();
        assertThat(cluster.stage.runUntil(() -> votesOnServers(groups), TIMEOUT.toMillis()))
                .as("the groups leave h4: %s", host.status())
                .isTrue();
    }

    private boolean votesOnServers(Set<Long> groups) {
        return cluster.stage.host("h1").info().groups().stream()
                        .filter(group -> groups.contains(group.groupId())
                                && !group.membership().isChanging()
                                && group.membership().voters().values().containsAll(SERVERS))
                        .count()
                == groups.size();
    }

    /** The sink passes each event on to another key, which must work while other commands are refused. */
    private CompletableFuture<?> deliver(EventBatch batch) throws IOException {
        if (sinkIsDown) {
            throw new IOException("connection refused");
        }
        return batch.shards()
                .propose(Lists.bytes("receipts"), RECEIPT, ShardStage.SINK_TIMEOUT)
                .thenRun(() -> batch.events().forEach(event -> delivered.add(new String(event.key(), UTF_8))));
    }

    private void fill() {
        int faultAt = 20 + random.nextInt(150);
        until(() -> {
            if (sent >= faultAt && sent < faultAt + 4) {
                injectFault();
            }
            send(4);
            return !refused.isEmpty() && isInReserve();
        });
        assertThat(accepted.size() * 50_000L).as("the accepted bytes").isGreaterThan((DISK_MEGABYTES << 20) / 2);
    }

    private boolean isInReserve() {
        return disks.stream()
                        .filter(disk -> freeBytes(disk) < (DISK_MEGABYTES << 20) / 8)
                        .count()
                > 1;
    }

    private void stayFull() {
        for (int round = 0; round < 3; round++) {
            injectFault();
            for (int step = 0; step < 10; step++) {
                send(4);
            }
            assertThat(cluster.read(cluster.on("h4"), accepted.iterator().next()))
                    .isEmpty();
        }
        assertThat(cluster.await(cluster.on("h4").status(TIMEOUT)).groups()).isNotEmpty();
    }

    private void recover() {
        sinkIsDown = false;
        until(() -> delivered.containsAll(accepted));
        until(() -> disks.stream().allMatch(disk -> freeBytes(disk) > (DISK_MEGABYTES << 20) / 2));
        cluster.stage.runFor(2_000);
        int before = accepted.size();
        send(1);
        assertThat(accepted).as("commands resume").hasSize(before + 1);
        until(() -> delivered.containsAll(accepted));
        assertThat(delivered).as("refused commands have no effect").doesNotContainAnyElementsOf(refused);
    }

    private void injectFault() {
        String victim = SERVERS.get(random.nextInt(SERVERS.size()));
        boolean crashes = random.nextBoolean();
        if (crashes) {
            cluster.crash(victim);
        } else {
            cluster.stage.partition(
                    List.of(victim),
                    ShardStage.HOSTS.stream().filter(id -> !id.equals(victim)).toList());
        }
        cluster.stage.runFor(random.nextInt(4_000));
        send(4);
        cluster.stage.heal();
        if (crashes) {
            cluster.start(victim);
        }
    }

    /** Each command has its own key, and 50 KB that do not compress. */
    private void send(int commands) {
        Shards shards = cluster.on("h4");
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (int i = 0; i < commands; i++) {
            String key = "key-" + sent++;
            byte[] payload = new byte[50_000];
            random.nextBytes(payload);
            calls.add(shards.propose(Lists.bytes(key), payload, TIMEOUT).handle((result, failure) -> {
                if (failure == null) {
                    return accepted.add(key);
                }
                assertThat(Failures.cause(failure))
                        .hasMessageContaining("has space on its state disk")
                        .isInstanceOf(FlotillaException.class);
                return ((FlotillaException) Failures.cause(failure)).outcome() == Outcome.NOT_APPLIED
                        && refused.add(key);
            }));
        }
        calls.forEach(cluster::await);
        requireNoFailure();
    }

    private void until(BooleanSupplier condition) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(10))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(5))
                .dontCatchUncaughtExceptions()
                .until(() -> {
                    cluster.stage.runFor(100);
                    requireNoFailure();
                    return condition.getAsBoolean();
                });
    }

    private void requireNoFailure() {
        for (String id : cluster.up()) {
            assertThat(cluster.stage.host(id).health().problemsOf(ProblemKind.QUARANTINED))
                    .as("a full disk stops no replica")
                    .isEmpty();
        }
    }

    private static long freeBytes(SmallDisk disk) {
        return disk.path().toFile().getUsableSpace();
    }
}
