package io.flotilla.engine.worker;

import io.flotilla.model.Message.SnapshotOffer;
import io.flotilla.replica.Replica;
import io.flotilla.snapshot.IncomingSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * The state of an incoming snapshot transfer. Owned by the step worker, except that {@link #file} belongs to a file I/O
 * thread from the submission of a task until its completion event.
 */
public final class Download {
    /** After a try that came to nothing; doubled each time. */
    private static final long PAUSE_NS = 1_000_000_000L;

    private static final int MAX_DOUBLINGS = 6;

    public final Replica replica;
    public final IncomingSnapshot file;
    /** What was begun before and nobody goes on with: it is deleted first. */
    private @Nullable IncomingSnapshot before;

    private SnapshotOffer offer;
    private String fromHost;
    private boolean underWay = true;
    private boolean spoiled;
    /** Something has come since the last try. */
    private boolean progressed;
    /** Tries that came to nothing, one after another. */
    private int failures;
    /** When the last try ended. */
    private long restsSinceNs;

    public Download(
            Replica replica, SnapshotOffer offer, String fromHost, IncomingSnapshot file, @Nullable Download before) {
        this.replica = replica;
        this.offer = offer;
        this.fromHost = fromHost;
        this.file = file;
        this.before = before == null ? null : before.file;
        this.failures = before == null ? 0 : before.failures;
    }

    public SnapshotOffer offer() {
        return offer;
    }

    public String fromHost() {
        return fromHost;
    }

    /** True if it is for {@code to}, and {@code next} offers the very same file, from whatever host. */
    public boolean isContinuedBy(Replica to, SnapshotOffer next) {
        return !spoiled
                && replica == to
                && offer.index() == next.index()
                && offer.indexTerm() == next.indexTerm()
                && offer.length() == next.length()
                && offer.checksum() == next.checksum();
    }

    /** True while a part is on its way or being stored. */
    public boolean isUnderWay() {
        return underWay;
    }

    /** Goes on where it stopped. */
    public void resume(SnapshotOffer next, String from) {
        offer = next;
        fromHost = from;
        underWay = true;
    }

    /** Waits to be offered again. What is spoiled begins anew then. */
    public void rest(boolean isSpoiled, long nowNs) {
        spoiled = isSpoiled;
        underWay = false;
        restsSinceNs = nowNs;
        failures = progressed && !spoiled ? 1 : failures + 1;
        progressed = false;
    }

    /** A part has come. */
    public void onProgress() {
        progressed = true;
    }

    /** True if it is too soon for another try. */
    public boolean isPausing(long nowNs) {
        return nowNs - restsSinceNs < PAUSE_NS << Math.min(failures - 1, MAX_DOUBLINGS);
    }

    /** For how long nobody has gone on with it. */
    public long restsForNs(long nowNs) {
        return underWay ? 0 : nowNs - restsSinceNs;
    }

    /** Deletes what was there before. On a thread for files. */
    public void clear() {
        IncomingSnapshot obsolete = before;
        if (obsolete != null) {
            before = null;
            obsolete.discard();
        }
    }
}
