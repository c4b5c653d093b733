package io.flotilla.logdb.store;

import io.flotilla.buffer.ByteView;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import io.flotilla.spi.StoreFullException;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory ordered store with fault injection, which backs the journal in tests and simulations. Transactions are
 * atomic; the writes of a failed commit are either lost or kept.
 */
public final class InMemoryOrderedStore implements OrderedStore {
    private static final int PAGE = 4096;

    /** Puts after which a full store refuses a transaction at the latest, but for its commit. */
    private static final int MAX_PUTS_WHEN_FULL = 4;

    private static final int NEVER = Integer.MAX_VALUE;

    /** Decides where a full store notices that it is, and which bits turn. */
    private final @Nullable Random chance;

    private final StoreTally tally;

    /** The committed content. Guarded by this; replaced when a view would otherwise see it change. */
    private NavigableMap<byte[], byte[]> committed = new TreeMap<>(Arrays::compareUnsigned);

    /** Views that are open. Guarded by this. */
    private int views;

    private boolean full;
    private long room = Long.MAX_VALUE - OrderedStore.RESERVE_BYTES;
    private long reserve = OrderedStore.RESERVE_BYTES;
    private boolean failNextCommit;
    private boolean keepsFailed;
    private int turnsOneIn;
    private int lostOneIn;

    /** A store that reports a full disk immediately. */
    public InMemoryOrderedStore() {
        chance = null;
        tally = new StoreTally();
    }

    /** A store that notices at the beginning of a transaction, in the middle or at its commit that it is full. */
    public InMemoryOrderedStore(Random chance, StoreTally tally) {
        this.chance = chance;
        this.tally = tally;
    }

    /** Returns a copy of the committed content as a new store without random faults. */
    public synchronized InMemoryOrderedStore copy() {
        InMemoryOrderedStore copy = new InMemoryOrderedStore();
        copy.committed.putAll(committed);
        return copy;
    }

    /** While true, transactions that do not make space are refused. */
    public void setFull(boolean value) {
        full = value;
    }

    /** From now on, a transaction that frees no space may request this many bytes, and use those and the reserve. */
    public void setRoom(long bytes) {
        room = bytes;
    }

    /** Sets the most space that a full disk offers to transactions that free space. */
    public void setReserve(long bytes) {
        reserve = bytes;
    }

    /** Fails the next commit. {@code kept} decides whether its changes are stored nevertheless. */
    public void failNextCommit(boolean kept) {
        failNextCommit = true;
        keepsFailed = kept;
    }

    /** Takes the order to fail back. */
    public void failNoCommit() {
        failNextCommit = false;
    }

    /** In one of so many chunks that a write transaction reads, a bit is turned on its way; 0 for none. */
    public void turnBits(int oneIn) {
        turnsOneIn = oneIn;
    }

    /** One in so many commits is not kept although it returns: a disk that lies, for canaries. */
    public void loseCommits(int oneIn) {
        lostOneIn = oneIn;
    }

    /** The committed content itself, for tests that corrupt it. */
    public NavigableMap<byte[], byte[]> content() {
        return committed;
    }

    @Override
    public String name() {
        return "memory";
    }

    @Override
    public synchronized Read beginRead() {
        views++;
        return new View(committed);
    }

    @Override
    public synchronized Write beginWrite(long bytes, boolean makesSpace) throws LogDbException {
        int refusedAfter = NEVER;
        if (full && !makesSpace) {
            refusedAfter = chance == null ? 0 : chance.nextInt(MAX_PUTS_WHEN_FULL);
        }
        if (refusedAfter == 0 || (bytes > room && !makesSpace)) {
            tally.refusedAtBegin.increment();
            throw refuse();
        }
        return new Change(committed, refusedAfter, room + reserve);
    }

    @Override
    public synchronized boolean reserve(long bytes, boolean grows) {
        return !full && bytes <= room;
    }

    @Override
    public int diskBytes(int keyLength, int valueLength) {
        return valueLength < PAGE / 2 ? keyLength + valueLength + 10 : (valueLength + 16 + PAGE - 1) / PAGE * PAGE;
    }

    @Override
    public synchronized long fileBytes() {
        long sum = 0;
        for (Map.Entry<byte[], byte[]> entry : committed.entrySet()) {
            sum += diskBytes(entry.getKey().length, entry.getValue().length);
        }
        return sum;
    }

    @Override
    public void close() {
        // committed data stays for the next open
    }

    /** The transaction did not come as far as the failure that was ordered. */
    private StoreFullException refuse() {
        failNextCommit = false;
        return new StoreFullException("memory is full", null);
    }

