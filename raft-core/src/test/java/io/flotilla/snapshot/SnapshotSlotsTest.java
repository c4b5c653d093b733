package io.flotilla.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.SnapshotLimits;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SnapshotSlotsTest {
    private static final long SECOND_NS = 1_000_000_000L;

    private final SnapshotSlots slots = new SnapshotSlots(2);

    private boolean take(String transfer, String peer, long seconds) {
        return slots.take(transfer, peer, false, seconds * SECOND_NS);
    }

    private void fill() {
        assertThat(take("a", "p", 0)).isTrue();
        assertThat(take("b", "p", 0)).isTrue();
    }

    @Test
    void limitsTheTransfersAndRenewsTheirSlots() {
        fill();
        assertThat(take("c", "p", 0)).isFalse();
        assertThat(take("a", "p", 1)).isTrue();
        slots.release("a");
        assertThat(take("c", "p", 1)).isTrue();
        assertThat(take("a", "p", 1)).isFalse();
    }

    @Test
    void tinySnapshotsEarnNoRoomForLargerOnes() {
        SnapshotSlots small =
                SnapshotSlots.incoming(SnapshotLimits.DEFAULT, 16 << 20).forLength(200);
        assertThat(takeAll(small, 200)).isEqualTo(64);
        IntStream.range(0, 64).forEach(owner -> small.finish(owner, true, 0));

        assertThat(takeAll(small, 250_000)).isEqualTo(2);
        small.finish(0, true, 0);
        small.release(1);
        assertThat(takeAll(small, 250_000)).isEqualTo(3);
        IntStream.range(0, 3).forEach(owner -> small.finish(owner, true, 2 * SECOND_NS));
        assertThat(takeAll(small, 250_000)).isEqualTo(2);
    }

    private static int takeAll(SnapshotSlots small, long bytes) {
        int count = 0;
        while (small.take(count, bytes, "p", false, 0)) {
            count++;
        }
        return count;
    }

    @Test
    void admissionAloneTakesNoSlot() {
        for (int i = 0; i < 10; i++) {
            assertThat(slots.admits("transfer " + i, "p", false, 0)).isTrue();
        }
        assertThat(slots.takenCount()).isZero();
    }

    @Test
    void transferThatStopsLosesItsSlot() {
        fill();
        assertThat(take("b", "p", 9)).isTrue();
        assertThat(take("c", "p", 9)).isFalse();
        assertThat(take("c", "p", 11)).isTrue();
        assertThat(take("a", "p", 11)).isFalse();
    }

    @Test
    void peersTakeTurns() {
        fill();
        assertThat(take("c", "q", 0)).isFalse();
        assertThat(take("d", "p", 0)).isFalse();
        slots.release("a");
        assertThat(take("d", "p", 1)).isFalse();
        assertThat(take("c", "q", 1)).isTrue();
    }

    @Test
    void peerThatStopsAskingLosesItsTurn() {
        fill();
        assertThat(take("c", "q", 0)).isFalse();
        slots.release("a");
        assertThat(take("d", "p", 2)).isFalse();
        assertThat(take("d", "p", 4)).isTrue();
    }

    @Test
    void transferForAQuorumTakesTheSlotOfAnotherButNotOfItsLike() {
        fill();
        assertThat(slots.take("c", "q", true, 0)).isTrue();
        assertThat(take("a", "p", 0)).isFalse();
        assertThat(slots.take("d", "q", true, 0)).isTrue();
        assertThat(slots.take("e", "q", true, 0)).isFalse();
        assertThat(slots.takenCount()).isEqualTo(2);
    }
}
