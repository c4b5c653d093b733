package io.flotilla.example.benchmark.orders;

import static io.flotilla.example.benchmark.orders.Load.TIMEOUT;
import static io.flotilla.example.benchmark.orders.Load.within;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.infrastructure.CpuTimes;
import io.flotilla.example.infrastructure.Servers;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures orders on warm servers that have this JVM's flags, and prints a line of JSON for each phase. Its arguments
 * are an empty directory and the phases; {@code peers/postgres.sh} has the same workload.
 */
public final class WarmBenchmark {
    private static final List<String> PHASES = List.of("small", "rate", "fixed", "large");
    private static final int SECONDS = Integer.getInteger("seconds", 120);
    private static final int FIXED_RATE = 2_000;
    private static final int LARGE_ORDERS = 3_000_000;

    private final Load load;
    private final List<Long> pids;
    private final Shards lasting;
    private final Shards expiring;
    private long orders;

    /** The latencies of the current phase, in microseconds. Guarded by this. */
    private int[] latencies = new int[1 << 10];

    private int ended;

    private WarmBenchmark(Load load, List<Long> pids) {
        this.load = load;
        this.pids = pids;
        this.lasting = load.shards.withRetention(Duration.ofHours(1));
        this.expiring = load.shards.withRetention(BenchmarkServer.SHORT_DELAY);
    }

    public static void main(String[] args) throws IOException {
        List<String> phases = args.length == 1 ? PHASES : List.of(args).subList(1, args.length);
        if (!PHASES.containsAll(phases)) {
            System.err.println("the phases are " + PHASES + ", not " + phases);
            System.exit(2);
        }
        List<String> flags = Stream.concat(
                        Stream.of("-XX:TieredStopAtLevel=4", "-D" + BenchmarkServer.MEMORY_MB + "=1024"),
                        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                                .filter(flag -> flag.startsWith("-X")))
                .toList();
        try (var servers = new Servers("orders", BenchmarkServer.class, Path.of(args[0]), 3).withJvmFlags(flags)) {
            List<Long> pids = new ArrayList<>(List.of(ProcessHandle.current().pid()));
            for (String id : Servers.INITIAL) {
                servers.start(id);
                pids.add(servers.pid(id));
            }
            try (var client = servers.connect()) {
                WarmBenchmark benchmark = new WarmBenchmark(new Load(client), pids);
                benchmark.warmUp();
                phases.forEach(benchmark::run);
            }
        }
    }

    private void warmUp() {
        load.shards.resize(4, TIMEOUT).join();
        List<Integer> rates = new ArrayList<>();
        CpuTimes.WarmUp warm = CpuTimes.warmUp(
                pids,
                seconds ->
                        rates.add(load.closedLoop(() -> order(false, System.nanoTime()), within(seconds)) / seconds));
        System.out.println("{\"bench\":\"warm-up\",\"seconds\":" + warm.seconds() + ",\"compiler_s\":"
                + warm.compilerSeconds() + ",\"orders_per_s\":" + rates + "}");
    }

    private void run(String phase) {
        switch (phase) {
            case "rate" ->
                measure("rate", () -> load.closedLoop(() -> order(false, System.nanoTime()), within(SECONDS)));
            case "small" -> steadyState("small");
            case "fixed" -> {
                load.awaitZero(ShardStatus.Hidden::events);
                measure("fixed", this::fixedRate);
            }
            default -> {
                load.closedLoop(() -> order(false, System.nanoTime()), () -> orders < LARGE_ORDERS);
                steadyState("large");
            }
        }
    }

    /** Calls arrive at random times, as pgbench's do. A latency counts from the time at which its call was due. */
    private void fixedRate() {
        List<CompletableFuture<?>> calls = new ArrayList<>();
        long dueNs = System.nanoTime();
        while (calls.size() < FIXED_RATE * (SECONDS / 4)) {
            dueNs += (long) (ThreadLocalRandom.current().nextExponential() * 1e9 / FIXED_RATE);
            while (System.nanoTime() - dueNs < 0) {
                LockSupport.parkNanos(dueNs - System.nanoTime());
            }
            calls.add(order(false, dueNs));
        }
        calls.forEach(CompletableFuture::join);
    }

    /** Ids expire and timers fire as fast as they are made, unless the line shows a backlog. */
    private void steadyState(String name) {
        load.closedLoop(
                () -> order(true, System.nanoTime()), within(2 * (int) BenchmarkServer.SHORT_DELAY.toSeconds()));
        measure(name, () -> load.closedLoop(() -> order(true, System.nanoTime()), within(SECONDS / 4)));
    }

    private void measure(String name, Runnable phase) {
        takeLatencies();
        long stored = orders;
        long timers = load.total(ShardStatus.Hidden::timers);
        CpuTimes before = CpuTimes.of(pids);
        long startNs = System.nanoTime();
        phase.run();
        double seconds = (System.nanoTime() - startNs) / 1e9;
        CpuTimes used = CpuTimes.of(pids).since(before);
        long count = orders - stored;
        String threads = used.nanosByKind().entrySet().stream()
                .filter(each -> each.getValue() >= 1_000 * count)
                .map(each -> "\"" + each.getKey() + "\":" + each.getValue() / 1_000 / count)
                .collect(Collectors.joining(","));
        System.out.printf(
                Locale.ROOT,
                "{\"bench\":\"%s\",\"stored\":%d,\"orders_per_s\":%.0f,%s,\"undelivered\":%d,\"added_timers\":%d,\"failed\":%s,\"cpu_us\":%d,\"threads_us\":{%s}}%n",
                name,
                stored,
                count / seconds,
                Load.describe("call", takeLatencies()),
                load.total(ShardStatus.Hidden::events),
                load.total(ShardStatus.Hidden::timers) - timers,
                load.failed,
                (used.totalNanos() - used.compilerNanos()) / 1_000 / count,
                threads);
    }

    private CompletableFuture<?> order(boolean expires, long startNs) {
        orders++;
        byte[] command = Load.command(expires ? BenchmarkServer.EXPIRING_ORDER : BenchmarkServer.ORDER, startNs)
                .array();
        return (expires ? expiring : lasting)
                .propose(("order-" + orders).getBytes(UTF_8), "request-" + orders, command, TIMEOUT)
                .thenRun(() -> record(startNs));
    }

    private synchronized void record(long startNs) {
        latencies = ended < latencies.length ? latencies : Arrays.copyOf(latencies, 2 * ended);
        latencies[ended++] = (int) ((System.nanoTime() - startNs) / 1_000);
    }

    private synchronized int[] takeLatencies() {
        int[] all = Arrays.copyOf(latencies, ended);
        ended = 0;
        Arrays.sort(all);
        return all;
    }
}
