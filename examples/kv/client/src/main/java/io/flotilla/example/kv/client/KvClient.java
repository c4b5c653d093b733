package io.flotilla.example.kv.client;

import io.flotilla.example.kv.thrift.Comparison;
import io.flotilla.example.kv.thrift.KeyValue;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Op;
import io.flotilla.example.kv.thrift.OpKind;
import io.flotilla.example.kv.thrift.OpReply;
import io.flotilla.example.kv.thrift.Outcome;
import io.flotilla.example.kv.thrift.Page;
import io.flotilla.example.kv.thrift.TxnReply;
import io.flotilla.example.kv.thrift.Value;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.apache.thrift.TBase;
import org.apache.thrift.TFieldIdEnum;
import org.jspecify.annotations.Nullable;

/**
 * An asynchronous client over Thrift. It keeps one pipelined connection per node, sends each key to the leader of its
 * group, and fails over to other nodes. Thread safe; only {@link #tryLock} and {@link #withLock} block.
 *
 * <p>Futures fail with {@link KeyValueException}. Reads, and writes that certainly had no effect, are retried until the
 * timeout. A write whose connection breaks is not retried: it fails with the outcome {@code UNKNOWN}. Calls that are in
 * flight together may be applied in any order. Callbacks run on the client's threads, and must not block. Arrays must
 * not be changed until their call completes. A key or prefix with an unpaired surrogate fails with {@code NOT_APPLIED}.
 */
public final class KvClient implements AutoCloseable, LockStore {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(15);
    /** The byte limit for one value, and also for all keys and values of a batch together. */
    private static final int MAX_VALUE_BYTES = 1_043_996;

    private static final int MAX_KEY_BYTES = 480;
    private static final int MAX_OPS = 1000;
    private static final long ANY_REVISION = -1;
    private static final Duration MAX_WAIT = Duration.ofMinutes(10);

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
    @Override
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

    /**
     * As {@link #put(String, byte[])}, for a key that expires after 1 ms to 365 days. It may expire late, but never
     * early.
     */
    public CompletableFuture<Long> put(String key, byte[] value, Duration ttl) {
        return putWithTtl(key, value, ANY_REVISION, ttl);
    }

