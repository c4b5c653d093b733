package io.flotilla.example.benchmark;

import io.flotilla.ClientAccess;
import io.flotilla.LeaderInfo;
import io.flotilla.NodeHost;
import io.flotilla.ProposalResult;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.example.infrastructure.Infrastructure;
import io.flotilla.example.infrastructure.Link;
import io.flotilla.model.Compression;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.statemachine.StateMachineFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Three or more hosts in this process, each with its own directory, log store and sockets. */
final class Cluster implements Target, AutoCloseable {
    static final String DEPLOYMENT = "benchmark";
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration LEASE = Duration.ofMillis(500);

    private final List<NodeHost> hosts = new CopyOnWriteArrayList<>();
    /** State machines by group and replica. */
    private final Map<Long, CountingMachine> machines = new ConcurrentHashMap<>();

    private final @Nullable ScrapedMetrics metrics;

    private boolean leaseReads;
    private boolean placement;
    private boolean clients;
    private int maxMessageBytes = Limits.MAX_PAYLOAD_BYTES;
    private Infrastructure infrastructure = new Infrastructure();
    private final List<RocksDbStores> stores = new ArrayList<>();
    private final List<Link> links = new ArrayList<>();

    private Cluster(@Nullable ScrapedMetrics metrics) {
        this.metrics = metrics;
    }

