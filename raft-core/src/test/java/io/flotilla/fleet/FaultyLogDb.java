package io.flotilla.fleet;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbFactory;
import io.flotilla.spi.LogSize;
import io.flotilla.spi.StoreCapacity;
import io.flotilla.spi.StoredReplica;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.ForwardingLogDb;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/** A store in which something goes wrong that no store may do. Like an older store, it has no optional calls. */
public final class FaultyLogDb extends ForwardingLogDb {
    /** The fault to inject. */
    public enum Fault {
        NONE,
        /** A read throws an exception that the contract does not allow. */
        READ_THROWS,
        /** A read throws an {@link Error}. */
        READ_ERROR,
        /** Saving does so. */
        SAVE_ERROR,
        /** Saving does not return before {@link FaultyLogDb#letGo}. */
        SAVE_HANGS
    }

    private final CountDownLatch gate = new CountDownLatch(1);
    private volatile Fault fault;
    private volatile boolean hanging;
    private volatile boolean closed;
    private volatile int mostBytesAsked;

    private FaultyLogDb(LogDb store, Fault fault) {
        super(store);
        this.fault = fault;
    }

    public static FaultyLogDb[] holder() {
        return new FaultyLogDb[1];
    }

    /** Opens stores of {@code factory} that have the fault; the last one is put into {@code opened}. */
    public static LogDbFactory over(LogDbFactory factory, Fault fault, FaultyLogDb[] opened) {
        return directory -> {
            opened[0] = new FaultyLogDb(factory.open(directory), fault);
            return opened[0];
        };
    }

    public void begin(Fault next) {
        fault = next;
    }

    public void letGo() {
        fault = Fault.NONE;
        gate.countDown();
    }

    /** True once a save hangs. */
    public boolean isHanging() {
        return hanging;
    }

    public boolean isClosed() {
        return closed;
    }

    /** The most bytes that a read was to bring. */
    public int mostBytesAsked() {
        return mostBytesAsked;
    }

    @Override
    public void save(WriteBatch batch) throws LogDbException {
        if (fault == Fault.SAVE_ERROR) {
            throw new LinkageError("half a release");
        }
        if (fault == Fault.SAVE_HANGS) {
            hanging = true;
            try {
                gate.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        super.save(batch);
    }

    @Override
    public List<EntryBlock> read(ReplicaKey key, long low, long high, int maxBytes) throws LogDbException {
        if (fault == Fault.READ_THROWS) {
            throw new IllegalStateException("a bug in reading");
        }
        if (fault == Fault.READ_ERROR) {
            throw new LinkageError("half a release");
        }
        mostBytesAsked = Math.max(mostBytesAsked, maxBytes);
        return super.read(key, low, high, maxBytes);
    }

    @Override
    public @Nullable StoredReplica recover(ReplicaKey key, List<String> recordKeys) {
        return null;
    }

    @Override
    public @Nullable LogSize sizeOf(ReplicaKey key, long lastIndex) {
        return null;
    }

    @Override
    public StoreCapacity capacity() {
        return StoreCapacity.UNKNOWN;
    }

    @Override
    public void close() throws LogDbException {
        closed = true;
        super.close();
    }
}
