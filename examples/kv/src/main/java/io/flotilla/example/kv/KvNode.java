package io.flotilla.example.kv;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.api.NewNode;
import io.flotilla.example.kv.api.Release;
import io.flotilla.example.kv.api.WatchCursor;
import io.flotilla.example.kv.cli.Cli;
import io.flotilla.example.kv.cluster.KvMetrics;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.KvConfigException;
import io.flotilla.example.kv.config.KvConfigReader;
import io.flotilla.example.kv.config.NodeRecord;
import io.flotilla.example.kv.http.HttpLimits;
import io.flotilla.example.kv.http.HttpServer;
import io.flotilla.example.kv.node.DnsCache;
import io.flotilla.example.kv.node.GroupMachines;
import io.flotilla.example.kv.node.HostWiring;
import io.flotilla.example.kv.node.Joining;
import io.flotilla.example.kv.node.LeaderZone;
import io.flotilla.example.kv.node.NewInitialMember;
import io.flotilla.example.kv.node.NodeParts;
import io.flotilla.example.kv.node.NodeTransport;
import io.flotilla.example.kv.node.RepairedGroups;
import io.flotilla.example.kv.node.SeedDiscovery;
import io.flotilla.example.kv.rpc.ThriftLimits;
import io.flotilla.example.kv.rpc.ThriftServer;
import io.flotilla.example.kv.security.AccessControl;
import io.flotilla.example.kv.security.PortSecurity;
import io.flotilla.example.kv.server.Listener;
import io.flotilla.example.kv.store.KvStore;
import io.flotilla.example.kv.store.KvStoreException;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.spi.LogDbFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One process of the key-value store. It opens the host, the store and the client servers, starts its replicas, and
 * serves until SIGTERM or SIGINT.
 *
 * <p>Exit codes: 2 for invalid settings; 1 if it cannot start or its store fails; 143 (SIGTERM) or 130 (SIGINT) after
 * an orderly stop.
 */
