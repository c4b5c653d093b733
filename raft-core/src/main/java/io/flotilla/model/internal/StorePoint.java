package io.flotilla.model.internal;

/**
 * A position in the history of a log store. Comparing two positions reveals a rollback, such as a restored backup or
 * disk image.
 *
 * @param store the store incarnation
 * @param opening how many times the store had been opened, from 1; 0 if unknown
 * @param openingId a random id that distinguishes this opening from one with the same number in a copy of the store
 * @param commits a lower bound on the number of batches that the store had made durable
 */
public record StorePoint(long store, long opening, long openingId, long commits) {
    /** The unknown position. */
    public static final StorePoint NONE = new StorePoint(0, 0, 0, 0);

    /** Returns whether the position is known. */
    public boolean isKnown() {
        return opening > 0;
    }

    /** Returns whether both positions belong to the same opening of the same store. */
    public boolean isSameOpening(StorePoint other) {
        return store == other.store && opening == other.opening && openingId == other.openingId;
    }

    /**
     * Returns false if a store at {@code before} could reach this position only through a rollback. Commit counts
     * within one opening are not compared, because their reports can be reordered.
     */
    public boolean canFollow(StorePoint before) {
        if (!before.isKnown() || store != before.store || isSameOpening(before)) {
            return true;
        }
        return opening > before.opening && commits >= before.commits;
    }
}
