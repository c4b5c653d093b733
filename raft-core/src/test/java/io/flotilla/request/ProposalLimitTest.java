package io.flotilla.request;

import static io.flotilla.request.ProposalLimit.PORTION_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.HostMetrics;
import io.flotilla.config.EngineConfig;
import io.flotilla.model.internal.MemoryBudget;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** A group's limit borrows memory from the host's budget. */
class ProposalLimitTest {
    private final MemoryBudget memory = new MemoryBudget(4 * PORTION_BYTES);
    private final ProposalLimit limit = new ProposalLimit(3 * PORTION_BYTES, memory);

    @Test
    void borrowsWholePortionsAndReturnsThemWhenIdle() {
        assertThat(limit.tryAcquire(1)).isTrue();
        assertThat(memory.reservedBytes()).isEqualTo(PORTION_BYTES);
        assertThat(limit.tryAcquire(PORTION_BYTES)).isTrue();
        assertThat(memory.reservedBytes()).isEqualTo(2 * PORTION_BYTES);
        limit.release(PORTION_BYTES);
        assertThat(memory.reservedBytes()).as("near what is used, it is kept").isEqualTo(2 * PORTION_BYTES);
        limit.release(1);
        assertThat(memory.reservedBytes()).isZero();
    }

    @Test
    void queuedProposalsShareOneClockReadUntilOneLeavesTheQueue() {
        AtomicLong reads = new AtomicLong();
        Measurements metrics = new Measurements(new HostMetrics() {}, reads::incrementAndGet);
        assertThat(limit.tryAcquire(2)).isTrue();
        assertThat(limit.submissionNs(metrics)).isEqualTo(1);
        assertThat(limit.submissionNs(metrics)).isEqualTo(1);
        limit.resetSubmissionTime();
        assertThat(limit.submissionNs(metrics)).isEqualTo(2);
        limit.release(1);
        assertThat(limit.submissionNs(metrics)).isEqualTo(3);
    }

    @Test
    void returnsExcessMemoryToTheHost() {
        assertThat(limit.tryAcquire(3 * PORTION_BYTES)).isTrue();
        limit.release(3 * PORTION_BYTES - 1);
        assertThat(memory.reservedBytes()).isEqualTo(PORTION_BYTES);
    }

    @Test
    void rejectsRequestOverTheGroupLimitWithoutCountingIt() {
        assertThat(limit.tryAcquire(3 * PORTION_BYTES)).isTrue();
        assertThat(limit.tryAcquire(1)).isFalse();
        assertThat(limit.bytes()).isEqualTo(3 * PORTION_BYTES);
        assertThat(limit.borrowedBytes()).isEqualTo(3 * PORTION_BYTES);
    }

    @Test
    void rejectsRequestOverTheHostBudgetWithoutCountingIt() {
        ProposalLimit other = new ProposalLimit(3 * PORTION_BYTES, memory);
        assertThat(other.tryAcquire(3 * PORTION_BYTES)).isTrue();
        assertThat(limit.tryAcquire(PORTION_BYTES + 1)).isFalse();
        assertThat(limit.bytes()).isZero();
        assertThat(limit.tryAcquire(PORTION_BYTES)).isTrue();
        assertThat(memory.reservedBytes()).isEqualTo(4 * PORTION_BYTES);
    }

    @Test
    void retiredLimitAdmitsNothingAndHoldsNoMemory() {
        assertThat(limit.tryAcquire(10)).isTrue();
        limit.retire();
        assertThat(memory.reservedBytes()).isZero();
        assertThat(limit.tryAcquire(1)).isFalse();
        limit.release(10);
        assertThat(limit.bytes()).isZero();
        assertThat(memory.reservedBytes()).isZero();
    }

    @Test
    void theDefaultBudgetIsEnoughForAProposalInEachOfVeryManyGroups() {
        MemoryBudget host = new MemoryBudget(EngineConfig.DEFAULT.maxBytesInMemory());
        for (int group = 0; group < 100_000; group++) {
            assertThat(new ProposalLimit(1 << 20, host).tryAcquire(100)).isTrue();
        }
    }

    @Test
    void hugeLimitIsAccepted() {
        ProposalLimit wide = new ProposalLimit(Long.MAX_VALUE, new MemoryBudget(Long.MAX_VALUE));
        assertThat(wide.tryAcquire(1L << 35)).isTrue();
        assertThat(wide.borrowedBytes()).isEqualTo(1L << 35);
        assertThat(wide.tryAcquire(1)).isFalse();
    }

    @Test
    void oneLargeRequestFitsBesideSmallOnesWhateverTheLimit() {
        MemoryBudget host = new MemoryBudget(16 << 20);
        ProposalLimit group = new ProposalLimit(1 << 20, host);

        assertThat(group.tryAcquire(1000)).isTrue();
        assertThat(group.tryAcquire(8 << 20)).isTrue();
        assertThat(group.tryAcquire(1000)).isTrue();
        assertThat(group.tryAcquire(2 << 20)).isFalse();

        group.release(8 << 20);
        assertThat(group.tryAcquire(1 << 20)).isFalse();
        group.release(2000);
        assertThat(host.reservedBytes()).isZero();
    }
}
