package io.flotilla.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.worker.InboundBatch;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The network inbox is bounded in count and in bytes, and only queued batches count. */
class StepWorkerInboxTest {
    private static final String WAITING = "inbound_bytes";
    private static final int ENOUGH = 1 << 20;

    private StepWorker worker;

    @BeforeEach
    void start() throws Exception {
        worker = StillWorker.make();
    }

    private int offerUntilFull(int bytes) {
        int taken = 0;
        while (worker.offer(new InboundBatch("h2", new PeerIncarnations("h1", 1, 0), bytes))) {
            taken++;
            assertThat(taken).isLessThan(ENOUGH);
        }
        return taken;
    }

    private long waitingBytes() {
        worker.periodic.runHousekeeping();
        return worker.counters().gauges().published().getOrDefault(WAITING, 0L);
    }

    private void turnUntilEmpty() {
        while (worker.doWork() > 0) {
            assertThat(waitingBytes()).isGreaterThanOrEqualTo(0);
        }
    }

    @Test
    void droppedBatchIsNotCountedAsWaiting() {
        int taken = offerUntilFull(10);
        assertThat(worker.offer(new InboundBatch("h2", new PeerIncarnations("h1", 1, 0), 10)))
                .isFalse();
        assertThat(waitingBytes()).isEqualTo(10L * taken);
        turnUntilEmpty();
        assertThat(waitingBytes()).isZero();
    }

    /** Timers and callers have their turn between. */
    @Test
    void oneIterationDoesNotDrainAFullInbox() {
        offerUntilFull(10);
        assertThat(worker.doWork()).isPositive();
        assertThat(waitingBytes()).isPositive();
    }

    @Test
    void largeFramesFillTheInbox() {
        int bytes = 16 << 20;
        int taken = offerUntilFull(bytes);
        assertThat(taken).isBetween(1, 16);
        assertThat(worker.offer(new InboundBatch("h2", new PeerIncarnations("h1", 1, 0), 10)))
                .as("no byte is left")
                .isFalse();
        turnUntilEmpty();
        assertThat(offerUntilFull(bytes)).isEqualTo(taken);
    }
}
