package io.flotilla.example.kv.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.client.KvClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/** Measures batches, scans and the Java client on three node processes. Prints one JSON line. */
public final class Throughput {
    private static final int GROUPS = 3;
    private static final int BATCH = 100;
    private static final int BATCH_CLIENTS = 16;
    private static final int IN_FLIGHT = 256;
    private static final int KEYS_PER_CLIENT = 1000;
    private static final String VALUE = "v".repeat(100);
    private static final Duration WARM_UP = Duration.ofSeconds(4);
    private static final Duration MEASURED = Duration.ofSeconds(6);

    private final Cluster cluster;
    private final Map<String, Object> line = new LinkedHashMap<>();
    private final LongAdder done = new LongAdder();
    private final LongAdder errors = new LongAdder();
    private volatile boolean running;

    private Throughput(Cluster cluster) {
        this.cluster = cluster;
    }

    /** @param arguments the parent of this run's directory, then "writes" or "scans" */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Cluster cluster = new Cluster(
                Files.createTempDirectory(
                        Files.createDirectories(Path.of(arguments[0]).toAbsolutePath()), "run-"),
                GROUPS,
                true);
        Runtime.getRuntime().addShutdownHook(new Thread(cluster::remove));
        for (NodeProcess node : cluster.nodes()) {
            node.start();
        }
        for (NodeProcess node : cluster.nodes()) {
            node.awaitReady(120);
        }
        Throughput run = new Throughput(cluster);
        if (arguments[1].equals("writes")) {
            run.measureWrites();
        } else {
            run.measureScans(0, 200_000);
            run.measureScans(200_000, 2_000_000);
        }
        run.line.put("errors", run.errors.sum());
        System.out.println(Json.write(run.line));
    }

    private void measureWrites() throws InterruptedException {
        running = true;
        AtomicLong next = new AtomicLong();
        List<Thread> clients = startBatchClients(
                () -> running ? next.getAndAdd(BATCH) % ((long) BATCH_CLIENTS * KEYS_PER_CLIENT) : -1);
        line.put("batched_puts_per_s", measureRate());
        for (Thread thread : clients) {
            thread.join();
        }
        try (KvClient client =
                KvClient.connect("127.0.0.1:" + cluster.thriftPorts().get(0))) {
            running = true;
            byte[] value = VALUE.getBytes(UTF_8);
            for (int slot = 0; slot < IN_FLIGHT; slot++) {
                put(client, slot, 0, value);
            }
            line.put("client_puts_per_s", measureRate());
        }
    }

    private void put(KvClient client, int slot, int count, byte[] value) {
        var unused = client.put("load-" + slot + "-" + count % KEYS_PER_CLIENT, value)
                .whenComplete((revision, failure) -> {
                    if (running) {
                        (failure == null ? done : errors).increment();
                        put(client, slot, count + 1, value);
                    }
                });
    }

    private long measureRate() throws InterruptedException {
        Thread.sleep(WARM_UP.toMillis());
        long before = done.sum();
        Thread.sleep(MEASURED.toMillis());
        running = false;
        return (done.sum() - before) / MEASURED.toSeconds();
    }

    /** Starts clients that write batches of consecutive keys, until {@code firstKey} returns a negative number. */
    private List<Thread> startBatchClients(LongSupplier firstKey) {
        List<Thread> threads = IntStream.range(0, BATCH_CLIENTS)
                .mapToObj(i -> new Thread(() -> {
                    try (NodeClient client = new NodeClient(
                            cluster.nodes().get(i % cluster.nodes().size()).httpPort())) {
                        for (long first = firstKey.getAsLong(); first >= 0; first = firstKey.getAsLong()) {
                            StringBuilder body = new StringBuilder("{\"ops\":[");
                            for (int op = 0; op < BATCH; op++) {
                                body.append(op == 0 ? "" : ",")
                                        .append("{\"put\":\"")
                                        .append(key(first + op))
                                        .append("\",\"val\":\"")
                                        .append(VALUE)
                                        .append("\"}");
                            }
                            (client.json("POST", "/raft/batch", body + "]}").status() == 200 ? done : errors)
                                    .add(BATCH);
                        }
                    } catch (IOException e) {
                        errors.add(BATCH);
                    }
                }))
                .toList();
        threads.forEach(Thread::start);
        return threads;
    }

    private static String key(long number) {
        return "k" + (100_000_000 + number);
    }

    private void measureScans(int from, int keys) throws IOException, InterruptedException {
        AtomicLong next = new AtomicLong(from);
        for (Thread thread : startBatchClients(() -> {
            long first = next.getAndAdd(BATCH);
            return first < keys ? first : -1;
        })) {
            thread.join();
        }
        Thread.sleep(WARM_UP.toMillis()); // waits for the state to be flushed
        NodeProcess node = cluster.nodes().get(0);
        Random random = new Random(keys);
        Histogram pagesUs = new Histogram(3);
        try (NodeClient client = new NodeClient(node.httpPort())) {
            for (int page = 0; page < 1000; page++) {
                long startNs = System.nanoTime();
                errors.add(
                        client.get("/raft/keys?limit=100&after=" + key(random.nextInt(keys - BATCH)), false)
                                                .status()
                                        == 200
                                ? 0
                                : 1);
                pagesUs.recordValue(TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - startNs));
            }
            new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "jcmd")
                                    .toString(),
                            Long.toString(node.pid()),
                            "GC.run")
                    .start()
                    .waitFor();
            line.put(
                    keys + "_keys",
                    Map.of(
                            "page_p50_us",
                            pagesUs.getValueAtPercentile(50),
                            "heap_mb",
                            Math.round(client.metric("jvm_gc_live_data_size_bytes") / 1e6)));
        }
    }
}
