package io.flotilla.example.kv.network;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Outcome;
import io.flotilla.history.Event;
import io.flotilla.history.EventType;
import io.flotilla.history.Function;
import io.flotilla.history.HistoryWriter;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A process that reads and writes a few keys with the Java client, and records the history until its input ends. */
final class Workload {
    static final int KEYS = 16;

    private static final int CALLERS = 6;
    private static final int PAUSE_MS = 50;

    private final KvClient client;
    private final HistoryWriter history;
    private final AtomicLong values = new AtomicLong();

    private Workload(KvClient client, HistoryWriter history) {
        this.client = client;
        this.history = history;
    }

    /** The arguments are the history file and the endpoints. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        List<String> endpoints = List.of(arguments).subList(1, arguments.length);
        try (PrintStream out = new PrintStream(Files.newOutputStream(Path.of(arguments[0])), true, UTF_8);
                KvClient client = KvClient.connect(endpoints.toArray(String[]::new))) {
            Workload workload = new Workload(client, new HistoryWriter(out));
            ScheduledExecutorService callers = Executors.newScheduledThreadPool(CALLERS);
            for (int i = 0; i < CALLERS; i++) {
                int caller = i;
                var unused =
                        callers.scheduleWithFixedDelay(() -> workload.call(caller), 0, PAUSE_MS, TimeUnit.MILLISECONDS);
            }
            var unused = System.in.readAllBytes();
            callers.shutdown();
            if (!callers.awaitTermination(1, TimeUnit.MINUTES)) {
                throw new IllegalStateException("a call has not ended");
            }
        }
    }

    private void call(int caller) {
        String key = "key" + ThreadLocalRandom.current().nextInt(KEYS);
        String written = ThreadLocalRandom.current().nextBoolean() ? "v" + values.incrementAndGet() : null;
        Function function = written == null ? Function.READ : Function.WRITE;
        append(caller, EventType.INVOKE, function, key, written);
        CompletableFuture<@Nullable String> result = written == null
                ? client.get(key).thenApply(found -> found.isSetValue() ? new String(found.getValue(), UTF_8) : null)
                : client.put(key, written.getBytes(UTF_8)).thenApply(revision -> written);
        try {
            append(caller, EventType.OK, function, key, result.join());
        } catch (CompletionException e) {
            boolean hadNoEffect = written == null
                    || (e.getCause() instanceof KeyValueException failure
                            && failure.getOutcome() == Outcome.NOT_APPLIED);
            append(caller, hadNoEffect ? EventType.FAIL : EventType.INFO, function, key, written);
        }
    }

    private synchronized void append(
            int caller, EventType type, Function function, String key, @Nullable String value) {
        try {
            history.write(new Event(caller, type, function, key, value, System.nanoTime()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
