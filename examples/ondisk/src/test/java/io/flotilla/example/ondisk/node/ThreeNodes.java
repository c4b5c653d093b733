package io.flotilla.example.ondisk.node;

import io.flotilla.example.infrastructure.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Three nodes of one program in this process, on free ports of the loopback address. */
public final class ThreeNodes<T extends AutoCloseable> implements AutoCloseable {
    private final List<T> nodes = new ArrayList<>();

    /** Starts a node. */
    @FunctionalInterface
    public interface Start<T> {
        T start(DiskNode.Settings settings) throws Exception;
    }

    /** Starts the nodes at once, for each may wait for the others. */
    public ThreeNodes(Path directory, List<Long> groups, Start<T> start) throws Exception {
        Map<Long, String> peers = freeAddresses();
        ExecutorService starters = Executors.newFixedThreadPool(peers.size());
        try {
            List<Callable<T>> starting = new ArrayList<>();
            for (long node : peers.keySet()) {
                starting.add(() -> start.start(new DiskNode.Settings("test", node, peers, groups, directory, false)));
            }
            for (Future<T> started : starters.invokeAll(starting)) {
                nodes.add(started.get());
            }
        } finally {
            starters.shutdown();
        }
    }

    /** A node, from 0. */
    public T get(int number) {
        return nodes.get(number);
    }

    @Override
    public void close() throws Exception {
        for (T node : nodes) {
            node.close();
        }
    }

    private static Map<Long, String> freeAddresses() throws IOException {
        Map<Long, String> addresses = new TreeMap<>();
        Ports.nonEphemeral(3).forEach(port -> addresses.put(10_000L + addresses.size(), "127.0.0.1:" + port));
        return addresses;
    }
}
