package io.flotilla.shards;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClientAccess;
import io.flotilla.ClusterClient;
import io.flotilla.NodeHost;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.Rig;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.TinyFilters;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardLimits;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.host.ClusterFacts;
import io.flotilla.shards.machine.MemoryReplica;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Four simulated hosts with a sharded {@link Lists}, in small pages. */
final class ShardStage extends Rig {
    static final List<String> HOSTS = List.of("h1", "h2", "h3", "h4");
    static final Duration TIMEOUT = Duration.ofMinutes(2);
    static final Duration SINK_TIMEOUT = Duration.ofSeconds(2);
    static final ShardLimits LIMITS = new ShardLimits(600, 100_000, Duration.ofSeconds(3), 30_000, 3_000);

    /** On RocksDB, this host has no row cache and no filters, so that its state hashes check the others. */
    private static final String UNCACHED = "h4";

    final ShardScheduler scheduler = schedulerWhile(() -> true);

    ObservedMachine.Around around = (group, command, store, update) -> update.call();
    ObservedMachine.AfterLookup afterLookup = (group, query, store, right) -> right;
    BiConsumer<byte[], ReadView> onHotKey = (key, view) -> {};
    BiFunction<String, ShardScheduler, ShardService> services;
    ClientAccess clients = ClientAccess.writers("web").admins("ops");
    KeyAccess keys = (request, key) -> {};
    int applicationVersion;
    boolean allowsRollback;
    Supplier<PartitionMachine> machines = Lists::new;
    /** By host, for builds that differ. */
    Function<String, PartitionMachine> machinesOf = id -> machines.get();

    ObservedMachine.AroundPreparing aroundPreparing = (group, batch, store, prepare) -> prepare.run(batch, store);

    @Nullable
    EventSink sink;

    ShardLimits limits = LIMITS;
    UnaryOperator<ShardService.Builder> adjust = builder -> builder;
    /** The hosts whose state disk is low. */
    final Set<String> lowDisks = new TreeSet<>();
    /** The hosts that have no descriptors to spare. */
    final Set<String> fewDescriptors = new TreeSet<>();

    /** Ends {@link #awaitSettled} early. A planted mistake can stop a move for good, which takes long to simulate. */
    BooleanSupplier abandoned = () -> false;

    /** The groups stay in this format until a test raises the number; see {@link OldFormat}. */
    int stateFormat = ShardState.NEWEST_FORMAT;

    /** Whether the replica that has last begun a delivery had format 4. */
    boolean receiverHasFormat4;

    /** By how much each host's wall clock is ahead of the simulated time. */
    ToLongFunction<String> skewMs = id -> 0;

    /** A planted mistake; see {@link TinyFilters}. */
    boolean filtersLoseKeys;

    /** Draws the epochs. */
    SplittableRandom ids;

    private final OldFormat oldFormat = new OldFormat();
    private final Map<String, ShardService> running = new TreeMap<>();
    private final Map<String, RocksDbStores> databases = new TreeMap<>();

    ShardStage(long seed, int firstGroups) {
        this(seed, firstGroups, false);
    }

    /** @param mayHang whether {@link #around} may call {@link Stage#block}, which slows the simulation down */
    ShardStage(long seed, int firstGroups, boolean mayHang) {
        this(seed, firstGroups, shape -> shape.with(Setting.UPDATE_US, mayHang ? 1 : 0));
    }

    ShardStage(long seed, int firstGroups, UnaryOperator<Shape> adjust) {
        super(
                new Stage(adjust.apply(fastShape(HOSTS.size())), seed, EngineConfig.DEFAULT, InternalLimits.PRODUCTION),
                2 * TIMEOUT.toMillis());
        ids = new SplittableRandom(~seed);
        services = (id, time) -> {
            ShardService.Builder builder = new ShardService.Builder(
                            maker -> factory(id, (group, replica) -> observe(group, maker.make(group, replica))),
                            null,
                            () -> machinesOf.apply(id))
                    .groups(firstGroups)
                    .sinkTimeout(SINK_TIMEOUT)
                    .scheduler(time);
            builder.limits = limits;
            return this.adjust
                    .apply(sink == null ? builder : builder.sink(sink))
                    .build();
        };
        stage.configure((id, config) -> config.placement(true)
                .allowRollback(allowsRollback)
                .applicationVersion(Math.max(applicationVersion, service(id).applicationVersion()))
                .resolver(service(id)::factory)
                .clients(service(id).access(clients, keys)));
    }

    /** Keeps the state in RocksDB instead of memory. Call it before the start, and {@link #close} at the end. */
    void useRocksDb(Path directory) {
        useRocksDb(directory::resolve);
    }

    void useRocksDb(Function<String, Path> roots) {
        HOSTS.forEach(id -> databases.put(
                id,
                TinyFilters.stores(
                        roots.apply(id), id.equals(UNCACHED) ? 0 : 16 << 10, filtersLoseKeys && id.equals("h1"))));
    }

    RocksDbStores databases(String id) {
        return Objects.requireNonNull(databases.get(id));
    }

    @Override
    public void close() {
        up().forEach(this::crash);
        super.close();
        databases.values().forEach(RocksDbStores::close);
    }

