package io.flotilla.request;

import io.flotilla.model.internal.MemoryBudget;
import io.flotilla.spi.Clock;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A host's budget for requests in flight, from which each group's {@link ProposalLimit} borrows. A group is
 * <i>stalled</i> if it has held memory for a second without progress. Stalled groups share half of the budget, whether
 * or not they have a replica here. Thread safe.
 */
public final class RequestMemory {
    static final long STALLED_AFTER_NS = 1_000_000_000L;
    /** The limit for all host calls, and for each group without a local replica. */
    private static final long MAX_REMOTE_BYTES = 64 << 20;

    private static final int MIN_SWEEP_INTERVAL = 1024;

    private final MemoryBudget budget;
    private final MemoryBudget probes;
    private final ResultBudget outgoingResults;
    private final ResultBudget incomingResults;
    private final WaitingRoom waitingRoom;
    private final Clock clock;
    private final ProposalLimit hostCalls;
    private final ProposalLimit waitingCalls;
    private final AtomicLong stalledBytes = new AtomicLong();
    private final Map<Long, ProposalLimit> remoteGroups = new ConcurrentSkipListMap<>();
    /** The number of remote groups to add before the unused ones are removed. Guarded by {@code this}. */
    private int untilSweep = MIN_SWEEP_INTERVAL;

    public RequestMemory(long limitBytes, Clock clock) {
        this.budget = new MemoryBudget(limitBytes);
        this.probes = new MemoryBudget(Math.max(1, limitBytes / 8));
        this.outgoingResults = new ResultBudget(limitBytes);
        this.incomingResults = new ResultBudget(limitBytes);
        this.waitingRoom = new WaitingRoom(limitBytes);
        this.clock = clock;
        this.hostCalls = new ProposalLimit(MAX_REMOTE_BYTES, budget);
        this.waitingCalls = new ProposalLimit(limitBytes / 4, budget);
    }

    public MemoryBudget budget() {
        return budget;
    }

    /** The limit for the results that are being sent in pieces. It is separate from the budget for requests. */
    public ResultBudget outgoingResults() {
        return outgoingResults;
    }

    /** The limit for the results that are arriving in pieces. It is separate from the budget for requests. */
    public ResultBudget incomingResults() {
        return incomingResults;
    }

    /** The limits for the queries that wait for a change. They are separate from the budget for requests. */
    public WaitingRoom waitingRoom() {
        return waitingRoom;
    }

    /** The limit for host calls, and for administrative calls to a group that is at its own limit. */
    public MemoryLimit hostCalls() {
        return hostCalls;
    }

    /** The limit for the administrative calls that wait for their turn: a quarter of the budget. */
    public MemoryLimit waitingCalls() {
        return waitingCalls;
    }

    /** The limit of a group that has no replica on this host. */
    public MemoryLimit remoteGroup(long groupId) {
        ProposalLimit limit = remoteGroups.get(groupId);
        return limit != null ? limit : addRemoteGroup(groupId);
    }

    private synchronized ProposalLimit addRemoteGroup(long groupId) {
        if (--untilSweep == 0) {
            // A limit that another thread is about to use keeps working, and still counts against the budget.
            remoteGroups.values().removeIf(limit -> limit.bytes() == 0);
            untilSweep = MIN_SWEEP_INTERVAL + remoteGroups.size();
        }
        return remoteGroups.computeIfAbsent(groupId, id -> newLimit(MAX_REMOTE_BYTES));
    }

    public ProposalLimit newLimit(long limitBytes) {
        return new ProposalLimit(limitBytes, budget, this);
    }

    /** Whether enough memory is in use to look for stalled groups. Below that, requests do not read the clock. */
    public boolean isUnderPressure() {
        return budget.reservedBytes() > budget.limitBytes() / 4;
    }

    /** Whether the stalled groups would stay within their share with {@code bytes} more. */
    boolean fitsStalledShare(long bytes) {
        return stalledBytes.get() + bytes <= stalledShareBytes();
    }

    long stalledShareBytes() {
        return budget.limitBytes() / 2;
    }

    /** Whether so little is free that a group without a leader counts as stalled at once. */
    public boolean isNearlyFull() {
        return budget.reservedBytes() > budget.limitBytes() / 4 * 3;
    }

    /**
     * An eighth of the budget, beyond the stalled share, for the requests that find out whether a group has recovered.
     */
    MemoryBudget probes() {
        return probes;
    }

    void addStalledBytes(long bytes) {
        stalledBytes.addAndGet(bytes);
    }

    long nowNs() {
        return clock.nanoTime();
    }
}
