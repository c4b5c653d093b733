package io.flotilla.example.chaos.operator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.chaos.Deployment;
import io.flotilla.example.kv.demo.NodeClient;
import io.flotilla.example.kv.store.BackupFile;
import io.flotilla.example.kv.store.KvStoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Takes backups beside a client that writes a chain through all groups, and checks each for holes. Every link is a key
 * of its own, which is written only after the previous one was acknowledged. One thread starts and finishes it.
 */
public final class BackupChain implements AutoCloseable {
    private static final String PREFIX = "chain-";
    private static final int TIMEOUT_MS = 3_000;
    private static final long LINK_PAUSE_MS = 5;
    private static final long RETRY_PAUSE_MS = 50;
    private static final long BACKUP_PAUSE_MS = 3_000;

    private final Deployment deployment;
    private final Path file;
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicInteger checked = new AtomicInteger();
    private final List<String> violations = new CopyOnWriteArrayList<>();
    private final CountDownLatch faultsEnded = new CountDownLatch(1);
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread backups = thread("chain-backups", this::backUpUnderFaults);

    private interface Task {
        void run() throws InterruptedException;
    }

    public BackupChain(Deployment deployment) {
        this.deployment = deployment;
        this.file = deployment.directory().resolve("chain.fkvb");
    }

    public void start() {
        thread("chain-writer", this::writeChain).start();
        backups.start();
    }

    /** Takes a last backup, which must succeed. Call it when all faults are healed. Returns the violations. */
    public List<String> finish() throws InterruptedException {
        faultsEnded.countDown();
        backups.join();
        try {
            int before = acknowledged.get();
            Commands.runUntilSuccess(deployment, "backup", file.toString());
            check(before);
        } catch (IOException e) {
            violations.add("no backup succeeds after the faults: " + e.getMessage());
        }
        close();
        return List.copyOf(violations);
    }

    /** The number of backups that were checked. */
    public long checked() {
        return checked.get();
    }

    private void writeChain() throws InterruptedException {
        List<NodeClient> nodes = IntStream.range(0, deployment.size())
                .mapToObj(node -> new NodeClient(deployment.node(node).httpPort(), TIMEOUT_MS))
                .toList();
        long pauseMs = 0;
        for (int turn = 0; !closed.await(pauseMs, TimeUnit.MILLISECONDS); turn++) {
            pauseMs = writeLink(nodes.get(turn % nodes.size())) ? LINK_PAUSE_MS : RETRY_PAUSE_MS;
        }
        nodes.forEach(NodeClient::close);
    }

    private boolean writeLink(NodeClient node) {
        try {
            boolean done = node.put(PREFIX + acknowledged.get(), new byte[1]).status() == 200;
            acknowledged.addAndGet(done ? 1 : 0);
            return done;
        } catch (IOException e) {
            return false;
        }
    }

    private void backUpUnderFaults() throws InterruptedException {
        while (!faultsEnded.await(BACKUP_PAUSE_MS, TimeUnit.MILLISECONDS)) {
            int before = acknowledged.get();
            try {
                Commands.runOnce(deployment, "backup", file.toString());
            } catch (IOException e) {
                continue; // a fault may prevent a backup
            }
            check(before);
        }
    }

    private void check(int acknowledgedBefore) {
        BitSet links = new BitSet();
        try (BackupFile backup = new BackupFile(Files.newInputStream(file))) {
            backup.copyAll(item -> {
                String key = new String(item.key(), UTF_8);
                if (key.startsWith(PREFIX)) {
                    links.set(Integer.parseInt(key.substring(PREFIX.length())));
                }
            });
            findHole(links, acknowledgedBefore).ifPresent(violations::add);
            checked.incrementAndGet();
        } catch (IOException | KvStoreException e) {
            violations.add("a backup cannot be read: " + e.getMessage());
        }
    }

    static Optional<String> findHole(BitSet links, int acknowledgedBefore) {
        int missing = links.nextClearBit(0);
        if (missing < acknowledgedBefore) {
            return Optional.of("a backup lacks " + PREFIX + missing + ", which was acknowledged before it began");
        }
        return missing < links.length()
                ? Optional.of("a backup has " + PREFIX + (links.length() - 1) + " without " + PREFIX + missing)
                : Optional.empty();
    }

    private Thread thread(String name, Task task) {
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (InterruptedException | RuntimeException e) {
                        violations.add(name + " failed: " + e);
                    }
                },
                name);
        thread.setDaemon(true);
        return thread;
    }

    @Override
    public void close() {
        faultsEnded.countDown();
        closed.countDown();
    }
}
