package io.flotilla.replica;

import io.flotilla.raft.RaftNode;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the log that members need after their snapshots. A pin begins before the snapshot is taken, and ends when the
 * member has caught up. It holds the log only while the transfer makes progress: the snapshot is being saved, chunks are
 * being fetched, or the member's lag shrinks. Owned by the step worker.
 */
final class TransferPins {
    /** Progress is judged over this period. */
    private static final long PROGRESS_NS = 30_000_000_000L;

    /** After the last chunk, the receiver flushes and verifies the file. It is given time to do that at 20 MB/s. */
    private static final long VERIFY_NS_PER_BYTE = 50;

    private static final long CHECK_NS = 500_000_000L;

    private static final class Pin {
        /** The member needs the entries after this index. */
        long index;

        boolean holds;
        long untilNs;

        /** Whether the member has fetched a chunk. Until then it may be waiting for its turn. */
        boolean begun;

        /** The member's lag in entries when the current period began; -1 until it has installed the snapshot. */
        long lag = -1;

        /** Why the member may need another snapshot; null if there is no reason. */
        @Nullable
        String problem;
    }

    private final Replica replica;
    private final RaftNode raft;
    private final TreeMap<String, Pin> byHost = new TreeMap<>();
    private long checkedNs;

    /** The commit index at the last check. A member that has reached it has caught up. */
    private long checkedCommit;

    TransferPins(Replica replica, long nowNs) {
        this.replica = replica;
        this.raft = replica.raft();
        this.checkedNs = nowNs;
        this.checkedCommit = raft.commitIndex();
    }

    /**
     * Called when a host is offered, or waits for, the snapshot at {@code index}. The host may be fetching an older one, so
     * a pin that holds does not advance. Repeating an offer is no progress once the transfer has begun.
     */
    void onOffered(String host, long index, long nowNs) {
        Pin pin = byHost.get(host);
        if (pin == null || (pin.holds ? index < pin.index : index != pin.index)) {
            hold(host, index, nowNs + PROGRESS_NS);
        } else if (pin.holds && !pin.begun) {
            pin.untilNs = nowNs + PROGRESS_NS;
        }
    }

    /** As {@link #onOffered}, while the snapshot is being saved or another member sends it. */
    void onProgress(String host, long index, long nowNs) {
        Pin pin = byHost.get(host);
        hold(host, pin != null && pin.holds ? Math.min(pin.index, index) : index, nowNs + PROGRESS_NS);
    }

    /** Called when a host has fetched a chunk of a snapshot of {@code bytes}. */
    void onServed(String host, long index, long bytes, long nowNs) {
        hold(host, index, nowNs + PROGRESS_NS + bytes * VERIFY_NS_PER_BYTE);
        Pin pin = byHost.get(host);
        if (pin != null) {
            pin.begun = true;
        }
    }

    private void hold(String host, long index, long untilNs) {
        if (index >= raft.firstIndex() - 1) {
            Pin pin = byHost.computeIfAbsent(host, unused -> new Pin());
            pin.index = index;
            pin.holds = true;
            pin.untilNs = untilNs;
            pin.lag = -1;
        }
    }

    /** Advances and ends pins. Returns whether any is left. */
    boolean update(long nowNs) {
        if (nowNs - checkedNs >= CHECK_NS) {
            Map<Long, Long> matched = raft.matched();
            byHost.entrySet().removeIf(each -> {
                long member = replica.memberOn(each.getKey());
                return !raft.membership().contains(member) || !advance(each.getValue(), matched.get(member), nowNs);
            });
            checkedNs = nowNs;
            checkedCommit = raft.commitIndex();
        }
        return !byHost.isEmpty();
    }

    /** Returns whether the pin is still needed. {@code match} is null unless this replica leads. */
    private boolean advance(Pin pin, @Nullable Long match, long nowNs) {
        boolean periodEnded = nowNs - pin.untilNs >= 0;
        if (match == null) {
            return pin.holds && !periodEnded && raft.matchedByAll() <= pin.index;
        }
        if (match < raft.firstIndex() - 1) {
            pin.holds &= !periodEnded;
            return true;
        }
        long lag = Math.max(0, raft.commitIndex() - match);
        if (pin.lag < 0 || periodEnded) {
            pin.holds = pin.lag < 0 || lag < pin.lag;
            pin.problem = pin.holds
                    ? pin.problem
                    : "its lag has not shrunk since its snapshot; reduce the writes, or check that host and its link";
            pin.lag = lag;
            pin.untilNs = nowNs + PROGRESS_NS;
        }
        pin.index = match;
        return match < checkedCommit;
    }

    /** The index after which the log is pinned; {@code Long.MAX_VALUE} if no pin holds. */
    long index() {
        long lowest = Long.MAX_VALUE;
        for (Pin pin : byHost.values()) {
            lowest = pin.holds ? Math.min(lowest, pin.index) : lowest;
        }
        return lowest;
    }

    /** Gives up the pins at the lowest index. */
    void releaseOldest(String reason) {
        long lowest = index();
        for (Pin pin : byHost.values()) {
            if (pin.holds && pin.index == lowest) {
                pin.holds = false;
                pin.problem = reason;
            }
        }
    }

    void describeProblems(List<String> lines) {
        byHost.forEach((host, pin) -> {
            if (pin.problem != null) {
                lines.add(replica.key() + " the member on host " + host + " cannot catch up: " + pin.problem);
            }
        });
    }
}