    private CompletableFuture<Long> putWithTtl(String key, byte[] value, long ifRevision, Duration ttl) {
        return withUtf8(
                key,
                bytes -> send(
                        "putWithTtl",
                        bytes,
                        bytes.length + value.length,
                        true,
                        new KeyValue.putWithTtl_args()
                                .setKey(bytes)
                                .setValue(value)
                                .setTtlMs(Ops.millis(ttl))
                                .setIfRevision(ifRevision),
                        KeyValue.putWithTtl_result::new,
                        KeyValue.putWithTtl_result::getSuccess));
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

    /**
     * As {@link #put}, if the key has this revision; 0 means absent. Otherwise the exception has the current revision.
     */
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

    /** As {@link #putIf(String, byte[], long)}, with a TTL of 1 ms to 365 days. */
    @Override
    public CompletableFuture<Long> putIf(String key, byte[] value, long ifRevision, Duration ttl) {
        return ifRevision < 0
                ? refuse("ifRevision must be at least 0, not " + ifRevision)
                : putWithTtl(key, value, ifRevision, ttl);
    }

    /** As {@link #remove}, if the key has this revision. Otherwise the exception has the current revision. */
    @Override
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

    /**
     * Runs up to 1,000 operations, atomically within each group but not across groups. If any of them fails, the future
     * fails with a {@link BatchException}, which has the result of each.
     */
    public CompletableFuture<List<OpReply>> batch(List<Op> ops) {
        List<Op> sent = List.copyOf(ops);
        return submit(
                sizeOf(sent),
                new Call<>(
                        "batch",
                        null,
                        sent.stream().anyMatch(op -> op.getKind() != OpKind.GET),
                        new KeyValue.batch_args(sent),
                        in -> BatchException.read(sent, in)));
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

    /**
     * Runs {@code then} if all comparisons hold, and else {@code otherwise}, atomically and linearizably. All keys must
     * belong to one group. At most 128 comparisons and 1,000 operations; {@link Ops} builds them.
     */
    public CompletableFuture<TxnReply> txn(List<Comparison> comparisons, List<Op> then, List<Op> otherwise) {
        List<Op> ops = Stream.concat(then.stream(), otherwise.stream()).toList();
        long size = sizeOf(ops)
                + sizeOf(comparisons.stream()
                        .map(each -> new Op().setKey(each.getKey()))
                        .toList());
        return send(
                "txn",
                ops.isEmpty() ? null : ops.get(0).getKey(),
                size,
                ops.stream().anyMatch(op -> op.getKind() != OpKind.GET),
                new KeyValue.txn_args(List.copyOf(comparisons), List.copyOf(then), List.copyOf(otherwise)),
                KeyValue.txn_result::new,
                KeyValue.txn_result::getSuccess);
    }

    private static long sizeOf(List<Op> ops) {
        return ops.size() > MAX_OPS
                ? Integer.MAX_VALUE
                : ops.stream()
                        .mapToLong(op -> (op.isSetKey() ? op.getKey().length : 0L)
                                + (op.isSetValue() ? op.getValue().length : 0))
                        .sum();
    }

    /**
     * Reads a key linearizably once its revision differs from {@code afterRevision}, where 0 means absent. After
     * {@code wait}, it returns the unchanged value.
     *
     * @param wait up to 10 minutes, in addition to the client's timeout
     */
    @Override
    public CompletableFuture<Value> awaitChange(String key, long afterRevision, Duration wait) {
        if (wait.isNegative() || wait.compareTo(MAX_WAIT) > 0 || key.length() > MAX_KEY_BYTES) {
            return refuse("wait must be within 0s..10m and the key within " + MAX_KEY_BYTES + " bytes, not " + wait
                    + " and " + key.length() + " characters");
        }
        return withUtf8(key, bytes -> pollKey(bytes, afterRevision, System.nanoTime() + wait.toNanos()));
    }

    /** Waits in short calls, so that a frozen node is noticed. */
    private CompletableFuture<Value> pollKey(byte[] key, long afterRevision, long deadlineNs) {
        int waitMs = (int) Math.min(
                KvWatch.POLL_MS, Ops.millis(Duration.ofNanos(Math.max(0, deadlineNs - System.nanoTime()))));
        Call<Value> call = new Call<>(
                "awaitChange",
                key,
                false,
                new KeyValue.awaitChange_args()
                        .setKey(key)
                        .setAfterRevision(afterRevision)
                        .setWaitMs(waitMs),
                Call.reader(KeyValue.awaitChange_result::new, KeyValue.awaitChange_result::getSuccess));
        call.waitNs = TimeUnit.MILLISECONDS.toNanos(waitMs);
        return dispatcher
                .submit(call)
                .thenCompose(found -> found.getRevision() != afterRevision || System.nanoTime() - deadlineNs >= 0
                        ? CompletableFuture.completedFuture(found)
                        : pollKey(key, afterRevision, deadlineNs));
    }

    /** Watches a prefix from now: the listener gets every change that is made after the future completes. */
    public CompletableFuture<KvWatch> watch(String prefix, KvWatch.Listener listener) {
        return watch(prefix, "", listener);
    }

    /**
     * Watches a prefix. The future completes when the watch has started; the caller must close the watch.
     *
     * @param cursor from the first page of a scan, or from an earlier watch; empty to start now
     */
    public CompletableFuture<KvWatch> watch(String prefix, String cursor, KvWatch.Listener listener) {
        if (prefix.length() > MAX_KEY_BYTES || cursor.length() > MAX_VALUE_BYTES / 4) {
            return refuse("a prefix of " + prefix.length() + " or a cursor of " + cursor.length()
                    + " characters is too long");
        }
        return withUtf8(prefix, bytes -> KvWatch.start(dispatcher, bytes, cursor, listener));
    }

    /**
     * Blocks until it has a lock, which the caller must close. See {@link KvLock#tryAcquire} for the ranges and errors.
     *
     * @return empty if another holder still has the lock after {@code wait}
     */
    public Optional<KvLock> tryLock(String name, Duration ttl, Duration wait)
            throws KeyValueException, InterruptedException {
        return KvLock.tryAcquire(this, name, "", ttl, wait);
    }

    /**
     * Acquires a lock as {@link #tryLock} does, runs a task on this thread, and releases the lock however the task
     * ends.
     *
     * @return the task's result
     * @throws TimeoutException if another holder still has the lock after {@code wait}; the task has not run
     * @throws KeyValueException with the outcome {@code NOT_APPLIED} if the task has not run, or {@code UNKNOWN} if the
     *     lock was lost before the task returned
     */
    public <T extends @Nullable Object, E extends Exception> T withLock(
            String name, Duration ttl, Duration wait, KvLock.Task<T, E> task)
            throws E, KeyValueException, InterruptedException, TimeoutException {
        try (KvLock lock = tryLock(name, ttl, wait)
                .orElseThrow(() -> new TimeoutException("the lock " + name + " is still taken after " + Ops.millis(wait)
                        + "ms; try again, or wait longer"))) {
            T result = task.run(lock);
            if (!lock.isHeld()) {
                throw new KeyValueException(
                        Outcome.UNKNOWN,
                        "the lock " + name
                                + " was lost while its task ran; another holder may have run too, so check the task's effects");
            }
            return result;
        }
    }

    /**
     * Waits for a lock without a time limit; see {@link KvLock#acquire}. Prefer {@link #withLock} or {@link #tryLock}.
     */
    public CompletableFuture<KvLock> lock(String name, Duration ttl) {
        return campaign(name, "", ttl);
    }

    /**
     * Waits to be elected. An election is a lock whose holder publishes a text, such as its address, for
     * {@link #leader}.
     */
    public CompletableFuture<KvLock> campaign(String election, String candidate, Duration ttl) {
        return KvLock.acquire(this, election, candidate, ttl);
    }

    /**
     * Returns the text of an election's leader; empty if it has none. A leader that has crashed is reported until its
     * TTL ends.
     */
    public CompletableFuture<Optional<String>> leader(String election) {
        return get(election)
                .thenApply(found -> Optional.ofNullable(found.getValue()).map(KvLock::holderOf));
    }

    private static <T extends @Nullable Object> CompletableFuture<T> withUtf8(
            String key, Function<byte[], CompletableFuture<T>> call) {
        byte[] bytes;
        try {
            bytes = Ops.utf8(key);
        } catch (IllegalArgumentException e) {
            return refuse(String.valueOf(e.getMessage()));
        }
        return call.apply(bytes);
    }

    private static <T extends @Nullable Object> CompletableFuture<T> refuse(String message) {
        return CompletableFuture.failedFuture(new KeyValueException(Outcome.NOT_APPLIED, message));
    }

    private <R extends TBase<R, F>, F extends TFieldIdEnum, T extends @Nullable Object> CompletableFuture<T> send(
            String method,
            byte @Nullable [] key,
            long size,
            boolean writes,
            TBase<?, ?> arguments,
            Supplier<R> result,
            Function<R, T> value) {
        return submit(size, new Call<>(method, key, writes, arguments, Call.reader(result, value)));
    }

    /** An oversized frame would close the connection that other calls share, so it is refused here. */
    private <T extends @Nullable Object> CompletableFuture<T> submit(long size, Call<T> call) {
        if (size > MAX_VALUE_BYTES + MAX_KEY_BYTES) {
            return CompletableFuture.failedFuture(new KeyValueException(
                    Outcome.NOT_APPLIED,
                    "the call is too large: at most " + MAX_OPS + " operations and " + MAX_VALUE_BYTES
                            + " bytes are allowed"));
        }
        return dispatcher.submit(call);
    }

    /** Closes the connections. Calls in flight and watches fail, and locks are no longer renewed. Idempotent. */
    @Override
    public void close() {
        dispatcher.close();
    }
}
