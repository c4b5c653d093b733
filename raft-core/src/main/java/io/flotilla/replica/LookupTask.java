package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.model.internal.AwaitedChange;
import io.flotilla.request.HeldWakes;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.WaitingRoom;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.statemachine.NotYet;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs the state machine's lookup for reads whose index is applied, and completes them. */
public final class LookupTask implements GroupWork {
    /** A lookup that has run for this long no longer holds up the reads behind it. */
    private static final long BLOCKED_NS = 200_000_000L;

    /** Takes the place of a read that has returned to its replica to wait. */
    private static final ReadRequest RETURNED = new ReadRequest(0, ReadRequest.BARRIER, 0);

    static {
        RETURNED.complete(null);
    }

    private final LookupServices services;
    private final ReplicaHandle handle;
    private final List<ReadRequest> reads;
    private final Completions completions;
    /** The time of the lookups; null unless they are those of waiting queries. */
    private final @Nullable AtomicLong spentNs;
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

    /** @param reads a mutable list, which then belongs to this task */
    LookupTask(ReplicaHandle handle, LookupServices services, List<ReadRequest> reads, boolean isTimed) {
        this.services = services;
        this.handle = handle;
        this.reads = reads;
        this.completions = services.host().completions();
        this.spentNs = isTimed ? new AtomicLong() : null;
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
                serveAndMeasure(at, read);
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
                ? new LookupTask(handle, services, new ArrayList<>(reads.subList(taken, reads.size())), false)
                : null;
    }

    /** Returns the time that the lookups have taken since the last call; 0 unless the task is timed. */
    long takeSpentNs() {
        return spentNs == null ? 0 : spentNs.getAndSet(0);
    }

    private void serveAndMeasure(int position, ReadRequest read) {
        long startNs = spentNs == null ? 0 : services.clockNs();
        serve(position, read);
        if (spentNs != null) {
            spentNs.addAndGet(services.clockNs() - startNs);
        }
    }

    @SuppressWarnings("ReferenceEquality") // identity is meant
    private void serve(int position, ReadRequest read) {
        ReplicaMachine machine = handle.machine();
        long seenIndex = machine.appliedIndex();
        Object answer = null;
        FlotillaException failure = null;
        try {
            answer = read.query() == ReadRequest.BARRIER
                    ? null
                    : machine.lookup(read.query(), () -> read.isDone() || machine.isStopping());
        } catch (NotYet | AwaitedChange signal) {
            WaitingRoom room = services.host().waitingRoom();
            boolean hasRoom = read.hasWaited() || room.tryAdmit(read);
            if (hasRoom) {
                read.setAwaitedChange(signal instanceof AwaitedChange change ? change : null);
                read.setSeenIndex(seenIndex);
                reads.set(position, RETURNED);
                services.onNotYet(machine, read);
                return;
            } else if (signal instanceof AwaitedChange change) {
                change.release();
            }
            failure = new FlotillaException.Busy("the queries that wait on this host have reached their limit of "
                    + room.limitBytes() + " bytes; let fewer wait, or raise maxBytesInMemory");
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
