package io.flotilla.cli;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.config.ClientConfig;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.ServerSettings;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A command that calls a running cluster. Options count first, then a named settings file, then the environment. */
abstract class ClusterAction extends Action {
    private static final Duration SHORT = Duration.ofSeconds(10);
    private static final Duration LONG = Duration.ofDays(1);

    @Option(
            names = "--seeds",
            split = "[,\\s]+",
            splitSynopsisLabel = ",",
            paramLabel = "HOST:PORT",
            description = "One or more servers (FLOTILLA_SEEDS; default: 127.0.0.1:7001).")
    @Nullable
    List<String> seeds;

    @Option(
            names = "--deployment",
            paramLabel = "NAME",
            description = "The cluster's name (FLOTILLA_DEPLOYMENT; default: flotilla).")
    @Nullable
    String deployment;

    @Mixin
    SettingsOptions settings = new SettingsOptions();

    @Option(names = "--tls.ca", paramLabel = "FILE", description = "The CA certificates (FLOTILLA_CLIENT_CA).")
    @Nullable
    Path ca;

    @Option(names = "--tls.cert", paramLabel = "FILE", description = "A client's certificate (FLOTILLA_CLIENT_CERT).")
    @Nullable
    Path certificate;

    @Option(names = "--tls.key", paramLabel = "FILE", description = "Its key (FLOTILLA_CLIENT_KEY).")
    @Nullable
    Path key;

    @Option(names = "--insecure", description = "Allow plaintext to any address.")
    boolean insecure;

    @Option(names = "--name", paramLabel = "NAME", description = "The client's name without TLS (default: flotilla).")
    String name = "flotilla";

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description = "Such as 30s or 10m (default: 10s for a question, and 24h for long work).")
    @Nullable
    Duration timeout;

    private long startNs;

    abstract int run(ClusterClient client) throws InterruptedException;

    @Override
    public final Integer call() throws InterruptedException {
        startNs = System.nanoTime();
        ServerSettings server = settings.file == null ? null : settings.load();
        if (server != null && isGiven("--settings")) {
            dropVariables(server);
        }
        ClientConfig config = ClientConfig.builder(
                        Objects.requireNonNullElse(deployment, server == null ? "flotilla" : server.deployment()),
                        Objects.requireNonNullElse(
                                seeds, server == null ? List.of("127.0.0.1:7001") : server.clientSeeds()),
                        NettyTransport.factory(transport(server == null ? null : server.transport())))
                .name(name)
                .build();
        // Connecting can take 5 s, which a shorter timeout does not have.
        try (ClusterClient client =
                timeout().compareTo(SHORT) < 0 ? ClusterClient.open(config) : ClusterClient.connect(config)) {
            if (changesCluster()) {
                progress("Cluster " + config.deployment()
                        + client.clusterId().map(id -> " (" + id + ")").orElse("") + " at "
                        + String.join(", ", config.seeds()));
            }
            return run(client);
        }
    }

    /** Whether the command first prints which cluster it has reached. */
    boolean changesCluster() {
        return false;
    }

    final Duration timeout() {
        return Objects.requireNonNullElse(timeout, SHORT);
    }

    /** The rest of {@link #timeout}, for a command whose calls share it. */
    final Duration remaining() {
        Duration left = timeout().minusNanos(System.nanoTime() - startNs);
        return Duration.ofMillis(Math.max(1, left.toMillis()));
    }

    /** The timeout of a request that prepares or accompanies the command's work. */
    final Duration shortTimeout() {
        return timeout().compareTo(SHORT) < 0 ? timeout() : SHORT;
    }

    /** The timeout of long work. It first checks that a server answers, so that a wrong address does not take a day. */
    final Duration longTimeout(ClusterAdmin admin) {
        admin.status(shortTimeout());
        return Objects.requireNonNullElse(timeout, LONG);
    }

    /** A settings file has no client's certificate, so that still comes from the environment if there is TLS. */
    private void dropVariables(ServerSettings server) {
        seeds = isGiven("--seeds") ? seeds : null;
        deployment = isGiven("--deployment") ? deployment : null;
        if (server.transport().tls() != null) {
            ca = isGiven("--tls.ca") ? ca : null;
        } else if (!isGiven("--tls.ca") && !isGiven("--tls.cert") && !isGiven("--tls.key")) {
            ca = null;
            certificate = null;
            key = null;
        }
    }

    private NettyTransportConfig transport(@Nullable NettyTransportConfig server) {
        NettyTransportConfig.TlsFiles files = server == null ? null : server.tls();
        Path trusted = ca != null || files == null ? ca : files.ca();
        if (trusted == null && certificate == null && key == null) {
            return insecure || (server != null && server.insecure())
                    ? NettyTransportConfig.plaintext()
                    : NettyTransportConfig.loopback();
        }
        if (trusted == null || certificate == null || key == null) {
            throw new FlotillaException.InvalidRequest(
                    "TLS needs --tls.ca, and a client's --tls.cert and --tls.key; flotilla certs creates them");
        }
        return NettyTransportConfig.mutualTls(trusted, certificate, key);
    }
}
