package io.flotilla.example.ondisk.tcp;

import io.flotilla.example.ondisk.node.Program;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import org.HdrHistogram.Histogram;

/**
 * Runs both clients with the settings of mraft's published runs, measures this disk's fsync latency, and prints a
 * Markdown table.
 */
public final class Comparison {
    private static final String USAGE = "directory plainServer raftServer raftServer raftServer";
    private static final int ARGUMENTS = 5;
    private static final int RUNS = 3;
    private static final int REQUESTS = 1000;
    private static final int FLUSHED_BYTES = 8192;
    private static final int FLUSHES = 500;

    private Comparison() {}

    /** The arguments are a directory on the servers' disk, then the servers' addresses as {@code host:port}. */
    public static void main(String[] arguments) {
        Program.run(arguments, USAGE, all -> {
            if (all.size() != ARGUMENTS) {
                throw new IllegalArgumentException(ARGUMENTS + " arguments are needed, not " + all.size());
            }
            System.out.println("| | mraft | here |\n| --- | ---: | ---: |");
            measurePlain(all.get(1));
            measureRaft(all.subList(2, all.size()));
            Histogram flushes = measureFsyncs(Path.of(all.get(0)));
            printRow(
                    "fsync of " + FLUSHED_BYTES + " bytes, median",
                    "11,370 µs",
                    flushes.getValueAtPercentile(50) / 1e3);
        });
    }

    /**
     * Measures the baseline without Raft. mraft divides the time by one connection's requests; this method divides by
     * all requests.
     */
    private static void measurePlain(String server) throws IOException, InterruptedException {
        PlainClient.run(server, new Load(1, 1, 20 * REQUESTS)); // warms both sides up
        measurePlain(server, new Load(1, 1, REQUESTS), 99.3);
        measurePlain(server, new Load(5, 5, REQUESTS), 2062.8);
        measurePlain(server, new Load(10, 1, REQUESTS), 812.8);
        measurePlain(server, new Load(10, 4, REQUESTS), 3441.0);
    }

    private static void measurePlain(String server, Load load, double published)
            throws IOException, InterruptedException {
        double[] microseconds = new double[RUNS];
        for (int i = 0; i < RUNS; i++) {
            microseconds[i] = PlainClient.run(server, load);
        }
        java.util.Arrays.sort(microseconds);
        printRow(
                "plain, " + load.threads() + " × " + load.connections() + " connections: time per request",
                microseconds(published / load.threads() / load.connections()),
                microseconds[RUNS / 2]);
    }

    private static void measureRaft(List<String> servers) throws IOException, InterruptedException {
        Load load = new Load(6, 1, REQUESTS);
        RaftClient.run(servers, load, 0);
        Histogram times = new Histogram(3);
        long ns = 0;
        long errors = 0;
        for (int i = 1; i <= RUNS; i++) {
            RaftClient.Outcome run = RaftClient.run(servers, load, i * 100L);
            times.add(run.times());
            ns += run.ns();
            errors += run.errors();
        }
        System.out.printf(
                Locale.ROOT,
                "| Raft, 6 connections: writes per second | 970 | %,.0f |%n",
                RUNS * load.total() / (ns / 1e9));
        System.out.printf(Locale.ROOT, "| errors | 0 | %d |%n", errors);
        printRow("a write: lowest", "663 µs", times.getMinValue() / 1e3);
        printRow("mean", "6,183 µs", times.getMean() / 1e3);
        printRow("75th percentile", "3,939 µs", times.getValueAtPercentile(75) / 1e3);
        printRow("90th", "5,404 µs", times.getValueAtPercentile(90) / 1e3);
        printRow("95th", "11,294 µs", times.getValueAtPercentile(95) / 1e3);
        printRow("99th", "93,240 µs", times.getValueAtPercentile(99) / 1e3);
        printRow("highest", "203,700 µs", times.getMaxValue() / 1e3);
    }

    private static void printRow(String what, String published, double microseconds) {
        System.out.println("| " + what + " | " + published + " | " + microseconds(microseconds) + " |");
    }

    private static String microseconds(double value) {
        return String.format(Locale.ROOT, value < 100 ? "%.1f µs" : "%,.0f µs", value);
    }

    /** Measures overwriting and syncing one block of a file, in nanoseconds. */
    private static Histogram measureFsyncs(Path directory) throws IOException {
        Path file = directory.resolve("flushes");
        Histogram times = new Histogram(3);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (int i = 0; i < FLUSHES; i++) {
                long start = System.nanoTime();
                channel.write(ByteBuffer.allocate(FLUSHED_BYTES), 0);
                channel.force(false);
                times.recordValue(System.nanoTime() - start);
            }
        } finally {
            Files.deleteIfExists(file);
        }
        return times;
    }
}
