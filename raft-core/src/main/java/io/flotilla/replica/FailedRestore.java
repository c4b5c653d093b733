package io.flotilla.replica;

import java.util.List;

/**
 * The failures of a replica to restore a received snapshot. If the file is damaged, the replica asks the other members
 * in turn for another, because the leader sees only that its log is current. Owned by the step worker.
 */
public final class FailedRestore {
    /** The pause after a failed restore; doubled each time. */
    private static final long RETRY_NS = 5_000_000_000L;

    private static final int MAX_DOUBLINGS = 6;
    /** How long a member gets to save a snapshot; doubled after each round of all members. */
    private static final long ANSWER_NS = 10_000_000_000L;

    private static final int MAX_ROUNDS = 10;

    private int failures;
    private long failedNs;
    private boolean damaged;
    private boolean retrying;
    private String supplier = "";
    private long answeredNs;
    private int silentSuppliers;

    public void onFailed(boolean fileIsDamaged, long nowNs) {
        failures++;
        failedNs = nowNs;
        damaged = fileIsDamaged;
        retrying = false;
    }

    private long pauseNs() {
        return RETRY_NS << Math.min(failures - 1, MAX_DOUBLINGS);
    }

    public boolean isRetryDue(long nowNs) {
        return !retrying && nowNs - failedNs >= pauseNs();
    }

    public void onRetry() {
        retrying = true;
    }

    /** Called when another snapshot has arrived. The pause goes on growing, in case the disk damages every file. */
    public void onReplaced() {
        damaged = false;
        retrying = true;
        silentSuppliers = 0;
        answeredNs -= ANSWER_NS; // if this one is damaged too, the next member is asked
    }

    /** Whether a retry has run for so long that it counts as a slow restore. */
    boolean isRetrySlow(long nowNs) {
        return retrying && nowNs - failedNs >= pauseNs() + RETRY_NS;
    }

    boolean isDamaged() {
        return damaged;
    }

    /** Whether a download may begin. It never overlaps a restore. */
    boolean mayFetch(boolean needed, long nowNs) {
        return !retrying && (needed || nowNs - failedNs >= pauseNs() / 2);
    }

    /** The host to ask now, one of {@code hosts}, which is not empty. */
    String supplier(List<String> hosts, long nowNs) {
        int position = hosts.indexOf(supplier);
        if (position < 0 || nowNs - answeredNs >= ANSWER_NS << Math.min(silentSuppliers / hosts.size(), MAX_ROUNDS)) {
            silentSuppliers += position < 0 ? 0 : 1;
            supplier = hosts.get((position + 1) % hosts.size());
            answeredNs = nowNs;
        }
        return supplier;
    }

    /** Returns whether the answer is from the host that was asked. */
    boolean onAnswer(String host, long nowNs) {
        answeredNs = host.equals(supplier) ? nowNs : answeredNs;
        return host.equals(supplier);
    }

    /** Turns to the next of {@code hosts}, because the snapshot of this one cannot be fetched. */
    void onSupplierFailed(List<String> hosts) {
        supplier = hosts.isEmpty() ? "" : hosts.get((hosts.indexOf(supplier) + 1) % hosts.size());
    }
}
