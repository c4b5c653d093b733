package io.flotilla.example.kv.client;

import static java.util.Objects.requireNonNull;

import io.flotilla.example.kv.thrift.KeyValue;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Chooses the node for each call, retries what is safe to retry, and keeps track of the leaders. Thread safe. */
final class Dispatcher {
    private static final int MAX_CALLS = 65_536;
    private static final long TICK_MS = 100;
    private static final long REFRESH_NS = 5_000_000_000L;
    private static final long MAX_PAUSE_MS = 320;

    private final List<String> seeds;
    private final long timeoutNs;
    private final @Nullable SSLContext tls;
    private final Map<String, Connection> connections = new ConcurrentHashMap<>();
    private final Semaphore capacity = new Semaphore(MAX_CALLS);
    private final AtomicInteger turn = new AtomicInteger();
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(task -> Connection.daemon("kv-client-timer", task));

    private volatile List<String> nodes;
    private volatile List<String> leaders = List.of();
    private volatile boolean stale = true;
    private volatile boolean closed;
    /** Owned by the timer. */
    private CompletableFuture<?> refresh = CompletableFuture.completedFuture(null);

    private long refreshedNs;

    Dispatcher(List<String> seeds, Duration timeout, @Nullable SSLContext tls) {
        this.seeds = seeds;
        this.nodes = seeds;
        this.timeoutNs = timeout.toNanos();
        this.tls = tls;
        var unused = timer.scheduleWithFixedDelay(this::tick, 0, TICK_MS, TimeUnit.MILLISECONDS);
    }

    <T extends @Nullable Object> CompletableFuture<T> submit(Call<T> call) {
        if (!capacity.tryAcquire()) {
            return CompletableFuture.failedFuture(
                    new KeyValueException(Outcome.NOT_APPLIED, MAX_CALLS + " calls are in flight; wait for some")
                            .setRetryable(true));
        }
        var unused = call.result.whenComplete((value, failure) -> capacity.release());
        send(call);
        return call.result;
    }

    private void send(Call<?> call) {
        if (closed) {
            call.result.completeExceptionally(new KeyValueException(Outcome.NOT_APPLIED, "the client is closed"));
            return;
        }
        Connection connection = call.attempts == 0 ? toLeader(call.key) : null;
        List<String> candidates = nodes;
        for (int i = 0; i < candidates.size() && (connection == null || !connection.isUsable()); i++) {
            connection = connectionTo(candidates.get(Math.floorMod(turn.getAndIncrement(), candidates.size())));
        }
        requireNonNull(connection).send(call);
        if (closed) {
            connection.close("the client is closed");
        }
    }

    private @Nullable Connection toLeader(byte @Nullable [] key) {
        List<String> known = leaders;
        if (key == null || known.isEmpty()) {
            return null;
        }
        CRC32 crc = new CRC32();
        crc.update(key);
        String leader = known.get((int) (crc.getValue() % known.size()));
        return leader.isEmpty() ? null : connectionTo(leader);
    }

    /** A failed connection stays in the map for a while, so that its node is avoided. */
    private Connection connectionTo(String address) {
        Connection known = connections.get(address);
        return known != null
                ? known
                : connections.computeIfAbsent(address, key -> new Connection(key, tls, this::onFailure));
    }

    private void onFailure(Call<?> call, KeyValueException failure) {
        if (failure.isRetryable() || failure.getOutcome() == Outcome.UNKNOWN) {
            stale = true;
        }
        long pauseMs = Math.min(MAX_PAUSE_MS, 5L << Math.min(call.attempts, 8));
        if (!failure.isRetryable()
                || closed
                || call.result.isDone()
                || System.nanoTime() - call.startNs + TimeUnit.MILLISECONDS.toNanos(pauseMs) >= timeoutNs) {
            call.result.completeExceptionally(failure);
            return;
        }
        call.attempts++;
        CompletableFuture.delayedExecutor(pauseMs, TimeUnit.MILLISECONDS, Runnable::run)
                .execute(() -> send(call));
    }

    private void tick() {
        long nowNs = System.nanoTime();
        connections.values().removeIf(connection -> connection.expire(nowNs, timeoutNs));
        if (refresh.isDone() && (stale || nowNs - refreshedNs > REFRESH_NS)) {
            stale = false;
            refreshedNs = nowNs;
            refresh = submit(new Call<>(
                            "leaders",
                            null,
                            false,
                            new KeyValue.leaders_args(),
                            Call.reader(KeyValue.leaders_result::new, KeyValue.leaders_result::getSuccess)))
                    .thenAccept(found -> {
                        List<String> live = requireNonNull(found.getNodes());
                        live.forEach(Connection::parse);
                        nodes = Stream.concat(seeds.stream(), live.stream())
                                .distinct()
                                .toList();
                        leaders = List.copyOf(requireNonNull(found.getByGroup()));
                    });
        }
    }

    void close() {
        closed = true;
        timer.shutdownNow();
        connections.values().forEach(connection -> connection.close("the client is closed"));
    }
}
