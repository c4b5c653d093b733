package io.flotilla.example.benchmark.orders;

import io.flotilla.example.infrastructure.CpuTimes;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Compares the example's entities with a typed machine that has the same rules, and prints a line of JSON for each
 * phase. Each has its own three servers, with this JVM's flags, and they take turns. Its arguments are an empty
 * directory and the phases. If the variable {@code BASELINE} names a built checkout, the servers of its entities take
 * the typed machine's place. The client is always this checkout's.
 */
public final class EntityBenchmark {
    private static final List<String> PHASES =
            List.of("rate", "latency", "hot", "throwing", "slow", "distant", "payments", "busy");
    private static final @Nullable String BASELINE = System.getenv("BASELINE");
    private static final int SECONDS = Integer.getInteger("seconds", 10);
    private static final int WARM_SECONDS = Integer.getInteger("warmup", 60);
    private static final int STEADY_RATE = 1_000;
    private static final int ROUND_TRIP_MS = 80;

    private final Shop typed;
    private final Shop entities;
    private final AtomicInteger changesOfLeader = new AtomicInteger();

    private EntityBenchmark(Shop typed, Shop entities) {
        this.typed = typed;
        this.entities = entities;
    }

    public static void main(String[] args) throws IOException, InterruptedException {
        List<String> phases = args.length == 1 ? PHASES : List.of(args).subList(1, args.length);
        if (!PHASES.containsAll(phases)) {
            System.err.println("the phases are " + PHASES + ", not " + phases);
            System.exit(2);
        }
        for (int roundTripMs : new int[] {0, ROUND_TRIP_MS}) {
            List<String> own = phases.stream()
                    .filter(phase -> !phase.equals("payments") && !phase.equals("busy"))
                    .filter(phase -> phase.equals("distant") == (roundTripMs > 0))
                    .toList();
            if (own.isEmpty()) {
                continue;
            }
            try (Shop typed = reference(Path.of(args[0], "typed-" + roundTripMs), roundTripMs);
                    Shop entities = new Shop(Path.of(args[0], "entities-" + roundTripMs), true, roundTripMs)) {
                for (Shop shop : List.of(typed, entities)) {
                    shop.load.closedLoop(
                            roundTripMs > 0 ? shop::hotKey : shop::order,
                            Load.within(roundTripMs > 0 ? SECONDS : WARM_SECONDS));
                    drain(shop);
                }
                own.forEach(new EntityBenchmark(typed, entities)::run);
            }
        }
        if (phases.contains("payments")) {
            Payments.run(Path.of(args[0], "payments"));
        }
        if (phases.contains("busy")) {
            SlowKeyRows.measure(Path.of(args[0], "busy"));
        }
    }

    private static Shop reference(Path directory, int roundTripMs) throws IOException {
        if (BASELINE == null) {
            return new Shop(directory, false, roundTripMs);
        }
        Path target = Path.of(BASELINE, "examples", "benchmark", "target");
        if (!Files.isDirectory(target.resolve("lib"))) {
            throw new IOException(target + " has no jars; run examples/benchmark.sh build in " + BASELINE);
        }
        String classpath = target.resolve("classes") + File.pathSeparator + target.resolve("lib") + "/*";
        return new Shop(directory, true, roundTripMs, "-cp", classpath);
    }

    private void run(String phase) {
        String figures = switch (phase) {
            case "rate" -> pairs(shop -> perSecond(shop, shop::order));
            case "latency" -> {
                // Small batches take other paths than a full load, and the JIT compiler must learn those too.
                for (Shop shop : List.of(typed, entities)) {
                    shop.load.openLoop(shop::order, STEADY_RATE, WARM_SECONDS);
                    drain(shop);
                }
                yield pairs(EntityBenchmark::medianMs);
            }
            case "hot" -> pairs(shop -> perSecond(shop, shop::hotKey));
            case "slow" -> new SlowKeys(entities.load).measure(SECONDS);
            case "distant" -> pairs(this::hotKeyWithChangeOfLeader);
            default -> "\"calls\":" + entities.load.closedLoop(entities::orderOrThrow, Load.within(SECONDS));
        };
        System.out.println("{\"bench\":\"" + phase + "\"," + figures + ",\"failed\":"
                + (typed.load.failed.get() + entities.load.failed.get()) + "}");
    }