    /** Opens the hosts and starts their replicas, each host in its own thread. Blocks. */
    static Cluster start(Options options, EngineConfig engine, Wiring wiring) {
        Path directory = options.directory;
        Cluster cluster = new Cluster(options.metrics ? new ScrapedMetrics() : null);
        cluster.clients = options.caller == Options.Caller.CLIENT;
        cluster.infrastructure = options.infrastructure;
        cluster.maxMessageBytes = Math.max(Limits.MAX_PAYLOAD_BYTES, options.payloadBytes);
        try {
            cluster.openHosts(
                    directory, options.caller == Options.Caller.HOST ? REPLICAS + 1 : REPLICAS, engine, wiring);
            cluster.startGroupsByHost(0, options.groups, UnaryOperator.identity(), cluster.factories(options));
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    /** Opens {@code count} hosts that know one another and have no groups yet. */
    static Cluster open(Path directory, int count, EngineConfig engine, Wiring wiring) {
        return open(directory, count, engine, wiring, false);
    }

    /** With {@code placement}, the hosts also have a resolver for in-memory state machines. */
    static Cluster open(Path directory, int count, EngineConfig engine, Wiring wiring, boolean placement) {
        Cluster cluster = new Cluster(null);
        cluster.placement = placement;
        try {
            cluster.openHosts(directory, count, engine, wiring);
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    /**
     * Starts the replicas of the groups {@code [first, first + count)} on the first three hosts, each host in a thread
     * of its own. Blocks.
     *
     * @param settings adjusts the default configuration of each group
     */
    void startGroups(int first, int count, UnaryOperator<GroupConfig> settings, StateMachineFactory factory) {
        startGroupsByHost(first, count, settings, host -> factory);
    }

    private void startGroupsByHost(
            int first, int count, UnaryOperator<GroupConfig> settings, IntFunction<StateMachineFactory> factories) {
        Map<Long, String> initialMembers = new TreeMap<>();
        for (int i = 0; i < REPLICAS; i++) {
            initialMembers.put(i + 1L, hostId(i));
        }
        List<CompletableFuture<Void>> started = new ArrayList<>();
        for (int i = 0; i < REPLICAS; i++) {
            NodeHost host = hosts.get(i);
            long replicaId = i + 1L;
            StateMachineFactory factory = factories.apply(i);
            started.add(CompletableFuture.runAsync(
                    () -> {
                        for (int g = first; g < first + count; g++) {
                            host.startReplica(
                                    settings.apply(GroupConfig.founding(groupId(g), replicaId, initialMembers)),
                                    factory);
                        }
                    },
                    task -> new Thread(task, "start-" + replicaId).start()));
        }
        started.forEach(CompletableFuture::join);
    }

    /** Sets leases or compression, if requested. Call once leaders are spread. Blocks. */
    void enableFeatures(Options options) {
        for (int group = 0; group < options.groups; group++) {
            NodeHost host = hosts.get(Math.max(0, leader(group)));
            if (options.compression != Compression.NONE) {
                host.groups()
                        .setCompression(groupId(group), options.compression, TIMEOUT)
                        .join();
            }
            if (options.lease) {
                host.groups().setLease(groupId(group), LEASE, TIMEOUT).join();
            }
        }
        leaseReads = options.lease;
    }

    /** The number of requests that the metrics have counted, including the warm-up; 0 if metrics are off. */
    long meteredRequests() {
        return metrics == null ? 0 : metrics.requests();
    }

    private IntFunction<StateMachineFactory> factories(Options options) {
        return switch (options.machine) {
            case "disk" -> host -> onDisk(options.directory);
            case "rocksdb" -> host -> inRocksDb(options.directory.resolve("state-" + host), options.groups);
            default -> host -> inMemory();
        };
    }

    private StateMachineFactory inRocksDb(Path directory, int groups) {
        RocksDbStores opened = RowMachine.stores(directory, groups);
        stores.add(opened);
        return opened.factory((groupId, replicaId) -> new RowMachine(machine(groupId, replicaId)));
    }

    /** Returns a factory of in-memory counting state machines. */
    StateMachineFactory inMemory() {
        return StateMachineFactory.concurrent(this::machine);
    }

    /** Returns a host by its zero-based index. */
    NodeHost host(int number) {
        return hosts.get(number);
    }

    @Override
    public int leader(int group) {
        LeaderInfo leader = hosts.get(0).leader(groupId(group));
        return leader.isKnown() ? (int) leader.replicaId() - 1 : -1;
    }

    @Override
    public CompletableFuture<ProposalResult> propose(int group, int replica, byte[] payload) {
        return hosts.get(replica).propose(groupId(group), payload, TIMEOUT);
    }

    @Override
    public CompletableFuture<@Nullable Object> read(int group, int replica) {
        return leaseReads
                ? hosts.get(replica).reads().withLease(groupId(group), this, TIMEOUT)
                : hosts.get(replica).read(groupId(group), this, TIMEOUT);
    }

    @Override
    public CompletableFuture<Void> moveLeader(int group, int toReplica) {
        return hosts.get(0).transferLeadership(groupId(group), toReplica + 1L, TIMEOUT);
    }

    @Override
    public long applied(int group, int replica) {
        CountingMachine machine = machines.get(machineKey(groupId(group), replica + 1L));
        return machine == null ? -1 : machine.count();
    }

    /** Returns the number of fsyncs of all log stores since they were opened. */
    long fsyncs() {
        return hosts.stream().mapToLong(host -> host.info().store().syncs()).sum();
    }

    /** Returns the number of ReadIndex quorum confirmations of all hosts. */
    long quorumRounds() {
        return hosts.stream()
                .mapToLong(host -> host.info().counters().getOrDefault("read_rounds", 0L))
                .sum();
    }

    @Override
    public Map<String, Long> counters() {
        Map<String, Long> sums = new TreeMap<>();
        hosts.forEach(host -> host.info().counters().forEach((name, count) -> sums.merge(name, count, Long::sum)));
        return sums;
    }

    /** Opens a closed host again, and starts its in-memory replicas. Blocks. */
    void reopen(int number, Path directory, EngineConfig engine, Wiring wiring) {
        NodeHost host = NodeHost.open(config(number, directory, engine, wiring).build());
        hosts.set(number, host);
        exchangeAddresses();
        StateMachineFactory factory = inMemory();
        if (!host.groups().startAll(group -> factory).isEmpty()) {
            throw new IllegalStateException("not every replica of " + hostId(number) + " has started");
        }
    }

    /** Size on disk of the log stores of all hosts. */
    long fileBytes() {
        return hosts.stream().mapToLong(host -> host.info().store().fileBytes()).sum();
    }

    /** Closes the hosts in reverse order. Blocks for a bounded time. */
    @Override
    public void close() {
        if (metrics != null) {
            metrics.close();
        }
        for (int i = hosts.size() - 1; i >= 0; i--) {
            hosts.get(i).close();
        }
        stores.forEach(RocksDbStores::close);
        links.forEach(Link::close);
    }

    private void openHosts(Path directory, int count, EngineConfig engine, Wiring wiring) {
        for (int i = 0; i < count; i++) {
            NodeHostConfig.Builder config = config(i, directory, engine, wiring);
            if (infrastructure.slowsLinks()) {
                config.advertisedAddress(""); // peers must not bypass their proxies
            }
            if (placement) {
                config.placement(true).resolver(group -> inMemory());
            }
            hosts.add(metrics == null ? NodeHost.open(config.build()) : metrics.open(hostId(i), config));
        }
        exchangeAddresses();
    }

    private NodeHostConfig.Builder config(int number, Path directory, EngineConfig engine, Wiring wiring) {
        String hostId = hostId(number);
        return NodeHostConfig.builder(DEPLOYMENT, hostId, directory.resolve(hostId), wiring.logDb(), wiring.transport())
                .listenAddress("127.0.0.1:0")
                .maxMessageBytes(maxMessageBytes)
                .clients(clients ? ClientAccess.writers(ClientAccess.ANY_CLIENT) : null)
                .engine(engine);
    }

    private void exchangeAddresses() {
        for (int from = 0; from < hosts.size(); from++) {
            Map<String, String> addresses = new TreeMap<>();
            for (int to = 0; to < hosts.size(); to++) {
                addresses.put(hostId(to), addressOf(from, to));
            }
            hosts.get(from).setAddresses(addresses);
        }
    }

    /** The address at which one host reaches another: that of a new proxy, if links are slow. */
    private String addressOf(int from, int to) {
        String direct = hosts.get(to).localAddress();
        if (from == to || !infrastructure.slowsLinks()) {
            return direct;
        }
        try {
            Link link = infrastructure.link(
                    hostId(from), hostId(to), 0, Integer.parseInt(direct.substring(direct.lastIndexOf(':') + 1)));
            links.add(link);
            return "127.0.0.1:" + link.port();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a factory of counting state machines that each have a file in their host's directory. */
    StateMachineFactory onDisk(Path directory) {
        return StateMachineFactory.onDisk((groupId, replicaId) -> {
            Path files = directory.resolve(hostId((int) replicaId - 1)).resolve("machines");
            Files.createDirectories(files);
            DurableCountingMachine machine = new DurableCountingMachine(files.resolve("group-" + groupId));
            machines.put(machineKey(groupId, replicaId), machine.counting());
            return machine;
        });
    }

    private CountingMachine machine(long groupId, long replicaId) {
        CountingMachine machine = new CountingMachine();
        machines.put(machineKey(groupId, replicaId), machine);
        return machine;
    }

    /** Converts a zero-based index to a group id. */
    static long groupId(int group) {
        return group + 1L;
    }

    private static long machineKey(long groupId, long replicaId) {
        return groupId * (REPLICAS + 1) + replicaId;
    }

    /** Converts a zero-based index to a host id. */
    static String hostId(int replica) {
        return "host-" + (replica + 1);
    }
}
