package io.flotilla.raft;

/**
 * Tracks which of this replica's log writes are durable, by writeId alone. Indexes and terms cannot show that: an
 * index that was overwritten twice may have its first term back while the first write is still in flight.
 */
final class Durability {
    /** The highest writeId issued so far. */
    private long newest;
    /** Every write up to this one is durable. */
    private long durable;
    /** The id of the last write that included the term and vote. */
    private long hardStateWrite;
    /** The term or vote has changed, and no write carries the change yet. */
    private boolean hardStateChanged;

    /** @param lastWriteId the highest writeId that the store recovered; it is durable */
    Durability(long lastWriteId) {
        newest = lastWriteId;
        durable = lastWriteId;
        hardStateWrite = lastWriteId;
    }

    void hardStateChanged() {
        hardStateChanged = true;
    }

    boolean isHardStateChanged() {
        return hardStateChanged;
    }

    /** Returns the id for a new write. That write must include the term and vote if they have changed. */
    long issueWriteId() {
        newest++;
        if (hardStateChanged) {
            hardStateWrite = newest;
            hardStateChanged = false;
        }
        return newest;
    }

    /** Marks every write up to {@code writeId} as durable. Returns false if that was already known. */
    boolean markDurable(long writeId) {
        Invariants.check(writeId <= newest, "durable writeId was never issued: reported, newest", writeId, newest);
        if (writeId <= durable) {
            return false;
        }
        durable = writeId;
        return true;
    }

    /** True if the present term and vote are durable. */
    boolean isHardStateDurable() {
        return !hardStateChanged && hardStateWrite <= durable;
    }

    boolean isDurable(long writeId) {
        return writeId <= durable;
    }

    long newestWriteId() {
        return newest;
    }

    /** The write that must be durable before a message may carry the current term or vote. */
    long hardStateWrite() {
        return hardStateWrite;
    }
}
