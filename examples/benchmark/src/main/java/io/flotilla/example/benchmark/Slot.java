package io.flotilla.example.benchmark;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one request outstanding for a group. The thread that completes a request issues the next one, so one thread at
 * a time uses a slot, and the futures publish its fields between threads.
 */
final class Slot implements BiConsumer<@Nullable Object, @Nullable Throwable> {
    private final Load load;
    private final GroupLoad group;
    /** When the outstanding request was issued. */
    private long issuedNs;
    /** The replica that has the outstanding request. */
    private int replica;

    Slot(Load load, GroupLoad group) {
        this.load = load;
        this.group = group;
    }

    /** Issues requests until one is outstanding, the load stops, or the slot must wait for a leader. */
    void issue() {
        issue(System.nanoTime());
    }

    /** Called with the result of the outstanding request, by the thread that completes it. */
    @Override
    public void accept(@Nullable Object result, @Nullable Throwable error) {
        long now = System.nanoTime();
        if (recordCompletion(now, error)) {
            issue(now);
        }
    }

    private void issue(long startNs) {
        long now = startNs;
        while (!load.isStopped()) {
            replica = group.leader();
            if (replica < 0) {
                load.park(this);
                return;
            }
            issuedNs = now;
            CompletableFuture<?> answer = request();
            if (!answer.isDone()) {
                CompletableFuture<?> unused = answer.whenComplete(this);
                return;
            }
            // Already complete, as after a rejection. Looping avoids nested callbacks.
            now = System.nanoTime();
            if (!recordCompletion(now, errorOf(answer))) {
                return;
            }
        }
        load.slotEnded();
    }

    private CompletableFuture<?> request() {
        try {
            return load.isReading()
                    ? load.target().read(group.number(), replica)
                    : load.target().propose(group.number(), replica, group.nextPayload());
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Records a completion. Returns false if it was a failure, which parks the slot. */
    private boolean recordCompletion(long nowNs, @Nullable Throwable error) {
        if (error == null) {
            load.onCompleted(group, replica, nowNs - issuedNs);
            return true;
        }
        load.onFailed(error);
        group.clearLeader();
        load.park(this);
        return false;
    }

    private static @Nullable Throwable errorOf(CompletableFuture<?> answer) {
        try {
            answer.join();
            return null;
        } catch (CompletionException e) {
            return e.getCause() == null ? e : e.getCause();
        } catch (RuntimeException e) {
            return e;
        }
    }

    GroupLoad group() {
        return group;
    }
}
