package io.flotilla.shards.testkit;

import io.flotilla.ClientAccess;
import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import io.flotilla.sim.Stage;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;

/** Four simulated hosts of a sharded service, and its client. */
final class SimulatedCluster {
    static final List<String> HOSTS = List.of("h1", "h2", "h3", "h4");
    static final Duration TIMEOUT = Duration.ofMinutes(5);

    private static final Instant START = Instant.parse("2020-01-01T00:00:00Z");

    private record Running(ShardService service, int version, AtomicBoolean alive) {}

    final Stage stage;
    private final SplittableRandom ids;
    final ShardScheduler scheduler = schedulerWhile(() -> true);

    private final BiFunction<Build, ShardScheduler, ShardService> services;
    private final Map<String, Build> builds = new TreeMap<>();
    private final Map<String, Running> running = new TreeMap<>();

    SimulatedCluster(long seed, Build first, BiFunction<Build, ShardScheduler, ShardService> services) {
        HOSTS.forEach(id -> builds.put(id, first));
        this.services = services;
        this.ids = new SplittableRandom(~seed);
        this.stage = new Stage(HOSTS.size(), seed, EngineConfig.DEFAULT);
        stage.configure((id, config) -> {
            Running own = Objects.requireNonNull(running.get(id));
            ShardService service = own.service;
            config.placement(true)
                    .applicationVersion(Math.max(own.version, service.applicationVersion()))
                    .resolver(service::factory)
                    .clients(service.access(ClientAccess.admins(ClientAccess.ANY_CLIENT), (request, key) -> {}));
        });
    }

    /** Starts a new cluster, and returns its client. */
    Shards bootstrap() {
        heal();
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        for (String id : HOSTS) {
            hosts.put(id, new PlacementConfig.Host("", "", false));
            stage.host(id).placement().bootstrap(HOSTS);
        }
        await(stage.host("h1").placement().update(PlacementConfig.ofRegistry(3, hosts), TIMEOUT));
        List<String> seeds = HOSTS.stream().map(id -> id + ":1").toList();
        return Shards.of(stage.startClient("h1", seeds, config -> {}).client(), scheduler);
    }

    void crash(String id) {
        Objects.requireNonNull(running.remove(id)).alive.set(false);
        stage.crash(id);
    }

    /** Restarts a host with another build. */
    void deploy(String id, Build build) {
        crash(id);
        builds.put(id, build);
        start(id);
    }

    /** Tries to make a host the leader of its groups, so that its build decides which commands reach their logs. */
    void lead(String id) {
        NodeHost host = stage.host(id);
        host.info().groups().stream()
                .filter(group -> Shards.isShard(group.groupId()))
                .forEach(group -> {
                    var unused = host.transferLeadership(group.groupId(), id, TIMEOUT);
                });
    }

    /** Simulates {@code flotilla require-version}, while no keys move. */
    void requireVersion(ShardStatus status, int version) {
        if (version > 0) {
            status.groups()
                    .forEach(group -> await(stage.host("h1").groups().requireVersion(group.id(), version, TIMEOUT)));
        }
    }

    void isolate(String id) {
        stage.partition(
                List.of(id), HOSTS.stream().filter(other -> !other.equals(id)).toList());
    }

    /** Ends all partitions, and starts the hosts that are down. */
    void heal() {
        stage.heal();
        HOSTS.stream().filter(id -> !running.containsKey(id)).forEach(this::start);
    }

    void close() {
        List.copyOf(running.keySet()).forEach(this::crash);
        stage.world().end();
    }

    <T> T await(CompletableFuture<T> future) {
        if (!stage.runUntil(future::isDone, 2 * TIMEOUT.toMillis())) {
            throw new AssertionError("a call has not ended in " + 2 * TIMEOUT.toMinutes() + " simulated minutes");
        }
        return future.join();
    }

    private void start(String id) {
        AtomicBoolean alive = new AtomicBoolean(true);
        Build build = Objects.requireNonNull(builds.get(id));
        ShardService service = services.apply(build, schedulerWhile(alive::get));
        running.put(id, new Running(service, build.version(), alive));
        NodeHost host = stage.start(id);
        service.start(host);
        var unused = host.groups().startAllAsync(service::factory);
    }

    private ShardScheduler schedulerWhile(BooleanSupplier alive) {
        return new ShardScheduler() {
            @Override
            public long nowMs() {
                return stage.nowMs();
            }

            @Override
            public long wallClockMs() {
                return START.toEpochMilli() + stage.nowMs();
            }

            @Override
            public long random() {
                return ids.nextLong();
            }

            @Override
            public void schedule(long delayMs, Runnable task) {
                stage.world().after(delayMs * 1_000_000, () -> {
                    if (alive.getAsBoolean()) {
                        task.run();
                    }
                });
            }
        };
    }
}
