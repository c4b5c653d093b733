package io.flotilla.example.kv.demo;

import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.kv.api.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Changes the membership of three nodes under load: a fourth joins, a leader is removed and stopped, and another node
 * loses its disk and rejoins. Then every acknowledged key is read on each member. Exits with 0 if nothing was lost,
 * and otherwise with 1.
 */
public final class Grow {
    private static final int GROUPS = 6;

    /** Kept low, so that a starting node gets enough CPU on two cores. */
    private static final int CLIENTS = 4;

    private static final int MAX_RECORDS = 10_000_000;
    private static final long SEED = 20_260_102;
    private static final long STEP_SECONDS = 120;
    private static final long POLL_NS = 50_000_000;

    /** The number of writes that must be acknowledged between steps, so that each step happens under load. */
    private static final int WRITES_BETWEEN = 300;

    private final Path directory;
    private final Cluster cluster;

    private final Map<String, Long> figures = new LinkedHashMap<>();

    private Grow(Path parent) throws IOException {
        Files.createDirectories(parent);
        this.directory = Files.createTempDirectory(parent, "run-");
        this.cluster = new Cluster(directory, GROUPS, false);
    }

    /** @param arguments the parent of this run's directory */
    public static void main(String[] arguments) {
        int code = 1;
        try {
            Grow run = new Grow(Path.of(arguments[0]).toAbsolutePath());
            Runtime.getRuntime().addShutdownHook(new Thread(run.cluster::remove, "clean-up"));
            code = run.runScenario() ? 0 : 1;
        } catch (IOException e) {
            System.err.println("the run failed: " + e.getMessage());
        }
        System.exit(code);
    }

    private NodeProcess joining(String id, int httpPort, int raftPort, NodeProcess member) {
        return cluster.add(NodeProcess.joining(id, httpPort, raftPort, directory, member.httpPort()));
    }

    private boolean runScenario() throws IOException {
        print("Starting three nodes with " + GROUPS + " Raft groups; data in " + directory);
        for (NodeProcess node : cluster.nodes()) {
            node.start();
        }
        for (NodeProcess node : cluster.nodes()) {
            node.awaitReady(STEP_SECONDS);
        }
        List<Integer> ports = Ports.free(2);
        NodeProcess fourth =
                joining("n4", ports.get(0), ports.get(1), cluster.nodes().get(0));
        Load load = new Load(new GeneratedRecords(MAX_RECORDS, SEED), cluster.nodes(), GROUPS, CLIENTS);
        load.start();
        awaitWrites(load);

        print("Adding node n4 while writes continue.");
        long begin = System.nanoTime();
        fourth.start();
        fourth.awaitReady(STEP_SECONDS);
        printStepDone("join_ms", begin);
        awaitWrites(load);

        List<NodeProcess> stay = new ArrayList<>(cluster.nodes());
        NodeProcess leader = cluster.nodeWithMostLeaders();
        stay.remove(leader);
        print("Removing node " + leader.id() + ", which leads some groups.");
        begin = System.nanoTime();
        remove(leader, fourth);
        printStepDone("remove_ms", begin);
        leader.end();
        awaitWrites(load);

        NodeProcess lost = stay.remove(0);
        print("Killing node " + lost.id() + ", deleting its data directory and rejoining it.");
        begin = System.nanoTime();
        lost.end();
        Directories.removeOrWarn(lost.dataDir());
        NodeProcess again = joining(lost.id(), lost.httpPort(), lost.raftPort(), fourth);
        again.start();
        again.awaitReady(STEP_SECONDS);
        printStepDone("replace_ms", begin);
        awaitWrites(load);

        stay.add(fourth);
        stay.add(again);
        return report(load, stay);
    }

    private void printStepDone(String step, long begin) {
        long ms = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
        figures.put(step, ms);
        print("  done after " + ms + " ms");
    }

    /** Repeats the removal request until the node has left every group, as an operator would. */
    private static void remove(NodeProcess leaving, NodeProcess member) throws IOException {
        long begin = System.nanoTime();
        NodeClient client = new NodeClient(member.httpPort());
        NodeClient.Reply reply = client.sendAndClose("DELETE", "/raft/del?host=" + leaving.id());
        while (reply.status() != 200) {
            if (System.nanoTime() - begin > TimeUnit.SECONDS.toNanos(STEP_SECONDS)) {
                throw new IOException("node " + leaving.id() + " could not be removed: " + reply.text());
            }
            LockSupport.parkNanos(POLL_NS);
            reply = client.sendAndClose("DELETE", "/raft/del?host=" + leaving.id());
        }
    }

    private static void awaitWrites(Load load) throws IOException {
        int enough = load.acked() + WRITES_BETWEEN;
        long begin = System.nanoTime();
        while (load.acked() < enough) {
            if (System.nanoTime() - begin > TimeUnit.SECONDS.toNanos(STEP_SECONDS)) {
                throw new IOException("only " + load.acked() + " writes were acknowledged");
            }
            LockSupport.parkNanos(POLL_NS);
        }
    }

    private boolean report(Load load, List<NodeProcess> members) {
        load.end();
        while (!load.isDone()) {
            LockSupport.parkNanos(POLL_NS);
        }
        Records written = new GeneratedRecords(load.started(), SEED);
        print(load.acked() + " writes were acknowledged. Reading every key on each member.");
        long lost = 0;
        for (NodeProcess member : members) {
            Verification verification = new Verification(written, member);
            verification.start(CLIENTS);
            while (!verification.isDone()) {
                LockSupport.parkNanos(POLL_NS);
            }
            print("  " + member.id() + ": " + verification.correctCount() + " correct, " + verification.wrongCount()
                    + " wrong, " + verification.timedOutCount() + " unreadable");
            lost += written.count() - verification.correctCount();
        }
        Map<String, Long> line = new LinkedHashMap<>();
        line.put("acked", (long) load.acked());
        line.putAll(figures);
        line.put("longest_without_write_ms", load.longestPauseMs());
        line.put("given_up", (long) load.failed());
        line.put("lost", lost);
        System.out.println(Json.write(line));
        return lost == 0 && load.failed() == 0;
    }

    private static void print(String text) {
        System.out.println(text);
    }
}
