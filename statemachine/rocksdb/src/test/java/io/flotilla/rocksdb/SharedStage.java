package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Rig;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;

/** Four simulated hosts, each with {@link Notes} in a shared store on real files. */
final class SharedStage extends Rig {
    static final Duration TIMEOUT = Duration.ofMinutes(2);
    static final List<String> HOSTS = List.of("h1", "h2", "h3", "h4");
    static final List<String> PLACED = HOSTS.subList(0, 3);
    static final int LARGE_ROWS = 5;

    /** The hosts that use another factory than that of their shared store. */
    final Map<String, StateMachineFactory> others = new TreeMap<>();

    private final Path root;
    private final Map<String, CuttableStore> stores = new TreeMap<>();

    SharedStage(Path root, long seed) {
        this(root, seed, false);
    }

    /** @param placed whether placement runs; see {@link #place} */
    SharedStage(Path root, long seed, boolean placed) {
        this(root, seed, placed, EngineConfig.DEFAULT);
    }

    SharedStage(Path root, long seed, boolean placed, EngineConfig engine) {
        super(new Stage(HOSTS.size(), seed, engine), 2 * TIMEOUT.toMillis());
        this.root = root;
        stage.configure((id, config) -> config.resolver(group -> factory(id)).placement(placed));
        HOSTS.forEach(stage::start);
    }

    SharedRocksDb store(String id) {
        return stores.computeIfAbsent(id, unused -> new CuttableStore(root.resolve(id))).store;
    }

    StateMachineFactory factory(String id) {
        StateMachineFactory other = others.get(id);
        return other != null ? other : store(id).factory((group, replica) -> new Notes());
    }

    /** Founds a group on the first hosts. */
    void found(long group, int hosts) {
        Map<Long, String> members = membersOn(HOSTS.subList(0, hosts));
        members.forEach(
                (replica, id) -> host(id).startReplica(GroupConfig.founding(group, replica, members), factory(id)));
    }

    /** Puts groups with {@link #largeRow}s and compacted logs on h1 to h3, with {@code replaceAfter} at 10 s. */
    void place(int groups) {
        PLACED.forEach(id -> host(id).placement().bootstrap(PLACED));
        PlacementConfig config = registryOn(PLACED, PLACED.size());
        await(host("h1")
                .placement()
                .update(config.withBalancing(config.balancing().withReplaceAfter(Duration.ofSeconds(10))), TIMEOUT));
        for (long group = 1; group <= groups; group++) {
            await(host("h1").groups().create(group, TIMEOUT));
            for (int row = 0; row < LARGE_ROWS; row++) {
                write("h1", group, "a" + row + "=" + largeRow(group, row));
            }
        }
        LongStream.rangeClosed(1, groups).forEach(group -> PLACED.forEach(id -> awaitCompaction(id, group)));
    }

    /** A value that fills a block of a table, and does not compress. */
    static String largeRow(long group, int row) {
        return Base64.getEncoder().withoutPadding().encodeToString(Replica.noise(group * LARGE_ROWS + row, 5_000));
    }

    /** Restarts a host with a flipped bit in a block that only this group reads. */
    void restartWithFlip(String id, long group) throws IOException {
        SharedDatabase database = store(id).database();
        database.flush();
        kill(id);
        assertThat(FileKind.flipInTables(database.directory, Notes.bytes(largeRow(group, LARGE_ROWS / 2))))
                .isTrue();
        start(id);
    }

    List<String> problems(String id) {
        return host(id).health().problems();
    }

    void write(String id, long group, String command) {
        await(host(id).sessions().propose(group, Notes.bytes(command), TIMEOUT));
    }

    /** Waits until the log of that replica has none of the commands so far. */
    void awaitCompaction(String id, long group) {
        long index = await(host(id).propose(group, Notes.bytes("absent"), TIMEOUT, Routing.FORWARD))
                .index();
        until(() -> host(id).info(group).firstIndex() > index);
    }

    Object read(String id, long group) {
        return Objects.requireNonNull(await(host(id).read(group, "all", TIMEOUT)));
    }

    void kill(String id) {
        stage.crash(id);
        CuttableStore store = stores.remove(id);
        if (store != null) {
            store.close();
        }
    }

    void cutPower(String id, SplittableRandom random) throws IOException {
        store(id);
        CuttableStore store = Objects.requireNonNull(stores.remove(id));
        store.observe();
        stage.crash(id);
        store.cutPower(random);
    }

    /** Returns the replicas that have not started. */
    Map<Long, FlotillaException> start(String id) {
        return stage.start(id).groups().startAll(group -> factory(id));
    }

    boolean runUntil(BooleanSupplier condition, long ms) {
        return stage.runUntil(
                () -> {
                    stores.values().forEach(CuttableStore::observe);
                    return condition.getAsBoolean();
                },
                ms);
    }

    @Override
    public void until(BooleanSupplier condition, long limitMs) {
        require(runUntil(condition, limitMs), () -> "timed out" + describeHosts());
    }

    /** The rows of all copies in that host's store, once it has deleted the dead ones. */
    int storedRows(String id) {
        store(id).database().dead.sweep();
        return store(id).database().list(new byte[] {KeySpace.FIRST_BYTE}).size();
    }

    @Override
    public void close() {
        List.copyOf(stage.hosts().keySet()).forEach(stage::crash);
        stores.values().forEach(CuttableStore::close);
    }
}
