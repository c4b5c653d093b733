package io.flotilla.example.infrastructure;

import io.flotilla.ClusterClient;
import io.flotilla.config.ClientConfig;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** The processes of an example's servers, on loopback. Not thread safe. */
public final class Servers implements AutoCloseable {
    public static final List<String> INITIAL = List.of("h1", "h2", "h3");
    public static final List<String> ALL = List.of("h1", "h2", "h3", "h4");

    private final String deployment;
    private final Class<?> main;
    private final Path directory;
    private final int replicas;
    private final List<Integer> ports = Ports.nonEphemeral(ALL.size());
    private final Launcher<ChildProcess> launcher = new Launcher<>();

    /** By server, in the order of {@link #ALL}; empty without a delay. */
    private final List<Link> links = new ArrayList<>();

    private List<String> jvmFlags = List.of("-Xmx256m");

    /** @param main takes a settings file */
    public Servers(String deployment, Class<?> main, Path directory, int replicas) throws IOException {
        this.deployment = deployment;
        this.main = main;
        this.replicas = replicas;
        this.directory = Files.createDirectories(directory);
    }

    /** Sets the flags of the servers that start afterwards, in place of a heap of 256 MB. */
    public Servers withJvmFlags(List<String> flags) {
        jvmFlags = List.copyOf(flags);
        return this;
    }

    /** Delays all connections to the servers, from clients too. Call it before the first start. */
    public Servers withRoundTrip(int ms) throws IOException {
        for (int port : ports) {
            links.add(Link.to(port, ms / 2));
        }
        return this;
    }

    public ClusterClient connect() {
        List<String> seeds = INITIAL.stream().map(this::address).toList();
        var transport = NettyTransport.factory(NettyTransportConfig.loopback());
        return ClusterClient.connect(ClientConfig.builder(deployment, seeds, transport)
                .maxMessageBytes(8 << 20)
                .build());
    }

    public String address(String id) {
        int index = ALL.indexOf(id);
        return "127.0.0.1:"
                + (links.isEmpty() ? ports.get(index) : links.get(index).port());
    }

    /** The same command bootstraps, joins and restarts. */
    public void start(String id) throws IOException {
        String initial =
                INITIAL.stream().map(each -> each + "=" + address(each)).collect(Collectors.joining(","));
        Path settings = Files.write(
                directory.resolve(id + ".conf"),
                List.of(
                        "deployment = " + deployment,
                        "id = " + id,
                        "directory = " + id,
                        "listen = 127.0.0.1:" + ports.get(ALL.indexOf(id)),
                        "initial.members = " + initial,
                        "replicas = " + replicas));
        ChildJvm jvm = ChildJvm.of(main, jvmFlags.toArray(String[]::new))
                .with(settings)
                .logTo(directory.resolve(id + ".log"));
        launcher.add(new ChildProcess(id, jvm)).start();
    }

    public long pid(String id) {
        return launcher.get(id).pid();
    }

    /** Sends SIGTERM, waits for the exit, and starts the server again. */
    public void restart(String id) throws IOException, InterruptedException {
        launcher.get(id).stop();
        launcher.get(id).start();
    }

    /** Sends SIGKILL and waits for the exit. */
    public void kill(String id) {
        launcher.get(id).kill();
    }

    @Override
    public void close() {
        launcher.close();
        links.forEach(Link::close);
    }
}
