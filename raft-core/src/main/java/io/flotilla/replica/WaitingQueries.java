package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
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

    /** Slow lookups get shorter slices, so that the pause after one stays short. */
    private static final long SLICE_NS = 20_000_000L;

    /** The sweeps of a host take one part in this many of a thread. */
    private static final int TIME_DIVISOR = 10;

    /** The pause that a replica may owe and still sweep, because timers are coarse. */
    private static final long CREDIT_NS = 2 * TimerWheel.TICK_NS;

    /** No message tells that a remote caller has cancelled, so it must ask again this often. */
    private static final long HOLD_NS = 30_000_000_000L;

    /**
     * A remote caller hears this early that its query still waits, so that a long link does not hide that. It then asks
     * again for the rest of its time, which is below {@link #EARLY_FROM_NS}.
     */
    private static final long EARLY_NS = 250_000_000L;

    private static final long EARLY_FROM_NS = 330_000_000L;

    /** A read that has been due for longer may have an answer, which a slow state machine withholds. */
    private static final long OVERDUE_NS = 1_000_000_000L;

    /** The pause shrinks when other replicas end their sweeps, so it is checked this often. */
    private static final long MAX_POLL_NS = 50_000_000L;

    private final ReplicaHandle handle;
    private final RaftNode raft;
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
    /** The time for choosing the reads of the last slice, unless that slice is paid. */
    private long unpaidNs;

    private long sliceCostNs;
    private int sliceReads;
    /** How much more the last slice may be charged. */
    private long allowanceNs;
    /** The time of earlier slices that no pause had made up for at {@link #debtAtNs}. */
    private long debtNs;

    private long debtAtNs;

    WaitingQueries(ReplicaHandle handle, RaftNode raft, LookupServices services, long nowNs) {
        this.handle = handle;
        this.raft = raft;
        this.services = services;
        this.room = services.host().waitingRoom();
        this.debtAtNs = nowNs;
        this.holdEndNs = nowNs;
    }

    boolean isEmpty() {
        return current.isEmpty() && due.isEmpty();
    }

    /** Whether some read must run again, so that the replica must stay awake. */
    boolean hasDueReads() {
        return !due.isEmpty();
    }

    /** Returns false if the read must find a leader. */
    boolean tryAdd(ReadRequest read, long nowNs) {
        if (isStranded(read)) {
            return false;
        } else if (isEmpty()) {
            holdEndNs = holdEndNs > nowNs ? holdEndNs : nowNs + HOLD_NS;
            deadlineNs = holdEndNs;
        } else if (current.size() + due.size() >= pruneAt) {
            takeIf(ReadRequest::isDone);
            pruneAt = READS_PER_SLICE + 2 * (current.size() + due.size());
        }
        long leftNs = read.deadlineNs() - nowNs;
        read.endEarlyBy(read.needsLeader() && leftNs > EARLY_FROM_NS ? Math.min(EARLY_NS, leftNs / 2) : 0);
        deadlineNs = Math.min(deadlineNs, read.deadlineNs());
        keep(read, read.seenIndex() < index, nowNs);
        return true;
    }

    /** A replica without a leader learns of no change, so it cannot tell that a query still has no answer. */
    private boolean isStranded(ReadRequest read) {
        return read.needsLeader() ? raft.role() != RoleKind.LEADER : read.index() < 0 && raft.leaderId() == 0;
    }

    void onLeadershipChanged() {
        reroute(this::isStranded);
    }

    /** The router starts local reads again, and remote callers repeat theirs. */
    private void reroute(Predicate<ReadRequest> condition) {
        takeIf(condition).forEach(read -> services.fail(read, new FlotillaException.NoLeader(read.groupId())));
    }

    private void keep(ReadRequest read, boolean isDue, long nowNs) {
        read.setDueSinceNs(isDue ? nowNs : Long.MAX_VALUE);
        (isDue ? due : current).add(read);
    }

    /** Returns the next reads to run again; null if none is due, or it is too early. */
    @Nullable
    LookupTask nextSlice(long appliedIndex, long nowNs) {
        if (handle.isDivergent()) {
            reroute(_ -> true); // the router refuses them
        } else if (appliedIndex > index) {
            index = appliedIndex;
            current.forEach(read -> keep(read, true, nowNs));
            current.clear();
        }
        countSweeper();
        if (isSliceRunning()) {
            return null;
        }
        pay(nowNs);
        if (due.isEmpty() || pauseNs() > 0) {
            return null;
        }
        long startNs = services.clockNs();
        List<ReadRequest> reads = new ArrayList<>();
        int limit = sliceReads == 0
                ? READS_PER_SLICE
                : Math.clamp(sliceReads * SLICE_NS / Math.max(1, sliceCostNs), 1, READS_PER_SLICE);
        while (!due.isEmpty() && reads.size() < limit) {
            ReadRequest read = due.remove();
            if (read.isDone()) {
                continue;
            }
            if (read.mayHaveAnswerAt(index)) {
                reads.add(read);
            } else {
                keep(read, false, nowNs);
            }
        }
        unpaidNs = services.clockNs() - startNs;
        allowanceNs = Math.max(CREDIT_NS / TIME_DIVISOR, 2 * sliceCostNs);
        sliceCostNs = 0;
        sliceReads = reads.size();
        countSweeper();
        slice = reads.isEmpty() ? null : new LookupTask(handle, services, reads, true);
        return slice;
    }

    /** A lookup that hangs does not count, once the reads behind it have moved to another task. */
    private boolean isSliceRunning() {
        return slice != null && slice.waitingReads().findAny().isPresent();
    }

    /**
     * Takes off the time that has passed, and charges the last slice. A single high cost may be a pause of the process,
     * so it counts at most twice as much as the one before.
     */
    private void pay(long nowNs) {
        debtNs = Math.max(0, debtNs - (nowNs - debtAtNs) / divisor());
        debtAtNs = nowNs;
        long costNs = unpaidNs + (slice == null ? 0 : slice.takeSpentNs());
        unpaidNs = 0;
        long chargedNs = Math.min(costNs, allowanceNs);
        debtNs += chargedNs;
        allowanceNs -= chargedNs;
        sliceCostNs += costNs;
    }

    private long divisor() {
        return (long) TIME_DIVISOR * Math.max(1, room.addSweepers(0));
    }

    private long pauseNs() {
        return debtNs * divisor() - CREDIT_NS;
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
        return due.isEmpty() ? deadlineNs : Math.min(deadlineNs, nowNs + Math.clamp(pauseNs(), 1, MAX_POLL_NS));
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
        late.forEach(read -> services.fail(read, timeoutError(read, nowNs)));
    }

    /** The error for a read that has waited. */
    static FlotillaException timeoutError(ReadRequest read, long nowNs) {
        String query = "the query for group " + read.groupId();
        return read.dueSinceNs() >= nowNs - OVERDUE_NS
                ? new FlotillaException.StillWaiting(
                        query + " had no answer yet at its deadline; ask again to keep waiting")
                : new FlotillaException.DeadlineExceeded(
                        Outcome.NOT_APPLIED,
                        query
                                + " did not run again before its deadline; let fewer queries wait, or make their lookups faster");
    }

    List<ReadRequest> takeIf(Predicate<ReadRequest> condition) {
        List<ReadRequest> taken = new ArrayList<>(0);
        current.removeIf(read -> condition.test(read) && taken.add(read));
        due.removeIf(read -> condition.test(read) && taken.add(read));
        countSweeper();
        return taken;
    }
}
