package io.flotilla.engine;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.spi.WriteBatch;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Records whether this store has joined groups, so that peers may accept it in place of the host's earlier store.
 * Thread safe.
 */
final class JoinRecord {
    private final HostIdentity identity;
    private final StepWorkers workers;
    /** Whether the metadata record is written or being written. It keeps {@link #joins} set across restarts. */
    private final AtomicBoolean recorded;

    private volatile boolean joins;

    /** @param configured whether the application has declared that this host joins */
    JoinRecord(HostIdentity identity, StepWorkers workers, boolean recorded, boolean configured) {
        this.identity = identity;
        this.workers = workers;
        this.recorded = new AtomicBoolean(recorded);
        this.joins = recorded || configured;
    }

    boolean isSet() {
        return joins;
    }

    /** Sets {@link #joins} in memory only, so it lasts until the next restart. */
    void set() {
        joins = true;
    }

    void persist() {
        joins = true;
        if (recorded.compareAndSet(false, true)) {
            StoredRecord own = new StoredRecord.PinRecord(identity.hostId(), identity.storeIncarnation());
            workers.saveRecord(new WriteBatch.RecordWrite(RecordKeys.joinedKey(), RecordCodec.encode(own)), () -> {});
        }
    }
}
