package io.flotilla.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TransferSlotsTest {
    private static final long SECOND_NS = 1_000_000_000L;

    private final TransferSlots slots = new TransferSlots(2);

    @Test
    void whoComesFirstIsLetInAndTheRestFollowInTheirOrder() {
        assertThat(slots.take("a", 0)).isTrue();
        assertThat(slots.take("b", 0)).isTrue();
        assertThat(slots.take("c", 0)).isFalse();
        assertThat(slots.take("d", 0)).isFalse();
        assertThat(slots.take("a", 1)).isTrue();
        slots.release("a");
        assertThat(slots.take("d", 2)).isFalse();
        assertThat(slots.take("a", 2)).isFalse();
        assertThat(slots.take("c", 2)).isTrue();
    }

    @Test
    void whoFallsSilentLosesItsPlace() {
        slots.take("a", 0);
        slots.take("b", 0);
        slots.take("c", 0);
        assertThat(slots.take("b", 14 * SECOND_NS)).isTrue();
        assertThat(slots.take("d", 16 * SECOND_NS)).isTrue();
        assertThat(slots.take("c", 16 * SECOND_NS)).isFalse();
    }

    @Test
    void readyTransfersPassTheQueueWithinTheLimit() {
        slots.take("a", 0);
        slots.take("b", 0);
        assertThat(slots.takeAhead("c", 0)).isTrue();
        assertThat(slots.take("b", 0)).isFalse();
        assertThat(slots.takeAhead("a", 0)).isTrue();
        assertThat(slots.takeAhead("b", 0)).isFalse();
        assertThat(slots.take("a", 14 * SECOND_NS)).isTrue();
        assertThat(slots.takeAhead("b", 16 * SECOND_NS)).isTrue();
        assertThat(slots.takeAhead("c", 16 * SECOND_NS)).isFalse();
    }
}
