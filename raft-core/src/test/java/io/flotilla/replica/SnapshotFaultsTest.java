package io.flotilla.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.codec.StoredRecord.SnapshotRecord;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class SnapshotFaultsTest {
    @Test
    void failedReplacementStillQuotesTheDamage() {
        SnapshotRecord snapshot = new SnapshotRecord(1, 1, "file", 5, 1, 5, 100, 0, false);
        SnapshotFaults faults = new SnapshotFaults();
        faults.onDamaged(snapshot, new IOException("bad block"));
        faults.onFailed("no space", 0);

        assertThat(faults.describe(snapshot)).asString().contains("bad block", "no space");
    }
}
