package io.flotilla.example.kv.demo;

import com.google.gson.Gson;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Launcher;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.kv.api.ClusterStatus;
import io.flotilla.example.kv.api.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Three nodes under a steady load grow to six. One is killed and its replicas are rebuilt; then the cluster shrinks to
 * three, and every acknowledged key is read. Exits with 0 if no key was lost and no request failed.
 */
public final class Scale {
    private static final int GROUPS = 24;
    private static final int REPLICAS = 3;
    private static final int CLIENTS = 8;
    private static final int WRITES_PER_SECOND = 100;
    private static final long SEED = 33;
    private static final Duration STEP = Duration.ofMinutes(3);
    private static final Duration STEADY = Duration.ofSeconds(6);

    private final Path directory;
    private final Launcher<NodeProcess> launcher = new Launcher<>();
    private final List<NodeProcess> nodes;
    private final NodeClient admin;
    private final Load load;
    private final List<Map<String, Object>> stages = new ArrayList<>();

    private Scale(Path parent) throws IOException {
        directory = Files.createTempDirectory(Files.createDirectories(parent), "run-");
        List<Integer> ports = Ports.free(12);
        List<String> seeds =
                ports.subList(0, 3).stream().map(port -> "127.0.0.1:" + port).toList();
        for (int i = 0; i < 6; i++) {
            launcher.add(NodeProcess.seeded("n" + (i + 1), ports.get(i), ports.get(6 + i), directory, seeds)
                    .with("--groups=" + GROUPS, "--replicas=" + REPLICAS));
        }
        nodes = launcher.all();
        admin = new NodeClient(ports.get(0));
        load = new Load(new GeneratedRecords(10_000_000, SEED), nodes.subList(0, 3), GROUPS, CLIENTS)
                .withRateLimit(WRITES_PER_SECOND);
    }

    /** @param arguments the parent of this run's directory */
    public static void main(String[] arguments) throws InterruptedException {
        boolean good = false;
        try {
            Scale run = new Scale(Path.of(arguments[0]).toAbsolutePath());
            System.out.println("Data and logs are in " + run.directory + ", and are kept if the run fails.");
            good = run.runScenario();
            run.launcher.close();
            if (good) {
                Directories.removeOrWarn(run.directory);
            }
        } catch (IOException e) {
            System.out.println(Json.write(Map.of("failed", String.valueOf(e.getMessage()))));
        }
        System.exit(good ? 0 : 1);
    }

    private boolean runScenario() throws IOException, InterruptedException {
        start(nodes.subList(0, 3));
        load.start();
        Thread.sleep(STEADY.toMillis()); // warm-up
        finishStage("three nodes", nodes.subList(0, 3), true);
        // Moves wait until the JVMs have started, so that their effect on latency is measured alone.
        admin.configure("\"balancing\":{\"maxMoves\":0}");
        start(nodes.subList(3, 6));
        Thread.sleep(STEADY.toMillis());
        admin.configure("\"balancing\":{\"maxMoves\":16,\"replaceAfter\":\"5s\"}");
        finishStage("six nodes", nodes, true);
        nodes.get(5).end();
        finishStage("n6 killed and rebuilt", nodes.subList(0, 5), false);
        admin.configure("\"nodes\":{\"n1\":{},\"n2\":{},\"n3\":{}}");
        finishStage("three nodes again", nodes.subList(0, 3), false);
        nodes.subList(3, 5).forEach(NodeProcess::end);
        return verify();
    }

    private static void start(List<NodeProcess> some) throws IOException {
        for (NodeProcess node : some) {
            node.start();
        }
        for (NodeProcess node : some) {
            node.awaitReady(STEP.toSeconds());
        }
    }

