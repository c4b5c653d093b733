package io.flotilla.shards.recording;

import io.flotilla.config.Limits;
import io.flotilla.shards.format.RecordedEntry;
import io.flotilla.shards.format.Recording;
import io.flotilla.statemachine.managed.Preparation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The recordings of one command that is being prepared. It ends where its entry would be too large or too slow. */
final class EntryDraft {
    /**
     * Applying takes no further item after a megabyte of writes, and an item that waits invalidates its key's later
     * recordings.
     */
    private static final long MAX_WRITTEN_BYTES = 768 << 10;
    /** About what a change, or the bookkeeping of a call, writes beside its own bytes. */
    private static final int ROWS_BYTES = 512;

    /** Commands wait behind an entry for about this long. */
    private static final long MAX_MS = 100;

    private final Overlay overlay;
    private final List<@Nullable Recording> recordings = new ArrayList<>();
    private final long startMs;
    private long roomBytes;
    private long writtenBytes;
    private long heldBytes;
    private long ticket;
    private boolean full;

    /** @param otherBytes the most bytes of the command, and one for each of its items */
    EntryDraft(Overlay overlay, long otherBytes, long startMs) {
        this.overlay = overlay;
        this.roomBytes = Limits.MAX_PAYLOAD_BYTES - RecordedEntry.OVERHEAD_BYTES - otherBytes;
        this.startMs = startMs;
    }

    /** Whether a further call may run. The first always may. */
    boolean hasRoom(long nowMs) {
        return !full && (ticket == 0 || (writtenBytes < MAX_WRITTEN_BYTES && nowMs - startMs < MAX_MS));
    }

    /** Adds an item without a recording. */
    void skip() {
        recordings.add(null);
    }

    /**
     * Adds an item with the recording of a call, unless that does not fit.
     *
     * @param hiddenRow the request id, receipt, timer or message that the call uses up; null for none
     * @return whether it has added the recording
     */
    boolean add(Recorder partition, Recording recording, byte @Nullable [] hiddenRow) {
        full |= recording.size() > roomBytes;
        recordings.add(full ? null : recording);
        if (!full) {
            roomBytes -= recording.size();
            writtenBytes += recording.size() + (partition.changeCount() + 1L) * ROWS_BYTES;
            heldBytes += partition.addTo(overlay, hiddenRow);
            ticket = recording.ticket();
        }
        return !full;
    }

    /**
     * Replaces the current command of a batch.
     *
     * @param firstTicket at most that of its first recording
     */
    void replace(Preparation batch, byte[] command, long firstTicket, long nowMs) {
        long tookMs = Math.max(0, Math.min(Integer.MAX_VALUE, nowMs - startMs));
        batch.replace(new RecordedEntry(tookMs, command, recordings).encode(), firstTicket, heldBytes);
    }
}
