package io.flotilla.host.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.codec.StoredRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.host.offline.StoredHost;
import io.flotilla.model.Membership;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.InMemoryDisk;
import io.flotilla.testkit.SnapshotDisk;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tombstones count per group uid. */
class ReplicaCatalogTest {
    private static final long OLD_UID = 11;
    private static final long NEW_UID = 22;

    @Test
    void tombstoneOutlivesAReplicaOfAnotherUidAndARestart() throws Exception {
        InMemoryDisk disk = new InMemoryDisk();
        try (LogDb store = disk.open()) {
            ReplicaCatalog catalog = new ReplicaCatalog(store, new SnapshotDisk().open());
            addAndRemove(catalog, 3, OLD_UID);
            assertThat(catalog.recordsOf(1, 2, NEW_UID)).isEqualTo(StartRule.Records.EARLIER_TOMBSTONE);
            addAndRemove(catalog, 2, NEW_UID);
            assertBothTombstonesCount(catalog);
        }
        try (LogDb store = disk.open()) {
            assertBothTombstonesCount(new ReplicaCatalog(store, new SnapshotDisk().open()));
        }
    }

    private static void addAndRemove(ReplicaCatalog catalog, long replicaId, long uid) throws Exception {
        Membership members =
                GroupConfig.founding(1, replicaId, Map.of(replicaId, "a")).foundingMembership();
        ReplicaCatalog.Entry entry =
                new ReplicaCatalog.Entry(new StoredRecord.GroupRecord(1, replicaId, uid, 1, members));
        WriteBatch batch = new WriteBatch();
        batch.records().addAll(catalog.preserveTombstone(entry.group));
        StoredHost.put(batch, RecordKeys.removedKey(1), new StoredRecord.RemovedRecord(1, replicaId, uid));
        catalog.store().save(batch);
        catalog.put(entry);
        catalog.onRemoved(entry.key());
    }

    private static void assertBothTombstonesCount(ReplicaCatalog catalog) {
        assertThat(catalog.recordsOf(1, 3, OLD_UID)).isEqualTo(StartRule.Records.TOMBSTONE);
        assertThat(catalog.recordsOf(1, 2, NEW_UID)).isEqualTo(StartRule.Records.TOMBSTONE);
        assertThat(catalog.recordsOf(1, 3, NEW_UID)).isEqualTo(StartRule.Records.EARLIER_TOMBSTONE);
    }
}