    /** Starts a new cluster, and waits for its first groups. */
    ShardStage bootstrap() {
        HOSTS.forEach(this::start);
        HOSTS.forEach(id -> stage.host(id).placement().bootstrap(HOSTS));
        await(stage.host("h1").placement().update(registryOn(HOSTS, 3), TIMEOUT));
        awaitSettled();
        return this;
    }

    void start(String id) {
        ShardService[] own = new ShardService[1];
        own[0] = services.apply(id, schedulerOf(id, () -> Objects.equals(running.get(id), own[0])));
        own[0].gauge = (host, need) -> need.bytes() > 0 && lowDisks.contains(id)
                ? "no space"
                : need.descriptors() > 0 && fewDescriptors.contains(id) ? "no descriptors" : "";
        running.put(id, own[0]);
        NodeHost host = stage.start(id);
        own[0].attach(host, ClusterFacts.BARE_HOST);
        own[0].createMap();
        var unused = host.groups().startAllAsync(own[0]::factory);
    }

    void crash(String id) {
        running.remove(id);
        stage.crash(id);
    }

    /** Lets the calling update take this long. The stage must be one that may hang. */
    void work(long ms) {
        long startMs = stage.nowMs();
        up().stream()
                .takeWhile(any -> stage.nowMs() == startMs)
                .forEach(id -> stage.block(id, ms)); // only its own host blocks
    }

    List<String> up() {
        return List.copyOf(running.keySet());
    }

    ShardService service(String id) {
        return Objects.requireNonNull(running.get(id));
    }

    /** A router on a host. Its calls never end if that host crashes. */
    Shards on(String id) {
        ShardService own = service(id);
        return Shards.of(stage.host(id), schedulerWhile(() -> own.equals(running.get(id))));
    }

    ClusterClient client(String name) {
        return stage.startClient("h1", HOSTS.stream().map(id -> id + ":1").toList(), config -> config.name(name))
                .client();
    }

    /** Names the survivors in the background, as early as the first of them can. */
    void confirmSurvivorsSoon(List<String> survivors) {
        String id = survivors.get(0);
        Runnable retry = () -> scheduler.schedule(10, () -> confirmSurvivorsSoon(survivors));
        if (!running.containsKey(id)) {
            retry.run();
            return;
        }
        ShardService own = service(id);
        var unused = on(id).confirmSurvivors(survivors, Duration.ofSeconds(20)).whenComplete((done, failure) -> {
            if (failure != null && own.equals(running.get(id))) {
                retry.run();
            }
        });
    }

    ShardStatus awaitSettled() {
        ShardStatus status = await(on(up().get(0)).status(TIMEOUT));
        for (long endMs = stage.nowMs() + 5 * TIMEOUT.toMillis(); !status.settled() || hasSilentGroup(status); ) {
            assertThat(stage.nowMs()).as("not settled: %s", status).isLessThan(endMs);
            assertThat(abandoned.getAsBoolean()).as("abandoned: %s", status).isFalse();
            stage.runFor(300);
            status = await(on(up().get(0)).status(TIMEOUT));
        }
        return status;
    }

    String read(Shards shards, String key) {
        return new String(Objects.requireNonNull(await(shards.read(Lists.bytes(key), new byte[0], TIMEOUT))), UTF_8);
    }

    private ObservedMachine observe(long group, RocksDbStateMachine machine) {
        return new ObservedMachine(
                group,
                machine,
                (g, command, store, update) -> around.update(g, command, store, () -> {
                    if (group != Shards.MAP_GROUP
                            && Arrays.mismatch(command.copyBytes(), Opcode.DELIVER.toBytes()) == 1) {
                        receiverHasFormat4 =
                                ShardState.decode(store.get(RowKeys.state())).isFormat4();
                    }
                    Result skipped = oldFormat.skip(stateFormat, group, command, store);
                    return skipped == null ? update.call() : skipped;
                }),
                (g, query, store, right) -> afterLookup.answer(g, query, store, right),
                (g, batch, store, prepare) -> aroundPreparing.prepare(g, batch, store, prepare),
                onHotKey);
    }

    private StateMachineFactory factory(String id, StateMachineFactory.Maker<RocksDbStateMachine> maker) {
        return databases.isEmpty()
                ? MemoryReplica.factory(maker)
                : databases(id).factory(maker);
    }

    private static boolean hasSilentGroup(ShardStatus status) {
        return status.groups().stream().anyMatch(group -> group.bytes() < 0);
    }

    ShardScheduler schedulerWhile(BooleanSupplier alive) {
        return schedulerOf("", alive);
    }

    private ShardScheduler schedulerOf(String id, BooleanSupplier alive) {
        return new ShardScheduler() {
            @Override
            public long wallClockMs() {
                return stage.nowMs() + skewMs.applyAsLong(id);
            }

            @Override
            public long nowMs() {
                return stage.nowMs();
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

    /** The problems of the shards on all running hosts. */
    public List<Problem> problems() {
        return up().stream()
                .flatMap(id -> service(id).health.problems().stream())
                .toList();
    }

    /** The texts of those of one kind. */
    public List<String> problems(ProblemKind kind) {
        return problems().stream()
                .filter(problem -> problem.kind() == kind)
                .map(Problem::text)
                .toList();
    }
}
