package io.flotilla.shards;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.statemachine.Meters;
import io.flotilla.statemachine.StateMachineFactory;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The part of a sharded service that runs on one host: its state machines, and the tasks that move keys. {@link
 * ShardServer} adds it to a server. A bare host needs placement with the group registry; give it {@link #factory} as
 * its resolver and {@link #access} for its clients, and call {@link #start}. Thread safe, and no method blocks.
 */
public final class ShardService implements AutoCloseable {
    private static final long CREATE_RETRY_MS = 500;

    final ShardHealth health = new ShardHealth(this::host);

    /** Tests replace it before the start. */
    volatile Room.Gauge gauge;

    private final int firstGroups;
    private volatile Consumer<Meters> storeMeters = none -> {};
    private final ShardScheduler scheduler;
    private final ShardLimits limits;
    private final StateMachineFactory factory;
    private volatile @Nullable NodeHost host;
    private volatile boolean closed;
    private volatile IntSupplier requiredVersion = () -> 0;

    /**
     * @param machines makes one for each replica, on any thread
     * @param firstGroups the number of groups of a new cluster, 1 to {@value Shards#MAX_GROUPS}
     * @throws FlotillaException.InvalidRequest if that is out of range
     */
    public ShardService(RocksDbStores stores, Supplier<? extends PartitionMachine> machines, int firstGroups) {
        this(stores, machines, firstGroups, ShardScheduler.SYSTEM);
    }

    /** As the other constructor, on other time, such as the simulator's. */
    public ShardService(
            RocksDbStores stores,
            Supplier<? extends PartitionMachine> machines,
            int firstGroups,
            ShardScheduler scheduler) {
        this(stores::factory, machines, firstGroups, scheduler, ShardLimits.DEFAULT);
        storeMeters = stores::register;
        gauge = new Room.ServerGauge(scheduler, stores::compactionBytes, stores::reclaimMore);
    }

    ShardService(
            Function<StateMachineFactory.Maker<RocksDbStateMachine>, StateMachineFactory> stores,
            Supplier<? extends PartitionMachine> machines,
            int firstGroups,
            ShardScheduler scheduler,
            ShardLimits limits) {
        ShardLimits.requireWithin("the number of groups", firstGroups, Shards.MAX_GROUPS);
        Objects.requireNonNull(machines, "machines");
        this.firstGroups = firstGroups;
        this.scheduler = Objects.requireNonNull(scheduler, "scheduler");
        this.limits = limits;
        this.gauge = new Room.ServerGauge(scheduler, group -> 0, () -> {});
        this.factory = stores.apply((group, replica) -> group == Shards.MAP_GROUP
                ? new MapMachine(health.watch(group, new LeaderTask(scheduler, mapRounds())), () -> repairsOf(group))
                : new ShardMachine(
                        health.inspect(Objects.requireNonNull(machines.get(), "the supplier returned null")),
                        health.watch(group, new LeaderTask(scheduler, sourceRounds(group))),
                        new LeaderTask(scheduler, () -> new Registration(calls(limits.step()), group).round()),
                        () -> repairsOf(group)));
    }

    /** Returns the state machines of the map group and of the groups with keys; null for any other group. */
    public @Nullable StateMachineFactory factory(long groupId) {
        return groupId == Shards.MAP_GROUP || Shards.isShard(groupId) ? factory : null;
    }

    /**
     * Returns the check for clients' requests. {@code server} sees a user's command or query without its envelope, a
     * listing of keys as a {@code READ} with an empty payload, a question for routes as a {@code LOOKUP}, and a resize
     * as a {@code CALL} that needs an administrator. Then {@code keys} sees the routing key.
     */
    public ClientAccess access(ClientAccess server, KeyAccess keys) {
        return new ShardAccess(Objects.requireNonNull(server, "server"), Objects.requireNonNull(keys, "keys"));
    }

    /** Starts serving on this host, and creates the map group in the background if it does not exist. Call it once. */
    public void start(NodeHost openHost) {
        attach(openHost);
        createMap();
    }

    /**
     * Suspends the moves for a backup. Then list and export the groups, call {@link #continueBackup} at least every 30
     * s, and finish with {@link #finishBackup}. The suspension ends by itself after a minute without a call.
     *
     * @return a token, once the move in progress has ended
     */
    public CompletableFuture<Long> beginBackup(Duration timeout) {
        return backups().begin(timeout).thenApply(Suspensions.Token::bits);
    }

    /** Extends the suspensions of all backups that have begun. */
    public CompletableFuture<@Nullable Void> continueBackup(Duration timeout) {
        return backups().renewAll(timeout).thenAccept(any -> {});
    }

    /**
     * Ends this backup's suspension. Those of other backups stay.
     *
     * @return fails with {@link FlotillaException.SnapshotFailed} if keys may have moved since {@link #beginBackup}.
     *     The exports may then lack keys, so discard them
     */
    public CompletableFuture<@Nullable Void> finishBackup(long token, Duration timeout) {
        return backups().finish(Suspensions.Token.of(token), timeout).thenAccept(any -> {});
    }

    /** Stops the background work. Close the host afterwards. */
    @Override
    public void close() {
        closed = true;
    }

    void register(Meters meters) {
        health.register(meters);
        storeMeters.accept(meters);
    }

    /**
     * Creates the map, and fails until the first groups have their keys, or an operator has asked for another number.
     */
    CompletableFuture<?> requireFirstGroups(Duration timeout) {
        return host().groups()
                .create(Shards.MAP_GROUP, timeout)
                .thenCompose(any -> calls(timeout).map())
                .thenAccept(map -> {
                    if (!map.isSettled() && (map.groups.isEmpty() || map.wanted == firstGroups)) {
                        throw ShardCalls.waiting(
                                "the first shards are being created: " + map.groups.size() + " of " + firstGroups);
                    }
                });
    }

    /** Names the survivors if the registry's last repair still needs them. Does not wait for the reconciliation. */
    CompletableFuture<?> nameSurvivors(List<String> survivors, Duration timeout) {
        return registry(timeout)
                .repairs()
                .thenCombine(
                        calls(timeout).map(),
                        (repairs, map) -> repairs == map.reconciledRegistryRepairs
                                || map.survivors.equals(new Survivors(repairs, survivors)))
                .thenCompose(named -> named
                        ? CompletableFuture.completedFuture(true)
                        : Shards.of(host(), scheduler)
                                .confirmSurvivors(survivors, timeout)
                                .thenApply(status -> true))
                .exceptionallyCompose(failure -> ShardCalls.cause(failure) instanceof FlotillaException known
                                && known.outcome() == Outcome.APPLIED
                        ? CompletableFuture.completedFuture(true)
                        : CompletableFuture.failedFuture(failure));
    }

    /** Sets the source of the application version that a group must require before it gets its first keys. */
    void setRequiredVersion(IntSupplier version) {
        requiredVersion = version;
    }

    void attach(NodeHost openHost) {
        Tombstones.serve(Objects.requireNonNull(openHost, "host"));
        RouteSurvey.serve(openHost, scheduler);
        Room.serve(openHost, gauge);
        host = openHost;
    }

    void createMap() {
        if (!closed) {
            var unused = host().groups().create(Shards.MAP_GROUP, limits.step()).whenComplete((done, failure) -> {
                if (failure != null && !(ShardCalls.cause(failure) instanceof FlotillaException.Stopped)) {
                    scheduler.schedule(CREATE_RETRY_MS, this::createMap);
                }
            });
        }
    }

    Backups backups() {
        return new Backups(scheduler, this::registry);
    }

    /** A replica can start before the host is attached, so its driver is made in the first round after that. */
    private Supplier<CompletableFuture<Long>> mapRounds() {
        return new Supplier<>() {
            private @Nullable MapDriver driver;

            @Override
            public CompletableFuture<Long> get() {
                NodeHost open = host();
                driver = driver == null ? new MapDriver(open, limits, scheduler, firstGroups, requiredVersion) : driver;
                return driver.round();
            }
        };
    }

    private Supplier<CompletableFuture<Long>> sourceRounds(long group) {
        Room room = new Room(scheduler);
        Pace pace = new Pace();
        return () -> new SourceDriver(host(), calls(limits.step()), limits, group, scheduler, room, pace).round();
    }

    private ShardCalls calls(Duration timeout) {
        return new ShardCalls(host(), timeout);
    }

    private Registry registry(Duration timeout) {
        return new Registry(host(), calls(timeout));
    }

    private NodeHost host() {
        NodeHost open = host;
        if (open == null || closed) {
            throw ShardCalls.waiting("the shards do not run on this host");
        }
        return open;
    }

    /** Before the start it matches no stored count, so the replica serves nothing. */
    private int repairsOf(long group) {
        NodeHost open = host;
        return open == null ? -1 : open.leader(group).repairCount();
    }
}
