package io.flotilla.replica;

import io.flotilla.codec.HostRequest.SnapshotHeld;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replica that a leader has chosen to supply one member's snapshot. The leader comes first, and then the followers
 * in turn. Owned by the step worker.
 */
final class SnapshotSupplier {
    /** Stands for the leader itself. */
    static final long LEADER = 0;

    /** A request or a report between replicas is repeated at this interval. */
    static final long REPEAT_NS = 1_000_000_000L;

    /** A request or a report that has not been repeated for this long no longer holds. */
    static final long PATIENCE_NS = 5 * REPEAT_NS;

    private long replicaId = LEADER;
    private boolean firstChoice = true;
    private boolean failed;
    /** The snapshot that a follower has reported; null for none. */
    private @Nullable SnapshotHeld held;

    /** When the supplier was chosen, last had a usable snapshot, or advanced in saving one. */
    private long availableNs;

    private long askAtNs;

    SnapshotSupplier(long nowNs) {
        this.availableNs = nowNs;
        this.askAtNs = nowNs;
    }

    long replicaId() {
        return replicaId;
    }

    boolean isLeader() {
        return replicaId == LEADER;
    }

    @Nullable
    SnapshotHeld held() {
        return held;
    }

    /** Stays with, or changes to, a replica that has shown that it can supply the snapshot. */
    void adopt(long id, long nowNs) {
        if (id != replicaId) {
            choose(id, nowNs);
        }
        failed = false;
        availableNs = nowNs;
    }

    void onHeld(SnapshotHeld report, long nowNs) {
        if (report.source() != replicaId && held == null && !isLeader()) {
            choose(report.source(), nowNs);
        }
        if (report.source() == replicaId) {

            held = report;
            availableNs = nowNs;
        }
    }

    /** Called when that replica has a usable snapshot, or advances in saving one. */
    void onAvailable(long id, long nowNs) {
        availableNs = id == replicaId ? nowNs : availableNs;
    }

    /** Called when that replica cannot save a snapshot, or the member cannot use the one that it has. */
    void onFailed(long id) {
        failed |= id == replicaId;
    }

    /** A busy leader gives way only once, because the followers' hosts may be as busy. */
    void onLeaderBusy() {
        failed |= firstChoice;
    }

    boolean hasFailed() {
        return failed;
    }

    boolean isSilent(long nowNs) {
        return nowNs - availableNs >= PATIENCE_NS;
    }

    /** Changes to the next of {@code followers}, which are ascending, or after the last one to the leader. */
    void chooseNext(List<Long> followers, long nowNs) {
        choose(followers.stream().filter(id -> id > replicaId).findFirst().orElse(LEADER), nowNs);
    }

    private void choose(long id, long nowNs) {
        replicaId = id;
        firstChoice = false;
        failed = false;
        held = null;
        availableNs = nowNs;
        askAtNs = nowNs;
    }

    /** Whether it is time to ask the follower for its snapshot again. */
    boolean tryAsk(long nowNs) {
        boolean due = nowNs - askAtNs >= 0;
        askAtNs = due ? nowNs + REPEAT_NS : askAtNs;
        return due;
    }
}
