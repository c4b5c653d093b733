package io.flotilla.sim;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.ForwardingLogDb;
import java.util.List;
import java.util.function.LongConsumer;

/** A log store whose commits and reads take virtual time. A commit that a crash interrupts is lost. */
final class SlowLogDb extends ForwardingLogDb {
    private final World world;
    private final Bandwidth disk;
    private final LongConsumer block;

    SlowLogDb(LogDb store, World world, Bandwidth disk, LongConsumer block) {
        super(store);
        this.world = world;
        this.disk = disk;
        this.block = block;
    }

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
        super.save(batch);
    }

    @Override
    public List<EntryBlock> read(ReplicaKey key, long low, long high, int maxBytes) throws LogDbException {
        List<EntryBlock> blocks = super.read(key, low, high, maxBytes);
        block.accept(transferNs(bytesOf(blocks)));
        return blocks;
    }

    private long transferNs(long bytes) {
        return disk.transfer(bytes, world.nowNs()) - world.nowNs();
    }

    private static long bytesOf(List<EntryBlock> blocks) {
        return blocks.stream().mapToLong(EntryBlock::length).sum();
    }
}
