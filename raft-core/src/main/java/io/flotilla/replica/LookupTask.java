package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.request.HeldWakes;
import io.flotilla.request.ReadRequest;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs the state machine's lookup for reads whose index is applied, and completes them. */
public final class LookupTask implements GroupWork {
    /** A lookup that has run for this long no longer holds up the reads behind it. */
    private static final long BLOCKED_NS = 200_000_000L;

    private final ReplicaHandle handle;
    private final List<ReadRequest> reads;
    private final Completions completions;
    /** The first read that no thread has taken yet. */
    private final AtomicInteger next = new AtomicInteger();
    /** The value of {@link #next} that the step worker has last seen, and since when. */
    private int seen;

    private long seenNs;

    private volatile boolean done;
    /** Whether a slow lookup has kept a thread, so that several threads may serve the reads. */
    private volatile boolean detached;
    /** Why the rest of the reads must fail; null while the replica serves reads. Owned by the step worker. */
    @Nullable
    FlotillaException stopCause;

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
    @SuppressWarnings("ReferenceEquality") // identity is meant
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
    public long progress() {
        return next.get();
    }

    @Override
    public boolean canDetach() {
        return true;
    }

    @Override
    public boolean detach() {
        detached = true;
        return next.get() < reads.size();
    }

    @Override
    public void run() {
        runWhile(() -> true);
    }

    /**
     * Serves reads until {@code hasTime}, which is asked after each one, returns false. A later call continues.
     *
     * @return whether time is left, in which case all reads are served
     */
    boolean runWhile(BooleanSupplier hasTime) {
        boolean inTime = true;
        try {
            for (int at = next.get(); inTime && at < reads.size(); at = next.get()) {
                ReadRequest read = reads.get(at);
                if (!next.compareAndSet(at, at + 1) || read.isDone()) {
                    continue;
                }
                if (read.isForRemoteCaller()) {
                    HeldWakes.hold(at < reads.size() - 1);
                } else {
                    HeldWakes.release(); // the caller's callback may run here
                }
                serve(read);
                inTime = hasTime.getAsBoolean();
            }
        } finally {
            HeldWakes.release();
        }
        done = next.get() == reads.size();
        return inTime;
    }

    /**
     * Moves the reads that wait behind a slow lookup to a new task; null if there are none. The step worker calls it
     * periodically, and only if lookups may overlap.
     */
    @Nullable
    LookupTask takeBlockedReads(long nowNs) {
        int taken = next.get();
        if (taken == 0 || taken != seen) {
            seen = taken;
            seenNs = nowNs;
        }
        return nowNs - seenNs >= BLOCKED_NS && taken < reads.size() && next.compareAndSet(taken, reads.size())
                ? new LookupTask(handle, List.copyOf(reads.subList(taken, reads.size())), completions)
                : null;
    }

    @SuppressWarnings("ReferenceEquality") // identity is meant
    private void serve(ReadRequest read) {
        Object answer = null;
        FlotillaException failure = null;
        try {
            answer = read.query() == ReadRequest.BARRIER
                    ? null
                    : handle.machine()
                            .lookup(
                                    read.query(),
                                    () -> read.isDone() || handle.machine().isStopping());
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

    /** Whether all reads were served, or moved to another task. */
    boolean isDone() {
        return detached ? reads.stream().allMatch(ReadRequest::isDone) : done;
    }

    /** The incomplete reads whose lookup has not begun. Thread safe. */
    public Stream<ReadRequest> waitingReads() {
        return reads.stream().skip(next.get()).filter(read -> !read.isDone());
    }

    /** Ends a task that no thread has taken, if its remaining reads have ended. Returns whether it did. Thread safe. */
    public boolean skipIfUnwanted() {
        boolean unwanted = waitingReads().findAny().isEmpty();
        if (unwanted) {
            done = true;
        }
        return unwanted;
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
