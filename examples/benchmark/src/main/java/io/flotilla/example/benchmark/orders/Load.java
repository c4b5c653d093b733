package io.flotilla.example.benchmark.orders;

import io.flotilla.ClusterClient;
import io.flotilla.example.infrastructure.Servers;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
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
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/** Drives the calls of a benchmark, and reads its figures from the servers. Thread safe. */
final class Load {
    static final Duration TIMEOUT = Duration.ofMinutes(1);
    static final int PAIRS = 3;
    static final int SECONDS = 10;

    /** So short that ids also expire during the measurement. */
    static final Duration RETENTION = Duration.ofSeconds(5);

    private static final int PAYLOAD_BYTES = 100;
    private static final int OUTSTANDING = 256;

    final ClusterClient client;
    final Shards shards;
    final AtomicInteger failed = new AtomicInteger();

    Load(ClusterClient client) {
        this.client = client;
        this.shards = Shards.of(client).withRetention(RETENTION);
    }

    /** A command of {@link BenchmarkServer}, positioned after its time. */
    static ByteBuffer command(byte kind, long timeNs) {
        byte[] payload = new byte[PAYLOAD_BYTES];
        ThreadLocalRandom.current().nextBytes(payload);
        return ByteBuffer.wrap(payload).put(kind).putLong(timeNs);
    }

    int closedLoop(Supplier<CompletableFuture<?>> call, BooleanSupplier goesOn) {
        Semaphore window = new Semaphore(OUTSTANDING);
        int count = 0;
        for (; goesOn.getAsBoolean(); count++) {
            window.acquireUninterruptibly();
            var unused = counted(call).thenRun(window::release);
        }
        window.acquireUninterruptibly(OUTSTANDING);
        return count;
    }

    int openLoop(Supplier<CompletableFuture<?>> call, int perSecond, int seconds) {
        CompletableFuture<?>[] calls = new CompletableFuture<?>[perSecond * seconds];
        long startNs = System.nanoTime();
        for (int i = 0; i < calls.length; i++) {
            LockSupport.parkNanos(startNs + i * 1_000_000_000L / perSecond - System.nanoTime());
            calls[i] = counted(call);
        }
        CompletableFuture.allOf(calls).join();
        return calls.length;
    }

    long logEntries() {
        return shards.status(TIMEOUT).join().groups().stream()
                .mapToLong(group -> ClusterAdmin.of(client)
                        .group(group.id(), TIMEOUT)
                        .orElseThrow()
                        .commitIndex())
                .sum();
    }

    long total(ToLongFunction<ShardStatus.Hidden> count) {
        return shards.status(TIMEOUT).join().groups().stream()
                .mapToLong(
                        group -> count.applyAsLong(Objects.requireNonNull(group.hidden(), "a group does not answer")))
                .sum();
    }

    void awaitZero(ToLongFunction<ShardStatus.Hidden> count) {
        awaitAtMost(0, count);
    }

    void awaitAtMost(long most, ToLongFunction<ShardStatus.Hidden> count) {
        for (BooleanSupplier inTime = within(600); total(count) > most; LockSupport.parkNanos(50_000_000)) {
            if (!inTime.getAsBoolean()) {
                throw new IllegalStateException(
                        "the backlog stays: " + shards.status(TIMEOUT).join());
            }
        }
    }

    int[] takeDelays() {
        return callAll(BenchmarkServer.DELAYS, new byte[0]).stream()
                .flatMapToInt(answer -> {
                    IntBuffer delays = ByteBuffer.wrap(answer).asIntBuffer();
                    return IntStream.range(0, delays.limit()).map(delays::get);
                })
                .sorted()
                .toArray();
    }

    /** As {@link #takeDelays}, but waits for this many, so that the longest are not missed. */
    int[] awaitDelays(int count) {
        int[] delays = takeDelays();
        for (BooleanSupplier inTime = within(600); delays.length < count; ) {
            if (!inTime.getAsBoolean()) {
                throw new IllegalStateException("only " + delays.length + " of " + count + " delays were recorded");
            }
            LockSupport.parkNanos(200_000_000);
            delays = IntStream.concat(IntStream.of(delays), IntStream.of(takeDelays()))
                    .sorted()
                    .toArray();
        }
        return delays;
    }

    List<byte[]> callAll(String service, byte[] request) {
        return Servers.INITIAL.stream()
                .map(id -> client.call(id, service, request, TIMEOUT).join())
                .toList();
    }

    static String describe(String name, int[] sortedUs) {
        return String.format(
                Locale.ROOT,
                "\"%1$s_count\":%2$d,\"%1$s_min_ms\":%3$.1f,\"%1$s_p50_ms\":%4$.1f,\"%1$s_p99_ms\":%5$.1f",
                name,
                sortedUs.length,
                sortedUs[0] / 1e3,
                sortedUs[sortedUs.length / 2] / 1e3,
                sortedUs[(int) Math.ceil(0.99 * sortedUs.length) - 1] / 1e3);
    }

    static BooleanSupplier within(int seconds) {
        long endNs = System.nanoTime() + seconds * 1_000_000_000L;
        return () -> System.nanoTime() - endNs < 0;
    }

    private CompletableFuture<?> counted(Supplier<CompletableFuture<?>> call) {
        return call.get().handle((result, failure) -> failed.addAndGet(failure == null ? 0 : 1));
    }
}
