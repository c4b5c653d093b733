package io.flotilla.example.benchmark.orders;

import static io.flotilla.example.benchmark.orders.Load.PAIRS;
import static io.flotilla.example.benchmark.orders.Load.SECONDS;
import static io.flotilla.example.benchmark.orders.Load.TIMEOUT;
import static io.flotilla.example.benchmark.orders.Load.describe;
import static io.flotilla.example.benchmark.orders.Load.within;

import io.flotilla.example.infrastructure.Servers;
import io.flotilla.server.Backup;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.shards.ShardStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The workloads with messages. The delay of a message counts from the client's call until each replica has applied it.
 */
record MessagesBenchmark(Load load) {
    private static final int ACCOUNTS = 100_000;
    private static final int STEADY_RATE = 500;
    private static final int HOT_SECONDS = 600;
    private static final int PENDING = 1_000_000;
    private static final int FAN_OUT_BACKLOG = 300_000;
    private static final int MANY_GROUPS = 40;
    private static final int BACKUP_GROUPS = 16;
    private static final int BACKUP_ROWS = 2_000_000_000 / BenchmarkServer.FILL_BYTES;

    /** Alternates between plain writes, messages, and a sink that proposes each credit under its event's id. */
    String transfers() {
        sustained(BenchmarkServer.SINK_TRANSFER);
        sustained(BenchmarkServer.TRANSFER);
        List<String> pairs = new ArrayList<>();
        for (int pair = 0; pair < PAIRS; pair++) {
            double plain = sustained(BenchmarkServer.PLAIN);
            double messages = sustained(BenchmarkServer.TRANSFER);
            double sink = sustained(BenchmarkServer.SINK_TRANSFER);
            pairs.add(String.format(
                    Locale.ROOT,
                    "{\"plain_per_s\":%.0f,\"messages_per_s\":%.0f,\"sink_per_s\":%.0f,\"to_sink\":%.2f,\"to_plain\":%.2f}",
                    plain,
                    messages,
                    sink,
                    messages / sink,
                    messages / plain));
        }
        load.awaitZero(ShardStatus.Hidden::requestIds);
        return "\"pairs\":[" + String.join(",", pairs) + "]," + steady(MessagesBenchmark::anyAccount, 2 * SECONDS);
    }

    /** Samples the hidden rows of all groups, which bound those of the one receiver. */
    String hotKey() {
        long most = 0;
        for (int second = 0; second < HOT_SECONDS; second++) {
            load.openLoop(() -> call(BenchmarkServer.TRANSFER, anyAccount(), 0), STEADY_RATE, 1);
            most = Math.max(most, load.total(ShardStatus.Hidden::bytes));
        }
        return "\"seconds\":" + HOT_SECONDS + ",\"most_hidden_bytes\":" + most;
    }

    /** Stops one group, and sends it messages. Then measures the delay between the keys of the others. */
    String backlog() {
        ShardStatus.Group down = load.shards.status(TIMEOUT).join().groups().get(0);
        Map<Boolean, List<Integer>> isDown = IntStream.range(0, ACCOUNTS)
                .boxed()
                .collect(Collectors.partitioningBy(account ->
                        down.ranges().stream().anyMatch(range -> range.contains(BenchmarkServer.keyOf(account)))));
        IntSupplier stopped = anyOf(Objects.requireNonNull(isDown.get(true)));
        IntSupplier others = anyOf(Objects.requireNonNull(isDown.get(false)));
        steady(others, SECONDS);
        String before = steady(others, SECONDS).replace("delay", "before");
        var unused = call(BenchmarkServer.STOP, stopped.getAsInt(), 0);
        LockSupport.parkNanos(1_000_000_000);
        AtomicInteger left = new AtomicInteger(PENDING / BenchmarkServer.BULK_ITEMS);
        load.closedLoop(
                () -> call(BenchmarkServer.BULK_TRANSFER, others.getAsInt(), stopped.getAsInt()),
                () -> left.getAndDecrement() > 0);
        long pending = load.shards.status(TIMEOUT).join().groups().stream()
                .map(ShardStatus.Group::hidden)
                .filter(Objects::nonNull)
                .mapToLong(ShardStatus.Hidden::messages)
                .sum();
        return "\"pending\":" + pending + "," + before + "," + steady(others, SECONDS);
    }

