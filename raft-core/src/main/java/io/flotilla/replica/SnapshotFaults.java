package io.flotilla.replica;

import io.flotilla.ProblemKind;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import org.jspecify.annotations.Nullable;

/** What has gone wrong with a replica's snapshots since the last good one. Owned by the step worker. */
final class SnapshotFaults {
    /** The pause after a failed snapshot; doubled each time, up to five minutes. */
    private static final long RETRY_NS = 10_000_000_000L;

    private static final int MAX_DOUBLINGS = 5;

    private @Nullable SnapshotRecord damaged;
    private String damage = "";

    private int failures;
    private long failedNs;
    private String failure = "";

    void onDamaged(SnapshotRecord snapshot, Throwable cause) {
        damaged = snapshot;
        damage = cause.toString();
    }

    boolean isDamaged(@Nullable SnapshotRecord snapshot) {
        return snapshot != null && snapshot.equals(damaged);
    }

    void onFailed(String cause, long nowNs) {
        failures++;
        failedNs = nowNs;
        failure = cause;
    }

    /** @param urgent whether the group has no quorum without the snapshot, so that the pause does not grow */
    boolean isBackingOff(long nowNs, boolean urgent) {
        return failures > 0 && nowNs - failedNs < RETRY_NS << (urgent ? 0 : Math.min(failures - 1, MAX_DOUBLINGS));
    }

    /** A symptom for the host's health; null if there is nothing to report. */
    @Nullable
    Symptom describe(@Nullable SnapshotRecord newest) {
        String failed = "cannot take a snapshot: " + failure;
        if (!isDamaged(newest)) {
            return failures > 0 ? new Symptom(ProblemKind.SNAPSHOT_FAILED, failed) : null;
        }
        return new Symptom(
                failures > 0 ? ProblemKind.SNAPSHOT_FAILED : ProblemKind.SNAPSHOT_DAMAGED,
                "has a missing or damaged snapshot (" + damage + "), and "
                        + (failures > 0 ? failed : "is taking a new one"));
    }
}
