package io.flotilla.example.orders.benchmark;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.ClusterClient;
import io.flotilla.example.infrastructure.Servers;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * Runs each workload on three new server processes with a heap of 256 MB and four groups, and prints a line of JSON.
 */
public final class OrdersBenchmark {
    private static final List<String> WORKLOADS = List.of("rate", "steady", "million");
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    /** So short that ids also expire during the measurement. */
    private static final Duration RETENTION = Duration.ofSeconds(5);

    private static final int PAYLOAD_BYTES = 100;
    private static final int OUTSTANDING = 256;
    private static final int PAIRS = 3;
    private static final int SECONDS = 10;
    private static final int MILLION = 1_000_000;
    /** Those of the four groups and of the map. */
    private static final int IDLE_REPLICAS = 15;

    private final ClusterClient client;
    private final Shards shards;
    private final AtomicInteger failed = new AtomicInteger();
    private long keys;

    private OrdersBenchmark(ClusterClient client) {
        this.client = client;
        this.shards = Shards.of(client).withRetention(RETENTION);
    }

    /** The arguments are an empty directory, and the workloads; none for all. */
    public static void main(String[] args) throws IOException {
        List<String> chosen = args.length == 1 ? WORKLOADS : List.of(args).subList(1, args.length);
        if (!WORKLOADS.containsAll(chosen)) {
            System.err.println("the workloads are " + WORKLOADS + ", not " + chosen);
            System.exit(2);
        }
        for (String workload : chosen) {
            try (var servers = new Servers("orders", BenchmarkServer.class, Path.of(args[0], workload), 3)) {
                for (String id : Servers.INITIAL) {
                    servers.start(id);
                }
                try (var client = servers.connect()) {
                    System.out.println(
                            "{\"bench\":\"" + workload + "\"," + new OrdersBenchmark(client).run(workload) + "}");
                }
            }
        }
    }

    private String run(String workload) {
        shards.resize(4, TIMEOUT).join();
        String figures = switch (workload) {
            case "rate" -> rate();
            case "steady" -> steady();
            default -> million();
        };
        return figures + ",\"failed\":" + failed;
    }

