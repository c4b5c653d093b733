package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.api.AccessRevokedException;
import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.api.Watch;
import io.flotilla.example.kv.security.WatchGuard;
import io.flotilla.example.kv.server.Chunks;
import io.flotilla.example.kv.server.TimeoutHandler;
import io.flotilla.example.kv.store.Change;
import io.flotilla.example.kv.store.KvValue;
import io.netty.channel.ChannelHandlerContext;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Sends a watch as server-sent events. It asks for the next burst only when the previous one is written. Keys and
 * values appear only inside single-line JSON, so they cannot forge an event. Owned by the connection's event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the connection
final class EventStream {
    static final String CONTENT_TYPE = "text/event-stream";
    static final String PATH = "/raft/watch";

    private static final Set<Integer> TEMPORARY_STATUSES = Set.of(429, 503, 504);
    private static final Pattern CURSOR_TEXT = Pattern.compile("[A-Za-z0-9_-]+");

    /** An idle stream gets its cursor, or a comment if that is unchanged, at this interval. */
    private static final Duration HEARTBEAT = Duration.ofSeconds(2);

    /** Heartbeats are aligned to multiples of this time, so that many streams share one thread wake-up. */
    private static final long HEARTBEAT_SLOT_NS = 100_000_000L;

    /** The burst that this thread encoded last. Watchers of the same prefix usually receive equal bursts in a row. */
    private static final ThreadLocal<WeakReference<Encoded>> LAST_ENCODED =
            ThreadLocal.withInitial(() -> new WeakReference<>(null));

    private record Encoded(Watch.Burst burst, Body events) {}

    private final ChannelHandlerContext ctx;
    private final TimeoutHandler timeouts;
    private final WatchGuard guard;
    private final Watch watch;
    private final boolean chunked;
    private final boolean isEventSource;
    private final Consumer<Chunks> finish;
    private String cursor = "";

    /** @param finish writes the last bytes, and closes the connection */
    EventStream(
            ChannelHandlerContext ctx,
            TimeoutHandler timeouts,
            WatchGuard guard,
            Watch watch,
            boolean chunked,
            boolean isEventSource,
            Consumer<Chunks> finish) {
        this.ctx = ctx;
        this.timeouts = timeouts;
        this.guard = guard;
        this.watch = watch;
        this.chunked = chunked;
        this.isEventSource = isEventSource;
        this.finish = finish;
    }

    /**
     * Turns a temporary refusal of a watch into a stream with one error event, if the client is an EventSource. That
     * reconnects when a stream ends, but stops permanently at any status other than 200.
     */
    static Response adaptRefusal(Request request, Response response) {
        if (!request.sender().isEventSource()
                || !request.path().equals(PATH)
                || !TEMPORARY_STATUSES.contains(response.status())) {
            return response;
        }
        // An event without an id would make some clients forget the id from their previous connection.
        String id = request.sender().lastEventId();
        String text = (CURSOR_TEXT.matcher(id).matches() ? "id: " + id + "\n" : "") + errorEvent(response);
        return Response.content(CONTENT_TYPE, text.getBytes(UTF_8)).withHeader("cache-control", "no-store");
    }

    private static String errorEvent(Response error) {
        return "event: error\ndata: " + error.body().text() + "\n\n";
    }

    /**
     * Encodes a burst. Its last event has the cursor as its id. Without changes, an EventSource gets a cursor event,
     * because some ignore an id without data. Other clients get the id alone, so that all their data are changes.
     */
    static Body encode(Watch.Burst burst, boolean isEventSource) {
        Body.Builder text = new Body.Builder();
        if (isEventSource && burst.changes().isEmpty()) {
            text.add("retry: 1000\nevent: cursor\ndata: ")
                    .add(Json.write(Map.of("cursor", burst.cursor())))
                    .add("\n");
        }
        String separator = "";
        for (Change change : burst.changes()) {
            text.add(separator)
                    .add(change.value() == null ? "event: delete" : "event: put")
                    .add("\ndata: ");
            ResultJson.addItem(text, change.key(), new KvValue(change.value(), change.revision()));
            text.add("\n");
            separator = "\n";
        }
        return text.add("id: ").add(burst.cursor()).add("\n\n").build();
    }

    private static Body encodeOnce(Watch.Burst burst) {
        Encoded last = LAST_ENCODED.get().get();
        if (last == null || !last.burst.equals(burst)) {
            last = new Encoded(burst, encode(burst, false));
            LAST_ENCODED.set(new WeakReference<>(last));
        }
        return last.events;
    }

    void start(Response first, boolean isHead) {
        Body.Builder head = new Body.Builder()
                .add("HTTP/1.1 200 OK\r\ncontent-type: " + CONTENT_TYPE
                        + "\r\ncache-control: no-store\r\nx-accel-buffering: no\r\nconnection: close"
                        + (chunked ? "\r\ntransfer-encoding: chunked" : "") + "\r\n\r\n");
        if (isHead) {
            finish.accept(head.build().chunks());
        } else {
            send(head.add(chunk(first.body())).build());
        }
    }

    private void send(Body bytes) {
        timeouts.markWriting();
        bytes.chunks().writeTo(ctx).addListener(written -> {
            if (written.isSuccess()) {
                timeouts.markServing();
                watch.next(HEARTBEAT.minusNanos(Math.floorMod(System.nanoTime(), HEARTBEAT_SLOT_NS)))
                        .whenCompleteAsync(this::onBurst, ctx.executor());
            } else {
                ctx.close();
            }
        });
    }

    private void onBurst(Watch.Burst burst, @Nullable Throwable failure) {
        if (failure != null || guard.isRevoked()) {
            Response error = Failures.ofRead(failure != null ? failure : new AccessRevokedException());
            Body.Builder end = new Body.Builder().add(chunk(Body.of(errorEvent(error))));
            finish.accept(end.add(chunk(Body.EMPTY)).build().chunks());
        } else if (burst.changes().isEmpty() && burst.cursor().equals(cursor)) {
            send(chunk(Body.of(":\n\n")));
        } else {
            cursor = burst.cursor();
            send(chunk(burst.changes().isEmpty() ? encode(burst, isEventSource) : encodeOnce(burst)));
        }
    }

    /** Applies HTTP's chunked transfer coding. */
    private Body chunk(Body body) {
        return chunked
                ? new Body.Builder()
                        .add(Long.toHexString(body.length()) + "\r\n")
                        .add(body)
                        .add("\r\n")
                        .build()
                : body;
    }
}
