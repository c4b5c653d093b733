package io.flotilla.logdb.journal;

import static io.flotilla.logdb.store.JournalLayout.LE;

import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.spi.LogDbException;
import org.agrona.DirectBuffer;

/**
 * An incremental checksum over all values, kept in the header. It detects missing, stale and resurrected values, which
 * per-value checksums cannot detect. Owned by the writer thread.
 */
final class StoreChecksum {
    /** The sum as of the last commit. */
    private long committed;

    /** The sum including the current transaction's changes. */
    private long next;

    StoreChecksum(long committed) {
        this.committed = committed;
        next = committed;
    }

    /** Discards uncommitted changes. */
    void begin() {
        next = committed;
    }

    void commit() {
        committed = next;
    }

    /** The sum to store in the header. */
    long value() {
        return next;
    }

    /**
     * Adds a stored value to the checksum. {@code number} stands for the value: the sequence number if the value is a
     * chunk, and otherwise the value's own checksum.
     */
    void add(byte kind, long number) {
        next += mix(kind, number);
    }

    void remove(byte kind, long number) {
        next -= mix(kind, number);
    }

    /** Removes the current value of {@code key}, if any. Its checksum is at {@code crcOffset}. */
    void removeValue(OrderedStore.Read txn, DirectBuffer key, int keyLength, int crcOffset) throws LogDbException {
        DirectBuffer old = txn.get(key, keyLength);
        if (old != null) {
            remove(key.getByte(0), old.getInt(crcOffset, LE));
        }
    }

    /** Hashes with the first output of SplitMix64 (Steele, Lea, Flood), so that two changes do not cancel out. */
    private static long mix(byte kind, long number) {
        long z = ((long) kind << 56 ^ number) + 0x9E3779B97F4A7C15L;
        z = (z ^ z >>> 30) * 0xBF58476D1CE4E5B9L;
        z = (z ^ z >>> 27) * 0x94D049BB133111EBL;
        return z ^ z >>> 31;
    }
}