    private synchronized void apply(Map<byte[], byte @Nullable []> changes) {
        if (views > 0) {
            NavigableMap<byte[], byte[]> copy = new TreeMap<>(Arrays::compareUnsigned);
            copy.putAll(committed);
            committed = copy;
        }
        changes.forEach((key, value) -> {
            if (value == null) {
                committed.remove(key);
            } else {
                committed.put(key, value);
            }
        });
    }

    private synchronized void viewEnded() {
        views--;
    }

    private static byte[] copy(DirectBuffer key, int length) {
        byte[] bytes = new byte[length];
        key.getBytes(0, bytes);
        return bytes;
    }

    private final class View implements Read {
        private final NavigableMap<byte[], byte[]> map;

        private View(NavigableMap<byte[], byte[]> map) {
            this.map = map;
        }

        @Override
        public @Nullable DirectBuffer get(DirectBuffer key, int keyLength) {
            byte[] value = map.get(copy(key, keyLength));
            return value == null ? null : new ByteView(value);
        }

        @Override
        public void scan(DirectBuffer from, int keyLength, Visitor visitor) throws LogDbException {
            for (Map.Entry<byte[], byte[]> entry :
                    map.tailMap(copy(from, keyLength)).entrySet()) {
                if (!visitor.visit(new ByteView(entry.getKey()), new ByteView(entry.getValue()))) {
                    return;
                }
            }
        }

        @Override
        public void close() {
            viewEnded();
        }
    }

    /** Changes are kept apart from the committed content until they are committed. */
    private final class Change implements Write {
        private final NavigableMap<byte[], byte[]> base;
        private final NavigableMap<byte[], byte @Nullable []> changes = new TreeMap<>(Arrays::compareUnsigned);
        private int putsLeft;
        private long bytesLeft;

        private Change(NavigableMap<byte[], byte[]> base, int putsLeft, long bytesLeft) {
            this.base = base;
            this.putsLeft = putsLeft;
            this.bytesLeft = bytesLeft;
        }

        @Override
        public @Nullable DirectBuffer get(DirectBuffer key, int keyLength) {
            byte[] bytes = copy(key, keyLength);
            byte[] value = changes.containsKey(bytes) ? changes.get(bytes) : base.get(bytes);
            boolean moves = bytes[0] == JournalLayout.CHUNK_KEY;
            return value == null ? null : new ByteView(moves ? onItsWay(value) : value);
        }

        private byte[] onItsWay(byte[] value) {
            if (chance == null || turnsOneIn == 0 || value.length == 0 || chance.nextInt(turnsOneIn) != 0) {
                return value;
            }
            tally.turned.increment();
            byte[] turned = value.clone();
            turned[chance.nextInt(turned.length)] ^= (byte) (1 << chance.nextInt(Byte.SIZE));
            return turned;
        }

        @Override
        public void scan(DirectBuffer from, int keyLength, Visitor visitor) {
            throw new UnsupportedOperationException("the journal scans in views alone");
        }

        @Override
        public ByteView put(DirectBuffer key, int keyLength, int length) throws LogDbException {
            putsLeft--;
            bytesLeft -= length;
            if (putsLeft == 0 || bytesLeft < 0) {
                tally.refusedLater.increment();
                throw refuse();
            }
            byte[] value = new byte[length];
            changes.put(copy(key, keyLength), value);
            return new ByteView(value);
        }

        @Override
        public ByteView append(DirectBuffer key, int keyLength, int length) throws LogDbException {
            byte[] bytes = copy(key, keyLength);
            if (isBehind(base, bytes) || isBehind(changes, bytes)) {
                throw new IllegalStateException("append must be beyond the last key");
            }
            return put(key, keyLength, length);
        }

        private static boolean isBehind(NavigableMap<byte[], ?> map, byte[] key) {
            return !map.isEmpty() && Arrays.compareUnsigned(map.lastKey(), key) >= 0;
        }

        @Override
        public void delete(DirectBuffer key, int keyLength) {
            byte[] bytes = copy(key, keyLength);
            changes.put(bytes, null);
            tally.deletes.increment();
        }

        @Override
        public void commit() throws LogDbException {
            if (putsLeft < MAX_PUTS_WHEN_FULL) {
                tally.refusedLater.increment();
                throw refuse();
            }
            if (lostOneIn > 0 && chance != null && chance.nextInt(lostOneIn) == 0) {
                return;
            }
            boolean fails = failNextCommit;
            failNextCommit = false;
            if (!fails || keepsFailed) {
                apply(changes);
                tally.commits.increment();
                changes.values().forEach(value -> tally.written.add(value == null ? 0 : value.length));
            }
            if (fails) {
                tally.failedCommits.increment();
                throw new LogDbException(Reason.FENCED, "the commit failed as a test had ordered");
            }
        }

        @Override
        public void close() {
            // nothing is shared that would have to be given back
        }
    }
}
