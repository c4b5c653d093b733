package io.flotilla.example.kv.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Outcome;
import io.flotilla.example.kv.thrift.Value;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A held lock: a key with a TTL, which is renewed in the background. Thread safe.
 *
 * <p>The holder relies on 0.9 of the TTL, counted from when it sent its last successful write. The key's TTL starts
 * later than that, so {@link #lost} completes before the key can expire, if the clocks' rates differ by less than 10 %.
 * A paused process learns of the loss late, so protect other systems with {@link #token}.
 */
public final class KvLock implements AutoCloseable {
    /** Work that runs under a lock; see {@link KvClient#withLock}. */
    @FunctionalInterface
    public interface Task<T extends @Nullable Object, E extends Exception> {
        /**
         * Runs on the caller's thread. It should stop when {@link KvLock#lost} completes, and must not release the
         * lock.
         */
        T run(KvLock lock) throws E;
    }

    /** The time for the cluster's answer, if the waiting time is shorter. */
    private static final long MIN_ANSWER_NS = 5_000_000_000L;

    private static final Duration MIN_TTL = Duration.ofMillis(500);
    private static final Duration MAX_TTL = Duration.ofDays(365);
    private static final Duration WAIT = Duration.ofSeconds(2);
    private static final long RETRY_NS = 100_000_000L;
    private static final int RENEWALS_PER_TTL = 5;

    /** Runs timers and the application's callbacks, so that a callback that blocks cannot delay a renewal. */
    private static final Executor THREADS =
            Executors.newCachedThreadPool(task -> Connection.daemon("kv-client-lock", task));

    /** The timer of {@link CompletableFuture} is unsuitable: any {@code orTimeout} callback in the JVM can block it. */
    private static final ScheduledExecutorService TIMER =
            Executors.newSingleThreadScheduledExecutor(task -> Connection.daemon("kv-client-lock-timer", task));

    private final LockStore store;
    private final String name;
    private final Duration ttl;
    private final long validNs;

    /** A random id, a space and the holder's text. It identifies this lock's writes when their outcome is unknown. */
    private final byte[] value;

    private final CompletableFuture<KvLock> acquired = new CompletableFuture<>();
    private final CompletableFuture<String> lost = new CompletableFuture<>();

    /** Completes when the acquisition has ended, or has found another holder. */
    private final CompletableFuture<Boolean> answered = new CompletableFuture<>();

    /** Why the latest request of the acquisition failed; null if it was answered. */
    private volatile @Nullable KeyValueException lastFailure;

    /** True from a write of the acquisition until a read finds another holder. */
    private volatile boolean mayOwnKey;

    /** Completes when an acquisition that was given up has tried to delete its key. */
    private final CompletableFuture<Boolean> undone = new CompletableFuture<>();

    // Guarded by this.
    private long token;
    private long revision;
    private long validUntilNs;
    private boolean ended;

    private KvLock(LockStore store, String name, String holder, Duration ttl) {
        this.store = store;
        this.name = name;
        this.ttl = ttl;
        this.validNs = ttl.toNanos() / 10 * 9;
        this.value = (UUID.randomUUID() + " " + holder).getBytes(UTF_8);
    }

    /**
     * Waits for a lock, also while the cluster is unavailable. To give up, cancel the future or call its
     * {@code orTimeout}. {@code get(timeout)} does not give up: the lock is still acquired and renewed later. So prefer
     * {@link #tryAcquire}. Locks are not reentrant, and waiters are not served in order.
     *
     * @param name the lock's key
     * @param holder a text that others can read with {@link #holderOf}
     * @param ttl 500 ms to 365 days. Use at least 10 s for a lock that must outlast a leader's crash
     * @return fails with {@link KeyValueException} if the request is invalid or not allowed
     */
    public static CompletableFuture<KvLock> acquire(LockStore store, String name, String holder, Duration ttl) {
        try {
            return start(store, name, holder, ttl).acquired;
        } catch (KeyValueException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * As {@link #acquire}, but blocks for a limited time. Unless it returns a lock, nothing is renewed, and a write
     * that is still in flight is undone, which can take up to 5 s more. Do not call it from a callback of
     * {@link KvClient}.
     *
     * @param wait 0 for a single attempt, or longer. The cluster always gets 5 s for its first answer
     * @return the lock, which the caller must close; empty if another holder still has it
     * @throws KeyValueException if the request is invalid or not allowed; retryable if the cluster is unavailable
     */
    public static Optional<KvLock> tryAcquire(LockStore store, String name, String holder, Duration ttl, Duration wait)
            throws KeyValueException, InterruptedException {
        if (wait.isNegative()) {
            throw new KeyValueException(Outcome.NOT_APPLIED, "a lock's waiting time must be at least 0, not " + wait);
        }
        return start(store, name, holder, ttl).await(TimeUnit.NANOSECONDS.convert(wait));
    }

    private static KvLock start(LockStore store, String name, String holder, Duration ttl) throws KeyValueException {
        if (ttl.compareTo(MIN_TTL) < 0 || ttl.compareTo(MAX_TTL) > 0) {
            throw new KeyValueException(
                    Outcome.NOT_APPLIED, "a lock's ttl must be within 500ms..365d, not " + Ops.millis(ttl) + "ms");
        }
        if (!UTF_8.newEncoder().canEncode(holder)) {
            throw new KeyValueException(
                    Outcome.NOT_APPLIED, "the holder's text has an unpaired surrogate; pass valid Unicode");
        }
        KvLock lock = new KvLock(store, name, holder, ttl);
        var unused = lock.acquired.whenComplete((held, failure) -> lock.answered.complete(true));
        lock.writeKey(0);
        return lock;
    }

    private Optional<KvLock> await(long waitNs) throws KeyValueException, InterruptedException {
        long startNs = System.nanoTime();
        try {
            answered.get(Math.max(waitNs, MIN_ANSWER_NS), TimeUnit.NANOSECONDS);
            return Optional.of(acquired.get(waitNs - (System.nanoTime() - startNs), TimeUnit.NANOSECONDS));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof KeyValueException known) {
                throw known;
            }
            throw new CompletionException(e.getCause());
        } catch (InterruptedException e) {
            giveUp();
            throw e;
        } catch (TimeoutException e) {
            KeyValueException failure = lastFailure;
            boolean taken = answered.isDone() && failure == null;
            giveUp();
            if (taken) {
                awaitUndo();
                return Optional.empty();
            }
            throw new KeyValueException(
                            Outcome.NOT_APPLIED,
                            "the lock " + name + " was not acquired: "
                                    + (failure == null
                                            ? "the cluster has not answered in time; try again"
                                            : failure.getMessage()))
                    .setRetryable(true);
        }
    }

    private void giveUp() {
        acquired.cancel(false);
        var unused = acquired.thenRun(this::undo); // it may have been acquired just now
    }

    private void undo() {
        var unused = release().whenComplete((released, failure) -> undone.complete(true));
    }

    /** The caller may exit or close its client next, and a key that stays would block the lock for its whole TTL. */
    private void awaitUndo() throws InterruptedException {
        try {
            if (mayOwnKey) {
                undone.get(MIN_ANSWER_NS, TimeUnit.NANOSECONDS);
            }
        } catch (ExecutionException | TimeoutException e) {
            // The key is deleted later, or expires.
        }
    }

    /** Returns the holder's text from the value of a lock's key. */
    public static String holderOf(byte[] value) {
        String text = new String(value, UTF_8);
        return text.substring(text.indexOf(' ') + 1);
    }

    private void writeKey(long ifRevision) {
        mayOwnKey = true; // before the check, so that a caller that gives up either sees it or prevents the write
        if (acquired.isDone()) {
            undo();
            return;
        }
        long sentNs = System.nanoTime();
        continueAcquiring(store.putIf(name, value, ifRevision, ttl), written -> {
            if (System.nanoTime() - sentNs > validNs / 2) {
                writeKey(written); // too little time is left
                return;
            }
            synchronized (this) {
                token = written;
                revision = written;
                validUntilNs = sentNs + validNs;
            }
            scheduleRenewal();
            checkExpiry();
            if (!acquired.complete(this)) {
                undo();
            }
        });
    }

    private void onRead(Value found) {
        if (found.getRevision() == 0 || isOwn(found)) {
            writeKey(found.getRevision());
        } else {
            mayOwnKey = false;
            answered.complete(true);
            continueAcquiring(store.awaitChange(name, found.getRevision(), WAIT), this::onRead);
        }
    }

    private <T> void continueAcquiring(CompletableFuture<T> step, Consumer<T> then) {
        var unused = step.whenCompleteAsync(
                (result, failure) -> {
                    if (acquired.isDone()) {
                        undo(); // the caller has given up, but a write may have succeeded
                    } else if (failure == null) {
                        lastFailure = null;
                        then.accept(result);
                    } else if (unwrap(failure) instanceof KeyValueException known
                            && (known.isSetRevision()
                                    || known.isRetryable()
                                    || known.getOutcome() != Outcome.NOT_APPLIED)) {
                        lastFailure = known.isSetRevision() ? null : known;
                        after(
                                known.isSetRevision() ? 0 : RETRY_NS,
                                () -> continueAcquiring(store.get(name), this::onRead));
                    } else {
                        acquired.completeExceptionally(unwrap(failure));
                    }
                },
                THREADS);
    }

    /** A renewal does not wait for the previous one, which may be stuck on a frozen node. */
    private void scheduleRenewal() {
        after(ttl.toNanos() / RENEWALS_PER_TTL, () -> {
            if (isHeld()) {
                scheduleRenewal();
                renew(lastRevision(), true);
            }
        });
    }

    private void renew(long ifRevision, boolean mayRepeat) {
        long sentNs = System.nanoTime();
        var unused = store.putIf(name, value, ifRevision, ttl)
                .whenCompleteAsync(
                        (written, failure) -> {
                            if (failure == null) {
                                extend(written, sentNs);
                            } else if (mayRepeat && isMismatch(failure)) {
                                // An earlier renewal may have been applied without an answer.
                                var unusedRead = store.get(name)
                                        .thenAcceptAsync(
                                                found -> {
                                                    if (!isOwn(found)) {
                                                        lose("its key was deleted or overwritten");
                                                    } else if (isHeld()) {
                                                        renew(found.getRevision(), false);
                                                    }
                                                },
                                                THREADS);
                            }
                        },
                        THREADS);
    }

    private synchronized long lastRevision() {
        return revision;
    }

    /** A lock whose time has run out stays lost, even if a late renewal succeeds. */
    private synchronized void extend(long written, long sentNs) {
        if (isHeld() && written > revision) {
            revision = written;
            validUntilNs = sentNs + validNs;
        }
    }

    private void checkExpiry() {
        long leftNs = remaining().toNanos();
        if (leftNs > 0) {
            after(leftNs, this::checkExpiry);
        } else {
            lose("it could not be renewed in time");
        }
    }

    private void lose(String reason) {
        if (end()) {
            lost.complete(reason);
        }
    }

    private synchronized boolean end() {
        boolean first = !ended;
        ended = true;
        return first;
    }

    /** The fencing token: the revision of the acquisition. Every later holder of this lock has a higher one. */
    public synchronized long token() {
        return token;
    }

    /** How long the holder may still rely on the lock without another renewal; zero once it is lost or released. */
    public synchronized Duration remaining() {
        return Duration.ofNanos(ended ? 0 : Math.max(0, validUntilNs - System.nanoTime()));
    }

    /** Whether the holder may rely on the lock now. Once false, it stays false. */
    public boolean isHeld() {
        return !remaining().isZero();
    }

    /**
     * Completes with the reason when the lock is lost, but not when it is released. If another client deletes or
     * overwrites the key, that is noticed at the next renewal, within a fifth of the TTL.
     */
    public CompletableFuture<String> lost() {
        return lost.copy();
    }

    /** Stops renewing, and deletes the key if it is still this lock's. If that fails, the key expires. Idempotent. */
    public CompletableFuture<?> release() {
        var unused = end();
        return store.get(name)
                .thenCompose(found -> !isOwn(found)
                        ? CompletableFuture.completedFuture(0L)
                        : store.removeIf(name, found.getRevision())
                                .exceptionallyCompose(failure -> isMismatch(failure)
                                        ? release().thenApply(released -> 0L)
                                        : CompletableFuture.failedFuture(failure)));
    }

    /**
     * As {@link #release}, but blocks until it has succeeded or failed. Do not call it from a callback of
     * {@link KvClient}.
     */
    @Override
    public void close() {
        release().handle((released, failure) -> true).join();
    }

    private boolean isOwn(Value found) {
        return Arrays.equals(found.getValue(), value);
    }

    private static boolean isMismatch(Throwable failure) {
        return unwrap(failure) instanceof KeyValueException known && known.isSetRevision();
    }

    private static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    private static void after(long delayNs, Runnable task) {
        var unused = TIMER.schedule(() -> THREADS.execute(task), delayNs, TimeUnit.NANOSECONDS);
    }
}
