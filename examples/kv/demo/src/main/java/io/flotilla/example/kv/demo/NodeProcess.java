package io.flotilla.example.kv.demo;

import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.example.infrastructure.ChildProcess;
import io.flotilla.example.kv.KvNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** A key-value node in its own JVM. Its output is appended to {@code node.log} in its data directory. */
public final class NodeProcess extends ChildProcess {
    private static final long POLL_NS = 50_000_000;

    private final int httpPort;
    private final int raftPort;
    private final Path dataDir;

    /**
     * Describes an initial member, without starting it.
     *
     * @param directory the parent of its data directory, which is named by its id
     * @param members comma-separated {@code id=host:port} of every host, as this node reaches it
     */
    public NodeProcess(String id, int httpPort, int raftPort, Path directory, String members, int groups) {
        this(id, httpPort, raftPort, directory);
        with("--deployment=demo", "--members=" + members, "--groups=" + groups);
    }

    private NodeProcess(String id, int httpPort, int raftPort, Path directory) {
        super(
                id,
                ChildJvm.of(KvNode.class, "-Xmx512m")
                        .with("--host.id=" + id, "--data.dir=" + directory.resolve(id), "--http.port=" + httpPort)
                        .temporaryDirectory(directory.resolve("tmp"))
                        .logTo(directory.resolve(id).resolve("node.log")));
        this.httpPort = httpPort;
        this.raftPort = raftPort;
        this.dataDir = directory.resolve(id);
    }

    /**
     * Describes a joining node, without starting it.
     *
     * @param memberHttpPort a member's HTTP port on the loopback address
     */
    static NodeProcess joining(String id, int httpPort, int raftPort, Path directory, int memberHttpPort) {
        return new NodeProcess(id, httpPort, raftPort, directory)
                .with("--host.address=127.0.0.1:" + raftPort, "--join=127.0.0.1:" + memberHttpPort);
    }

    /** Describes a node that finds its cluster through seeds, given as HTTP addresses, without starting it. */
    public static NodeProcess seeded(String id, int httpPort, int raftPort, Path directory, List<String> seeds) {
        return new NodeProcess(id, httpPort, raftPort, directory)
                .with(
                        "--host.address=127.0.0.1:" + raftPort,
                        "--join=" + String.join(",", seeds),
                        "--bootstrap.expect=" + seeds.size());
    }

    /** Adds flags, such as {@code --thrift.port=7004}. */
    public NodeProcess with(String... settings) {
        command().addAll(List.of(settings));
        return this;
    }

    /** Starts the node through another main class, which gets {@code argument} before the node's flags. */
    public void launchedBy(Class<?> main, String argument) {
        int position = command().indexOf(KvNode.class.getName());
        command().set(position, main.getName());
        command().add(position + 1, argument);
    }

    /** Stops the node from advertising an address, so that each peer uses its own {@code members} setting. */
    public NodeProcess unadvertised() {
        return with("--host.address=0.0.0.0:" + raftPort, "--host.listen=127.0.0.1:" + raftPort);
    }

    public int httpPort() {
        return httpPort;
    }

    public int raftPort() {
        return raftPort;
    }

    public Path dataDir() {
        return dataDir;
    }

    /** Returns the command line that starts this node. */
    public List<String> command() {
        return jvm().builder().command();
    }

    @Override
    protected void beforeLaunch() throws IOException {
        Files.createDirectories(dataDir);
    }

    /**
     * Waits until {@code /readyz} succeeds.
     *
     * @throws IOException if the process exits, or on timeout
     */
    public void awaitReady(long timeoutSeconds) throws IOException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(timeoutSeconds);
        String last = "nothing";
        while (System.nanoTime() - deadline < 0) {
            if (!isAlive()) {
                throw new IOException("node " + id() + " exited unexpectedly; see " + dataDir.resolve("node.log"));
            }
            try (NodeClient client = new NodeClient(httpPort)) {
                NodeClient.Reply reply = client.get("/readyz", true);
                if (reply.status() == 200) {
                    return;
                }
                last = reply.text();
            } catch (IOException e) {
                last = String.valueOf(e.getMessage());
            }
            LockSupport.parkNanos(POLL_NS);
        }
        throw new IOException("node " + id() + " is not ready after " + timeoutSeconds + " s: " + last);
    }
}
