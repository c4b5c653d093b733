package io.flotilla.example.jobs.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.jobs.Job;
import java.util.List;
import org.junit.jupiter.api.Test;

class AuditTest {
    @Test
    void findsLostDuplicatedAndEarlyJobs() {
        Audit audit = new Audit();
        List.of("lost", "twice", "early").forEach(audit::onEnqueued);
        audit.onDelivered(new Job(1, 1, "twice"), 0, 1);
        audit.onDelivered(new Job(2, 1, "twice"), 2, 3);
        audit.onDelivered(new Job(3, 1, "early"), 4, 5);
        audit.onDelivered(new Job(3, 2, "early"), 6, 7);

        assertThat(audit.counts()).isEqualTo(new Audit.Counts(3, 1, 1, 1, 1));
        assertThat(audit.counts().passed()).isFalse();
    }

    @Test
    void deliveryOfACompletedJobCountsAsALostWrite() {
        Audit audit = new Audit();
        Job job = new Job(1, 1, "done");
        audit.onEnqueued(job.payload());
        audit.onDelivered(job, 0, 1);
        audit.onCompleted(job);
        audit.onDelivered(new Job(1, 2, "done"), 2, Long.MAX_VALUE);

        assertThat(audit.counts().lost()).isOne();
    }
}
