package io.flotilla.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RepairTest {
    @Test
    void repairCountChangesOnlyWithARepair() {
        long first = Repair.nextTerm(17, 2);
        assertThat(first).isEqualTo(1_002_000_000L);
        long second = Repair.nextTerm(first + 5, 2);
        assertThat(second).isEqualTo(2_002_000_000L);
        assertThat(Repair.count(17)).isZero();
        assertThat(Repair.count(second)).isEqualTo(2);
        assertThat(Repair.separatesTerms(17, first)).isTrue();
        assertThat(Repair.separatesTerms(first + 5, second)).isTrue();
        assertThat(Repair.separatesTerms(1, 5_000_000)).isFalse();
        assertThat(Repair.separatesTerms(0, first))
                .as("one that joins has heard nothing yet")
                .isFalse();
        assertThat(Repair.separatesTerms(first, first + 999_999)).isFalse();
    }

    @Test
    void repairsOnDifferentHostsAreDistinguishable() {
        assertThat(Repair.separatesTerms(Repair.nextTerm(17, 1), Repair.nextTerm(17, 2)))
                .isTrue();
    }
}
