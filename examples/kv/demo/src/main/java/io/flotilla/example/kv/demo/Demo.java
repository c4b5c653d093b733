package io.flotilla.example.kv.demo;

import io.flotilla.example.kv.api.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine;

/**
 * Writes to three node processes over HTTP, kills and restarts one, and reads every acknowledged key on every node.
 * Exit codes: 0 on success, 1 if a write failed or was lost, 2 for invalid arguments.
 */
public final class Demo {
    private static final int EXIT_FAILED = 1;
    private static final int EXIT_USAGE = 2;
    private static final long START_SECONDS = 60;
    private static final long POLL_NS = 20_000_000;
    private static final long REPORT_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long SEED = 20_260_101;

    private final DemoOptions options;
    private final Records records;
    private final Path directory;
    private final Cluster cluster;
    private boolean finished;

    private Demo(DemoOptions options) throws IOException {
        this.options = options;
        Path input = options.input;
        this.records = input == null ? new GeneratedRecords(options.records, SEED) : InputRecords.read(input);
        Files.createDirectories(options.directory.toAbsolutePath());
        this.directory = Files.createTempDirectory(options.directory.toAbsolutePath(), "run-");
        this.cluster = new Cluster(directory, options.groups, options.thrift);
    }

    /** See {@link DemoOptions}. */
    public static void main(String[] arguments) {
        if (List.of(arguments).contains("--help")) {
            CommandLine.usage(new DemoOptions(), System.out);
            return;
        }
        int code;
        try {
            code = run(DemoOptions.parse(List.of(arguments)));
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage());
            code = EXIT_USAGE;
        }
        System.exit(code);
    }

    /** Runs the demo, and returns its exit code. */
    static int run(DemoOptions options) {
        Demo demo;
        try {
            demo = new Demo(options);
        } catch (IOException e) {
            System.err.println("cannot start: " + e.getMessage());
            return EXIT_USAGE;
        }
        Thread cleaner = new Thread(demo::cleanUp, "clean-up");
        Runtime.getRuntime().addShutdownHook(cleaner);
        try {
            return demo.runScenario() ? 0 : EXIT_FAILED;
        } catch (IOException e) {
            System.err.println("the demo failed: " + e.getMessage());
            return EXIT_FAILED;
        } finally {
            demo.cleanUp();
        }
    }

    /** Stops the nodes and deletes their data, unless the demo finished with {@code --keep}. Also runs on Ctrl-C. */
    private synchronized void cleanUp() {
        if (!finished || !options.keep) {
            cluster.remove();
        }
    }

    private boolean runScenario() throws IOException {
        print("Starting three nodes with " + options.groups + " Raft groups; data in " + directory);
        for (NodeProcess node : cluster.nodes()) {
            node.start();
        }
        for (NodeProcess node : cluster.nodes()) {
            node.awaitReady(START_SECONDS);
        }
        print("Every group has a leader. Writing " + records.describe() + " through " + options.clients
                + " clients; every acknowledged write is fsynced on two nodes at least.");
        Load load = new Load(records, cluster.nodes(), options.groups, options.clients);
        long begin = System.nanoTime();
        load.start();
        awaitAcked(load, records.count() / 3, begin);
        NodeProcess victim = cluster.nodeWithMostLeaders();
        print("Killing node " + victim.id() + " (process " + victim.pid() + "), which leads groups, with SIGKILL.");
        victim.sendKill();
        load.onKill();
        awaitAcked(load, records.count() / 3 * 2, begin);
        print("Restarting node " + victim.id() + " while writes continue.");
        victim.start();
        awaitAcked(load, records.count(), begin);
        double seconds = (System.nanoTime() - begin) / 1e9;
        victim.awaitReady(START_SECONDS);
        if (options.sabotage) {
            removeOneKey();
        }
        return report(load, seconds);
    }

    /** Prints progress until {@code count} writes are acknowledged or the load ends. */
    private static void awaitAcked(Load load, int count, long begin) {
        long lastNs = System.nanoTime();
        while (load.acked() < count && !load.isDone()) {
            LockSupport.parkNanos(POLL_NS);
            long now = System.nanoTime();
            if (now - lastNs > REPORT_NS) {
                lastNs = now;
                print("  " + load.acked() + " acknowledged, " + Math.round(load.acked() / ((now - begin) / 1e9))
                        + " writes/s so far");
            }
        }
    }

    private static void awaitRead(Verification verification) {
        long lastNs = System.nanoTime();
        while (!verification.isDone()) {
            LockSupport.parkNanos(POLL_NS);
            long now = System.nanoTime();
            if (now - lastNs > REPORT_NS) {
                lastNs = now;
                print("  " + verification.checkedCount() + " read");
            }
        }
    }

    private void removeOneKey() throws IOException {
        try (NodeClient client = new NodeClient(cluster.nodes().get(0).httpPort())) {
            NodeClient.Reply reply = client.delete(records.key(records.count() / 2));
            if (reply.status() != 200) {
                throw new IOException("the key could not be removed: " + reply.text());
            }
        }
    }

    private boolean report(Load load, double seconds) throws IOException {
        int lost = 0;
        int verified = 0;
        for (NodeProcess node : cluster.nodes()) {
            print("Reading all " + records.count() + " keys on node " + node.id() + ".");
            Verification verification = new Verification(records, node);
            verification.start(options.clients);
            awaitRead(verification);
            lost = Math.max(lost, verification.wrongCount());
            if (verification.wrongCount() + verification.timedOutCount() == 0
                    && verification.correctCount() == records.count()) {
                verified++;
            } else {
                print("  node " + node.id() + ": " + verification.wrongCount() + " keys are missing or wrong, "
                        + verification.timedOutCount() + " could not be read");
            }
        }
        Map<String, Object> figures = new LinkedHashMap<>();
        figures.put("acked", (long) load.acked());
        figures.put("ops_per_s", Math.round(load.acked() / seconds));
        figures.put("p50_us", load.latencyUs().getValueAtPercentile(50));
        figures.put("p99_us", load.latencyUs().getValueAtPercentile(99));
        figures.put("p999_us", load.latencyUs().getValueAtPercentile(99.9));
        figures.put("longest_unavailable_ms", load.longestUnavailableMs());
        figures.put("lost", (long) lost);
        figures.put("verified_nodes", (long) verified);
        boolean good = load.failed() == 0 && load.acked() == records.count() && lost == 0 && verified == 3;
        printSummary(load, seconds, lost, good);
        finished = true;
        if (options.keep) {
            printNextSteps();
        }
        System.out.println(Json.write(figures));
        return good;
    }

    private static void printSummary(Load load, double seconds, int lost, boolean good) {
        print(String.format(
                "%d writes acknowledged in %.1f s (%.0f/s), %d retried, %d failed.",
                load.acked(), seconds, load.acked() / seconds, load.retried(), load.failed()));
        print(String.format(
                "Latency at the client: p50 %d us, p99 %d us, p99.9 %d us. Longest unavailability of a group: %d ms.",
                load.latencyUs().getValueAtPercentile(50),
                load.latencyUs().getValueAtPercentile(99),
                load.latencyUs().getValueAtPercentile(99.9),
                load.longestUnavailableMs()));
        print(good ? "No acknowledged write was lost." : "FAILED: " + lost + " acknowledged keys lost.");
    }

    private void printNextSteps() throws IOException {
        int port = cluster.nodes().get(0).httpPort();
        String url = "http://127.0.0.1:" + port + "/raft/key?key=hello";
        print("The nodes are still running. Try:");
        print("  curl -X POST '" + url + "&val=world'");
        print("  curl '" + url + "&sync=true'");
        print("  curl 'http://127.0.0.1:" + port + "/raft/info'");
        print("The console is at http://127.0.0.1:" + port + "/ui/");
        if (!cluster.thriftPorts().isEmpty()) {
            print("Thrift is served on the ports " + cluster.thriftPorts());
        }
        print("Process ids and restart commands: " + cluster.writeNodesJson());
        StringBuilder pids = new StringBuilder();
        cluster.nodes().forEach(node -> pids.append(' ').append(node.pid()));
        print("To stop and clean up: kill" + pids + "; rm -r " + directory);
    }

    private static void print(String text) {
        System.out.println(text);
    }
}
