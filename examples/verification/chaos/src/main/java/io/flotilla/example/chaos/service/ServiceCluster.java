package io.flotilla.example.chaos.service;

import io.flotilla.ClusterClient;
import io.flotilla.example.chaos.Client;
import io.flotilla.example.chaos.Recorder;
import io.flotilla.example.chaos.TargetCluster;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Launcher;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The servers of one deployment, with their settings and certificates, and the client that all load shares. */
public final class ServiceCluster implements TargetCluster {
    private static final String WRITER = "load";
    private static final String ADMIN = "ops";

    private final String deployment;
    private final Path directory;
    private final boolean hasEntities;
    private final Tool tool;
    private final ReadWriteLock calls = new ReentrantReadWriteLock(true);
    private final List<ServerProcess> initial;
    /** The servers that have been created and not removed. */
    private final Launcher<ServerProcess> members = new Launcher<>();
    /** The clusters for restores, which are closed with this one. */
    private final List<ServiceCluster> others = new ArrayList<>();

    private final HealthWatch health = new HealthWatch(
            key -> store().serves(key),
            () -> members.all().stream()
                    .flatMap(each -> each.scrapeProblems().stream())
                    .toList(),
            System::nanoTime);

    private volatile @Nullable ClusterClient client;
    private volatile @Nullable DocumentStore store;
    private int created;
    private boolean closed;

    /** Allocates the ports of the initial members. It starts no server. */
    public ServiceCluster(String deployment, Path directory, int size, boolean hasEntities) throws IOException {
        this.hasEntities = hasEntities;
        this.deployment = deployment;
        this.directory = Files.createDirectories(directory);
        this.tool = new Tool(directory, this::toolEnvironment);
        List<Integer> ports = Ports.free(2 * size);
        for (int i = 0; i < size; i++) {
            members.add(new ServerProcess("s" + ++created, ports.get(i), ports.get(size + i), directory, hasEntities));
        }
        this.initial = members.all();
    }

    @Override
    public void start() throws IOException {
        configure(initial);
        for (ServerProcess server : initial) {
            server.start();
        }
        Tool.repeat(() -> tool.run("init"));
        launch();
    }

    /** The servers have no proxies, so there is nothing to heal. */
    @Override
    public void heal() {}

    @Override
    public void awaitReady() throws IOException {
        try {
            Tool.repeat(() -> tool.run("status", "--wait", Tool.TIMEOUT));
        } finally {
            for (ServerProcess server : members.all()) {
                server.requireNoExit(); // explains a failed wait better than the status does
            }
        }
    }

    /** The client chooses the server. */
    @Override
    public int endpoints() {
        return 1;
    }

    @Override
    public Client client(long process, Recorder recorder) {
        return new ServiceClient(process, store(), recorder, calls.readLock());
    }

    @Override
    public boolean reads(int endpoint, String key, String value, long untilNs) {
        try {
            return value.equals(store().getWithRetries(key, untilNs));
        } catch (IOException unreadable) {
            return false;
        }
    }

    /** Compares the replicas of all groups, and throws unless they are equal. */
    public void check() throws IOException {
        Tool.repeat(() -> tool.runProcess("check", Tool.TIMEOUT));
    }

    @Override
    public synchronized void close(boolean keep) {
        if (closed) {
            return;
        }
        closed = true;
        others.forEach(other -> other.close(keep));
        health.close();
        tool.killProcesses();
        members.close();
        if (client != null) {
            client.close();
        }
        if (!keep) {
            Directories.removeOrWarn(directory);
        }
    }

    /** Each call of the load holds the read lock. */
    ReadWriteLock calls() {
        return calls;
    }

    public HealthWatch health() {
        return health;
    }

    Tool tool() {
        return tool;
    }

    Path directory() {
        return directory;
    }

    List<ServerProcess> members() {
        return members.all();
    }

    DocumentStore store() {
        return Objects.requireNonNull(store, "the cluster has not been started");
    }

