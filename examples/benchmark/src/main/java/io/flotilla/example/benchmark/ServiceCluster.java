package io.flotilla.example.benchmark;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import io.flotilla.ClusterClient;
import io.flotilla.cli.Flotilla;
import io.flotilla.example.benchmark.ServiceServer.Usage;
import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.example.infrastructure.ChildProcess;
import io.flotilla.example.infrastructure.Launcher;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.ServerSettings;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/** Three {@link ServiceServer} processes on loopback, each with a heap of 512 MB. Not thread safe. */
final class ServiceCluster implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final List<String> IDS = List.of("a", "b", "c");

    private final Path directory;
    private final Launcher<ChildProcess> launcher = new Launcher<>();
    private final ClusterClient client;

    /** Writes the settings and certificates into {@code directory}. */
    ServiceCluster(Path directory, int groups, boolean tls) throws IOException, InterruptedException {
        this.directory = directory;
        List<Integer> ports = Ports.nonEphemeral(IDS.size());
        List<String> members = IDS.stream()
                .map(id -> id + "=127.0.0.1:" + ports.get(IDS.indexOf(id)))
                .toList();
        for (String id : IDS) {
            List<String> lines = new ArrayList<>(List.of(
                    "id = " + id,
                    "directory = " + id,
                    "initial.members = " + String.join(",", members),
                    "clients.admins = *"));
            if (tls) {
                lines.addAll(
                        List.of("tls.ca = ca.pem", "tls.certificate = " + id + ".pem", "tls.key = " + id + ".key"));
            }
            Files.write(directory.resolve(id + ".conf"), lines);
            ChildJvm server = ChildJvm.of(ServiceServer.class, MeasuredJvm.withHeap("512m"))
                    .with(directory.resolve(id + ".conf"), groups);
            // Linux shares the CPU between sessions, so thousands of clients' threads do not starve the server.
            server.builder().inheritIO().command().add(0, "setsid");
            launcher.add(new ChildProcess(id, server));
        }
        if (tls) {
            String servers = "--servers=a=127.0.0.1,b=127.0.0.1,c=127.0.0.1";
            run(Flotilla.class, "128m", "certs", directory, "--deployment=flotilla", servers, "--clients=web");
        }
        this.client = connect(settings());
    }

    /** Opens a client of the cluster that has this server. */
    static ClusterClient connect(Path settingsFile) {
        ServerSettings server = ServerSettings.load(settingsFile, "");
        NettyTransportConfig transport = server.transport().tls() == null
                ? NettyTransportConfig.loopback()
                : NettyTransportConfig.mutualTls(
                        settingsFile.resolveSibling("ca.pem"),
                        settingsFile.resolveSibling("web.pem"),
                        settingsFile.resolveSibling("web.key"));
        return ClusterClient.connect(server.deployment(), server.clientSeeds(), NettyTransport.factory(transport));
    }

    /** Runs a program to its end, and returns its output. Throws if it fails. */
    static String run(Class<?> main, String heap, Object... arguments) throws IOException, InterruptedException {
        Process process = ChildJvm.of(
                        main,
                        MeasuredJvm.flags("-Xmx" + heap, "-XX:+ExitOnOutOfMemoryError")
                                .toArray(String[]::new))
                .with(arguments)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        if (process.waitFor() != 0) {
            throw new IllegalStateException(main.getSimpleName() + " has failed: " + output);
        }
        return output;
    }

    Path settings() {
        return directory.resolve("a.conf");
    }

    ClusterClient client() {
        return client;
    }

    /** Starts the servers that do not run, and waits until the cluster is healthy. */
    void start() throws IOException, InterruptedException {
        for (ChildProcess server : launcher.all()) {
            server.start();
        }
        long endNs = System.nanoTime() + 3 * TIMEOUT.toNanos();
        while (!ClusterAdmin.of(client).status(TIMEOUT).isHealthy()) {
            if (System.nanoTime() - endNs > 0) {
                throw new IllegalStateException(
                        "not healthy: " + ClusterAdmin.of(client).status(TIMEOUT));
            }
            Thread.sleep(1_000);
        }
    }

    /** Sends SIGKILL and waits for the exit. */
    void kill(String id) {
        launcher.get(id).kill();
    }

    /** Asks each server that runs. */
    List<Usage> usage(boolean collect) {
        return launcher.all().stream()
                .filter(ChildProcess::isAlive)
                .map(server -> client.call(server.id(), ServiceServer.USAGE, new byte[collect ? 1 : 0], TIMEOUT)
                        .join())
                .map(answer -> new Gson().fromJson(new String(answer, UTF_8), Usage.class))
                .toList();
    }

    static long sum(List<Usage> servers, ToLongFunction<Usage> figure) {
        return servers.stream().mapToLong(figure).sum();
    }

    static long max(List<Usage> servers, ToLongFunction<Usage> figure) {
        return servers.stream().mapToLong(figure).max().orElseThrow();
    }

    @Override
    public void close() {
        client.close();
        launcher.close();
    }
}
