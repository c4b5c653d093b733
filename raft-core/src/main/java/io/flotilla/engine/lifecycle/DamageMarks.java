package io.flotilla.engine.lifecycle;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.QuarantineRecord;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.log.PendingWrites;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.model.ReplicaKey;
import io.flotilla.replica.Replica;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.spi.WriteBatch.RecordWrite;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stores the marks of damaged states, so that a restart does not forget them. */
public final class DamageMarks {
    private static final Logger LOG = LoggerFactory.getLogger(DamageMarks.class);

    private DamageMarks() {}

    /** Stores a changed mark, and wakes the replica so that it tells its group. Called on the step worker. */
    public static void onChanged(ReplicaHandle handle, ActiveReplicas groups, PendingWrites writes) {
        Replica replica = groups.find(handle.config().groupId());
        if (replica == null || replica.handle() != handle || !replica.isActive()) {
            return;
        }
        String reason = handle.machine().damage().reason();
        if (reason != null) {
            LOG.error("{} has a damaged state: {}", handle.key(), reason);
        } else {
            LOG.info("{} has verified its state, and no longer counts as damaged", handle.key());
        }
        if (replica.isOnDisk()) {
            writes.add(recordWrite(handle));
        }
        replica.onDamageChanged();
        handle.notifyWatcher();
        groups.touch(replica);
    }

    /** The replica reports itself to its group as a damaged one does, but stores no mark. */
    public static void onLeadershipDeclined(ReplicaHandle handle, ActiveReplicas groups) {
        Replica replica = groups.find(handle.config().groupId());
        if (replica != null && handle.equals(replica.handle()) && replica.isActive()) {
            replica.onDamageChanged();
            groups.touch(replica);
        }
    }

    /** The write that stores or deletes the mark of a replica. */
    public static RecordWrite recordWrite(ReplicaHandle handle) {
        ReplicaKey key = handle.key();
        String reason = handle.machine().damage().reason();
        return new RecordWrite(
                RecordKeys.damageKey(key.groupId()),
                reason == null
                        ? null
                        : RecordCodec.encode(new QuarantineRecord(key.groupId(), key.replicaId(), reason)));
    }
}
