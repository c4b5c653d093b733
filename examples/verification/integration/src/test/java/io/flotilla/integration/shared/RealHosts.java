package io.flotilla.integration.shared;

import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** Up to three real hosts on loopback. The caller owns their stores. */
final class RealHosts implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(30);
    static final List<String> IDS = List.of("a", "b", "c");

    private final Path root;
    private final Map<String, String> addresses = new TreeMap<>();
    private final Map<String, NodeHost> running = new ConcurrentHashMap<>();
    private final Map<String, StateMachineFactory> factories = new ConcurrentHashMap<>();

    /** Counts commands. Each also stores a row, whose key and size it names. */
    static class Rows implements RocksDbStateMachine {
        private static final byte[] COUNT = {};

        static byte[] put(int row, int bytes) {
            return ByteBuffer.allocate(2 * Integer.BYTES)
                    .putInt(row)
                    .putInt(bytes)
                    .array();
        }

        @Override
        public Result update(Command command, WriteView store) {
            ByteBuffer words = ByteBuffer.wrap(command.copyBytes());
            long count = count(store) + 1;
            byte[] key =
                    ByteBuffer.allocate(Integer.BYTES).putInt(words.getInt()).array();
            byte[] noise = new byte[words.getInt()];
            new SplittableRandom(command.index()).nextBytes(noise);
            store.put(key, noise);
            store.put(COUNT, ByteBuffer.allocate(Long.BYTES).putLong(count).array());
            return Result.of(count);
        }

        @Override
        public Object lookup(Object query, ReadView store) {
            return count(store);
        }

        private static long count(ReadView store) {
            byte[] value = store.get(COUNT);
            return value == null ? 0 : ByteBuffer.wrap(value).getLong();
        }
    }

    RealHosts(Path root) {
        this.root = root;
        addresses.putAll(addressesOf(IDS));
    }

    static Map<String, String> addressesOf(List<String> ids) {
        Map<String, String> addresses = new TreeMap<>();
        try {
            Ports.nonEphemeral(ids.size())
                    .forEach(port -> addresses.put(ids.get(addresses.size()), "127.0.0.1:" + port));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return addresses;
    }

    NodeHostConfig config(String id) {
        var transport = NettyTransport.factory(NettyTransportConfig.loopback());
        return NodeHostConfig.builder("test", id, root.resolve("log-" + id), LmdbLogDb.factory(), transport)
                .listenAddress(Objects.requireNonNull(addresses.get(id)))
                .addresses(addresses)
                .engine(EngineConfig.DEFAULT.withLogBudgetBytes(2 << 20))
                .resolver(group -> Objects.requireNonNull(factories.get(id)))
                .build();
    }

    /** Returns the replicas that have not started. */
    Map<Long, FlotillaException> start(String id, StateMachineFactory factory) {
        factories.put(id, factory);
        NodeHost host = NodeHost.open(config(id));
        running.put(id, host);
        return host.groups().startAll(group -> factory);
    }

    NodeHost host(String id) {
        return Objects.requireNonNull(running.get(id));
    }

    /** Bootstraps a group on these hosts. Its log keeps few entries for a member that is behind. */
    void bootstrap(long group, String... ids) {
        Map<Long, String> members = new TreeMap<>();
        List.of(ids).forEach(id -> members.put(members.size() + 1L, id));
        members.forEach((replica, id) -> host(id).startReplica(
                        GroupConfig.founding(group, replica, members), Objects.requireNonNull(factories.get(id))));
    }

    long write(String id, long group, int row, int bytes) {
        return host(id).sessions()
                .propose(group, Rows.put(row, bytes), TIMEOUT)
                .join()
                .value();
    }

    void awaitCompaction(String id, long group) {
        long index = host(id).propose(group, Rows.put(-1, 0), TIMEOUT).join().index();
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(5)).until(() -> {
            byte[] padded = new byte[100_000]; // fills the log budget
            new SplittableRandom(index).nextBytes(padded);
            host(id).propose(group, ByteBuffer.wrap(padded).put(Rows.put(-1, 0)).array(), TIMEOUT)
                    .join();
            return host(id).info(group).firstIndex() > index;
        });
    }

    void stop(String id) {
        Objects.requireNonNull(running.remove(id)).close();
    }

    @Override
    public void close() {
        running.values().parallelStream().forEach(NodeHost::close);
        running.clear();
    }
}
