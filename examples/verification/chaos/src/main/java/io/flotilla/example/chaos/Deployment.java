package io.flotilla.example.chaos;

import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Infrastructure;
import io.flotilla.example.infrastructure.Launcher;
import io.flotilla.example.infrastructure.Link;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.kv.demo.NodeProcess;
import io.flotilla.statemachine.testkit.SmallDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The nodes, the links between them, and the small disk of the last node. Faults use it from the nemesis' thread;
 * {@link #close} may come from another one.
 */
public final class Deployment implements TargetCluster {
    private static final int SMALL_DISK_MB = 192;
    /** The number of Raft groups. */
    public static final int GROUPS = 3;

    private static final int SEEDS = 3;
    private static final long READY_SECONDS = 90;

    private final Path directory;
    private final Launcher<NodeProcess> nodes = new Launcher<>();
    /** Indexed by source node, then target node; null on the diagonal. */
    private final Link[][] links;

    /** Null if it could not be mounted. */
    private @Nullable SmallDisk disk;

    private String mountFailure = "";
    private final int replicas;
    private final Infrastructure infrastructure;
    private final List<String> thriftAddresses = new ArrayList<>();
    private boolean closed;

    /** Allocates ports and mounts the disk. It starts no node. */
    Deployment(Path directory, int size) throws IOException {
        this(directory, size, 0, false, false, new Infrastructure());
    }

    /**
     * Allocates ports and mounts the disk.
     *
     * @param replicas nodes per group; 0 for every node
     * @param seeded whether nodes find each other through seeds, which lets one join with an empty directory. A node
     *     then has one address, so all links to it are one proxy
     * @param coordination whether nodes use key tags and serve Thrift
     */
    Deployment(
            Path directory, int size, int replicas, boolean seeded, boolean coordination, Infrastructure infrastructure)
            throws IOException {
        this.infrastructure = infrastructure;
        this.replicas = replicas;
        this.directory = directory;
        List<Integer> ports = Ports.free(2 * size + size * size);
        links = new Link[size][size];
        Path mountPoint = Files.createDirectories(directory.resolve("small-disk"));
        try {
            disk = SmallDisk.mountAt(mountPoint, SMALL_DISK_MB);
        } catch (IOException e) {
            mountFailure = String.valueOf(e.getMessage());
        }
        try {
            if (seeded) {
                connectThroughSeeds(ports, size);
            } else {
                connect(ports, size, coordination);
            }
        } catch (IOException e) {
            close(false);
            throw e;
        }
        if (infrastructure.flushMs > 0) {
            nodes.all().forEach(node -> node.launchedBy(SlowDiskNode.class, Integer.toString(infrastructure.flushMs)));
        }
        if (coordination) {
            nodes.all().forEach(node -> node.with("--key.tags"));
        }
    }

    private void connect(List<Integer> ports, int size, boolean thrift) throws IOException {
        for (int i = 0; i < size; i++) {
            List<String> members = new ArrayList<>();
            for (int j = 0; j < size; j++) {
                int proxy = ports.get(2 * size + i * size + j);
                if (i != j) {
                    links[i][j] = infrastructure.link(name(i), name(j), proxy, ports.get(j));
                }
                members.add(name(j) + "=127.0.0.1:" + (i == j ? ports.get(j) : proxy));
            }
            Path place = i == size - 1 && disk != null ? directory.resolve("small-disk") : directory;
            nodes.add(new NodeProcess(
                            name(i), ports.get(size + i), ports.get(i), place, String.join(",", members), GROUPS)
                    .unadvertised()
                    .with("--request.timeout=2s", "--replicas=" + replicas));
            if (thrift) {
                int port = ports.get(2 * size + i * size + i); // a node needs no proxy to itself
                thriftAddresses.add("127.0.0.1:" + port);
                node(i).with("--thrift.port=" + port);
            }
        }
    }

    private void connectThroughSeeds(List<Integer> ports, int size) throws IOException {
        List<String> seeds = ports.subList(size, size + SEEDS).stream()
                .map(port -> "127.0.0.1:" + port)
                .toList();
        for (int to = 0; to < size; to++) {
            int proxy = ports.get(2 * size + to);
            int thrift = ports.get(3 * size + to);
            Link link = infrastructure.link(null, name(to), proxy, ports.get(to));
            for (int from = 0; from < size; from++) {
                if (from != to) {
                    links[from][to] = link;
                }
            }
            thriftAddresses.add("127.0.0.1:" + thrift);
            nodes.add(NodeProcess.seeded(name(to), ports.get(size + to), proxy, directory, seeds)
                    .with("--host.listen=127.0.0.1:" + ports.get(to), "--thrift.port=" + thrift, "--groups=" + GROUPS)
                    .with("--request.timeout=2s", "--replicas=" + replicas));
        }
    }

    public Path directory() {
        return directory;
    }

    public List<String> httpAddresses() {
        return nodes.all().stream().map(node -> "127.0.0.1:" + node.httpPort()).toList();
    }

    /** The Thrift address of each node; empty if they serve none. */
    public List<String> thriftAddresses() {
        return thriftAddresses;
    }

    /** Starts every node and waits until every group can be read on each. */
    @Override
    public void start() throws IOException {
        for (NodeProcess node : nodes.all()) {
            start(node);
        }
        awaitReady();
    }

    /** Nodes per group; 0 for every node. */
    public int replicas() {
        return replicas;
    }

    /** Returns the number of nodes. */
    public int size() {
        return links.length;
    }

    /** Returns a node by its zero-based index. */
    public NodeProcess node(int index) {
        return nodes.get(name(index));
    }

    /** Returns the link from one node to a different one. */
    public Link link(int from, int to) {
        return links[from][to];
    }

    /** Cuts both directions between two nodes. */
    public void partition(int a, int b) {
        links[a][b].cut();
        links[b][a].cut();
    }

    @Override
    public void heal() {
        for (int i = 0; i < size(); i++) {
            for (int j = 0; j < size(); j++) {
                if (i != j) {
                    links[i][j].heal();
                }
            }
        }
    }

    /** Returns why the last node has no file system of its own; empty if it has one. */
    public String mountFailure() {
        return mountFailure;
    }

    /** The file system of the last node. Call it only if {@link #mountFailure} is empty. */
    public SmallDisk disk() {
        return Objects.requireNonNull(disk, mountFailure);
    }

    /** Returns the path, on the same file system, to which a node's data is moved during a wipe. */
    public Path savedDataDir(int index) {
        return node(index).dataDir().resolveSibling(name(index) + "-aside");
    }

    /** Returns the path, on the same file system, that keeps the data of a wiped node as evidence. */
    public Path wipedDataDir(int index) {
        return node(index).dataDir().resolveSibling(name(index) + "-wiped");
    }

    /** Starts a node, unless the deployment is closed. */
    public synchronized void start(NodeProcess node) throws IOException {
        if (!closed) {
            node.start();
        }
    }

    @Override
    public void awaitReady() throws IOException {
        for (NodeProcess node : nodes.all()) {
            node.awaitReady(READY_SECONDS);
        }
    }

    @Override
    public int endpoints() {
        return size();
    }

    @Override
    public Client client(long process, Recorder recorder) {
        return new KvClient(process, this, recorder);
    }

    @Override
    public boolean reads(int endpoint, String key, String value, long untilNs) {
        return LastRead.readsExpectedValue(node(endpoint).httpPort(), key, value, untilNs);
    }

    /**
     * Kills every node, closes every link and unmounts the small disk. Idempotent.
     *
     * @param keep whether to keep the directory, including the contents of the small disk
     */
    @Override
    public synchronized void close(boolean keep) {
        if (closed) {
            return;
        }
        closed = true;
        nodes.close(); // SIGKILL ends a stopped process too
        for (Link[] row : links) {
            for (Link link : row) {
                if (link != null) {
                    link.close();
                }
            }
        }
        try {
            if (disk != null && keep) {
                disk.unmountAndKeep();
            } else if (disk != null) {
                disk.unmount();
            }
        } catch (IOException e) {
            System.err.println("check whether " + disk().path() + " is still mounted: " + e);
        }
        if (!keep) {
            Directories.removeOrWarn(directory);
        }
    }

    private static String name(int index) {
        return "n" + (index + 1);
    }
}
