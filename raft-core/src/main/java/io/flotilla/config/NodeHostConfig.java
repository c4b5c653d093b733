package io.flotilla.config;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.HostListener;
import io.flotilla.HostMetrics;
import io.flotilla.ReplicaResolver;
import io.flotilla.internal.ClusterGuard;
import io.flotilla.model.internal.AdvertisedAddress;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import io.flotilla.spi.DirectoryGuard;
import io.flotilla.spi.LogDbFactory;
import io.flotilla.spi.RandomSource;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.TransportFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The immutable configuration of a {@link io.flotilla.NodeHost}. Create it with {@link #builder}. */
public final class NodeHostConfig {
    private final Builder values;

    private NodeHostConfig(Builder values) {
        this.values = values;
    }

    /**
     * Returns a builder with the required settings.
     *
     * @param deployment the deployment name; stored at the first start and cannot change
     * @param hostId this host's id, unique in the deployment; stored at the first start and cannot change
     * @param directory the data directory for the log and snapshots; locked while the host runs
     * @param logDb opens the log store, such as {@code LmdbLogDb.factory()} from raft-logdb
     * @param transport creates the transport, such as {@code NettyTransport.factory(...)} from raft-transport
     */
    public static Builder builder(
            String deployment, String hostId, Path directory, LogDbFactory logDb, TransportFactory transport) {
        return new Builder(deployment, hostId, directory, logDb, transport);
    }

    public String deployment() {
        return values.deployment;
    }

    public String hostId() {
        return values.hostId;
    }

    public Path directory() {
        return values.directory;
    }

    /** The absolute path from {@link Builder#stateDirectory}; null if it was not set. */
    public @Nullable Path stateDirectory() {
        return values.stateDirectory;
    }

    public LogDbFactory logDb() {
        return values.logDb;
    }

    public TransportFactory transport() {
        return values.transport;
    }

    /** The listen address, as {@code host:port}. */
    public String listenAddress() {
        return values.listenAddress;
    }

    /**
     * The address advertised to peers, as {@code host:port}; empty if none. Defaults to {@link #listenAddress}, unless
     * that is a wildcard address. A listen port of 0 is replaced by the bound port.
     */
    public String advertisedAddress() {
        String given = values.advertisedAddress;
        if (given != null) {
            return given;
        }
        return AdvertisedAddress.isWildcard(values.listenAddress) ? "" : values.listenAddress;
    }

    /**
     * The initial peer addresses, host id to {@code host:port}. {@code NodeHost.setAddresses} can change them later.
     * Addresses advertised by a peer or recorded in a membership are tried first, and hosts known in those ways can be
     * omitted.
     */
    public Map<String, String> addresses() {
        return values.addresses;
    }

    public EngineConfig engine() {
        return values.engine;
    }

    /** The clock; null for the system clock. */
    public @Nullable Clock clock() {
        return values.clock;
    }

    /** The random source for elections and identities; null for a securely seeded one. */
    public @Nullable RandomSource random() {
        return values.random;
    }

    /** The runner of the engine's agents; null for one thread per agent. */
    public @Nullable AgentRunner agentRunner() {
        return values.agentRunner;
    }

    /** The data directory lock; null for a lock file in the directory. */
    public @Nullable DirectoryGuard directoryGuard() {
        return values.directoryGuard;
    }

    /** The snapshot storage; null for files in the {@code snapshots} subdirectory of {@link #directory}. */
    public @Nullable SnapshotStorage snapshotStorage() {
        return values.snapshotStorage;
    }

    /** The concurrency and bandwidth limits of snapshot transfers. */
    public SnapshotLimits snapshotLimits() {
        return values.snapshotLimits;
    }

    /**
     * Validates and returns a map of host id to {@code host:port}. Every address must be well formed and unique.
     *
     * @throws FlotillaException.InvalidRequest if the map is invalid; the message lists every problem
     */
    public static SortedMap<String, String> addressBook(Map<String, String> hostIdToAddress) {
        SortedMap<String, String> book = copyOf(hostIdToAddress);
        List<String> problems = new ArrayList<>();
        checkAddressBook(problems, book);
        throwIfProblems(problems);
        return book;
    }

    private static SortedMap<String, String> copyOf(Map<String, String> book) {
        SortedMap<String, String> copy = new TreeMap<>();
        book.forEach((host, address) ->
                copy.put(Objects.requireNonNull(host, "hostId"), Objects.requireNonNull(address, "address")));
        return Collections.unmodifiableSortedMap(copy);
    }

    private static void checkAddressBook(List<String> problems, SortedMap<String, String> book) {
        Map<String, String> owners = new TreeMap<>();
        book.forEach((host, address) -> {
            requireAddress(problems, "address of host " + host, address, 1);
            String other = owners.putIfAbsent(address, host);
            if (other != null) {
                problems.add("hosts " + other + " and " + host + " have the same address " + address);
            }
        });
    }

    static void requireAddress(List<String> problems, String what, String address, int lowestPort) {
        int colon = address.lastIndexOf(':');
        String port = address.substring(colon + 1);
        boolean good = colon > 0 && address.length() <= Limits.MAX_NAME_BYTES && port.matches("[0-9]{1,5}");
        if (!good || Integer.parseInt(port) > 65_535 || Integer.parseInt(port) < lowestPort) {
            problems.add(what + " must be host:port with a port of " + lowestPort + "..65535, not \"" + address + "\"");
        }
    }

    static void checkMessageBytes(List<String> problems, int maxMessageBytes, long maxBytesInMemory) {
        if (maxMessageBytes < Limits.MAX_PAYLOAD_BYTES || maxMessageBytes > Limits.MAX_LARGE_MESSAGE_BYTES) {
            problems.add("maxMessageBytes must be within " + Limits.MAX_PAYLOAD_BYTES + ".."
                    + Limits.MAX_LARGE_MESSAGE_BYTES + ", not " + maxMessageBytes);
        } else if (maxMessageBytes > maxBytesInMemory / 2) {
            problems.add("maxMessageBytes is " + maxMessageBytes + ", but maxBytesInMemory is " + maxBytesInMemory
                    + " and must be at least twice that; raise it or the heap, or lower maxMessageBytes");
        }
    }

    static void throwIfProblems(List<String> problems) {
        if (!problems.isEmpty()) {
            throw new FlotillaException.InvalidRequest(String.join("; ", problems));
        }
    }

    /** The listener for state changes of the host; null if none. */
    public @Nullable HostListener listener() {
        return values.listener;
    }

    /** Returns the resolver for new replicas, or null. */
    public @Nullable ReplicaResolver resolver() {
        return values.resolver;
    }

    /** Returns the settings of the leader balancer; null if it is off. */
    public @Nullable LeaderBalancing leaderBalancing() {
        return values.leaderBalancing;
    }

    /** Whether this host takes part in automatic placement. */
    public boolean placement() {
        return values.placement;
    }

    /** The highest application version that this host can apply; see {@link Builder#applicationVersion}. */
    public int applicationVersion() {
        return values.applicationVersion;
    }

    /** See {@link Builder#allowRollback}. */
    public boolean allowsRollback() {
        return values.allowsRollback;
    }

    /** The largest command, forwarded query or answer in bytes; see {@link Builder#maxMessageBytes}. */
    public int maxMessageBytes() {
        return values.maxMessageBytes;
    }

    /** The value of {@link Builder#joining}; null if it was not set. */
    public @Nullable Boolean joining() {
        return values.joining;
    }

    /** Returns the receiver of measurements, or null. */
    public @Nullable HostMetrics metrics() {
        return values.metrics;
    }

    /** The executor that completes callers' futures; null for the engine's own threads. */
    public @Nullable Executor completionExecutor() {
        return values.completionExecutor;
    }

    /** The value of {@link Builder#clients}; null if this host refuses clients. */
    public @Nullable ClientAccess clients() {
        return values.clients;
    }

    /** The value of {@link Builder#maxClients}. */
    public int maxClients() {
        return values.maxClients;
    }

    /**
     * The value of {@link Builder#clusterGuard}; null if it is not set.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
    public @Nullable ClusterGuard clusterGuard() {
        return values.clusterGuard;
    }

    /** Collects the settings; {@link #build} checks them together. */
    public static final class Builder {
        private final String deployment;
        private final String hostId;
        private final Path directory;
        private final LogDbFactory logDb;
        private final TransportFactory transport;
        private String listenAddress = "127.0.0.1:0";
        private @Nullable String advertisedAddress;
        private SortedMap<String, String> addresses = Collections.emptySortedMap();
        private EngineConfig engine = EngineConfig.forThisMachine();
        private @Nullable Path stateDirectory;
        private @Nullable Clock clock;
        private @Nullable RandomSource random;
        private @Nullable AgentRunner agentRunner;
        private @Nullable DirectoryGuard directoryGuard;
        private @Nullable SnapshotStorage snapshotStorage;
        private SnapshotLimits snapshotLimits = SnapshotLimits.DEFAULT;
        private @Nullable Executor completionExecutor;
        private @Nullable HostListener listener;
        private @Nullable ReplicaResolver resolver;
        private @Nullable LeaderBalancing leaderBalancing;
        private @Nullable HostMetrics metrics;
        private boolean placement;
        private int applicationVersion;
        private int maxMessageBytes = Limits.MAX_PAYLOAD_BYTES;
        private boolean allowsRollback;
        private @Nullable Boolean joining;
        private @Nullable ClientAccess clients;
        private int maxClients = 4096;
        private @Nullable ClusterGuard clusterGuard;

        private Builder(
                String deployment, String hostId, Path directory, LogDbFactory logDb, TransportFactory transport) {
            this.deployment = requireName("deployment", deployment);
            this.hostId = requireName("hostId", hostId);
            this.directory = Objects.requireNonNull(directory, "directory");
            this.logDb = Objects.requireNonNull(logDb, "logDb");
            this.transport = Objects.requireNonNull(transport, "transport");
        }

        /**
         * Sets the {@code host:port} on which the transport accepts peers. Port 0 picks a free one. The default is
         * {@code 127.0.0.1:0}.
         */
        public Builder listenAddress(String address) {
            listenAddress = Objects.requireNonNull(address, "address");
            return this;
        }

        /**
         * Advertises {@code address} to peers instead of the listen address, for use behind NAT, in a container or with
         * several interfaces. If it is empty, nothing is advertised, and peers rely on their configuration and on
         * memberships.
         */
        public Builder advertisedAddress(String address) {
            advertisedAddress = Objects.requireNonNull(address, "address");
            return this;
        }

        /**
         * Sets the {@code host:port} of each peer, by host id. The map is copied, and may include this host. Empty by
         * default.
         */
        public Builder addresses(Map<String, String> hostIdToAddress) {
            addresses = copyOf(hostIdToAddress);
            return this;
        }

        /** Sets the threads and limits of the engine. The default is {@link EngineConfig#forThisMachine}. */
        public Builder engine(EngineConfig config) {
            engine = Objects.requireNonNull(config, "config");
            return this;
        }

        /**
         * Names the directory under which this host's state machines keep their files; for directory state machines,
         * their root. It need not exist yet. The host warns of low space on its disk, then takes no new replicas from
         * placement, and reports directories in it that no replica owns. Without this setting, it knows only the roots
         * of the directory state machines that it has.
         */
        public Builder stateDirectory(Path path) {
            stateDirectory =
                    Objects.requireNonNull(path, "path").toAbsolutePath().normalize();
            return this;
        }

        /** Replaces the system clock, for tests. Its {@code nanoTime} must be monotonic. */
        public Builder clock(Clock source) {
            clock = source;
            return this;
        }

        /** Replaces the source of random numbers, for tests. Two processes of a host must not get the same numbers. */
        public Builder random(RandomSource source) {
            random = source;
            return this;
        }

        /** Runs the engine's agents on {@code runner} in place of the host's own threads, as the simulator does. */
        public Builder agentRunner(AgentRunner runner) {
            agentRunner = runner;
            return this;
        }

        /** Replaces the file lock that keeps a second process out of the data directory. */
        public Builder directoryGuard(DirectoryGuard guard) {
            directoryGuard = guard;
            return this;
        }

        /**
         * Sets the snapshot storage. It must not be shared, because the host deletes files that it does not recognize.
         */
        public Builder snapshotStorage(SnapshotStorage storage) {
            snapshotStorage = storage;
            return this;
        }

        /** Sets the limits of snapshot transfers. The default is {@link SnapshotLimits#DEFAULT}. */
        public Builder snapshotLimits(SnapshotLimits limits) {
            snapshotLimits = Objects.requireNonNull(limits, "limits");
            return this;
        }

        /**
         * Completes callers' futures on {@code executor} instead of the engine's own threads. Callbacks chained
         * without an executor run there too. The executor must not run tasks on the submitting thread. Tasks that it
         * rejects run on the engine's threads.
         */
        public Builder completionExecutor(Executor executor) {
            completionExecutor = executor;
            return this;
        }

        /** Sets the listener for changes of leaders, replicas, connections and disk space; null for none. */
        public Builder listener(@Nullable HostListener newListener) {
            listener = newListener;
            return this;
        }

        /**
         * Lets the host accept new replicas without {@link GroupConfig#joining}, and delete their state. Off by
         * default.
         */
        public Builder resolver(@Nullable ReplicaResolver replicas) {
            resolver = replicas;
            return this;
        }

        /** Turns on the leader balancer. Off by default. */
        public Builder leaderBalancing(@Nullable LeaderBalancing settings) {
            leaderBalancing = settings;
            return this;
        }

        /**
         * Enables {@link io.flotilla.NodeHost#placement}, which needs a {@link #resolver}. Off by default. Once it has
         * a configuration, placement also balances leaders, and uses only the preferred hosts of
         * {@link #leaderBalancing}.
         */
        public Builder placement(boolean enabled) {
            placement = enabled;
            return this;
        }

        /**
         * Sets the highest version of the application that this build can apply. The build must also apply all lower
         * versions. Raise it with each new kind of command, and call {@link io.flotilla.Groups#requireVersion} before
         * proposing one.
         *
         * @param version at least 0, which is the default
         * @throws FlotillaException.InvalidRequest if it is negative
         */
        public Builder applicationVersion(int version) {
            if (version < 0) {
                throw new FlotillaException.InvalidRequest("applicationVersion must be at least 0, not " + version);
            }
            applicationVersion = version;
            return this;
        }

        /**
         * Keeps this host's data readable by release 0.13, at the cost of slower writes. Set it at every start on this
         * release, from the first, until the way back is no longer needed. The default is false.
         *
         * <p>The host's groups then keep the log format of 0.13, and the host joins no group that has left it.
         */
        public Builder allowRollback(boolean value) {
            allowsRollback = value;
            return this;
        }

        /**
         * States whether this data directory was created to join an existing cluster (true) or to bootstrap one
         * (false). Peers accept a joining host even if they knew it with another disk. By default, a host with a
         * resolver counts as joining until it has bootstrapped a group with peers that never knew this host with an
         * earlier disk.
         */
        public Builder joining(boolean value) {
            joining = value;
            return this;
        }

        /**
         * Sets the largest command, forwarded query, and answer to a query from another host. Use the same value on all
         * hosts: a request must pass the limits of the caller's host and of the leader's. Committed commands are
         * applied and delivered to subscribers whatever the setting.
         *
         * <p>A silent host ends the transfer of a large request. A command or query whose last piece has not left goes
         * to the next leader. After the last piece, a session or a read starts another attempt, and a raw proposal
         * waits for its timeout. A subscriber tries another member.
         *
         * @param bytes from {@link Limits#MAX_PAYLOAD_BYTES}, the default, to {@link Limits#MAX_LARGE_MESSAGE_BYTES},
         *     and at most half of {@link EngineConfig#maxBytesInMemory}; checked by {@link #build}
         */
        public Builder maxMessageBytes(int bytes) {
            maxMessageBytes = bytes;
            return this;
        }

        /**
         * Accepts the connections of {@link io.flotilla.ClusterClient}s on the listen address, and checks each of their
         * requests with {@code access}. By default, and with null, clients are refused. Give all hosts the same rules.
         */
        public Builder clients(@Nullable ClientAccess access) {
            clients = access;
            return this;
        }

        /**
         * Limits the connections of clients, which do not count against the limit for peers. Each needs a file
         * descriptor. The default is 4,096.
         *
         * @throws FlotillaException.InvalidRequest unless it is at least 1
         */
        public Builder maxClients(int connections) {
            if (connections < 1) {
                throw new FlotillaException.InvalidRequest("maxClients must be at least 1, not " + connections);
            }
            maxClients = connections;
            return this;
        }

        /**
         * Gives the host a cluster id, and a check of its peers' ids. Without a guard, which is the default, it accepts
         * every peer of its deployment.
         *
         * @hidden
         */
        @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
        public Builder clusterGuard(ClusterGuard guard) {
            clusterGuard = Objects.requireNonNull(guard, "guard");
            return this;
        }

        /** Sends measurements to {@code receiver}. Off by default. */
        public Builder metrics(@Nullable HostMetrics receiver) {
            metrics = receiver;
            return this;
        }

        /**
         * Validates the settings and builds the configuration.
         *
         * @throws FlotillaException.InvalidRequest if settings are invalid or conflict; the message lists every problem
         */
        public NodeHostConfig build() {
            List<String> problems = new ArrayList<>();
            requireAddress(problems, "listenAddress", listenAddress, 0);
            String advertised = advertisedAddress;
            String problem = advertised == null || advertised.isEmpty() ? null : AdvertisedAddress.problem(advertised);
            if (problem != null) {
                problems.add("advertisedAddress: " + problem);
            }
            checkAddressBook(problems, addresses);
            checkMessageBytes(problems, maxMessageBytes, engine.maxBytesInMemory());
            throwIfProblems(problems);
            return new NodeHostConfig(copy());
        }

        /** Copies the builder, so that reusing it cannot change a configuration that is already built. */
        private Builder copy() {
            Builder copy = new Builder(deployment, hostId, directory, logDb, transport);
            copy.listenAddress = listenAddress;
            copy.advertisedAddress = advertisedAddress;
            copy.addresses = addresses;
            copy.engine = engine;
            copy.stateDirectory = stateDirectory;
            copy.clock = clock;
            copy.random = random;
            copy.agentRunner = agentRunner;
            copy.directoryGuard = directoryGuard;
            copy.snapshotStorage = snapshotStorage;
            copy.snapshotLimits = snapshotLimits;
            copy.completionExecutor = completionExecutor;
            copy.listener = listener;
            copy.resolver = resolver;
            copy.leaderBalancing = leaderBalancing;
            copy.metrics = metrics;
            copy.placement = placement;
            copy.applicationVersion = applicationVersion;
            copy.maxMessageBytes = maxMessageBytes;
            copy.allowsRollback = allowsRollback;
            copy.joining = joining;
            copy.clients = clients;
            copy.maxClients = maxClients;
            copy.clusterGuard = clusterGuard;
            return copy;
        }

        static String requireName(String what, String name) {
            Objects.requireNonNull(name, what);
            int length = name.getBytes(StandardCharsets.UTF_8).length;
            if (!name.matches("[A-Za-z0-9._-]+") || length > Limits.MAX_NAME_BYTES) {
                throw new FlotillaException.InvalidRequest(what + " must be 1 to " + Limits.MAX_NAME_BYTES
                        + " characters of A-Z a-z 0-9 . _ -, not \"" + name + "\"");
            }
            return name;
        }
    }
}