    /** Returns a server with a new id, configured but not started. */
    synchronized ServerProcess createServer() throws IOException {
        requireOpen();
        List<Integer> ports = Ports.free(2);
        var server = new ServerProcess("s" + ++created, ports.get(0), ports.get(1), directory, hasEntities);
        members.add(server);
        configure(List.of(server));
        return server;
    }

    /** Returns a cluster with another deployment name, configured but not started. */
    synchronized ServiceCluster createOther(int size) throws IOException {
        requireOpen();
        String name = "restored-" + (others.size() + 1);
        var other = new ServiceCluster(name, directory.resolve(name), size, hasEntities);
        others.add(other);
        other.configure(other.initial);
        return other;
    }

    /** Starts the initial members, waits until they are ready, and connects the client. */
    void launch() throws IOException {
        for (ServerProcess server : initial) {
            server.start();
        }
        awaitReady();
        Tool.repeat(() -> tool.run("shards"), Tool.PROBLEM);
        var tls = NettyTransportConfig.mutualTls(pki("ca.pem"), pki(WRITER + ".pem"), pki(WRITER + ".key"));
        client = ClusterClient.connect(deployment, addresses(), NettyTransport.factory(tls));
        store = new DocumentStore(client, hasEntities);
    }

    /** Forgets a server that has been removed. */
    void forget(ServerProcess server) {
        members.remove(server.id());
    }

    /** Writes a server's settings. Its seeds are the servers that have joined, as the initial members may be gone. */
    void writeSettings(ServerProcess server) throws IOException {
        List<String> lines = new ArrayList<>(List.of(
                "deployment = " + deployment,
                "id = " + server.id(),
                "directory = " + server.id(),
                "listen = " + server.address(),
                "initial.members = " + entries(initial),
                "bootstrap = manual",
                "check.interval = 5s", // a false difference would fail each wait for a healthy status
                "monitor.listen = " + server.monitorAddress(),
                "tls.ca = pki/ca.pem",
                "tls.certificate = pki/" + server.id() + ".pem",
                "tls.key = pki/" + server.id() + ".key",
                "clients.writers = " + WRITER,
                "clients.admins = " + ADMIN));
        List<ServerProcess> seeds = members.all().stream()
                .filter(each -> !initial.contains(each) && !each.equals(server))
                .toList();
        if (!seeds.isEmpty()) {
            lines.add("seeds = " + entries(seeds));
        }
        Files.write(server.settingsFile(), lines);
    }

    private void configure(List<ServerProcess> servers) throws IOException {
        String hosts = servers.stream().map(each -> each.id() + "=127.0.0.1").collect(Collectors.joining(","));
        tool.run(
                        "certs",
                        directory.resolve("pki").toString(),
                        "--deployment=" + deployment,
                        "--servers=" + hosts,
                        "--clients=" + WRITER + "," + ADMIN)
                .requireSuccess();
        for (ServerProcess server : servers) {
            writeSettings(server);
        }
    }

    private void requireOpen() throws IOException {
        if (closed) {
            throw new IOException("the cluster " + deployment + " is closed");
        }
    }

    private Map<String, String> toolEnvironment() {
        return Map.of(
                "FLOTILLA_DEPLOYMENT", deployment,
                "FLOTILLA_SEEDS", String.join(",", addresses()),
                "FLOTILLA_CLIENT_CA", pki("ca.pem").toString(),
                "FLOTILLA_CLIENT_CERT", pki(ADMIN + ".pem").toString(),
                "FLOTILLA_CLIENT_KEY", pki(ADMIN + ".key").toString());
    }

    private List<String> addresses() {
        return members.all().stream().map(ServerProcess::address).toList();
    }

    private Path pki(String file) {
        return directory.resolve("pki").resolve(file);
    }

    private static String entries(List<ServerProcess> servers) {
        return servers.stream().map(each -> each.id() + "=" + each.address()).collect(Collectors.joining(","));
    }
}
