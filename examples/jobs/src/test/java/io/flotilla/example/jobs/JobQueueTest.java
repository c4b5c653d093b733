package io.flotilla.example.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.junit.jupiter.api.Test;

class JobQueueTest {
    @Test
    void snapshotReplacesTheJobs() throws IOException {
        JobQueue queue = new JobQueue();
        queue.recoverFromSnapshot(snapshotWithOneJob(1, 100), List.of(), () -> false);
        queue.recoverFromSnapshot(snapshotWithOneJob(2, 200), List.of(), () -> false);

        assertThat(queue.query("").number()).isOne();
        assertThat(queue.nextDeadlineMs()).isEqualTo(200);
    }

    private static InputStream snapshotWithOneJob(long id, long deadlineMs) throws IOException {
        var bytes = new ByteArrayOutputStream();
        var out = new DataOutputStream(bytes);
        out.writeLong(0);
        out.writeInt(1);
        new Job(id, 1, "").write(out);
        out.writeLong(deadlineMs);
        return new ByteArrayInputStream(bytes.toByteArray());
    }
}
