package io.flotilla.example.kv.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.thrift.KeyValue;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Op;
import io.flotilla.example.kv.thrift.OpKind;
import io.flotilla.example.kv.thrift.OpReply;
import io.flotilla.example.kv.thrift.Outcome;
import io.flotilla.example.kv.thrift.Page;
import io.flotilla.example.kv.thrift.Value;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.apache.thrift.TBase;
import org.apache.thrift.TFieldIdEnum;
import org.jspecify.annotations.Nullable;

/**
 * An asynchronous client over Thrift. It keeps one pipelined connection per node, sends each key to the leader of its
 * group, and fails over to other nodes. Thread safe; no method blocks.
 *
 * <p>Futures fail with {@link KeyValueException}. Reads, and writes that certainly had no effect, are retried until the
 * timeout. A write whose connection breaks is not retried: it fails with the outcome {@code UNKNOWN}. Calls that are in
 * flight together may be applied in any order. Callbacks run on the client's threads, and must not block. Arrays must
 * not be changed until their call completes. A key or prefix with an unpaired surrogate fails with {@code NOT_APPLIED}.
 */
public final class KvClient implements AutoCloseable {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(15);
    /** The byte limit for one value, and also for all keys and values of a batch together. */
    private static final int MAX_VALUE_BYTES = 1_043_996;

    private static final int MAX_KEY_BYTES = 480;
    private static final int MAX_OPS = 1000;

    private final Dispatcher dispatcher;

    private KvClient(Dispatcher dispatcher) {
        this.dispatcher = dispatcher;
    }

    /** Creates a plaintext client with a timeout of 15 s. See {@link #connect(List, Duration, SSLContext)}. */
    public static KvClient connect(String... endpoints) {
        return connect(List.of(endpoints), DEFAULT_TIMEOUT, null);
    }

    /**
     * Creates a client, which connects in the background.
     *
     * @param endpoints the Thrift addresses of some nodes, as {@code host:port}; the others are discovered
     * @param timeout of each call, including retries; positive
     * @param tls holds the CA and the client's certificate; null for plaintext
     * @throws IllegalArgumentException if there is no endpoint, one is malformed, or the timeout is not positive
     */
    public static KvClient connect(List<String> endpoints, Duration timeout, @Nullable SSLContext tls) {
        if (endpoints.isEmpty() || timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException(
                    "give at least one endpoint and a positive timeout, not " + endpoints + " and " + timeout);
        }
        endpoints.forEach(Connection::parse);
        return new KvClient(new Dispatcher(List.copyOf(endpoints), timeout, tls));
    }

    /** Reads a key linearizably. If it is absent, the result has no value and revision 0. */
    public CompletableFuture<Value> get(String key) {
        return get(key, true);
    }

    /** Reads a key. A read that is not linearizable may be stale. */
    public CompletableFuture<Value> get(String key, boolean linearizable) {
        return withUtf8(
                key,
                bytes -> send(
                        "get",
                        bytes,
                        bytes.length,
                        false,
                        new KeyValue.get_args().setKey(bytes).setLinearizable(linearizable),
                        KeyValue.get_result::new,
                        KeyValue.get_result::getSuccess));
    }

    /**
     * Stores a value, and returns its revision. Fails with the outcome {@code APPLIED} if the write succeeded but its
     * revision is unknown.
     */
    public CompletableFuture<Long> put(String key, byte[] value) {
        return withUtf8(
                key,
                bytes -> send(
                        "put",
                        bytes,
                        bytes.length + value.length,
                        true,
                        new KeyValue.put_args().setKey(bytes).setValue(value),
                        KeyValue.put_result::new,
                        KeyValue.put_result::getSuccess));
    }

    /** Removes a key, whether or not it exists. */
    public CompletableFuture<@Nullable Void> remove(String key) {
        return withUtf8(
                key,
                bytes -> send(
                        "remove",
                        bytes,
                        bytes.length,
                        true,
                        new KeyValue.remove_args().setKey(bytes),
                        KeyValue.remove_result::new,
                        result -> null));
    }

