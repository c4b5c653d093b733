package io.flotilla.logdb.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.spi.WriteBatch;
import java.util.Random;
import org.junit.jupiter.api.Test;

class WritePlanTest {
    @Test
    void aHugeBatchLeavesOnlyThePooledRecordsBehind() {
        int pooled = WritePlan.MAX_POOLED_RECORDS;
        GrowingLogs logs = new GrowingLogs(new Random(1), 1);
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i <= pooled; i++) {
            batch.writes().add(logs.grow(0, 16, 0));
        }
        WritePlan plan = new WritePlan(new GroupIndex());
        plan.add(batch);
        DirectoryRecord kept = plan.record(pooled - 1);
        DirectoryRecord dropped = plan.record(pooled);

        plan.clear();
        plan.add(batch);

        assertThat(plan.record(pooled - 1)).isSameAs(kept);
        assertThat(plan.record(pooled)).isNotSameAs(dropped);
    }
}
