package io.flotilla.sim;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogSize;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.StoreCapacity;
import io.flotilla.spi.StoreInfo;
import io.flotilla.spi.StoredReplica;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import java.util.SortedMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** A log store whose commits and reads take virtual time. A commit that a crash interrupts is lost. */
record SlowLogDb(LogDb store, World world, Bandwidth disk, LongConsumer block) implements LogDb {
    static boolean isNeeded(Shape shape) {
        return shape.is(Setting.FLUSH_US) || shape.is(Setting.DISK_KB_PER_S);
    }

    @Override
    public void save(WriteBatch batch) throws LogDbException {
        long bytes = 0;
        for (LogWrite write : batch.writes()) {
            bytes += bytesOf(write.blocks());
        }
        block.accept(transferNs(bytes) + world.shape().get(Setting.FLUSH_US) * 1000);
        store.save(batch);
    }

    @Override
    public List<EntryBlock> read(ReplicaKey key, long low, long high, int maxBytes) throws LogDbException {
        List<EntryBlock> blocks = store.read(key, low, high, maxBytes);
        block.accept(transferNs(bytesOf(blocks)));
        return blocks;
    }

    private long transferNs(long bytes) {
        return disk.transfer(bytes, world.nowNs()) - world.nowNs();
    }

    private static long bytesOf(List<EntryBlock> blocks) {
        return blocks.stream().mapToLong(EntryBlock::length).sum();
    }

    @Override
    public String layout() {
        return store.layout();
    }

    @Override
    public List<RecoveredLog> recovered() {
        return store.recovered();
    }

    @Override
    public SortedMap<String, byte[]> records() {
        return store.records();
    }

    @Override
    public void releaseRecovered() {
        store.releaseRecovered();
    }

    @Override
    public @Nullable StoredReplica recover(ReplicaKey key, List<String> recordKeys) throws LogDbException {
        return store.recover(key, recordKeys);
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