    /** As {@link #put}, if the key has this revision; 0 means absent. Otherwise the exception has the current revision. */
    public CompletableFuture<Long> putIf(String key, byte[] value, long ifRevision) {
        return withUtf8(
                key,
                bytes -> send(
                        "putIf",
                        bytes,
                        bytes.length + value.length,
                        true,
                        new KeyValue.putIf_args().setKey(bytes).setValue(value).setIfRevision(ifRevision),
                        KeyValue.putIf_result::new,
                        KeyValue.putIf_result::getSuccess));
    }

    /** As {@link #remove}, if the key has this revision. Otherwise the exception has the current revision. */
    public CompletableFuture<Long> removeIf(String key, long ifRevision) {
        return withUtf8(
                key,
                bytes -> send(
                        "removeIf",
                        bytes,
                        bytes.length,
                        true,
                        new KeyValue.removeIf_args().setKey(bytes).setIfRevision(ifRevision),
                        KeyValue.removeIf_result::new,
                        KeyValue.removeIf_result::getSuccess));
    }

    /** Runs up to 1,000 operations, atomically within each group but not across groups. Check each reply for a failure. */
    public CompletableFuture<List<OpReply>> batch(List<Op> ops) {
        long size = ops.size() > MAX_OPS
                ? Long.MAX_VALUE
                : ops.stream()
                        .mapToLong(op -> (op.isSetKey() ? op.getKey().length : 0L)
                                + (op.isSetValue() ? op.getValue().length : 0))
                        .sum();
        return send(
                "batch",
                null,
                size,
                ops.stream().anyMatch(op -> op.getKind() != OpKind.GET),
                new KeyValue.batch_args(List.copyOf(ops)),
                KeyValue.batch_result::new,
                KeyValue.batch_result::getSuccess);
    }

    /**
     * Lists keys in unsigned byte order. Each group is read linearizably.
     *
     * @param after the {@code nextAfter} of the previous page, or an empty array
     * @param limit 1 to 1,000
     */
    public CompletableFuture<Page> scan(String prefix, byte[] after, int limit) {
        return withUtf8(
                prefix,
                bytes -> send(
                        "scan",
                        null,
                        bytes.length + after.length,
                        false,
                        new KeyValue.scan_args()
                                .setPrefix(bytes)
                                .setAfter(after)
                                .setLimit(limit)
                                .setLinearizable(true),
                        KeyValue.scan_result::new,
                        KeyValue.scan_result::getSuccess));
    }

    /** Refuses an unpaired surrogate, which would be encoded as a question mark and so name another key. */
    private static <T extends @Nullable Object> CompletableFuture<T> withUtf8(
            String key, Function<byte[], CompletableFuture<T>> call) {
        for (int i = 0; i < key.length(); i += Character.charCount(key.codePointAt(i))) {
            if (Character.getType(key.codePointAt(i)) == Character.SURROGATE) {
                return CompletableFuture.failedFuture(new KeyValueException(
                        Outcome.NOT_APPLIED,
                        "the key or prefix has an unpaired surrogate at index " + i + "; use valid Unicode"));
            }
        }
        return call.apply(key.getBytes(UTF_8));
    }

    /** An oversized frame would close the connection that other calls share, so it is refused here. */
    private <R extends TBase<R, F>, F extends TFieldIdEnum, T extends @Nullable Object> CompletableFuture<T> send(
            String method,
            byte @Nullable [] key,
            long size,
            boolean writes,
            TBase<?, ?> arguments,
            Supplier<R> result,
            Function<R, T> value) {
        if (size > MAX_VALUE_BYTES + MAX_KEY_BYTES) {
            return CompletableFuture.failedFuture(new KeyValueException(
                    Outcome.NOT_APPLIED,
                    "the call is too large: at most " + MAX_OPS + " operations and " + MAX_VALUE_BYTES
                            + " bytes are allowed"));
        }
        return dispatcher.submit(new Call<>(method, key, writes, arguments, Call.reader(result, value)));
    }

    /** Closes the connections. Calls in flight fail. Idempotent. */
    @Override
    public void close() {
        dispatcher.close();
    }
}
