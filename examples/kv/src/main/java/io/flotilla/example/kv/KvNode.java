package io.flotilla.example.kv;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.example.kv.api.HostPort;
import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.KvConfigException;
import io.flotilla.example.kv.config.KvConfigReader;
import io.flotilla.example.kv.config.NodeRecord;
import io.flotilla.example.kv.http.HttpLimits;
import io.flotilla.example.kv.http.HttpServer;
import io.flotilla.example.kv.members.AddressBook;
import io.flotilla.example.kv.node.GroupReplicas;
import io.flotilla.example.kv.node.HostKvService;
import io.flotilla.example.kv.node.HostWiring;
import io.flotilla.example.kv.node.Joining;
import io.flotilla.example.kv.node.NodeTransport;
import io.flotilla.example.kv.node.Readiness;
import io.flotilla.example.kv.server.ServerTls;
import io.flotilla.example.kv.store.KvStore;
import io.flotilla.example.kv.store.KvStoreException;
import io.flotilla.example.kv.thrift.ThriftLimits;
import io.flotilla.example.kv.thrift.ThriftServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One process of the key-value store. It opens its host, its store and its servers for clients, starts its replica of every group, and serves
 * until it is told to stop (SIGTERM, SIGINT). Exit codes: 2 for settings that cannot be used, 1 when it cannot start with good ones; after
 * an orderly stop 143 (SIGTERM) or 130 (SIGINT), as of every JVM that a signal ends.
 */
public final class KvNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KvNode.class);

    /** With no more than these, HTTP shares the engine's event loop: to hand a request to another thread costs more than to serve it. */
    private static final int FEW_PROCESSORS = 3;

    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(60);
    private static final int EXIT_START = 1;
    private static final int EXIT_SETTINGS = 2;

    /** What was opened, the newest first: closed in that order. */
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    private final HttpServer http;

    /** Null unless it is asked for. */
    private final @Nullable ThriftServer thrift;

    private KvNode(KvConfig given, Duration joinTimeout) throws KvStoreException, IOException {
        HostPort join = given.join();
        if (join != null && given.hasJoined()) {
            Joining.verify(given, join);
            join = null;
        }
        KvConfig config = join != null && given.isStranger() ? Joining.introduce(given, join, joinTimeout) : given;
        try {
            NodeTransport transport = new NodeTransport(HostWiring.transport(config));
            NodeHost host = opened(NodeHost.open(HostWiring.host(config, transport)));
            KvStore store = KvStore.open(config.dataDir().resolve("kv"), config.identity());
            opened.addLast(store); // replicas write to it until the host is closed
            NodeRecord.write(config, join);
            AddressBook book = new AddressBook(host, HostWiring.addresses(config));
            GroupReplicas replicas = opened(new GroupReplicas(config, host, store));
            Joining joining = join == null
                    ? null
                    : opened(new Joining(config, join, host.info().storeIncarnation()));
            Readiness readiness = opened(new Readiness(host, config.groups(), replicas, joining));
            HostKvService service =
                    opened(new HostKvService(config, host, replicas, readiness, book, store::lookupMayBlock));
            HttpLimits limits = HttpLimits.DEFAULT.withBodyBytes(config.httpMaxBodyBytes());
            InetSocketAddress address = new InetSocketAddress(config.listen().host(), config.httpPort());
            http = opened(
                    Runtime.getRuntime().availableProcessors() <= FEW_PROCESSORS
                            ? HttpServer.start(address, transport.serverOnLoops(), limits, service)
                            : HttpServer.start(address, config.threads(), limits, service));
            thrift = config.thriftPort() == KvConfig.NO_PORT ? null : opened(thrift(config, service));
            replicas.start();
            readiness.start();
            if (joining != null) {
                joining.start();
            }
            LOG.info(
                    "host {} of deployment {}: {} groups, raft on {}, HTTP on port {}, data in {}",
                    config.hostId(),
                    config.deployment(),
                    config.groups(),
                    host.localAddress(),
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

    /** Starts a node and serves until the process is told to stop. */
    public static void main(String[] args) {
        int exitCode = run(List.of(args));
        if (exitCode != 0) {
            System.exit(exitCode);
        }
    }

    private static int run(List<String> arguments) {
        if (!arguments.isEmpty() && arguments.get(0).equals(RepairCommand.NAME)) {
            return RepairCommand.run(arguments.subList(1, arguments.size()), System.out, System.err);
        }
        if (arguments.contains("--help")) {
            System.out.print(KvConfigReader.USAGE);
            return 0;
        }
        try {
            KvNode node = start(KvConfigReader.read(arguments));
            CountDownLatch stopped = new CountDownLatch(1);
            Runtime.getRuntime()
                    .addShutdownHook(new Thread(
                            () -> {
                                node.close();
                                stopped.countDown();
                            },
                            "kv-stop"));
            stopped.await();
            return 0;
        } catch (KvConfigException e) {
            e.problems().forEach(problem -> System.err.println("flotilla-kv: " + problem));
            System.err.println("flotilla-kv: not started; --help lists the settings");
            return EXIT_SETTINGS;
        } catch (KvStoreException | IOException | FlotillaException e) {
            System.err.println("flotilla-kv: not started: " + e.getMessage());
            return EXIT_START;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return EXIT_START;
        }
    }

    /**
     * Starts a node. Blocks until its replicas are started; {@code /readyz} says when they can be used.
     *
     * @throws FlotillaException if the host cannot be opened or contradicts what its directory records
     * @throws KvStoreException if the state cannot be opened
     * @throws JoinException if the member that it was told to ask does not answer, or what it answers does not fit
     * @throws IOException if HTTP or Thrift cannot listen
     */
    public static KvNode start(KvConfig config) throws KvStoreException, IOException {
        return start(config, JOIN_TIMEOUT);
    }

    /** As {@link #start(KvConfig)}, waiting at most {@code joinTimeout} for the {@code --join} target to come up. */
    public static KvNode start(KvConfig config, Duration joinTimeout) throws KvStoreException, IOException {
        return new KvNode(config, joinTimeout);
    }

    /** The port that HTTP is served on. */
    public int httpPort() {
        return http.port();
    }

    /** The port that Thrift is served on, or {@link KvConfig#NO_PORT}. */
    int thriftPort() {
        return thrift == null ? KvConfig.NO_PORT : thrift.port();
    }

    /** Stops serving, hands leadership over as well as it can, closes everything. Blocks, bounded in time. Idempotent. */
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

    private static ThriftServer thrift(KvConfig config, KvService service) throws IOException {
        KvConfig.Tls files = config.tls();
        ServerTls tls = files == null ? null : new ServerTls(files.ca(), files.certificate(), files.key());
        InetSocketAddress address = new InetSocketAddress(config.listen().host(), config.thriftPort());
        return ThriftServer.start(address, config.threads(), ThriftLimits.DEFAULT, tls, service);
    }

    private <T extends AutoCloseable> T opened(T newest) {
        opened.addFirst(newest);
        return newest;
    }
}