    /** Alternates between plain writes and orders, each to a new key. */
    private String rate() {
        closedLoop(BenchmarkServer.ORDER, within(SECONDS));
        awaitZero(hidden -> hidden.events() + hidden.requestIds());
        StringBuilder pairs = new StringBuilder();
        for (int pair = 0; pair < PAIRS; pair++) {
            int plain = closedLoop(BenchmarkServer.PLAIN, within(SECONDS)) / SECONDS;
            closedLoop(BenchmarkServer.ORDER, within((int) RETENTION.toSeconds())); // until ids expire
            int orders = closedLoop(BenchmarkServer.ORDER, within(SECONDS)) / SECONDS;
            long behind = total(ShardStatus.Hidden::events);
            awaitZero(hidden -> hidden.events() + hidden.requestIds());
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
        openLoop(BenchmarkServer.ORDER, 500, SECONDS);
        takeDelays();
        long before = logEntries();
        int orders = openLoop(BenchmarkServer.ORDER, 500, 2 * SECONDS);
        double entries = (logEntries() - before) / (double) orders;
        awaitZero(ShardStatus.Hidden::events);
        return String.format(Locale.ROOT, "\"entries_per_order\":%.3f,%s", entries, describe("sink", takeDelays()));
    }

    /** The lateness of a timer counts from the client's call and the delay, until its event reaches the sink. */
    private String million() {
        for (BooleanSupplier waiting = within(60); waiting.getAsBoolean() && asleep() < IDLE_REPLICAS; ) {
            LockSupport.parkNanos(1_000_000_000);
        }
        int idle = asleep();
        callAll(BenchmarkServer.FAIL, new byte[] {1});
        AtomicInteger left = new AtomicInteger(MILLION / BenchmarkServer.BULK_ITEMS);
        closedLoop(BenchmarkServer.BULK, () -> left.getAndDecrement() > 0);
        long timers = total(ShardStatus.Hidden::timers);
        long events = total(ShardStatus.Hidden::events);
        callAll(BenchmarkServer.FAIL, new byte[] {0});
        long startNs = System.nanoTime();
        awaitZero(ShardStatus.Hidden::events);
        double drainSeconds = (System.nanoTime() - startNs) / 1e9;
        for (BooleanSupplier waiting = within(60); waiting.getAsBoolean() && asleep() < idle; ) {
            LockSupport.parkNanos(1_000_000_000);
        }
        int asleep = asleep();
        takeDelays();
        openLoop(BenchmarkServer.SHORT_TIMER, 100, 3 * SECONDS);
        awaitAtMost(timers, hidden -> hidden.events() + hidden.timers());
        return String.format(
                Locale.ROOT,
                "\"timers\":%d,\"events\":%d,\"drain_s\":%.0f,\"asleep_before\":%d,\"asleep_with_timers\":%d,%s",
                timers,
                events,
                drainSeconds,
                idle,
                asleep,
                describe("late", takeDelays()));
    }

    private CompletableFuture<?> send(byte kind) {
        byte[] payload = new byte[PAYLOAD_BYTES];
        ThreadLocalRandom.current().nextBytes(payload);
        long delayNs = kind == BenchmarkServer.SHORT_TIMER ? BenchmarkServer.SHORT_DELAY.toNanos() : 0;
        ByteBuffer.wrap(payload).put(kind).putLong(System.nanoTime() + delayNs);
        byte[] key = ("order-" + ++keys).getBytes(UTF_8);
        return (kind == BenchmarkServer.ORDER
                        ? shards.propose(key, "request-" + keys, payload, TIMEOUT)
                        : shards.propose(key, payload, TIMEOUT))
                .handle((result, failure) -> failed.addAndGet(failure == null ? 0 : 1));
    }

    private int closedLoop(byte kind, BooleanSupplier goesOn) {
        Semaphore window = new Semaphore(OUTSTANDING);
        int count = 0;
        for (; goesOn.getAsBoolean(); count++) {
            window.acquireUninterruptibly();
            var unused = send(kind).thenRun(window::release);
        }
        window.acquireUninterruptibly(OUTSTANDING);
        return count;
    }

    private int openLoop(byte kind, int perSecond, int seconds) {
        CompletableFuture<?>[] calls = new CompletableFuture<?>[perSecond * seconds];
        long startNs = System.nanoTime();
        for (int i = 0; i < calls.length; i++) {
            LockSupport.parkNanos(startNs + i * 1_000_000_000L / perSecond - System.nanoTime());
            calls[i] = send(kind);
        }
        CompletableFuture.allOf(calls).join();
        return calls.length;
    }

    private long logEntries() {
        return shards.status(TIMEOUT).join().groups().stream()
                .mapToLong(group -> ClusterAdmin.of(client)
                        .group(group.id(), TIMEOUT)
                        .orElseThrow()
                        .commitIndex())
                .sum();
    }

    private long total(ToLongFunction<ShardStatus.Hidden> count) {
        return shards.status(TIMEOUT).join().groups().stream()
                .mapToLong(
                        group -> count.applyAsLong(Objects.requireNonNull(group.hidden(), "a group does not answer")))
                .sum();
    }

    private void awaitZero(ToLongFunction<ShardStatus.Hidden> count) {
        awaitAtMost(0, count);
    }

    private void awaitAtMost(long most, ToLongFunction<ShardStatus.Hidden> count) {
        for (BooleanSupplier inTime = within(600); total(count) > most; LockSupport.parkNanos(1_000_000_000)) {
            if (!inTime.getAsBoolean()) {
                throw new IllegalStateException(
                        "the backlog stays: " + shards.status(TIMEOUT).join());
            }
        }
    }

    private int asleep() {
        return callAll(BenchmarkServer.ASLEEP, new byte[0]).stream()
                .mapToInt(answer -> answer[0])
                .sum();
    }

    private int[] takeDelays() {
        return callAll(BenchmarkServer.DELAYS, new byte[0]).stream()
                .flatMapToInt(answer -> {
                    IntBuffer delays = ByteBuffer.wrap(answer).asIntBuffer();
                    return IntStream.range(0, delays.limit()).map(delays::get);
                })
                .sorted()
                .toArray();
    }

    private List<byte[]> callAll(String service, byte[] request) {
        return Servers.INITIAL.stream()
                .map(id -> client.call(id, service, request, TIMEOUT).join())
                .toList();
    }

    private static String describe(String name, int[] sortedUs) {
        return String.format(
                Locale.ROOT,
                "\"%1$s_count\":%2$d,\"%1$s_min_ms\":%3$.1f,\"%1$s_p50_ms\":%4$.1f,\"%1$s_p99_ms\":%5$.1f",
                name,
                sortedUs.length,
                sortedUs[0] / 1e3,
                sortedUs[sortedUs.length / 2] / 1e3,
                sortedUs[(int) Math.ceil(0.99 * sortedUs.length) - 1] / 1e3);
    }

    private static BooleanSupplier within(int seconds) {
        long endNs = System.nanoTime() + seconds * 1_000_000_000L;
        return () -> System.nanoTime() - endNs < 0;
    }
}