public final class KvNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KvNode.class);

    /**
     * With at most this many processors, clients share the engine's event loop, because a thread handoff costs more
     * than the request.
     */
    private static final int FEW_PROCESSORS = 3;

    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(30);
    private static final int EXIT_FAILED = 1;
    private static final int EXIT_SETTINGS = 2;

    /** Open resources, newest first, which is the order to close them in. */
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    private final HttpServer http;
    private final CompletableFuture<String> failure;

    /** Null if Thrift is disabled. */
    private final @Nullable ThriftServer thrift;

    private KvNode(KvConfig given, Duration joinTimeout, LogDbFactory logStore) throws KvStoreException, IOException {
        if (NewInitialMember.mustWait(given)) {
            awaitInit(given);
        }
        KvConfig config = completeFromSeeds(given, joinTimeout);
        RepairedGroups.raiseRevisions(config, logStore);
        boolean joins = config.join() != null && !config.isInitialMember() && !config.hasJoined();
        try {
            AccessControl access = AccessControl.of(config.clients().authFile(), config.deployment());
            KvMetrics metrics = closeOnShutdown(new KvMetrics(config.hostId()));
            GroupMachines machines = closeOnShutdown(new GroupMachines(config));
            NodeTransport transport = new NodeTransport(HostWiring.transport(config));
            LeaderZone leaderZone = new LeaderZone(config.cluster().leaderZone());
            NodeHost host = closeOnShutdown(
                    NodeHost.open(HostWiring.host(config, logStore, transport, machines, metrics, leaderZone)));
            leaderZone.setPlacement(host.placement());
            KvStore store = machines.store();
            NodeRecord.write(config, joins ? config.join() : null);
            NodeParts parts = closeOnShutdown(new NodeParts(config, host, store, metrics, access, joins));
            failure = parts.failure();
            KvService service = parts.service();
            Listener.Loops loops = Runtime.getRuntime().availableProcessors() <= FEW_PROCESSORS
                    ? Listener.shared(transport::serverOnLoops)
                    : Listener.own(config.threads());
            http = closeOnShutdown(HttpServer.start(
                    listenAddress(config, config.httpPort()),
                    loops,
                    HttpLimits.DEFAULT
                            .withBodyBytes(config.httpMaxBodyBytes())
                            .withCursorBytes(WatchCursor.maxLength(config.groups())),
                    HostWiring.httpSecurity(config, access),
                    service));
            thrift = config.thriftPort() == KvConfig.NO_PORT
                    ? null
                    : closeOnShutdown(ThriftServer.start(
                            listenAddress(config, config.thriftPort()),
                            loops,
                            ThriftLimits.DEFAULT,
                            HostWiring.thriftSecurity(config, access),
                            service));
            parts.start(thriftPort());
            LOG.info(
                    "host {} of deployment {}: {} groups, raft on {}, {} on port {}, data in {}",
                    config.hostId(),
                    config.deployment(),
                    config.groups(),
                    host.localAddress(),
                    config.clients().https() ? "HTTPS" : "HTTP",
                    http.port(),
                    config.dataDir());
            if (thrift != null) {
                LOG.info("Thrift on port {}, {}", thrift.port(), config.tls() == null ? "in plaintext" : "with TLS");
            }
        } catch (KvStoreException | IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Completes the settings of a new node with information from its seeds. */
    private static KvConfig completeFromSeeds(KvConfig given, Duration joinTimeout) throws IOException {
        if (given.cluster().expect() == 0) {
            if (given.join() != null && given.hasJoined()) {
                Joining.verify(given);
                return given;
            }
            return given.needsClusterInfo() ? Joining.fetchClusterInfo(given, joinTimeout) : given;
        }
        if (given.hasJoined() || !given.needsClusterInfo()) {
            return given;
        }
        SeedDiscovery discovery = new SeedDiscovery(given);
        try (HttpServer waiting = serveWhileWaiting(given, discovery)) {
            return discovery.await();
        }
    }

    private static void awaitInit(KvConfig given) throws IOException {
        NewInitialMember member = new NewInitialMember(given);
        try (HttpServer waiting = serveWhileWaiting(given, member)) {
            member.await();
        }
    }

    private static HttpServer serveWhileWaiting(KvConfig given, NewNode node) throws IOException {
        PortSecurity security = HostWiring.httpSecurity(
                given, AccessControl.of(given.clients().authFile(), node.info().deployment()));
        return HttpServer.waiting(listenAddress(given, given.httpPort()), security, node);
    }

    private static InetSocketAddress listenAddress(KvConfig config, int port) {
        return new InetSocketAddress(config.listen().host(), port);
    }

    /** Runs a command, or starts a node and serves until a signal stops the process. */
    public static void main(String[] args) {
        launch(List.of(args), LmdbLogDb.factory());
    }

    /** As {@link #main}, with another log store for a running node. */
    public static void launch(List<String> arguments, LogDbFactory logStore) {
        DnsCache.shorten();
        int exitCode = run(arguments, logStore);
        if (exitCode != 0) {
            System.exit(exitCode);
        }
    }

    static int run(List<String> arguments) {
        return run(arguments, LmdbLogDb.factory());
    }

    private static int run(List<String> arguments, LogDbFactory logStore) {
        if (Cli.isCommand(arguments)) {
            if (LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof ch.qos.logback.classic.Logger root) {
                root.setLevel(ch.qos.logback.classic.Level.OFF); // standard output is for results
            }
            return Cli.run(arguments, System.getenv(), System.out, System.err);
        }
        if (arguments.contains("--help")) {
            System.out.print(KvConfigReader.USAGE);
            return Cli.checkOutput(0, System.out, System.err);
        }
        if (arguments.contains("--version")) {
            System.out.println("flotilla-kv " + Release.VERSION);
            return Cli.checkOutput(0, System.out, System.err);
        }
        try {
            KvNode node = new KvNode(KvConfigReader.read(arguments, System.getenv()), JOIN_TIMEOUT, logStore);
            Runtime.getRuntime().addShutdownHook(new Thread(node::close, "kv-stop"));
            // Reached only after a failure: on a signal, the JVM exits while join() is still waiting.
            System.err.println("flotilla-kv: exiting after a failure: " + node.failure.join() + "; restart the node");
            // A failed disk may also block the shutdown hook.
            CompletableFuture.delayedExecutor(EXIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .execute(() -> Runtime.getRuntime().halt(EXIT_FAILED));
            return EXIT_FAILED;
        } catch (KvConfigException e) {
            e.problems().forEach(problem -> System.err.println("flotilla-kv: " + problem));
            System.err.println("flotilla-kv: not started; --help lists the settings, and help lists the commands");
            return EXIT_SETTINGS;
        } catch (KvStoreException | IOException | FlotillaException e) {
            System.err.println("flotilla-kv: not started: " + e.getMessage());
            return EXIT_FAILED;
        }
    }

    /**
     * Starts a node. Blocks until its replicas are started; {@code /readyz} says when they can be used.
     *
     * @throws FlotillaException if the host cannot be opened or contradicts what its directory records
     * @throws KvStoreException if the state cannot be opened
     * @throws io.flotilla.example.kv.node.JoinException if the {@code --join} target does not respond, or its
     *     cluster conflicts with the settings
     * @throws IOException if HTTP or Thrift cannot listen
     */
    public static KvNode start(KvConfig config) throws KvStoreException, IOException {
        return start(config, JOIN_TIMEOUT);
    }

    /** As {@link #start(KvConfig)}, waiting at most {@code joinTimeout} for the {@code --join} target to come up. */
    public static KvNode start(KvConfig config, Duration joinTimeout) throws KvStoreException, IOException {
        return new KvNode(config, joinTimeout, LmdbLogDb.factory());
    }

    public int httpPort() {
        return http.port();
    }

    /** Returns the Thrift port, or {@link KvConfig#NO_PORT}. */
    int thriftPort() {
        return thrift == null ? KvConfig.NO_PORT : thrift.port();
    }

    /**
     * Stops serving, tries to transfer leaderships, and closes all resources. Blocks for a bounded time. Idempotent.
     */
    @Override
    public void close() {
        synchronized (opened) {
            for (AutoCloseable each = opened.poll(); each != null; each = opened.poll()) {
                try {
                    each.close();
                } catch (Exception e) {
                    LOG.error("failed to close {}: {}", each.getClass().getSimpleName(), e.toString());
                }
            }
        }
    }

    private <T extends AutoCloseable> T closeOnShutdown(T newest) {
        opened.addFirst(newest);
        return newest;
    }
}
