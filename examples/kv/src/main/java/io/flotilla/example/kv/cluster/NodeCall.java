package io.flotilla.example.kv.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.HostCalls;
import io.flotilla.example.kv.api.Json;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** A typed host call. The library's equivalent is internal, so this one builds on the public {@link HostCalls}. */
public record NodeCall<Q, R>(String name, Codec<Q> requests, Codec<R> responses) {
    /** A request or response without content. */
    public enum Empty {
        EMPTY
    }

    /** The wire format of a request or response. Numbers are big endian. */
    public record Codec<T>(Function<T, byte[]> encoder, Function<byte[], T> decoder) {
        static final Codec<Empty> EMPTY = new Codec<>(empty -> new byte[0], bytes -> Empty.EMPTY);
        static final Codec<byte[]> BYTES = new Codec<>(bytes -> bytes, bytes -> bytes);
        static final Codec<String> TEXT = new Codec<>(text -> text.getBytes(UTF_8), bytes -> new String(bytes, UTF_8));
        static final Codec<Boolean> BOOLEAN =
                new Codec<>(value -> new byte[] {(byte) (value ? 1 : 0)}, bytes -> bytes[0] == 1);
        static final Codec<Long> LONG = new Codec<>(
                value -> ByteBuffer.allocate(Long.BYTES).putLong(value).array(),
                bytes -> ByteBuffer.wrap(bytes).getLong());

        static <T> Codec<T> json(Class<T> type) {
            return new Codec<>(Json::bytes, bytes -> Json.read(bytes, type));
        }
    }

    /** Serves this call until the host is closed. The service runs on an engine thread and must not block. */
    public void register(HostCalls calls, Function<Q, CompletableFuture<R>> service) {
        calls.register(
                name, bytes -> service.apply(requests.decoder().apply(bytes)).thenApply(responses.encoder()));
    }

    /** Sends the request once. A failure of {@link HostCalls#call} arrives inside a {@code CompletionException}. */
    public CompletableFuture<R> call(HostCalls calls, String node, Q request, Duration timeout) {
        return calls.call(node, name, requests.encoder().apply(request), timeout)
                .thenApply(responses.decoder());
    }
}
