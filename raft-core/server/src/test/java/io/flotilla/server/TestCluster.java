package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.ClusterClient;
import io.flotilla.GroupInfo;
import io.flotilla.ReplicaRole;
import io.flotilla.StateHash;
import io.flotilla.model.ReplicaKey;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.agrona.IoUtil;

/** Servers on loopback whose groups count commands. Public for the tests of the tool. */
public final class TestCluster implements AutoCloseable {
    public static final Duration TIMEOUT = Duration.ofSeconds(60);
    public static final int GROUPS = 4;

    /** Below the ephemeral range, so that no outgoing connection takes a port before its server. */
    private static final AtomicInteger NEXT_PORT =
            new AtomicInteger(12_000 + (int) (ProcessHandle.current().pid() % 100) * 100);

    /** The servers whose state machines throw, and those that count twice. */
    public final Set<String> throwing = ConcurrentHashMap.newKeySet();

    public final Set<String> miscounting = ConcurrentHashMap.newKeySet();
    /** The replicas whose state machines cannot be created. */
    public final Set<ReplicaKey> unopenable = ConcurrentHashMap.newKeySet();
    /** Called with "save" or "lookup" before a state machine does that. It may block. */
    public volatile Consumer<String> beforeCall = call -> {};

    /** Runs before a state machine is created. It may block or throw. */
    public volatile Runnable beforeOpen = () -> {};

    public Consumer<ClusterServer.Builder> adjust = builder -> {};

    public ServerSettings.BootstrapMode bootstrap = ServerSettings.BootstrapMode.AUTO;

    public int replicas = 3;

    public Duration checkInterval = Duration.ofDays(1);

    private final Path root;
    private final String deployment;
    private final List<String> members;
    private final Map<String, String> addresses = new TreeMap<>();
    private final Map<String, ClusterServer> running = new TreeMap<>();
    private final List<ClusterClient> clients = new ArrayList<>();

    public TestCluster(Path root, String deployment, String... initialMembers) {
        this.root = root;
        this.deployment = deployment;
        this.members = List.of(initialMembers);
    }

    /** Starts these servers, and waits until they are ready. */
    public TestCluster startReady(String... ids) {
        List<ClusterServer> started = List.of(ids).stream().map(this::start).toList();
        started.forEach(server -> server.ready(TIMEOUT).join());
        return this;
    }

    public ClusterServer start(String id) {
        return start(settings(id).build());
    }

    public ClusterServer start(ServerSettings settings) {
        ClusterServer.Builder builder =
                ClusterServer.builder(settings, factory(settings.id())).groups(GROUPS);
        adjust.accept(builder);
        ClusterServer server = builder.start();
        running.put(settings.id(), server);
        return server;
    }

    public StateMachineFactory factory(String id) {
        return StateMachineFactory.inMemory((group, replica) -> {
            beforeOpen.run();
            if (unopenable.contains(new ReplicaKey(group, replica))) {
                throw new IllegalStateException("a damaged file");
            }
            return new Counter(id);
        });
    }

    /** Makes a running server's replica fail at each later start, and returns it. */
    public ReplicaKey damage(String id, long group) {
        ReplicaKey key = new ReplicaKey(group, server(id).host().info(group).replicaId());
        unopenable.add(key);
        return key;
    }

