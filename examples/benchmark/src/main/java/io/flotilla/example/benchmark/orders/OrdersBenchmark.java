package io.flotilla.example.benchmark.orders;

import static io.flotilla.example.benchmark.orders.Load.PAIRS;
import static io.flotilla.example.benchmark.orders.Load.RETENTION;
import static io.flotilla.example.benchmark.orders.Load.SECONDS;
import static io.flotilla.example.benchmark.orders.Load.TIMEOUT;
import static io.flotilla.example.benchmark.orders.Load.describe;
import static io.flotilla.example.benchmark.orders.Load.within;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.benchmark.MeasuredJvm;
import io.flotilla.example.infrastructure.Servers;
import io.flotilla.shards.ShardStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Runs each workload on three new server processes with a heap of 256 MB and four groups, and prints a line of JSON.
 */
public final class OrdersBenchmark {
    private static final List<String> WORKLOADS =
            List.of("rate", "steady", "million", "transfers", "hot", "backlog", "fanout", "groups", "backup", "json");

    private static final int MILLION = 1_000_000;
    /** Those of the four groups and of the map. */
    private static final int IDLE_REPLICAS = 15;

    private final Load load;
    private long keys;

    private OrdersBenchmark(Load load) {
        this.load = load;
    }

    /** The arguments are an empty directory, and the workloads; none for all. */
    public static void main(String[] args) throws IOException {
        List<String> chosen = args.length == 1 ? WORKLOADS : List.of(args).subList(1, args.length);
        if (!WORKLOADS.containsAll(chosen)) {
            System.err.println("the workloads are " + WORKLOADS + ", not " + chosen);
            System.exit(2);
        }
        for (String workload : chosen) {
            Class<?> server = workload.equals("json") ? CodecServer.class : BenchmarkServer.class;
            try (var servers = new Servers("orders", server, Path.of(args[0], workload), 3)
                    .withJvmFlags(MeasuredJvm.flags("-Xmx256m"))) {
                for (String id : Servers.INITIAL) {
                    servers.start(id);
                }
                try (var client = servers.connect()) {
                    System.out.println("{\"bench\":\"" + workload + "\","
                            + new OrdersBenchmark(new Load(client)).run(workload, Path.of(args[0])) + "}");
                }
            }
        }
    }

    private String run(String workload, Path directory) {
        MessagesBenchmark messages = new MessagesBenchmark(load);
        load.shards.resize(4, TIMEOUT).join();
        String figures = switch (workload) {
            case "rate" -> rate();
            case "steady" -> steady();
            case "million" -> million();
            case "transfers" -> messages.transfers();
            case "hot" -> messages.hotKey();
            case "backlog" -> messages.backlog();
            case "fanout" -> messages.fanOut();
            case "groups" -> messages.manyGroups();
            case "json" -> new CodecBenchmark(load).run();
            default -> messages.backup(directory.resolve("copy"));
        };
        return figures + ",\"failed\":" + load.failed;
    }

    /** Alternates between plain writes and orders, each to a new key. */
    private String rate() {
        load.closedLoop(calls(BenchmarkServer.ORDER), within(SECONDS));
        load.awaitZero(hidden -> hidden.events() + hidden.requestIds());
        StringBuilder pairs = new StringBuilder();
        for (int pair = 0; pair < PAIRS; pair++) {
            int plain = load.closedLoop(calls(BenchmarkServer.PLAIN), within(SECONDS)) / SECONDS;
            load.closedLoop(calls(BenchmarkServer.ORDER), within((int) RETENTION.toSeconds())); // until ids expire
            int orders = load.closedLoop(calls(BenchmarkServer.ORDER), within(SECONDS)) / SECONDS;
            long behind = load.total(ShardStatus.Hidden::events);
            load.awaitZero(hidden -> hidden.events() + hidden.requestIds());
            pairs.append(String.format(
                    Locale.ROOT,
                    "%s{\"plain_per_s\":%d,\"orders_per_s\":%d,\"ratio\":%.2f,\"undelivered\":%d}",
                    pair == 0 ? "" : ",",
                    plain,
                    orders,
                    orders / (double) plain,
                    behind));
        }
        return "\"pairs\":[" + pairs + "]";
    }

    /** The delay of an event counts from the client's call, so it includes the commit. */
    private String steady() {
        load.openLoop(calls(BenchmarkServer.ORDER), 500, SECONDS);
        load.takeDelays();
        long before = load.logEntries();
        int orders = load.openLoop(calls(BenchmarkServer.ORDER), 500, 2 * SECONDS);
        double entries = (load.logEntries() - before) / (double) orders;
        load.awaitZero(ShardStatus.Hidden::events);
        return String.format(
                Locale.ROOT, "\"entries_per_order\":%.3f,%s", entries, describe("sink", load.takeDelays()));
    }

    /** The lateness of a timer counts from the client's call and the delay, until its event reaches the sink. */
    private String million() {
        for (BooleanSupplier waiting = within(60); waiting.getAsBoolean() && asleep() < IDLE_REPLICAS; ) {
            LockSupport.parkNanos(1_000_000_000);
        }
        int idle = asleep();
        load.callAll(BenchmarkServer.FAIL, new byte[] {1});
        AtomicInteger left = new AtomicInteger(MILLION / BenchmarkServer.BULK_ITEMS);
        load.closedLoop(calls(BenchmarkServer.BULK), () -> left.getAndDecrement() > 0);
        long timers = load.total(ShardStatus.Hidden::timers);
        long events = load.total(ShardStatus.Hidden::events);
        load.callAll(BenchmarkServer.FAIL, new byte[] {0});
        long startNs = System.nanoTime();
        load.awaitZero(ShardStatus.Hidden::events);
        double drainSeconds = (System.nanoTime() - startNs) / 1e9;
        for (BooleanSupplier waiting = within(60); waiting.getAsBoolean() && asleep() < idle; ) {
            LockSupport.parkNanos(1_000_000_000);
        }
        int asleep = asleep();
        load.takeDelays();
        load.openLoop(calls(BenchmarkServer.SHORT_TIMER), 100, 3 * SECONDS);
        load.awaitAtMost(timers, hidden -> hidden.events() + hidden.timers());
        return String.format(
                Locale.ROOT,
                "\"timers\":%d,\"events\":%d,\"drain_s\":%.0f,\"asleep_before\":%d,\"asleep_with_timers\":%d,%s",
                timers,
                events,
                drainSeconds,
                idle,
                asleep,
                describe("late", load.takeDelays()));
    }

    private Supplier<CompletableFuture<?>> calls(byte kind) {
        long delayNs = kind == BenchmarkServer.SHORT_TIMER ? BenchmarkServer.SHORT_DELAY.toNanos() : 0;
        return () -> {
            byte[] payload = Load.command(kind, System.nanoTime() + delayNs).array();
            byte[] key = ("order-" + ++keys).getBytes(UTF_8);
            return kind == BenchmarkServer.ORDER
                    ? load.shards.propose(key, "request-" + keys, payload, TIMEOUT)
                    : load.shards.propose(key, payload, TIMEOUT);
        };
    }

    private int asleep() {
        return load.callAll(BenchmarkServer.ASLEEP, new byte[0]).stream()
                .mapToInt(answer -> answer[0])
                .sum();
    }
}
