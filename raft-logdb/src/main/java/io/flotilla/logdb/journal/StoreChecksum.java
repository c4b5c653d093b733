package io.flotilla.logdb.journal;

import static io.flotilla.logdb.store.JournalLayout.LE;

import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.spi.LogDbException;
import org.agrona.DirectBuffer;

/**
 * An incremental checksum over all values, kept in the header. It detects missing, stale and resurrected values, which
 * their own checksums cannot. Owned by the writer thread.
 */
final class StoreChecksum {
    /** Of what is committed. */
    private long committed;

    /** With what the transaction in preparation has changed so far. */
    private long next;

    StoreChecksum(long committed) {
        this.committed = committed;
        next = committed;
    }

    /** Forgets what was changed and not committed. */
    void begin() {
        next = committed;
    }

    /** What was changed is committed. */
    void commit() {
        committed = next;
    }

    /** What the header has to say. */
    long value() {
        return next;
    }

    /** A value is new. {@code number} tells it from all others of its kind: the sequence of a chunk, the checksum of anything else. */
    void add(byte kind, long number) {
        next += mix(kind, number);
    }

    /** A value goes. */
    void remove(byte kind, long number) {
        next -= mix(kind, number);
    }

    /** The value of {@code key}, if there is one, goes or is replaced; its checksum stands at {@code crcOffset}. */
    void removeValue(OrderedStore.Read txn, DirectBuffer key, int keyLength, int crcOffset) throws LogDbException {
        DirectBuffer old = txn.get(key, keyLength);
        if (old != null) {
            remove(key.getByte(0), old.getInt(crcOffset, LE));
        }
    }

    /** So that two changes do not cancel each other out: the first number of SplitMix64 (Steele, Lea, Flood) for this seed. */
    private static long mix(byte kind, long number) {
        long z = ((long) kind << 56 ^ number) + 0x9E3779B97F4A7C15L;
        z = (z ^ z >>> 30) * 0xBF58476D1CE4E5B9L;
        z = (z ^ z >>> 27) * 0x94D049BB133111EBL;
        return z ^ z >>> 31;
    }
}