    /** A figure, and the CPU time of each call without the compilers'. */
    private record Figure(double value, long cpuUs) {}

    private String pairs(Function<Shop, Figure> measure) {
        StringJoiner pairs = new StringJoiner(",");
        double[] ratios = new double[Load.PAIRS];
        for (int pair = 0; pair < Load.PAIRS; pair++) {
            Figure first = measure.apply(pair % 2 == 0 ? typed : entities);
            Figure second = measure.apply(pair % 2 == 0 ? entities : typed);
            Figure ofTyped = pair % 2 == 0 ? first : second;
            Figure ofEntities = pair % 2 == 0 ? second : first;
            ratios[pair] = ofEntities.value / ofTyped.value;
            pairs.add(String.format(
                    Locale.ROOT,
                    "{\"%1$s\":%2$.1f,\"entities\":%3$.1f,\"%1$s_cpu_us\":%4$d,\"entities_cpu_us\":%5$d}",
                    BASELINE == null ? "typed" : "baseline",
                    ofTyped.value,
                    ofEntities.value,
                    ofTyped.cpuUs,
                    ofEntities.cpuUs));
        }
        Arrays.sort(ratios);
        return String.format(Locale.ROOT, "\"pairs\":[%s],\"median_ratio\":%.2f", pairs, ratios[Load.PAIRS / 2]);
    }

    /** The time includes the delivery of the last message and event. */
    private static Figure perSecond(Shop shop, Supplier<CompletableFuture<?>> call) {
        CpuTimes before = CpuTimes.of(shop.pids);
        long startNs = System.nanoTime();
        int calls = shop.load.closedLoop(call, Load.within(SECONDS));
        shop.load.awaitZero(hidden -> hidden.events() + hidden.messages());
        double perSecond = calls * 1e9 / (System.nanoTime() - startNs);
        drain(shop);
        return new Figure(perSecond, cpuUs(shop, before, calls));
    }

    private static Figure medianMs(Shop shop) {
        CpuTimes before = CpuTimes.of(shop.pids);
        Queue<Long> latenciesNs = new ConcurrentLinkedQueue<>();
        int calls = shop.load.openLoop(
                () -> {
                    long startNs = System.nanoTime();
                    return shop.order().thenRun(() -> latenciesNs.add(System.nanoTime() - startNs));
                },
                STEADY_RATE,
                SECONDS);
        long cpuUs = cpuUs(shop, before, calls); // before the drain, whose polls are costly
        drain(shop);
        long[] sorted = latenciesNs.stream().mapToLong(ns -> ns).sorted().toArray();
        return new Figure(sorted[sorted.length / 2] / 1e6, cpuUs);
    }

    private Figure hotKeyWithChangeOfLeader(Shop shop) {
        int round = changesOfLeader.getAndIncrement() / 2;
        shop.changeLeader(round);
        CompletableFuture<?> changed = CompletableFuture.runAsync(
                () -> shop.changeLeader(round + 1),
                CompletableFuture.delayedExecutor(SECONDS * 500L, TimeUnit.MILLISECONDS));
        CpuTimes before = CpuTimes.of(shop.pids);
        long startNs = System.nanoTime();
        int calls = shop.load.closedLoop(shop::hotKey, Load.within(SECONDS));
        Figure figure = new Figure(calls * 1e9 / (System.nanoTime() - startNs), cpuUs(shop, before, calls));
        changed.join();
        return figure; // a new leader keeps the request ids for 30 s, which is too long to wait for
    }

    /** Waits until the request ids have expired, so that these servers are idle during the others' turn. */
    private static void drain(Shop shop) {
        shop.load.awaitZero(hidden -> hidden.events() + hidden.messages() + hidden.requestIds());
    }

    private static long cpuUs(Shop shop, CpuTimes before, int calls) {
        CpuTimes used = CpuTimes.of(shop.pids).since(before);
        return (used.totalNanos() - used.compilerNanos()) / 1_000 / calls;
    }
}
