package io.flotilla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Codec;
import io.flotilla.FlotillaException;
import io.flotilla.GroupClient;
import io.flotilla.GroupCodec;
import io.flotilla.NodeHost;
import io.flotilla.ReplicaResolver;
import io.flotilla.TypedStateMachine;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.spi.LogDbFactory;
import io.flotilla.spi.TransportFactory;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/**
 * The application that wrote {@code library-hosts-a30804b1}: hosts a to d, whose groups each add up numbers. The hosts
 * listen on the loopback ports that their memberships and placement configuration record.
 */
final class ReleasedFleet implements AutoCloseable {
    static final List<String> HOSTS = List.of("a", "b", "c", "d");

    /** In memory, with sessions, a lease and snapshots. */
    static final long TYPED = 1;
    /** On disk, with sessions and snapshots. */
    static final long ON_DISK = 2;
    /** Full replicas on a and b, and a witness on c. */
    static final long WITNESSED = 3;

    static final long DESTROYED = 4;
    /** Destroyed while its replica on c was stopped. */
    static final long DESTROYED_WITHOUT_C = 5;
    /** On d alone, imported from a snapshot of {@link #TYPED}. */
    static final long IMPORTED = 6;
    /** The replica on c was deleted and removed, and d was added as a learner. */
    static final long RECONFIGURED = 7;
    /** The first of the groups that placement manages. The total of each is its id. */
    static final long FIRST_PLACED = 10;

    static final int PLACED_GROUPS = 4;

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int FIRST_PORT = 24400;
    private static final Codec<Long> NUMBER = Codec.of((value, out) -> out.writeLong(value), DataInput::readLong);
    private static final GroupCodec<Long, String, Long> CODEC =
            new GroupCodec<>(NUMBER, Codec.of((value, out) -> out.writeUTF(value), in -> in.readUTF()), NUMBER);

    private final Path directory;
    private final Map<String, NodeHost> hosts = new TreeMap<>();

    ReleasedFleet(Path directory) throws IOException {
        this.directory = directory;
        ReleasedArchive.unpack("library-hosts-a30804b1", directory);
    }

    /** Opens all hosts and starts their recorded replicas. */
    void start() {
        HOSTS.forEach(id -> hosts.put(id, NodeHost.open(config(id))));
        hosts.forEach((id, host) -> assertThat(host.groups().startAll(group -> factory(id, group)))
                .as("replicas that do not start on %s", id)
                .isEmpty());
    }

    NodeHost host(String id) {
        return Objects.requireNonNull(hosts.get(id), id);
    }

    GroupClient<Long, String, Long> client(String id, long group) {
        return GroupClient.of(host(id), group, CODEC);
    }

    static String address(String id) {
        return address(id, FIRST_PORT);
    }

    private static String address(String id, int firstPort) {
        return "127.0.0.1:" + (firstPort + HOSTS.indexOf(id));
    }

    /** The file of an on-disk state machine. */
    Path stateFile(String id, long group) {
        return directory.resolve(id + "-" + group + ".state");
    }

    /** The settings that the archives of four library hosts have in common. */
    static NodeHostConfig.Builder builder(Path directory, String id, int firstPort) {
        var transport = NettyTransport.factory(NettyTransportConfig.loopback());
        return builder(directory, id, firstPort, LmdbLogDb.factory(), transport);
    }

    static NodeHostConfig.Builder builder(
            Path directory, String id, int firstPort, LogDbFactory logStore, TransportFactory transport) {
        Map<String, String> addresses = new TreeMap<>();
        HOSTS.forEach(other -> addresses.put(other, address(other, firstPort)));
        return NodeHostConfig.builder("released", id, directory.resolve(id), logStore, transport)
                .listenAddress(address(id, firstPort))
                .addresses(addresses)
                .engine(EngineConfig.DEFAULT)
                .placement(true);
    }

    /** Proposes the session command in {@code file}, which may have been applied before the host restarted. */
    static void proposeStored(NodeHost host, Path file) throws IOException {
        try {
            host.propose(SessionCommand.fromBytes(Files.readAllBytes(file)), TIMEOUT)
                    .join();
        } catch (CompletionException e) { // results are cached only in memory
            assertThat(e).hasCauseInstanceOf(FlotillaException.ResultUnavailable.class);
        }
    }

    /** Retries {@code assertion} until it passes, also after a failed request. */
    static void await(ThrowingRunnable assertion) {
        Awaitility.await()
                .atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .ignoreException(CompletionException.class)
                .untilAsserted(assertion);
    }

    NodeHostConfig config(String id) {
        return builder(directory, id, FIRST_PORT)
                .resolver(new ReplicaResolver() {
                    @Override
                    public StateMachineFactory factory(long groupId) {
                        return ReleasedFleet.this.factory(id, groupId);
                    }

                    @Override
                    public void deleteState(long groupId, long replicaId) throws IOException {
                        Files.deleteIfExists(stateFile(id, groupId));
                    }
                })
                .build();
    }

    StateMachineFactory factory(String id, long group) {
        return group == ON_DISK || group == DESTROYED || group == DESTROYED_WITHOUT_C
                ? StateMachineFactory.onDisk((groupId, replicaId) -> new DiskTotal(stateFile(id, groupId)))
                : StateMachineFactory.inMemory((groupId, replicaId) -> new Total());
    }

    /** Closes the hosts; {@link #start} opens them again. */
    @Override
    public void close() {
        hosts.values().parallelStream().forEach(NodeHost::close);
        hosts.clear();
    }

    private static byte[] bytes(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }

    private static final class Total extends TypedStateMachine<Long, String, Long> {
        private long total;

        Total() {
            super(CODEC);
        }

        @Override
        protected Long apply(Long amount, long index) {
            total += amount;
            return total;
        }

        @Override
        protected Long query(String query) {
            return total;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            out.write(bytes(total));
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            total = new DataInputStream(in).readLong();
        }
    }

    /** Its file and its snapshots hold the applied index and the total. Not safe against a power failure. */
    private static final class DiskTotal implements OnDiskStateMachine<byte[]> {
        private static final int STATE_BYTES = 2 * Long.BYTES;

        private final Path file;
        private volatile byte[] state = new byte[STATE_BYTES];

        DiskTotal(Path file) {
            this.file = file;
        }

        @Override
        public long open(StopSignal stop) throws IOException {
            if (Files.exists(file)) {
                state = Files.readAllBytes(file);
            }
            return ByteBuffer.wrap(state).getLong();
        }

        @Override
        public void update(CommandBatch batch) throws Exception {
            while (batch.next()) {
                long total = total() + NUMBER.decode(batch.command().copyBytes());
                state = ByteBuffer.allocate(STATE_BYTES)
                        .putLong(batch.command().index())
                        .putLong(total)
                        .array();
                batch.result(Result.of(bytes(total)));
            }
        }

        /** The total answers every query, including that of a consistency check. */
        @Override
        public Object lookup(Object query) {
            return bytes(total());
        }

        @Override
        public void sync() throws IOException {
            Files.write(file, state);
        }

        @Override
        public byte[] prepareSnapshot() {
            return state;
        }

        @Override
        public void saveSnapshot(byte[] view, OutputStream out, StopSignal stop) throws IOException {
            out.write(view);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, StopSignal stop) throws IOException {
            state = in.readNBytes(STATE_BYTES);
            sync();
        }

        private long total() {
            return ByteBuffer.wrap(state).getLong(Long.BYTES);
        }
    }
}
