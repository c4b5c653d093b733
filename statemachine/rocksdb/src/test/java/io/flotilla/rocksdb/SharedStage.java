package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Four simulated hosts, each with {@link Notes} in a shared store on real files. */
final class SharedStage implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofMinutes(2);
    static final List<String> HOSTS = List.of("h1", "h2", "h3", "h4");

    final Stage stage;
    /** The hosts that use another factory than that of their shared store. */
    final Map<String, StateMachineFactory> others = new TreeMap<>();

    private final Path root;
    private final Map<String, CuttableStore> stores = new TreeMap<>();

    SharedStage(Path root, long seed) {
        this.root = root;
        this.stage = new Stage(HOSTS.size(), seed, EngineConfig.DEFAULT);
        stage.configure((id, config) -> config.resolver(group -> factory(id)));
        HOSTS.forEach(stage::start);
    }

    NodeHost host(String id) {
        return stage.host(id);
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
        Map<Long, String> members = new TreeMap<>();
        HOSTS.subList(0, hosts).forEach(id -> members.put(members.size() + 1L, id));
        members.forEach(
                (replica, id) -> host(id).startReplica(GroupConfig.founding(group, replica, members), factory(id)));
    }

    void write(String id, long group, String command) {
        await(host(id).sessions().propose(group, Notes.bytes(command), TIMEOUT));
    }

    /** Waits until the log of that replica has none of the commands so far. */
    void awaitCompaction(String id, long group) {
        long index =
                await(host(id).propose(group, Notes.bytes("absent"), TIMEOUT)).index();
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

    void until(BooleanSupplier condition) {
        assertThat(runUntil(condition, 2 * TIMEOUT.toMillis())).isTrue();
    }

    <T extends @Nullable Object> T await(CompletableFuture<T> future) {
        until(future::isDone);
        return future.join();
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
