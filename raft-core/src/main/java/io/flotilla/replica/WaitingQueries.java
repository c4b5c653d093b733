package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.WaitingRoom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The reads of one replica whose lookup has signalled "not yet". A sweep runs them again after entries have been
 * applied. Owned by the step worker.
 *
 * <p>Safety: a read gets here only after its read index is applied. Each later state includes that index, and is
 * committed before the read ends, so an answer from it is linearizable.
 *
 * <p>No wake-up is lost, because a read carries the applied index from <i>before</i> its lookup. It runs again once the
 * replica has applied more than that, whether the read returns before those entries or after them.
 */
final class WaitingQueries {
    /** Limits the time for which a sweep holds up the commands of an in-memory state machine. */
    private static final int READS_PER_SLICE = 128;

    /** The sweeps of a host take one part in this many of a thread. */
    private static final int TIME_DIVISOR = 10;

    /** The pause that a replica may owe and still sweep, because timers are coarse. */
    private static final long CREDIT_NS = 2 * TimerWheel.TICK_NS;

    /** No message tells that a remote caller has cancelled, so it must ask again this often. */
    private static final long HOLD_NS = 30_000_000_000L;

    private final ReplicaHandle handle;
    private final LookupServices services;
    private final WaitingRoom room;

    /** The reads that have no answer in the state at {@link #index}. */
    private final List<ReadRequest> current = new ArrayList<>();
    /** The reads that may have seen only an earlier state. */
    private final ArrayDeque<ReadRequest> due = new ArrayDeque<>();

    private long index;
    /** The size at which cancelled reads are removed. */
    private int pruneAt = READS_PER_SLICE;

    private long holdEndNs;
    /** No read's deadline or hold ends before this time. */
    private long deadlineNs;

    private @Nullable LookupTask slice;
    private boolean isSweeper;
    private long lastCostNs;
    /** The next slice may begin {@link #CREDIT_NS} before this time. */
    private long paidNs;

    WaitingQueries(ReplicaHandle handle, LookupServices services, long nowNs) {
        this.handle = handle;
        this.services = services;
        this.room = services.host().waitingRoom();
        this.paidNs = nowNs;
        this.holdEndNs = nowNs;
    }

    boolean isEmpty() {
        return current.isEmpty() && due.isEmpty();
    }

    /** Whether some read must run again, so that the replica must stay awake. */
    boolean hasDueReads() {
        return !due.isEmpty();
    }

    void add(ReadRequest read, long nowNs) {
        if (isEmpty()) {
            holdEndNs = holdEndNs > nowNs ? holdEndNs : nowNs + HOLD_NS;
            deadlineNs = holdEndNs;
        } else if (current.size() + due.size() >= pruneAt) {
            takeIf(ReadRequest::isDone);
            pruneAt = READS_PER_SLICE + 2 * (current.size() + due.size());
        }
        deadlineNs = Math.min(deadlineNs, read.deadlineNs());
        (read.seenIndex() < index ? due : current).add(read);
    }

    /** Returns the next reads to run again; null if none is due, or it is too early. */
    @Nullable
    LookupTask nextSlice(long appliedIndex, long nowNs) {
        if (appliedIndex > index) {
            index = appliedIndex;
            due.addAll(current);
            current.clear();
        }
        if (slice != null && !isSliceRunning()) {
            pay(slice.takeSpentNs(), nowNs);
        }
        countSweeper();
        if (due.isEmpty() || isSliceRunning() || paidNs - CREDIT_NS > nowNs) {
            return null;
        }
        long startNs = services.clockNs();
        List<ReadRequest> reads = new ArrayList<>();
        while (!due.isEmpty() && reads.size() < READS_PER_SLICE) {
            ReadRequest read = due.remove();
            if (!read.isDone()) {
                (read.mayHaveAnswerAt(index) ? reads : current).add(read);
            }
        }
        pay(services.clockNs() - startNs, nowNs);
        countSweeper();
        if (reads.isEmpty()) {
            return null;
        }
        slice = new LookupTask(handle, services, reads, true);
        return slice;
    }

    /** A lookup that hangs does not count, once the reads behind it have moved to another task. */
    private boolean isSliceRunning() {
        return slice != null && slice.waitingReads().findAny().isPresent();
    }

    /** A single high cost may be a pause of the process, so it counts at most twice as much as the one before. */
    private void pay(long costNs, long nowNs) {
        if (costNs > 0) {
            long chargedNs = Math.min(costNs, Math.max(CREDIT_NS / TIME_DIVISOR, 2 * lastCostNs));
            lastCostNs = chargedNs;
            paidNs = Math.max(paidNs, nowNs) + chargedNs * TIME_DIVISOR * Math.max(1, room.addSweepers(0));
        }
    }

    private void countSweeper() {
        if (isSweeper == due.isEmpty()) {
            isSweeper = !isSweeper;
            room.addSweepers(isSweeper ? 1 : -1);
        }
    }

    /** When {@link #nextSlice} or {@link #expire} has work; {@code Long.MAX_VALUE} for never. */
    long nextPollNs(long nowNs) {
        if (isEmpty()) {
            return Long.MAX_VALUE;
        }
        return due.isEmpty() ? deadlineNs : Math.min(deadlineNs, Math.max(nowNs + 1, paidNs - CREDIT_NS));
    }

    /** Fails the reads whose deadline has passed. Remote reads end their hold together, so their group wakes once. */
    void expire(long nowNs) {
        if (deadlineNs > nowNs || isEmpty()) {
            return;
        }
        boolean holdEnds = holdEndNs <= nowNs;
        holdEndNs = holdEnds ? nowNs + HOLD_NS : holdEndNs;
        deadlineNs = holdEndNs;
        List<ReadRequest> late = takeIf(read -> {
            boolean ends = read.isDone() || read.deadlineNs() <= nowNs || (holdEnds && read.needsLeader());
            deadlineNs = ends ? deadlineNs : Math.min(deadlineNs, read.deadlineNs());
            return ends;
        });
        FlotillaException cause = stillWaiting(handle.key().groupId());
        late.forEach(read -> services.fail(read, cause));
    }

    static FlotillaException stillWaiting(long groupId) {
        return new FlotillaException.StillWaiting(
                "the query for group " + groupId + " had no answer yet at its deadline; ask again to keep waiting");
    }

    List<ReadRequest> takeIf(Predicate<ReadRequest> condition) {
        List<ReadRequest> taken = new ArrayList<>(0);
        current.removeIf(read -> condition.test(read) && taken.add(read));
        due.removeIf(read -> condition.test(read) && taken.add(read));
        countSweeper();
        return taken;
    }
}
