package io.flotilla.replica;

import io.flotilla.ProblemKind;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.snapshot.OutgoingSnapshot;
import io.flotilla.snapshot.SnapshotSlots;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Brings one member up to date with a snapshot. It owns all that this costs the sender: the slot, the pin on the log,
 * and the open file. Only progress holds them, so a transfer that waits or fails costs other groups nothing. Owned by
 * the step worker.
 *
 * <pre>
 *   phase         progress                               holds
 *   waiting       none: the snapshot is only offered     nothing
 *   saving        the supplier writes bytes              pin
 *   fetching      the member asks for a higher offset    pin; slot and file if this replica is the supplier
 *   catching up   the member's lag shrinks               pin
 * </pre>
 */
public final class SnapshotTransfer {
    /** A transfer without progress for this long is waiting again. */
    static final long STALL_NS = 30_000_000_000L;

    static final long NO_PIN = Long.MAX_VALUE;

    /** After the last chunk, the receiver flushes and verifies the file. That counts as progress at 20 MB/s. */
    private static final long VERIFY_NS_PER_BYTE = 50;

    private final String host;
    private final SnapshotServices services;
    private final SnapshotSupplier supplier;

    /** The time of the last progress. It lies in the future while the member verifies the file. */
    private long progressNs;

    /** The member needs the entries after this index. */
    private long pinnedIndex = NO_PIN;

    private boolean fetching;
    /** Whether the last chunk of the current attempt was sent. */
    private boolean sent;

    /** The local snapshot that the member fetches, and its file; null for none. */
    private @Nullable SnapshotRecord snapshot;

    private @Nullable OutgoingSnapshot file;

    /** The offset of the last chunk that was admitted; -1 for none. */
    private long offset = -1;

    /** The member's lag in entries at the last progress; -1 until it has installed the snapshot. */
    private long lag = -1;

    /** Until when the member counts as needed for a quorum. The leader repeats its judgement. */
    private long neededUntilNs;

    /** Until when the member counts as asking for a snapshot itself, whatever its log holds. */
    private long requestedUntilNs;

    private long offeredIndex = NO_PIN;
    private long offeredNs;

    /** Why the member may need another snapshot; null if there is no reason. */
    private @Nullable Symptom problem;

    SnapshotTransfer(String host, SnapshotServices services) {
        this.host = host;
        this.services = services;
        this.supplier = new SnapshotSupplier(services.nowNs());
        this.progressNs = services.nowNs() - STALL_NS;
        this.neededUntilNs = services.nowNs();
        this.requestedUntilNs = services.nowNs();
    }

    String host() {
        return host;
    }

    /** Meaningful only on the leader. */
    SnapshotSupplier supplier() {
        return supplier;
    }

    public @Nullable SnapshotRecord snapshot() {
        return snapshot;
    }

    public @Nullable OutgoingSnapshot file() {
        return file;
    }

    long pinnedIndex() {
        return pinnedIndex;
    }

    @Nullable
    Symptom problem() {
        return problem;
    }

    boolean hasProgressedWithin(long periodNs) {
        return services.nowNs() - progressNs < periodNs;
    }

    boolean isStalled() {
        return !hasProgressedWithin(STALL_NS);
    }

    boolean isSent() {
        return sent;
    }

    void onOffered(long index) {
        offeredIndex = index;
        offeredNs = services.nowNs();
    }

    /** The index of the snapshot that is on offer now; {@link #NO_PIN} for none. */
    long offeredIndex() {
        return offeredIndex != NO_PIN && services.nowNs() - offeredNs < SnapshotSupplier.PATIENCE_NS
                ? offeredIndex
                : NO_PIN;
    }

    boolean isCatchingUp() {
        return lag >= 0;
    }

    /** Called while the group cannot commit without this member. */
    void onNeeded() {
        neededUntilNs = services.nowNs() + SnapshotSupplier.PATIENCE_NS;
    }

    void onRequested() {
        requestedUntilNs = services.nowNs() + SnapshotSupplier.PATIENCE_NS;
        lag = -1;
    }

    boolean isRequested() {
        return services.nowNs() - requestedUntilNs < 0;
    }

    boolean isNeeded() {
        return services.nowNs() - neededUntilNs < 0;
    }

