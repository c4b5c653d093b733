package io.flotilla.rocksdb;

import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks a damaged {@link SharedRocksDb} before it opens. If all its replicas can be read, it copies them into a new
 * generation. Otherwise it tells {@link StoreDamage} what is in the way. Used once, by one thread.
 *
 * <p><b>Why it is safe.</b>
 *
 * <ol>
 *   <li>It opens the database for writing, as a start does. So it holds RocksDB's lock until the switch, and it
 *       sees the same prefix of the WAL.
 *   <li>It copies every replica in the catalog, or none. An unreadable replica may be its group's last copy.
 *   <li>The copy is durable before the switch, and the switch is durable before the open deletes the old files.
 * </ol>
 */
class Repair {
    private static final Logger LOG = LoggerFactory.getLogger(Repair.class);
    private static final long LOG_PERIOD_NS = 10_000_000_000L;
    /** For a row's lengths and sequence number in a table, and its part of the index and the filter. */
    private static final int ROW_OVERHEAD_BYTES = 16;

    /** The damaged database, without compactions. It reads no filters, so their damage costs no row. */
    private static final class Source extends OpenDatabase {
        Source(CheckedOptions options, Path directory, RocksDbStores stores) throws IOException {
            super(options, directory, stores::disk);
        }

        @Override
        void finishWrites() {
            cancel();
        }

        @Override
        void releaseViews() {}
    }

    private final RocksDbStores stores;
    private final SharedFiles files;
    private final StoreDamage damage;
    private long logAtNs = System.nanoTime() + LOG_PERIOD_NS;
    private long readBytes;

    Repair(RocksDbStores stores, SharedFiles files) {
        this.stores = stores;
        this.files = files;
        this.damage = files.damage;
    }

    /** Blocks. Throws if the database cannot be opened. */
    final void run() throws IOException {
        files.makeRoomToOpen(stores::disk);
        CheckedOptions options = stores.newOptions();
        options.ignoreFilters();
        options.setDisableAutoCompactions(true);
        try (Source source = new Source(options, files.state(), stores)) {
            LOG.info("checking the store in {}, which has met damage", files.path());
            files.deleteLeftovers();
            if (passesCheck(source)) {
                damage.clear();
                LOG.info("the store in {} has passed its check", files.path());
            } else {
                damage.onChecked();
                repair(source);
            }
        }
    }

    private boolean passesCheck(Source source) {
        try (CheckedOptions options = stores.newOptions();
                Verifier verifier = new Verifier(options, source.directory)) {
            verifier.checkData(source.db, () -> {
                onProgress("checking its tables");
                return false;
            });
            return true;
        } catch (RocksDBException | StoppedException e) {
            damage.mark(String.valueOf(e.getMessage()));
            return false;
        }
    }

    private void repair(Source source) throws IOException {
        List<ReadView.Entry> replicas;
        try {
            replicas = Catalog.list(source.db, Catalog.REPLICAS);
        } catch (RocksDBException e) {
            requireDamage(source, e);
            damage.onUnreadableCatalog();
            return;
        }
        if (!canReadAll(source, replicas)) {
            return;
        }
        Disk disk = stores.disk();
        long neededBytes = Math.min(readBytes, source.diskBytes());
        if (neededBytes > disk.roomBytes()) {
            damage.onNotCopied("its repair needs " + disk.freeBytesFor(neededBytes) + " free bytes, but the disk had "
                    + disk.freeBytes() + "; free space");
        } else {
            replace(source, replicas);
        }
    }

    private boolean canReadAll(Source source, List<ReadView.Entry> replicas) {
        boolean all = true;
        for (ReadView.Entry replica : replicas) {
            readBytes += sizeOf(replica.key(), replica.value());
            try {
                scan(source.db, replica, "reading its groups", (key, value) -> readBytes += sizeOf(key, value));
            } catch (RocksDBException e) {
                requireDamage(source, e);
                damage.onUnreadable(copyOf(replica), Catalog.groupOf(replica.key()));
                all = false;
            }
        }
        return all;
    }

    /** Another error, such as a lack of descriptors, says nothing about a replica. */
    private static void requireDamage(Source source, RocksDBException failure) {
        if (!Failures.isDamage(failure)) {
            throw Failures.of(source.directory, failure);
        }
    }

    private static long sizeOf(byte[] key, byte[] value) {
        return (long) ROW_OVERHEAD_BYTES + key.length + value.length;
    }

    private static long copyOf(ReadView.Entry replica) {
        return Catalog.Entry.decode(replica.value()).copy();
    }

    private void replace(Source source, List<ReadView.Entry> replicas) throws IOException {
        ReplicaDirectory directory = files.directory;
        String generation = directory.newName("repaired");
        try (NewDatabase target = new NewDatabase(stores, directory.createGeneration(generation))) {
            target.put(LastApplied.KEY, source.progress().encode());
            for (ReadView.Entry replica : replicas) {
                target.put(replica.key(), replica.value());
            }
            for (ReadView.Entry replica : replicas.stream()
                    .sorted(Comparator.comparingLong(Repair::copyOf))
                    .toList()) {
                scan(source.db, replica, "copying its groups", target::put);
            }
            finish(target);
        } catch (IOException | RocksDBException | StoppedException e) {
            files.deleteLeftovers();
            damage.onNotCopied("its repair has failed (" + e.getMessage() + "); check the disk");
            return;
        }
        files.switchTo(generation);
        onProgress("switching to its copy");
        damage.clear();
        LOG.info("the store in {} is repaired, with all its {} replicas", files.path(), replicas.size());
    }

    /** Makes the copy durable. */
    void finish(NewDatabase target) throws IOException, RocksDBException, StoppedException {
        target.finish(() -> {
            onProgress("checking its copy");
            return false;
        });
    }

    /** Each replica gets a new iterator, because one cannot pass a damaged block. */
    private <E extends Exception> void scan(
            RocksDB db, ReadView.Entry replica, String step, SnapshotView.RowSink<E> sink) throws RocksDBException, E {
        KeySpace keys = KeySpace.ofCopy(copyOf(replica));
        try (Slice end = new Slice(keys.storedBound(null));
                ReadOptions reads = new ReadOptions()
                        .setTotalOrderSeek(true)
                        .setFillCache(false)
                        .setIterateUpperBound(end);
                RocksIterator cursor = db.newIterator(reads)) {
            for (cursor.seek(keys.stored(new byte[0])); cursor.isValid(); cursor.next()) {
                sink.accept(cursor.key(), cursor.value());
                onProgress(step);
            }
            cursor.status();
        }
    }

    /** Is called after each row or table. */
    void onProgress(String step) {
        if (System.nanoTime() - logAtNs >= 0) {
            logAtNs = System.nanoTime() + LOG_PERIOD_NS;
            LOG.info(
                    "the store in {} is still {}; {} bytes of rows were readable so far",
                    files.path(),
                    step,
                    readBytes);
        }
    }
}
