package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.server.AdminCall.Request;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/**
 * Gives pages to every {@link AdminCall}, because many answers list groups. The server keeps an answer that exceeds one
 * frame, and sends a {@link Pointer} instead, after a zero byte, with which gzip never starts. Thread safe.
 */
final class LargeAnswers {
    /** The most that a host call always carries. */
    static final int PAGE_BYTES = 1_048_000;

    private static final int MAX_KEPT = 16;
    private static final long KEPT_MINUTES = 5;

    /** @param token random, so that only the caller can read the answer, whatever role its call needs */
    private record Pointer(String server, String token, int bytes) {}

    private final String server;
    /** By token, the oldest first. Guarded by {@code this}. */
    private final SequencedMap<String, byte[]> kept = new LinkedHashMap<>();

    LargeAnswers(String server) {
        this.server = server;
    }

    /** Returns the answer if it fits, and otherwise its pointer. */
    synchronized byte[] fit(byte[] answer) {
        if (answer.length <= PAGE_BYTES) {
            return answer;
        }
        if (kept.size() == MAX_KEPT) {
            kept.pollFirstEntry();
        }
        String token = UUID.randomUUID().toString();
        kept.put(token, answer);
        CompletableFuture.delayedExecutor(KEPT_MINUTES, TimeUnit.MINUTES, Runnable::run)
                .execute(() -> forget(token));
        ByteArrayOutputStream pointer = new ByteArrayOutputStream();
        pointer.write(0);
        pointer.writeBytes(Json.encode(new Pointer(server, token, answer.length)));
        return pointer.toByteArray();
    }

    /** Serves {@link AdminCall#READ_ANSWER}. The last page ends the answer. */
    synchronized byte[] page(String token, long offset) {
        byte[] answer = kept.get(token);
        if (answer == null || offset < 0 || offset >= answer.length) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED, "server " + server + " no longer has that answer; repeat the call", null);
        }
        int end = (int) Math.min(answer.length, offset + PAGE_BYTES);
        if (end == answer.length) {
            forget(token);
        }
        return Arrays.copyOfRange(answer, (int) offset, end);
    }

    private synchronized void forget(String token) {
        kept.remove(token);
    }

    /** Makes a call from one server to another, and reads its whole answer. */
    static <R> CompletableFuture<R> call(
            NodeHost host, String server, AdminCall<R> call, Duration timeout, Request request) {
        return host.calls()
                .call(server, call.name(), Json.encode(request.to("", timeout)), timeout)
                .thenCompose(first -> decode(
                        call, first, (holder, page) -> call(host, holder, AdminCall.READ_ANSWER, timeout, page)));
    }

    /** @param pages makes the call {@link AdminCall#READ_ANSWER} on a server */
    static <R> CompletableFuture<R> decode(
            AdminCall<R> call, byte[] first, BiFunction<String, Request, CompletableFuture<byte[]>> pages) {
        if (call.answer().equals(byte[].class) || first.length == 0 || first[0] != 0) {
            return CompletableFuture.completedFuture(call.decode(first));
        }
        Pointer pointer = Json.decode(Arrays.copyOfRange(first, 1, first.length), Pointer.class);
        ByteArrayOutputStream whole = new ByteArrayOutputStream();
        CompletableFuture<?> read = CompletableFuture.completedFuture(whole);
        for (long offset = 0; offset < pointer.bytes; offset += PAGE_BYTES) {
            Request page = Request.ofChunk(pointer.token, offset);
            read = read.thenCompose(before -> pages.apply(pointer.server, page)).thenAccept(whole::writeBytes);
        }
        return read.handle((done, cause) -> {
            if (cause != null) {
                // The call itself has run.
                throw new FlotillaException.Unavailable(
                        Outcome.UNKNOWN,
                        "a page of the answer to " + call.name() + " is missing: "
                                + Await.unwrap(cause).getMessage(),
                        cause);
            }
            return call.decode(whole.toByteArray());
        });
    }
}
