package io.flotilla.transport.internal;

import io.flotilla.spi.TransportException;
import io.netty.util.internal.PlatformDependent;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The direct memory budget for send queues and request bodies: half of {@code -XX:MaxDirectMemorySize}, which defaults
 * to the heap size. The other half is left for the connections of clients, socket I/O, the log store, snapshots and
 * fragmentation in Netty's pools.
 *
 * <p>Each queue or server has a {@link Share}, which may not hold more than remains free. A slow peer or a flood of
 * uploads therefore cannot starve the others. Thread safe.
 */
public final class DirectMemory {
    /** The minimum direct memory limit of the JVM. With less, only a few large frames would fit. */
    private static final long LEAST_JVM_BYTES = 8L << 20;

    /** Enough for a largest frame in each direction. */
    private static final long LEAST_CLIENT_BYTES = 3L << 20;

    /** The budget that all hosts and servers of this process share, because the JVM's limit is process-wide. */
    private static final DirectMemory OF_JVM = new DirectMemory(NettyStatics.call(PlatformDependent::maxDirectMemory));

    private final long jvmBytes;
    private final long limitBytes;
    private final AtomicLong heldBytes = new AtomicLong();
    private final ClientMemory accepted;
    private final ClientMemory dialled;

    public DirectMemory(long jvmBytes) {
        this.jvmBytes = jvmBytes;
        this.limitBytes = jvmBytes / 2;
        this.accepted = new ClientMemory(Math.max(LEAST_CLIENT_BYTES, jvmBytes / 8));
        this.dialled = new ClientMemory(Math.max(LEAST_CLIENT_BYTES, jvmBytes / 4));
    }

    /** The separate budget for the clients that the hosts of this process serve. */
    public ClientMemory ofAccepted() {
        return accepted;
    }

    /** The separate budget for the connections that the clients in this process dial. */
    public ClientMemory ofDialled() {
        return dialled;
    }

    /** Returns the budget shared by all hosts in this JVM. */
    public static DirectMemory ofJvm() {
        return OF_JVM;
    }

    /** The bytes of direct memory that Netty holds in this process. The JVM's own meters omit them. */
    public static long nettyBytes() {
        return Math.max(0, PlatformDependent.usedDirectMemory());
    }

    /** @throws TransportException if the JVM's direct memory limit is too low */
    public void requireEnough() throws TransportException {
        if (jvmBytes < LEAST_JVM_BYTES) {
            throw new TransportException(
                    "this JVM may use " + jvmBytes
                            + " bytes of direct memory, but the transport needs at least " + LEAST_JVM_BYTES
                            + ": start it with -XX:MaxDirectMemorySize=64m, or with a larger heap",
                    null);
        }
    }

    /** Returns the limit for all shares together, in bytes. */
    public long limitBytes() {
        return limitBytes;
    }

    /** Returns the bytes currently reserved by all shares. */
    public long heldBytes() {
        return heldBytes.get();
    }

    /** Creates an empty share. Return all its memory before discarding it. */
    public Share share() {
        return new Share();
    }

    /** The memory reserved by one queue or server. Thread safe. */
    public final class Share {
        private final AtomicLong mine = new AtomicLong();

        private Share() {}

        /**
         * Reserves memory before it is allocated. Does not block.
         *
         * @param bytes at least 0; reserving 0 always succeeds
         * @return false, reserving nothing, if this share would hold more than remains free; treat that like a full
         *     queue
         */
        public boolean take(long bytes) {
            return take(bytes, 1);
        }

        /**
         * Like {@link #take}, but the share may grow to twice the memory that remains free. Control frames can thus be
         * queued when the share is full.
         */
        public boolean takeUrgent(long bytes) {
            return take(bytes, 2);
        }

        private boolean take(long bytes, int times) {
            if (bytes == 0) {
                return true;
            }
            long ofAll = heldBytes.get();
            while (mine.get() + bytes <= times * (limitBytes - ofAll - bytes)) {
                long found = heldBytes.compareAndExchange(ofAll, ofAll + bytes);
                if (found == ofAll) {
                    mine.addAndGet(bytes);
                    return true;
                }
                ofAll = found;
            }
            return false;
        }

        /** The size to which this share can grow while the others stay as they are. */
        public long capacityBytes() {
            return (limitBytes - heldBytes.get() + mine.get()) / 2;
        }

        /** Returns reserved bytes to the budget. Call it after freeing the memory. */
        public void give(long bytes) {
            mine.addAndGet(-bytes);
            heldBytes.addAndGet(-bytes);
        }

        /** Bytes that this share holds now. */
        public long heldBytes() {
            return mine.get();
        }
    }
}