    /**
     * One key sends to new keys until its backlog is full. Measures the messages of the other keys of its group
     * meanwhile, and for some seconds afterwards.
     */
    String fanOut() {
        ShardStatus.Group own = load.shards.status(TIMEOUT).join().groups().get(0);
        List<Integer> accounts = IntStream.range(0, ACCOUNTS)
                .filter(account ->
                        own.ranges().stream().anyMatch(range -> range.contains(BenchmarkServer.keyOf(account))))
                .boxed()
                .toList();
        IntSupplier others = anyOf(accounts.subList(1, accounts.size()));
        steady(MessagesBenchmark::anyAccount, SECONDS / 2);
        AtomicLong most = new AtomicLong();
        long startNs = System.nanoTime();
        CompletableFuture<Integer> sent = CompletableFuture.supplyAsync(
                () -> {
                    int count = 0;
                    for (; most.get() < FAN_OUT_BACKLOG && count < PENDING; count += BenchmarkServer.FAN_OUT_ITEMS) {
                        call(BenchmarkServer.FAN_OUT, accounts.get(0), ACCOUNTS + count)
                                .join();
                        most.accumulateAndGet(load.total(ShardStatus.Hidden::messages), Math::max);
                    }
                    return count;
                },
                task -> new Thread(task, "fan-out").start());
        int transfers = 0;
        for (int secondsLeft = SECONDS; secondsLeft > 0; secondsLeft -= sent.isDone() ? 1 : 0) {
            transfers += load.openLoop(
                    () -> call(BenchmarkServer.TRANSFER, others.getAsInt(), anyAccount()), STEADY_RATE / 10, 1);
        }
        int[] delays = load.awaitDelays(transfers * Servers.INITIAL.size());
        return String.format(
                Locale.ROOT,
                "\"sent\":%d,\"most_pending\":%d,\"seconds\":%.0f,%s",
                sent.join(),
                most.get(),
                (System.nanoTime() - startNs) / 1e9,
                describe("others", delays));
    }

    /** Measures saturated and steady transfers with four groups, and then with many. */
    String manyGroups() {
        sustained(BenchmarkServer.TRANSFER);
        String few = entriesAndDelay();
        load.shards.resize(MANY_GROUPS, Duration.ofMinutes(10)).join();
        steady(MessagesBenchmark::anyAccount, SECONDS / 2);
        return "\"groups_4\":{" + few + "},\"groups_" + MANY_GROUPS + "\":{" + entriesAndDelay() + "}";
    }

    /** The longest delay of a message during a backup bounds the pause. */
    String backup(Path directory) {
        load.shards.resize(BACKUP_GROUPS, TIMEOUT).join();
        AtomicInteger left = new AtomicInteger(BACKUP_ROWS);
        load.closedLoop(() -> call(BenchmarkServer.FILL, ACCOUNTS + left.get(), 0), () -> left.getAndDecrement() > 0);
        steady(MessagesBenchmark::anyAccount, SECONDS);
        CompletableFuture<Backup> backup = CompletableFuture.supplyAsync(
                () -> ClusterAdmin.of(load.client).backup(directory, Duration.ofHours(1), line -> {}),
                task -> new Thread(task, "backup").start());
        long startNs = System.nanoTime();
        while (!backup.isDone()) {
            load.openLoop(() -> call(BenchmarkServer.TRANSFER, anyAccount(), anyAccount()), STEADY_RATE / 5, 1);
        }
        load.awaitZero(ShardStatus.Hidden::messages);
        int[] delays = load.takeDelays();
        return String.format(
                Locale.ROOT,
                "\"consistent\":%s,\"backup_s\":%.0f,\"longest_delay_ms\":%d",
                backup.join().isConsistentCut(),
                (System.nanoTime() - startNs) / 1e9,
                delays[delays.length - 1] / 1_000);
    }

    /** The entries include the command, and all until the last id is released. */
    private String entriesAndDelay() {
        load.awaitZero(hidden -> hidden.messages() + hidden.messageIds());
        long before = load.logEntries();
        int calls = load.closedLoop(() -> call(BenchmarkServer.TRANSFER, anyAccount(), anyAccount()), within(SECONDS));
        load.awaitZero(hidden -> hidden.messages() + hidden.messageIds());
        return String.format(
                Locale.ROOT,
                "\"accepted_per_s\":%d,\"entries_per_transfer\":%.2f,%s",
                calls / SECONDS,
                (load.logEntries() - before) / (double) calls,
                steady(MessagesBenchmark::anyAccount, SECONDS));
    }

    /** The rate includes the time until the last credit has arrived. */
    private double sustained(byte kind) {
        long startNs = System.nanoTime();
        int calls = load.closedLoop(() -> call(kind, anyAccount(), anyAccount()), within(SECONDS));
        load.awaitZero(hidden -> hidden.events() + hidden.messages());
        return calls * 1e9 / (System.nanoTime() - startNs);
    }

    private String steady(IntSupplier accounts, int seconds) {
        load.takeDelays();
        load.openLoop(
                () -> call(BenchmarkServer.TRANSFER, accounts.getAsInt(), accounts.getAsInt()), STEADY_RATE, seconds);
        LockSupport.parkNanos(1_000_000_000);
        return describe("delay", load.takeDelays());
    }

    private CompletableFuture<?> call(byte kind, int from, int to) {
        return load.shards.propose(
                BenchmarkServer.keyOf(from),
                Load.command(kind, System.nanoTime()).putInt(to).array(),
                TIMEOUT);
    }

    private static IntSupplier anyOf(List<Integer> accounts) {
        return () -> accounts.get(ThreadLocalRandom.current().nextInt(accounts.size()));
    }

    private static int anyAccount() {
        return ThreadLocalRandom.current().nextInt(ACCOUNTS);
    }
}
