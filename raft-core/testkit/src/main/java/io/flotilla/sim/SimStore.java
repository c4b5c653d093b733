package io.flotilla.sim;

import io.flotilla.codec.Handshake;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.model.CorruptBlockException;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.StorePoint;
import io.flotilla.sim.check.Invariant;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbFactory;
import io.flotilla.spi.LogSize;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.StoreCapacity;
import io.flotilla.spi.StoreFullException;
import io.flotilla.spi.StoreInfo;
import io.flotilla.spi.StoredReplica;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.InMemoryDisk;
import io.flotilla.testkit.InMemoryDisk.FailedSave;
import io.flotilla.testkit.LogDisk;
import io.flotilla.testkit.SnapshotDisk;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.UnaryOperator;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a simulated host's log store, to count and observe its operations and inject failures.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public final class SimStore implements LogDb {
    private static final long SEEDS_APART = 1_000_003;
    /** The key prefix of the records of peers' store incarnations. */
    private static final String PINS = "pin/";

    private static final String SEEN = "seen/";
    private static final String OPENINGS = "opening/";

    private static final long NEVER = Long.MAX_VALUE;

    private final Disk disk;
    private final LogDb store;
    /** The damaged records that this process reads; null if they are intact. */
    private @Nullable SortedMap<String, byte[]> opened;

    /** The logs that this process sees. */
    private List<RecoveredLog> logs;

    private SimStore(Disk disk, LogDb store) {
        this.disk = disk;
        this.store = store;
        this.logs = store.recovered();
    }

    /** A copy of a disk, with the store's position. Created by {@link Disk#copy}. */
    public record Copy(LogDisk log, SnapshotDisk snapshots, Map<String, Long> met, StorePoint point) {}

    /** The disk under a host's log, which outlives its processes. */
    public static final class Disk {
        private final World world;
        private final SimHost host;
        private final UnaryOperator<WriteBatch> write;
        private final LongFunction<LogDisk> disks;
        private final SnapshotDisk snapshots = new SnapshotDisk();
        private LogDisk image;
        private long wipes;
        private int calms;
        private long stalledUntilNs;
        private long hangsUntilNs;
        private @Nullable FailedSave failNext;
        private int flips;
        private boolean flipsRecord;
        private boolean flippedRecord;
        /** The group whose log is hidden from the next or current process; 0 for none. */
        private long hiddenGroup;

        private boolean hidesLog;
        /** The persisted store incarnation of each peer. */
        private final Map<String, Long> peerIncarnations = new TreeMap<>();
        /** The persisted store position of each peer. */
        private final Map<String, StorePoint> seen = new TreeMap<>();
        /** The persisted position of this store. */
        private StorePoint point = StorePoint.NONE;

        private long restartDelayNs;
        private long failedAtNs = NEVER;

        Disk(World world, SimHost host, Setup setup) {
            this.world = world;
            this.host = host;
            this.write = setup.write();
            this.disks = setup.disks();
            this.image = newImage();
        }

        /** Creates a disk image with its own seed. */
        private LogDisk newImage() {
            return disks.apply(world.scenario().seed() * SEEDS_APART + wipes * Setting.HOSTS.max() + host.index());
        }

        LogDbFactory factory() {
            return directory -> {
                SimStore opened = new SimStore(this, image.open());
                world.facts().onOpen(host, opened.recovered());
                opened.logs = withoutHidden(opened.logs);
                return opened;
            };
        }

        LogDisk image() {
            return image;
        }

        void setImage(LogDisk other) {
            image = other;
        }

        /** Shows whether a save was written whose failure a test injected into the in-memory disk itself. */
        private long inMemoryCommits() {
            return image instanceof InMemoryDisk memory ? memory.commits() : 0;
        }

        void crash() {
            image.crash();
            snapshots.crash();
            failedAtNs = NEVER;
            failNext = null;
            flips = 0;
            flippedRecord = false;
            hiddenGroup = hidesLog ? 0 : hiddenGroup;
            hidesLog = false;
        }

        void wipe() {
            wipes++;
            peerIncarnations.clear();
            seen.clear();
            snapshots.wipe();
            image = newImage();
        }

        /** Copies the durable logs and snapshots. The state machines' own disks are not included. */
        public Copy copy() {
            return new Copy(image.copy(), snapshots.copy(), new TreeMap<>(peerIncarnations), point);
        }

        /** Restores a copy, which can be reused. No process may be using the disk. */
        public void rollBack(Copy copy) {
            image = copy.log.copy();
            snapshots.restore(copy.snapshots);
            peerIncarnations.clear();
            peerIncarnations.putAll(copy.met);
            point = copy.point;
        }

        /** Whether this disk records a position of the other host's store that is beyond {@code copy}. */
        boolean hasSeenBeyond(SimHost other, Copy copy) {
            StorePoint noted = seen.getOrDefault(other.toString(), StorePoint.NONE);
            return noted.store() == copy.point.store() && noted.commits() > copy.point.commits();
        }

        /** Where the host's snapshots are. */
        public SnapshotDisk snapshots() {
            return snapshots;
        }

        /** Delays all operations until at least that time. */
        public void stall(long untilNs) {
            stalledUntilNs = Math.max(stalledUntilNs, untilNs);
        }

        /** Hangs all operations until that time, or until the process ends. */
        public void hang(long untilNs) {
            hangsUntilNs = Math.max(hangsUntilNs, untilNs);
            stall(untilNs);
        }

        /** How long ago this process's store failed; negative if it has not. */
        public long failedNs() {
            return world.nowNs() - failedAtNs;
        }

        public boolean hangs() {
            return world.nowNs() < hangsUntilNs;
        }

        long stalledNs() {
            return Math.max(0, stalledUntilNs - world.nowNs());
        }

        /** Ends stalls, and cancels all pending faults. */
        void calm() {
            stalledUntilNs = 0;
            hangsUntilNs = 0;
            failNext = null;
            flips = 0;
            flipsRecord = false;
            hiddenGroup = 0;
            calms++;
        }

        /** The number of times that faults were cancelled. A delayed fault must not fire if this has changed. */
        public int calms() {
            return calms;
        }

        /** While true, only saves that make space succeed. */
        void setFull(boolean full) {
            image.setFull(full);
            snapshots.setFull(full);
        }

        /**
         * Makes the next save fail, with its data lost or written as {@code how} says. The process restarts {@code
         * restartNs} later.
         */
        public void failNextSave(FailedSave how, long restartNs) {
            failNext = how;
            restartDelayNs = restartNs;
        }

        /** Flips one bit of a metadata record when the store is next opened. */
        public void flipRecord() {
            flipsRecord = true;
        }

        /** Whether this process has read a record with a flipped bit. */
        boolean hasFlippedRecord() {
            return flippedRecord;
        }

        private SortedMap<String, byte[]> flipped(SortedMap<String, byte[]> records) {
            TreeMap<String, byte[]> flipped = new TreeMap<>(records);
            long chosen = world.numbers().below(flipped.size());
            Map.Entry<String, byte[]> turned = List.copyOf(records.entrySet()).get((int) chosen);
            byte[] bytes = turned.getValue().clone();
            bytes[(int) world.numbers().below(bytes.length)] ^=
                    (byte) (1 << world.numbers().below(Byte.SIZE));
            flipped.put(turned.getKey(), bytes);
            flippedRecord = true;
            return flipped;
        }

        /** Whether that host's store incarnation is persisted on this disk. */
        boolean knowsIncarnationOf(SimHost other) {
            return peerIncarnations.containsKey(other.toString());
        }

        /**
         * False if that host's handshake has another store than the persisted one, and lacks {@link Handshake#JOINS}.
         */
        boolean mayAcceptHandshake(SimHost other, DirectBuffer handshake) {
            try {
                Handshake decoded = HandshakeCodec.decode(handshake, 0, handshake.capacity());
                long store = decoded.storeIncarnation();
                return (decoded.features() & Handshake.JOINS) != 0
                        || peerIncarnations.getOrDefault(other.toString(), store) == store;
            } catch (BadFrameException e) {
                throw world.violated(Invariant.WELL_FORMED, other + " sends a bad handshake", e);
            }
        }

        private void onSaved(WriteBatch batch) {
            for (WriteBatch.RecordWrite record : batch.records()) {
                byte[] value = record.value();
                if (value != null && record.key().startsWith(PINS)) {
                    StoredRecord.PinRecord pin = RecordCodec.decode(value, StoredRecord.PinRecord.class);
                    peerIncarnations.put(pin.hostId(), pin.storeIncarnation());
                } else if (value != null && record.key().startsWith(SEEN)) {
                    StoredRecord.SeenRecord noted = RecordCodec.decode(value, StoredRecord.SeenRecord.class);
                    seen.put(noted.hostId(), noted.point());
                } else if (value != null && record.key().startsWith(OPENINGS)) {
                    point = RecordCodec.decode(value, StoredRecord.OpeningRecord.class)
                            .point();
                }
            }
            world.facts().onSaved(host, batch);
        }

        /** Hides a group's log at the next open. The process restarts {@code restartNs} later. */
        public void hideLog(long group, long restartNs) {
            hiddenGroup = group;
            restartDelayNs = restartNs;
        }

        /** Whether a group's log is hidden from this process. */
        public boolean hidesLog(long group) {
            return hidesLog && hiddenGroup == group;
        }

        private List<RecoveredLog> withoutHidden(List<RecoveredLog> all) {
            if (hiddenGroup == 0) {
                return all;
            }
            List<RecoveredLog> seen = all.stream()
                    .filter(log -> log.key().groupId() != hiddenGroup)
                    .toList();
            hidesLog = seen.size() < all.size();
            if (hidesLog) {
                host.excuse(restartDelayNs);
            } else {
                hiddenGroup = 0;
            }
            return seen;
        }

        /** Flips one bit in each of the next {@code count} reads. The process restarts {@code restartNs} later. */
        public void flipReads(int count, long restartNs) {
            flips = count;
            restartDelayNs = restartNs;
        }
    }

    @Override
    public String layout() {
        return store.layout();
    }

    @Override
    public List<RecoveredLog> recovered() {
        return logs;
    }

    @Override
    public SortedMap<String, byte[]> records() {
        SortedMap<String, byte[]> records = store.records();
        if (disk.flipsRecord && !records.isEmpty()) {
            disk.flipsRecord = false;
            opened = disk.flipped(records);
        }
        return opened == null ? records : opened;
    }

    @Override
    public void save(WriteBatch batch) throws LogDbException {
        disk.world.count(World.DISK, disk.host.number());
        WriteBatch written = disk.write.apply(batch);
        FailedSave failure = written.isEmpty() ? null : disk.failNext; // an empty batch cannot fail
        if (failure != null) {
            disk.failNext = null;
            disk.image.failNextSave(failure);
        }
        long commits = disk.inMemoryCommits();
        try {
            store.save(written);
        } catch (StoreFullException e) {
            disk.failNext = failure; // keeps the failure for the next save
            disk.image.failNextSave(null);
            throw e;
        } catch (LogDbException e) {
            if (failure != null) {
                disk.failedAtNs = disk.world.nowNs();
                disk.host.excuse(disk.restartDelayNs);
            }
            if (failure == FailedSave.WRITTEN || disk.inMemoryCommits() > commits) {
                disk.onSaved(written);
            }
            throw e;
        } catch (IllegalArgumentException e) {
            throw disk.world.violated(Invariant.NO_HOLES, disk.host + " saves what does not fit its log", e);
        }
        disk.onSaved(written);
        disk.world.facts().onRemoved(disk.host, batch.removals());
    }

    @Override
    public List<EntryBlock> read(ReplicaKey key, long low, long high, int maxBytes) throws LogDbException {
        disk.world.count(World.DISK, disk.host.number());
        List<EntryBlock> blocks = store.read(key, low, high, maxBytes);
        if (disk.flips > 0 && !blocks.isEmpty()) {
            disk.flips--;
            disk.host.excuse(disk.restartDelayNs);
            readFlipped(key, blocks.get(0));
        }
        return blocks;
    }

    /** Acts like a store that reads a corrupt block: it throws, and returns none of the data. */
    private void readFlipped(ReplicaKey key, EntryBlock block) throws LogDbException {
        byte[] bytes = Arrays.copyOfRange(block.bytes(), block.offset(), block.offset() + block.length());
        bytes[(int) disk.world.numbers().below(bytes.length)] ^= 1;
        try {
            EntryBlock.parse(
                    bytes,
                    0,
                    bytes.length,
                    disk.world.facts().group(key.groupId()).groupUid());
        } catch (CorruptBlockException e) {
            throw new LogDbException(
                    LogDbException.Reason.CORRUPT, key + " " + block + " is not what was saved: " + e.getMessage(), e);
        }
        throw disk.world.violated(Invariant.LOUD_DAMAGE, "a turned bit in " + block + " of " + key + " went unnoticed");
    }

    @Override
    public @Nullable StoredReplica recover(ReplicaKey key, List<String> recordKeys) throws LogDbException {
        StoredReplica found = store.recover(key, recordKeys);
        if (found != null && found.log() != null) {
            disk.world.facts().onRecovered(disk.host, found.log());
        }
        return found;
    }

    @Override
    public StoreInfo info() {
        return store.info();
    }

    @Override
    public @Nullable LogSize sizeOf(ReplicaKey key, long lastIndex) {
        return store.sizeOf(key, lastIndex);
    }

    @Override
    public StoreCapacity capacity() {
        return store.capacity();
    }

    @Override
    public void close() throws LogDbException {
        store.close();
    }
}
