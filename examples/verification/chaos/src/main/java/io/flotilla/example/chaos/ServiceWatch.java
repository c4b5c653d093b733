package io.flotilla.example.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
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

/** Writes to each group through each node, and checks the results against the {@link ReadinessRule}. */
final class ServiceWatch {
    private static final long RECOVERY_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(400);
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
        for (int group = 0; group < Deployment.GROUPS; group++) {
            ReadinessRule rule = new ReadinessRule(System.nanoTime());
            for (int i = 0; i < deployment.size(); i++) {
                start(deployment.node(i), group, rule);
            }
        }
    }

    private void start(NodeProcess node, int group, ReadinessRule rule) {
        Thread thread = new Thread(
                () -> {
                    while (!stopped) {
                        probe(node, group, rule);
                        LockSupport.parkNanos(PAUSE_NS);
                    }
                },
                "watch-" + node.id() + "-" + group);
        thread.setDaemon(true);
        threads.add(thread);
        thread.start();
    }

    private void probe(NodeProcess node, int group, ReadinessRule rule) {
        long sentNs = System.nanoTime();
        String failure = write(node, group);
        long doneNs = System.nanoTime();
        if (failure == null) {
            rule.onServed(node.id(), doneNs);
        } else if (!isReady(node)) {
            rule.onUnready(node.id());
        } else {
            String violation = rule.onFailedWhileReady(node.id(), hasVoter(node, group), sentNs, doneNs);
            if (!violation.isEmpty()) {
                violations.putIfAbsent(
                        node.id(),
                        "node " + node.id() + " stayed ready for " + ReadinessRule.TOLERATED_SECONDS
                                + " s while its writes to group " + group + " failed, although " + violation + ": "
                                + failure);
            }
        }
    }

    /**
     * Stops watching, and requires every group to take a write through every node. Call after all faults have ended.
     */
    void finish(Verdict verdict) throws InterruptedException {
        stopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
        violations.values().forEach(verdict::addFailure);
        long deadlineNs = System.nanoTime() + RECOVERY_NS;
        for (int i = 0; i < deployment.size(); i++) {
            for (int group = 0; group < Deployment.GROUPS; group++) {
                String failure = write(deployment.node(i), group);
                while (failure != null && System.nanoTime() - deadlineNs < 0) {
                    LockSupport.parkNanos(PAUSE_NS);
                    failure = write(deployment.node(i), group);
                }
                if (failure != null) {
                    verdict.addFailure("group " + group + " takes no write through "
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

    /** Whether the node reports a voter of the group among its replicas. */
    private static boolean hasVoter(NodeProcess node, int group) {
        try (NodeClient client = new NodeClient(node.httpPort(), TIMEOUT_MS)) {
            NodeClient.Reply reply = client.get("/raft/info", true);
            return reply.status() == 200 && hasVoter(reply.text(), group);
        } catch (IOException e) {
            return false;
        }
    }

    /** Parses a response of {@code /raft/info}. */
    private static boolean hasVoter(String info, int group) {
        return JsonParser.parseString(info).getAsJsonObject().getAsJsonArray("result").asList().stream()
                .map(JsonElement::getAsJsonObject)
                .anyMatch(replica -> replica.get("ClusterId").getAsLong() == group
                        && replica.getAsJsonObject("Nodes")
                                .has(replica.get("ReplicaId").getAsString()));
    }

    private static boolean isReady(NodeProcess node) {
        try (NodeClient client = new NodeClient(node.httpPort(), TIMEOUT_MS)) {
            return client.get("/readyz", true).status() == 200;
        } catch (IOException e) {
            return false;
        }
    }
}
