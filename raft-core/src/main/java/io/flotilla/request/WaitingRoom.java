package io.flotilla.request;

import io.flotilla.codec.ClientProtocol;
import io.flotilla.model.internal.MemoryBudget;
import java.util.concurrent.atomic.AtomicInteger;

/** What the waiting queries of a host share: their memory, and the time for running them again. Thread safe. */
public final class WaitingRoom {
    /** Keeps them below a quarter of a client's window, so that they cannot block the write that wakes them. */
    private static final int MEMORY_DIVISOR = 24;

    private final MemoryBudget memory;
    private final AtomicInteger sweepers = new AtomicInteger();

    WaitingRoom(long maxBytesInMemory) {
        memory = new MemoryBudget(Math.max(1, maxBytesInMemory / MEMORY_DIVISOR));
    }

    /** Counts a query until it ends. Returns false if there is no room. */
    public boolean tryAdmit(ReadRequest read) {
        long bytes = ClientProtocol.REQUEST_OVERHEAD_BYTES + (read.query() instanceof byte[] query ? query.length : 0L);
        if (!memory.tryReserve(bytes)) {
            return false;
        }
        var _ = read.whenComplete((_, _) -> {
            memory.release(bytes);
            read.setAwaitedChange(null);
        });
        return true;
    }

    public long limitBytes() {
        return memory.limitBytes();
    }

    /** Changes the number of replicas that have queries to run again, and returns it. */
    public int addSweepers(int change) {
        return sweepers.addAndGet(change);
    }
}