    // ---- progress ---------------------------------------------------------------------------------------------------

    /** Called when the save of a snapshot for this member has advanced. The log must continue from {@code index}. */
    void onSaveProgress(long index) {
        if (!fetching || pinnedIndex == NO_PIN) {
            fetching = false;
            onProgress(index);
        }
    }

    /** Called when the member has fetched more of a snapshot. The log must continue from {@code index}. */
    void onFetchProgress(long index) {
        fetching = true;
        onProgress(index);
    }

    private void onProgress(long index) {
        pinnedIndex = index;
        progressNs = Math.max(progressNs, services.nowNs());
        lag = -1;
    }

    /**
     * Admits the request for a chunk of a local snapshot; false if the host's slots are taken. The first chunk of an
     * attempt takes no slot, because the member has yet to show that it can store it.
     */
    boolean tryAdmit(SnapshotRecord requested, long requestedOffset) {
        boolean begins = !requested.equals(snapshot);
        if (begins) {
            closeFile();
        }
        boolean advances = !begins && requestedOffset > offset;
        long nowNs = services.nowNs();
        SnapshotSlots slots = slotsFor(requested);
        if (advances ? !slots.take(this, host, isNeeded(), nowNs) : !slots.admits(this, host, isNeeded(), nowNs)) {
            if (offset <= 0 && requestedOffset < requested.length() / 2) {
                supplier.onLeaderBusy(); // the member loses little if it starts again elsewhere
            }
            return false;
        }
        if (begins) {
            snapshot = requested;
            file = services.openSnapshot(requested.name());
        }
        if (advances) {
            supplier.adopt(SnapshotSupplier.LEADER, nowNs);
        }
        if (begins || advances) {
            onFetchProgress(requested.index());
        }
        offset = requestedOffset;
        return true;
    }

    private SnapshotSlots slotsFor(SnapshotRecord record) {
        return services.outgoingSlots().forLength(record.length());
    }

    /** Called when the last chunk of {@code whole} is on its way. */
    public void onSent(SnapshotRecord whole) {
        if (whole.equals(snapshot)) {
            sent = true;
            slotsFor(whole).release(this);
            progressNs = services.nowNs() + whole.length() * VERIFY_NS_PER_BYTE;
        }
    }

    // ---- periodic checks --------------------------------------------------------------------------------------------

    /** Gives up all that a stalled transfer holds, and a pin on entries that are gone. */
    void expire(long compactedIndex) {
        if (isStalled()) {
            release();
        } else if (pinnedIndex < compactedIndex) {
            pinnedIndex = NO_PIN;
        }
    }

    /** Called on the leader while the member needs a snapshot. */
    void onMemberBehind() {
        lag = -1;
    }

    /**
     * Called on the leader once the member has installed the snapshot. Its lag is judged once per {@link #STALL_NS}.
     */
    void onCatchingUp(long matchIndex, long commitIndex) {
        closeFile();
        fetching = false;
        long newLag = Math.max(0, commitIndex - matchIndex);
        boolean holds = pinnedIndex != NO_PIN;
        if (lag < 0 || isStalled()) {
            holds = lag < 0 || newLag < lag;
            if (!holds) {
                problem = new Symptom(
                        ProblemKind.CANNOT_CATCH_UP,
                        "its lag has not shrunk since its snapshot; reduce the writes, or check that host and its link");
            }
            lag = newLag;
            progressNs = services.nowNs();
        }
        pinnedIndex = holds ? matchIndex : NO_PIN;
    }

    /** Gives up the pin although the transfer makes progress. */
    void unpin(String reason) {
        pinnedIndex = NO_PIN;
        problem = new Symptom(ProblemKind.TRANSFER_OVER_BUDGET, reason);
    }

    /** Gives up the slot, the file and the pin. */
    void release() {
        closeFile();
        fetching = false;
        pinnedIndex = NO_PIN;
    }

    /** Gives up the slot and the file. */
    void closeFile() {
        if (file != null) {
            slotsFor(Objects.requireNonNull(snapshot)).release(this);
            services.closeSnapshot(file);
            file = null;
            snapshot = null;
            sent = false;
            offset = -1;
        }
    }
}
