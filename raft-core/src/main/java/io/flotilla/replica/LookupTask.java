package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.request.HeldWakes;
import io.flotilla.request.ReadRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs the state machine's lookup for reads whose index is applied, and completes them. */
public final class LookupTask implements GroupWork {
    private final ReplicaHandle handle;
    private final List<ReadRequest> reads;
    private final Completions completions;
    private volatile boolean done;

    /** @param reads must not change afterwards */
    LookupTask(ReplicaHandle handle, List<ReadRequest> reads, Completions completions) {
        this.handle = handle;
        this.reads = reads;
        this.completions = completions;
    }

    @Override
    public ReplicaHandle handle() {
        return handle;
    }

    /** Whether a lookup may block, usually on a disk. */
    public boolean mayBlock() {
        for (int i = 0; i < reads.size(); i++) {
            Object query = reads.get(i).query();
            if (query != ReadRequest.BARRIER && handle.machine().lookupMayBlock(query)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void run() {
        try {
            for (int i = 0; i < reads.size(); i++) {
                ReadRequest read = reads.get(i);
                if (read.isDone()) {
                    continue;
                }
                if (!read.isForRemoteCaller()) {
                    HeldWakes.release(); // the caller's callback may run here
                    serve(read);
                    continue;
                }
                HeldWakes.hold(i < reads.size() - 1);
                serve(read);
            }
        } finally {
            HeldWakes.release();
        }
        done = true;
    }

    private void serve(ReadRequest read) {
        Object answer = null;
        FlotillaException failure = null;
        try {
            answer = read.query() == ReadRequest.BARRIER
                    ? null
                    : handle.machine().lookup(read.query());
        } catch (Throwable e) { // an exception in user code fails the read, not the thread
            failure = handle.lookupFailure(e);
        }
        if (!completions.hasExecutor() || read.isForRemoteCaller()) {
            complete(read, answer, failure);
            return;
        }
        Object found = answer;
        FlotillaException cause = failure;
        if (!completions.trySubmit(() -> complete(read, found, cause))) {
            complete(read, found, cause);
        }
    }

    private static void complete(ReadRequest read, @Nullable Object answer, @Nullable FlotillaException failure) {
        if (failure != null) {
            read.completeExceptionally(failure);
        } else {
            read.answer(answer);
        }
    }

    @Override
    public void abandon(FlotillaException cause) {
        reads.forEach(read -> read.completeExceptionally(cause));
    }

    /** Whether all reads were served. */
    boolean isDone() {
        return done;
    }

    /** Collects the incomplete reads whose deadline has passed. */
    void collectLate(long nowNs, List<ReadRequest> into) {
        for (int i = 0; i < reads.size(); i++) {
            ReadRequest read = reads.get(i);
            if (!read.isDone() && read.deadlineNs() - nowNs <= 0) {
                into.add(read);
            }
        }
    }
}
