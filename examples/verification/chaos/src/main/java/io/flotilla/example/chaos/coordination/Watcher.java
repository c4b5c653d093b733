package io.flotilla.example.chaos.coordination;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.gson.JsonObject;
import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.client.KvWatch;
import io.flotilla.example.kv.thrift.Events;
import io.flotilla.example.kv.thrift.KeyValueException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Keeps a copy current with a watch, and scans again after a 410. Used by one thread. */
record Watcher(
        WatchedCopy copy, KvClient client, Findings findings, BooleanSupplier running, Consumer<String> console) {
    private static final int TIMEOUT_MS = 5_000;
    private static final int POLL_MS = 100;
    private static final int GONE = 410;
    private static final Set<Integer> RETRYABLE = Set.of(429, 503, 504);

    /** Scans if the copy has no cursor. Returns whether it has one now. */
    boolean prepare() {
        if (copy.cursor().isEmpty()) {
            Scan scan = Scan.read(client);
            if (scan.cursor().isEmpty()) {
                return false;
            }
            copy.load(scan);
        }
        return true;
    }

    /**
     * Runs one watch of the Java client, which resumes by itself.
     *
     * @param delayMs how long the listener blocks, so that the watch lags
     */
    void followWithClient(int delayMs) {
        if (!prepare()) {
            return;
        }
        boolean started = false;
        try (KvWatch watch = client.watch(Keys.PREFIX, copy.cursor(), events -> onEvents(events, delayMs))
                .join()) {
            started = true;
            CompletableFuture<?> done = watch.done();
            while (running.getAsBoolean() && !done.isDone()) {
                Workers.pause(POLL_MS);
            }
            if (done.isDone()) {
                done.join();
            }
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof KeyValueException failure)) {
                throw e;
            }
            if (failure.isHistoryGone()) {
                onError(GONE, String.valueOf(failure.getMessage()));
            } else if (started || !failure.isRetryable()) {
                findings.fail(copy.name() + " ended with " + failure);
            }
        }
    }

    private void onEvents(Events events, int delayMs) {
        copy.apply(
                requireNonNull(events.getEvents()).stream()
                        .map(event -> Change.of(event.getKey(), event.getValue(), event.getRevision()))
                        .toList(),
                requireNonNull(events.getCursor()));
        Workers.pause(delayMs);
    }

    /** Reads server-sent events from a random node. It disconnects at a random line, even within a burst. */
    void followStream(List<String> addresses, int maxLines, Random random) {
        if (!prepare()) {
            return;
        }
        boolean inHeader = random.nextBoolean();
        URI uri = URI.create("http://" + addresses.get(random.nextInt(addresses.size())) + "/raft/watch?prefix="
                + Keys.PREFIX + (inHeader ? "" : "&cursor=" + copy.cursor()));
        try {
            HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
            connection.setConnectTimeout(TIMEOUT_MS);
            connection.setReadTimeout(TIMEOUT_MS);
            if (inHeader) {
                connection.setRequestProperty("Last-Event-ID", copy.cursor());
            }
            try {
                readStream(connection, random.nextInt(maxLines));
            } finally {
                connection.disconnect();
            }
        } catch (IOException e) {
            Workers.pause(POLL_MS); // the node is down or paused
        }
    }

    private void readStream(HttpURLConnection connection, int lines) throws IOException {
        int status = connection.getResponseCode();
        if (status != HttpURLConnection.HTTP_OK) {
            onError(status, new String(connection.getErrorStream().readAllBytes(), UTF_8));
            return;
        }
        findings.count(Findings.Counter.STREAMS_RESUMED);
        BufferedReader in = new BufferedReader(new InputStreamReader(connection.getInputStream(), UTF_8));
        EventParser parser = new EventParser(copy, findings);
        String start = copy.cursor();
        // Without progress on each connection, a backlog of more lines than the limit would never be delivered.
        for (int i = 0; (i < lines || copy.cursor().equals(start)) && running.getAsBoolean(); i++) {
            String line = in.readLine();
            if (line == null) {
                return;
            }
            JsonObject error = parser.accept(line);
            if (error != null) {
                onError(error.get("code").getAsInt(), error.toString());
                return;
            }
        }
    }

    private void onError(int status, String message) {
        if (status == GONE) {
            console.accept("    " + copy.name() + " scans again: " + message);
            copy.onHistoryGone();
        } else if (!RETRYABLE.contains(status)) {
            findings.fail(copy.name() + " ended with " + message);
        }
    }
}
