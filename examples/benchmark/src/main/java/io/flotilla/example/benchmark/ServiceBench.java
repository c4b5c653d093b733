package io.flotilla.example.benchmark;

import static io.flotilla.example.benchmark.ServiceCluster.TIMEOUT;
import static io.flotilla.example.benchmark.ServiceCluster.max;
import static io.flotilla.example.benchmark.ServiceCluster.sum;

import io.flotilla.ClusterClient;
import io.flotilla.cli.Flotilla;
import io.flotilla.example.benchmark.ServiceServer.Usage;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.server.ClusterAdmin;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Measures clients and the tool against three server processes. The arguments are the workloads, or none for all.
 * Prints one JSON line for each, and throws if a call fails.
 */
public final class ServiceBench {
    private static final List<String> WORKLOADS = List.of("process", "failover", "crowd", "churn", "status");
    private static final int CROWD = 2_000;
    private static final int CHURN_ROUNDS = 15;
    private static final int CHURN_CLIENTS = 1_000;
    private static final int STATUS_GROUPS = 10_000;
    private static final double MB = 1e6;

    private final ServiceCluster cluster;
    private final JsonLine line;

    private ServiceBench(ServiceCluster cluster, JsonLine line) {
        this.cluster = cluster;
        this.line = line;
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        List<String> chosen = arguments.length == 0 ? WORKLOADS : List.of(arguments);
        if (!WORKLOADS.containsAll(chosen)) {
            System.err.println("the workloads are " + WORKLOADS + ", not " + chosen);
            System.exit(2);
        }
        Path directory = Path.of("examples/target/benchmark").toAbsolutePath();
        for (String workload : chosen) {
            Directories.makeEmpty(directory);
            JsonLine line = new JsonLine()
                    .put("workload", workload)
                    .put("host_flags", String.join(" ", MeasuredJvm.withHeap("512m")));
            int groups = workload.equals("status") ? STATUS_GROUPS : 1;
            try (ServiceCluster cluster = new ServiceCluster(directory, groups, workload.equals("process"))) {
                cluster.start();
                ServiceBench bench = new ServiceBench(cluster, line);
                switch (workload) {
                    case "process" -> bench.process();
                    case "failover" -> bench.failover();
                    case "crowd" -> bench.crowd();
                    case "churn" -> bench.churn();
                    default -> bench.status();
                }
            } finally {
                Directories.remove(directory);
            }
            System.out.println(line);
        }
    }

    /** One client with TLS and a heap of 32 MB. */
    private void process() throws IOException, InterruptedException {
        String[] figures = ServiceCluster.run(ServiceClients.class, "32m", cluster.settings(), "write", 50_000)
                .split(" ", -1);
        line.put("threads", Integer.parseInt(figures[0]))
                .put("live_heap_mb", Long.parseLong(figures[1]) / MB)
                .put("thread_names", figures[2]);
    }

    private void failover() throws IOException, InterruptedException {
        List<Long> delays = new ArrayList<>();
        for (int round = 0; round < 5; round++) {
            cluster.start();
            ServiceClients.writeOnce(List.of(cluster.client()));
            cluster.kill(ClusterAdmin.of(cluster.client())
                    .group(1, TIMEOUT)
                    .orElseThrow()
                    .leader());
            ServiceClients.writeOnce(List.of(cluster.client()));
            long servedAtMs = System.currentTimeMillis();
            Thread.sleep(20); // lets the leader note the time of its election
            delays.add(servedAtMs - max(cluster.usage(false), Usage::ledAtMs));
        }
        line.put("write_ms_after_election", delays);
    }

    private void crowd() throws InterruptedException {
        long elections = sum(cluster.usage(false), Usage::elections);
        List<ClusterClient> clients = ServiceClients.connect(cluster.settings(), CROWD);
        long slowestMs = 0;
        for (int round = 0; round < 5; round++) {
            long startNs = System.nanoTime();
            ServiceClients.writeOnce(clients);
            slowestMs = Math.max(slowestMs, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs));
            Thread.sleep(2_000);
        }
        List<Usage> after = cluster.usage(true);
        line.put("clients", CROWD)
                .put("slowest_round_ms", slowestMs)
                .put("most_connections", max(after, Usage::clients))
                .put("most_heap_mb", max(after, Usage::heapBytes) / MB)
                .put("elections", sum(after, Usage::elections) - elections);
        clients.parallelStream().forEach(ClusterClient::close);
    }

    /** Each figure is the sum over the servers: at first, and after each 5,000 clients. */
    private void churn() throws IOException, InterruptedException {
        List<List<Usage>> samples = new ArrayList<>(List.of(cluster.usage(true)));
        for (int round = 1; round <= CHURN_ROUNDS; round++) {
            ServiceCluster.run(ServiceClients.class, "2g", cluster.settings(), "leave", CHURN_CLIENTS);
            if (round % 5 == 0) {
                Thread.sleep(2_000);
                samples.add(cluster.usage(true));
            }
        }
        line.put("clients", CHURN_ROUNDS * CHURN_CLIENTS)
                .put(
                        "connections",
                        samples.stream().map(all -> sum(all, Usage::clients)).toList())
                .put(
                        "peer_records",
                        samples.stream().map(all -> sum(all, Usage::peers)).toList())
                .put(
                        "descriptors",
                        samples.stream()
                                .map(all -> sum(all, Usage::descriptors))
                                .toList())
                .put(
                        "heap_kb",
                        samples.stream()
                                .map(all -> sum(all, Usage::heapBytes) / 1_000)
                                .toList());
    }

    /** The time includes the start of the tool's JVM. The two reserved groups never sleep. */
    private void status() throws IOException, InterruptedException {
        long endNs = System.nanoTime() + TIMEOUT.toNanos();
        while (sum(cluster.usage(false), Usage::asleep) < 3L * STATUS_GROUPS && System.nanoTime() - endNs < 0) {
            Thread.sleep(1_000);
        }
        List<Usage> before = cluster.usage(false);
        long startNs = System.nanoTime();
        ServiceCluster.run(Flotilla.class, "128m", "status", "--settings", cluster.settings());
        line.put("groups", STATUS_GROUPS).put("ms", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs));
        List<Usage> after = cluster.usage(false);
        line.put("asleep_before", sum(before, Usage::asleep))
                .put("asleep_after", sum(after, Usage::asleep))
                .put("protocol_steps", sum(after, Usage::steps) - sum(before, Usage::steps));
    }
}
