package io.flotilla.engine.worker;

import io.flotilla.model.internal.Message.SnapshotOffer;
import io.flotilla.replica.Replica;
import io.flotilla.snapshot.IncomingSnapshot;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of an incoming snapshot transfer. Owned by the step worker, except that {@link #file} belongs to a file I/O
 * thread from the submission of a task until its completion event.
 */
public final class Download {
    /** The pause after a failed attempt; doubled each time. */
    private static final long PAUSE_NS = 1_000_000_000L;

    private static final int MAX_DOUBLINGS = 6;
    private static final int FAILURES_PER_SUPPLIER = 3;

    public final Replica replica;
    public final IncomingSnapshot file;
    /** The file of an abandoned transfer, which is deleted before the new file is written. */
    private @Nullable IncomingSnapshot abandoned;

    private SnapshotOffer offer;
    private String fromHost;
    /** The chunks of the current attempt; null while the transfer is paused. */
    private @Nullable ChunkWindow window;

    private boolean spoiled;
    /** Whether a chunk has arrived in this attempt. */
    private boolean progressed;
    /** The number of consecutive attempts without progress. */
    private int failures;
    /** When the last attempt ended. */
    private long pausedSinceNs;

    private long seenSteps;

    public Download(
            Replica replica,
            SnapshotOffer offer,
            String fromHost,
            IncomingSnapshot file,
            @Nullable Download abandoned) {
        this.replica = replica;
        this.offer = offer;
        this.fromHost = fromHost;
        this.file = file;
        this.window = new ChunkWindow(0, offer.length());
        // A transfer that has stored no chunk has no file, and has not deleted that of its predecessor.
        this.abandoned = abandoned == null ? null : Objects.requireNonNullElse(abandoned.abandoned, abandoned.file);
        this.failures = abandoned == null ? 0 : abandoned.failures;
    }

    public SnapshotOffer offer() {
        return offer;
    }

    public String fromHost() {
        return fromHost;
    }

    /** Whether this transfer is for {@code to}, and {@code next} offers the same file, from any host. */
    public boolean isContinuedBy(Replica to, SnapshotOffer next) {
        return !spoiled
                && replica == to
                && offer.index() == next.index()
                && offer.indexTerm() == next.indexTerm()
                && offer.length() == next.length()
                && offer.checksum() == next.checksum();
    }

    /** Whether a chunk is being fetched or stored. */
    public boolean isInFlight() {
        return window != null;
    }

    public @Nullable ChunkWindow window() {
        return window;
    }

    /** Continues from the last stored chunk. */
    public void resume(SnapshotOffer next, String from) {
        offer = next;
        fromHost = from;
        window = new ChunkWindow(file.received(), offer.length());
    }

    /** Pauses until the next offer. A damaged transfer then starts from the beginning. */
    public void pause(boolean isSpoiled, long nowNs) {
        spoiled = isSpoiled;
        window = null;
        pausedSinceNs = nowNs;
        failures = progressed && !spoiled ? 1 : failures + 1;
        progressed = false;
    }

    /** Pauses until the next offer, without counting a failure. */
    public void postpone(long nowNs) {
        window = null;
        pausedSinceNs = nowNs;
    }

    /** Whether the transfer is damaged, or has failed repeatedly without progress. */
    public boolean isFailing() {
        return spoiled || failures > 1;
    }

    /** Whether so many attempts have failed that another supplier is worth the loss of the received chunks. */
    public boolean keepsFailing() {
        return failures >= FAILURES_PER_SUPPLIER;
    }

    /** Whether the disk has done some work on the file since the last call. */
    public boolean takeDiskProgress() {
        long before = seenSteps;
        seenSteps = file.steps();
        return seenSteps != before;
    }

    /** Called when a chunk has arrived. */
    public void onProgress() {
        progressed = true;
    }

    /**
     * Whether it is too early for another attempt. The pause stays short while the group has no quorum, and for the
     * first other suppliers, which may not share the fault.
     */
    public boolean isBackingOff(SnapshotOffer next, long nowNs) {
        boolean hurries =
                replica.offers().isNeeded() || (next.from() != offer.from() && failures < 3 * FAILURES_PER_SUPPLIER);
        int doublings = Math.min(Math.max(0, failures - 1), hurries ? 1 : MAX_DOUBLINGS);
        return nowNs - pausedSinceNs < PAUSE_NS << doublings;
    }

    /** How long the transfer has been paused; 0 if it is in flight. */
    public long pausedForNs(long nowNs) {
        return isInFlight() ? 0 : nowNs - pausedSinceNs;
    }

    /** Deletes the file of an abandoned transfer. Runs on a file I/O thread. */
    public void deleteAbandonedFile() {
        IncomingSnapshot obsolete = abandoned;
        if (obsolete != null) {
            abandoned = null;
            obsolete.discard();
        }
    }
}