    /** Copies the directory of a stopped server, as a snapshot of its volume does. */
    public void copyDirectory(String id, Path to) {
        try (Stream<Path> files = Files.walk(directory(id))) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(directory(id).relativize(file)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a cluster with its own addresses, on copies of the directories of these stopped servers. */
    public TestCluster copy(Path to, List<String> ids) {
        TestCluster copy = new TestCluster(to, deployment, members.toArray(String[]::new));
        copy.bootstrap = bootstrap;
        IoUtil.ensureDirectoryExists(to.toFile(), "the copies");
        ids.forEach(id -> copyDirectory(id, copy.directory(id)));
        return copy;
    }

    /** Starts a copied server with the addresses of the original's initial members in its settings. */
    public ClusterServer startWithRouteTo(TestCluster original, String id) {
        Map<String, String> initial = new TreeMap<>();
        members.forEach(member -> initial.put(member, member.equals(id) ? address(id) : original.address(member)));
        return start(settings(id).initialMembers(initial).build());
    }

    /** Waits until a running server has this warning. */
    public void awaitWarning(String id, String text) {
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(server(id).warnings().toString()).contains(text));
    }

    /** The ids of the servers that run. */
    public List<String> running() {
        return List.copyOf(running.keySet());
    }

    /** Waits until the running servers have all that each group has committed so far, as voters. */
    public void awaitReplicated() {
        Map<Long, Long> committed = new TreeMap<>();
        allReplicas().forEach(replica -> committed.merge(replica.groupId(), replica.commitIndex(), Math::max));
        await().atMost(TIMEOUT)
                .untilAsserted(() -> committed.forEach((group, index) -> assertThat(allReplicas())
                        .filteredOn(replica -> replica.groupId() == group)
                        .hasSizeGreaterThanOrEqualTo(replicas)
                        .allMatch(replica -> replica.appliedIndex() >= index
                                && replica.membership().voters().containsKey(replica.replicaId()))));
    }

    private List<GroupInfo> allReplicas() {
        return running.values().stream()
                .flatMap(server -> server.host().info().groups().stream())
                .filter(replica -> replica.replicaRole() != ReplicaRole.REMOVED)
                .toList();
    }

    /** Inspects these stopped servers, and stores their plan on each, as the tool does. */
    public RecoveryPlan recover(List<String> survivors, String... keep) {
        List<Inspection> files = inspect(survivors);
        RecoveryOptions options = new RecoveryOptions(List.of(keep), "", true);
        List<RecoveryPlan> plans = survivors.stream()
                .map(id -> StoppedServer.recover(settings(id).build(), files, options))
                .toList();
        assertThat(plans).containsOnly(plans.get(0));
        return plans.get(0);
    }

    public ServerSettings.Builder settings(String id) {
        Map<String, String> initial = new TreeMap<>();
        members.forEach(member -> initial.put(member, address(member)));
        return ServerSettings.builder(directory(id))
                .deployment(deployment)
                .id(id)
                .listenAddress(address(id))
                .bootstrap(bootstrap)
                .replicas(replicas)
                .checkInterval(checkInterval)
                .initialMembers(initial);
    }

    public Path directory(String id) {
        return root.resolve(deployment + "-" + id);
    }

    public String address(String id) {
        return addresses.computeIfAbsent(id, unused -> "127.0.0.1:" + freePort());
    }

    public ClusterServer server(String id) {
        return Objects.requireNonNull(running.get(id), id);
    }

    public void stop(String... ids) {
        for (String id : ids) {
            Objects.requireNonNull(running.remove(id), id).close();
        }
    }

    public void wipe(String id) {
        if (running.containsKey(id)) {
            stop(id);
        }
        IoUtil.delete(directory(id).toFile(), false);
    }

    /** The shared client, whose seeds are the servers that were named before its first use. */
    public ClusterClient client() {
        if (clients.isEmpty()) {
            clients.add(connect(List.copyOf(addresses.keySet())));
        }
        return clients.get(0);
    }

    /** A new client with these servers as its seeds. The caller closes it. */
    public ClusterClient connect(List<String> seeds) {
        return ClusterClient.connect(
                deployment,
                seeds.stream().map(this::address).toList(),
                NettyTransport.factory(NettyTransportConfig.loopback()));
    }

    public List<Inspection> inspect(List<String> ids) {
        return ids.stream()
                .map(id -> StoppedServer.inspect(settings(id).build()))
                .toList();
    }

    /** Stops these servers at the same time, so that none waits to hand over its leaderships. */
    public void stopAtOnce(List<String> ids) {
        ids.stream()
                .map(id -> Objects.requireNonNull(running.remove(id), id))
                .map(server -> CompletableFuture.runAsync(server::close, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    public ClusterAdmin admin() {
        return ClusterAdmin.of(client());
    }

    public long write(long group) {
        return client().sessions().propose(group, new byte[1], TIMEOUT).join().value();
    }

    public long count(long group) {
        return ByteBuffer.wrap(Objects.requireNonNull(
                        client().query(group, new byte[0], TIMEOUT).join()))
                .getLong();
    }

    /** Waits for a status with this property, and returns it. */
    public ClusterStatus awaitStatus(Predicate<ClusterStatus> condition) {
        return await().atMost(TIMEOUT).until(() -> admin().status(TIMEOUT), condition);
    }

    /** Waits until the cluster is healthy, and nothing moves. */
    public ClusterStatus awaitSettled() {
        return awaitStatus(status -> status.isHealthy() && status.moving() + status.plannedMoves() == 0);
    }

    @Override
    public void close() {
        clients.forEach(ClusterClient::close);
        running.values().parallelStream().forEach(ClusterServer::close);
    }

    private static int freePort() {
        while (true) {
            int port = NEXT_PORT.getAndIncrement();
            try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return probe.getLocalPort();
            } catch (IOException e) {
                // taken; the next one is tried
            }
        }
    }

    private final class Counter implements StateMachine {
        /** Makes an export longer than one chunk. */
        private static final int PADDING_BYTES = 1_200_000;

        private final String server;
        private long count;

        Counter(String server) {
            this.server = server;
        }

        @Override
        public Result update(Command command) {
            if (throwing.contains(server)) {
                throw new IllegalStateException("a bug");
            }
            count += miscounting.contains(server) ? 2 : 1;
            return Result.of(count);
        }

        @Override
        public Object lookup(Object query) {
            beforeCall.accept("lookup");
            if (!(query instanceof byte[]) && !query.equals(StateHash.QUERY)) {
                throw new IllegalArgumentException("unknown query");
            }
            return ByteBuffer.allocate(Long.BYTES).putLong(count).array();
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            beforeCall.accept("save");
            new DataOutputStream(out).writeLong(count);
            out.write(new byte[PADDING_BYTES]);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            count = new DataInputStream(in).readLong();
            in.skipNBytes(PADDING_BYTES);
        }
    }
}
