package io.flotilla.example.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.api.KeyGroups;
import io.flotilla.example.kv.demo.NodeClient;
import io.flotilla.example.kv.demo.NodeProcess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Checks that a ready node serves: it must not stay ready while every write to some group fails through it. */
final class ServiceWatch {
    /** A probe needs a few seconds to notice a fault. */
    private static final long TOLERATED_SECONDS = 9;

    private static final long RECOVERY_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int TIMEOUT_MS = 3_000;

    private final Deployment deployment;
    private final List<Thread> threads = new ArrayList<>();
    /** The first violation of each node. */
    private final Map<String, String> violations = new ConcurrentSkipListMap<>();

    private volatile boolean stopped;

    ServiceWatch(Deployment deployment) {
        this.deployment = deployment;
    }

    void start() {
        for (int i = 0; i < deployment.size(); i++) {
            NodeProcess node = deployment.node(i);
            Thread thread = new Thread(() -> watch(node), "watch-" + node.id());
            thread.setDaemon(true);
            threads.add(thread);
            thread.start();
        }
    }

    private void watch(NodeProcess node) {
        int group = 0;
        long servedNs = System.nanoTime();
        while (!stopped) {
            String failure = write(node, group);
            long failedNs = System.nanoTime();
            if (failure == null || !isReady(node)) {
                group = (group + 1) % Deployment.GROUPS;
                servedNs = System.nanoTime();
            } else if (failedNs - servedNs > TimeUnit.SECONDS.toNanos(TOLERATED_SECONDS)) {
                violations.putIfAbsent(
                        node.id(),
                        "node " + node.id() + " stayed ready for " + TOLERATED_SECONDS + " s while its writes to group "
                                + group + " failed: " + failure);
            }
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    /** Stops watching, and requires every group to take a write through every node. Call after all faults have ended. */
    void finish(Verdict verdict) throws InterruptedException {
        stopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
        violations.values().forEach(verdict::wrong);
        long deadlineNs = System.nanoTime() + RECOVERY_NS;
        for (int i = 0; i < deployment.size(); i++) {
            for (int group = 0; group < Deployment.GROUPS; group++) {
                String failure = write(deployment.node(i), group);
                while (failure != null && System.nanoTime() - deadlineNs < 0) {
                    LockSupport.parkNanos(PAUSE_NS);
                    failure = write(deployment.node(i), group);
                }
                if (failure != null) {
                    verdict.wrong("group " + group + " takes no write through "
                            + deployment.node(i).id() + ": " + failure);
                }
            }
        }
    }

    /** Returns why the write failed; null if it succeeded. */
    private static @Nullable String write(NodeProcess node, int group) {
        String key = IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "probe-" + i)
                .filter(each -> KeyGroups.groupOf(each.getBytes(UTF_8), Deployment.GROUPS) == group)
                .findFirst()
                .orElseThrow();
        try (NodeClient client = new NodeClient(node.httpPort(), TIMEOUT_MS)) {
            NodeClient.Reply reply = client.put(key, node.id().getBytes(UTF_8));
            return reply.status() == 200 ? null : reply.text().strip();
        } catch (IOException e) {
            return e.toString();
        }
    }

    private static boolean isReady(NodeProcess node) {
        try (NodeClient client = new NodeClient(node.httpPort(), TIMEOUT_MS)) {
            return client.get("/readyz", true).status() == 200;
        } catch (IOException e) {
            return false;
        }
    }
}
