package io.flotilla.replica;

import io.flotilla.model.EntryBlock;
import io.flotilla.spi.LogSize;
import java.util.List;

/**
 * The log of a replica that restores a snapshot or awaits an upgrade. Nothing can compact it, so the host limits its
 * growth. Owned by the step worker.
 *
 * <p>Safety argument. To the protocol, refused entries are lost messages. The replica keeps its log and its vote.
 *
 * <p>If the leader has compacted the refused entries, the replica gets a snapshot, after any running restore. An
 * application that is too old cannot install it, so the group waits for the upgrade or for another member.
 */
public final class WaitingLog {
    /** How much more waiting log the host can take. */
    public enum Limit {
        NONE,
        /** A replica that cannot apply takes entries only while a quorum needs it. */
        BUDGET,
        /** No replica takes entries that it cannot apply now. */
        DISK
    }

    private long bytes;
    private long blocks;
    private Limit limit = Limit.NONE;

    WaitingLog(LogSize stored) {
        this.bytes = stored.bytes();
        this.blocks = stored.blocks();
    }

    void add(List<EntryBlock> written, SnapshotServices services) {
        for (int i = 0; i < written.size(); i++) {
            bytes += written.get(i).length();
            blocks++;
            services.onLogApplied(written.get(i).length(), 1);
        }
    }

    public LogSize size() {
        return new LogSize(bytes, blocks);
    }

    Limit limit() {
        return limit;
    }

    public void setLimit(Limit next) {
        limit = next;
    }
}