    /** Waits until these nodes share all replicas and leaders evenly, and records the result. */
    private void finishStage(String name, List<NodeProcess> holders, boolean measured)
            throws IOException, InterruptedException {
        long startNs = System.nanoTime();
        load.latencyUs().reset();
        ClusterStatus status = status();
        for (; !isBalanced(status, holders); status = status()) {
            if (System.nanoTime() - startNs > STEP.toNanos()) {
                throw new IOException("stage \"" + name + "\" was not reached: " + Json.write(status));
            }
            Thread.sleep(500);
        }
        Map<String, Object> stage = new LinkedHashMap<>();
        stage.put("stage", name);
        stage.put("replicas", perNode(status, ClusterStatus.Node::replicas));
        stage.put("leaders", perNode(status, ClusterStatus.Node::leaders));
        stage.put("reached_ms", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs));
        stage.put("p99_us_meanwhile", load.latencyUs().getValueAtPercentile(99));
        if (measured) {
            measure(stage, holders);
        }
        if (!load.lastError().isEmpty()) {
            stage.put("last_error", load.lastError());
        }
        stages.add(stage);
        System.out.println(Json.write(stage));
    }

    private ClusterStatus status() throws IOException {
        return new Gson().fromJson(admin.result("/raft/status"), ClusterStatus.class);
    }

    private static boolean isBalanced(ClusterStatus status, List<NodeProcess> holders) {
        List<ClusterStatus.Node> held = status.nodes().stream()
                .filter(node -> holders.stream().anyMatch(holder -> holder.id().equals(node.id())))
                .toList();
        IntSummaryStatistics replicas =
                held.stream().mapToInt(ClusterStatus.Node::replicas).summaryStatistics();
        IntSummaryStatistics leaders =
                held.stream().mapToInt(ClusterStatus.Node::leaders).summaryStatistics();
        return held.size() == holders.size()
                && status.moving() + status.plannedMoves() == 0
                && replicas.getSum() == GROUPS * REPLICAS
                && replicas.getMax() - replicas.getMin() <= 1
                && leaders.getSum() == GROUPS
                && leaders.getMax() - leaders.getMin() <= 1;
    }

    private static Map<String, Integer> perNode(ClusterStatus status, Function<ClusterStatus.Node, Integer> count) {
        return new TreeMap<>(status.nodes().stream().collect(Collectors.toMap(ClusterStatus.Node::id, count)));
    }

    /** Measures the steady state. Byte counts are averaged over the nodes and divided by the acknowledged writes. */
    private void measure(Map<String, Object> stage, List<NodeProcess> holders)
            throws IOException, InterruptedException {
        double logBefore = mean(holders, "flotilla_log_written_bytes_total");
        int ackedBefore = load.acked();
        load.latencyUs().reset();
        Thread.sleep(STEADY.toMillis());
        stage.put("p99_us_steady", load.latencyUs().getValueAtPercentile(99));
        stage.put(
                "log_bytes_per_node_and_write",
                Math.round((mean(holders, "flotilla_log_written_bytes_total") - logBefore)
                        / (load.acked() - ackedBefore)));
        stage.put(
                "live_bytes_per_node_and_key",
                Math.round(mean(holders, "flotilla_kv_state_live_bytes") / load.acked()));
    }

    private static double mean(List<NodeProcess> holders, String metric) throws IOException {
        double sum = 0;
        for (NodeProcess node : holders) {
            try (NodeClient client = new NodeClient(node.httpPort())) {
                sum += client.metric(metric);
            }
        }
        return sum / holders.size();
    }

    private boolean verify() throws InterruptedException {
        load.end();
        while (!load.isDone()) {
            Thread.sleep(50);
        }
        Records written = new GeneratedRecords(load.started(), SEED);
        Verification verification = new Verification(written, nodes.get(0));
        verification.start(4 * CLIENTS);
        while (!verification.isDone()) {
            Thread.sleep(50);
        }
        int lost = written.count() - verification.correctCount();
        int errors = load.retried() + load.failed();
        Map<String, Object> line = new LinkedHashMap<>();
        line.put("acked", load.acked());
        line.put("lost", lost);
        line.put("errors", errors);
        line.put("stages", stages);
        System.out.println(Json.write(line));
        return lost == 0 && errors == 0;
    }
}
