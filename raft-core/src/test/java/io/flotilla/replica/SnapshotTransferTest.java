package io.flotilla.replica;

import static io.flotilla.replica.SnapshotTransfer.NO_PIN;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import org.junit.jupiter.api.Test;

class SnapshotTransferTest {
    private static final long INDEX = 100;
    private static final SnapshotRecord SNAPSHOT =
            new SnapshotRecord(1, 1, "file", INDEX, 1, INDEX, 1_000_000_000, 7, false);

    private final FakeSnapshotServices host = new FakeSnapshotServices();
    private final SnapshotTransfer transfer = new SnapshotTransfer("b", host);

    private void pass(long seconds) {
        host.advanceSeconds(seconds);
        transfer.expire(0);
    }

    private void fetchTwoChunks(SnapshotTransfer each) {
        assertThat(each.tryAdmit(SNAPSHOT, 0)).isTrue();
        assertThat(each.tryAdmit(SNAPSHOT, 10)).isTrue();
    }

    private void assertHoldsNothing() {
        assertThat(transfer.pinnedIndex()).isEqualTo(NO_PIN);
        assertThat(host.slots.takenCount()).isZero();
        assertThat(host.openFiles).isZero();
    }

    @Test
    void waitingHoldsNothing() {
        transfer.onNeeded();
        assertHoldsNothing();
    }

    @Test
    void saveHoldsThePinOnlyWhileItAdvances() {
        for (int i = 0; i < 5; i++) {
            transfer.onSaveProgress(INDEX);
            pass(29);
            assertThat(transfer.pinnedIndex()).isEqualTo(INDEX);
        }
        pass(1);
        assertHoldsNothing();
    }

    @Test
    void fetchHoldsSlotPinAndFileUntilItStalls() {
        fetchTwoChunks(transfer);
        assertThat(host.slots.takenCount()).isOne();
        assertThat(host.openFiles).isOne();
        pass(29);
        assertThat(transfer.pinnedIndex()).isEqualTo(INDEX);
        pass(1);
        assertHoldsNothing();
    }

    @Test
    void repeatingTheFirstChunkTakesNoSlotAndRenewsNoPin() {
        for (int i = 0; i < 3; i++) {
            assertThat(transfer.tryAdmit(SNAPSHOT, 0)).isTrue();
            assertThat(host.slots.takenCount()).isZero();
            pass(10);
        }
        assertHoldsNothing();
    }

    @Test
    void newerSaveDoesNotMoveThePinOfAFetch() {
        fetchTwoChunks(transfer);
        transfer.onSaveProgress(INDEX + 50);
        assertThat(transfer.pinnedIndex()).isEqualTo(INDEX);
    }

    @Test
    void lastChunkFreesTheSlotAndLeavesTimeToVerify() {
        fetchTwoChunks(transfer);
        transfer.onSent(SNAPSHOT);
        assertThat(host.slots.takenCount()).isZero();
        pass(79); // 50 s for a gigabyte
        assertThat(transfer.pinnedIndex()).isEqualTo(INDEX);
        pass(1);
        assertHoldsNothing();
    }

    @Test
    void memberNeededForAQuorumTakesTheSlot() {
        SnapshotTransfer other = new SnapshotTransfer("c", host);
        fetchTwoChunks(other);
        assertThat(transfer.tryAdmit(SNAPSHOT, 0)).isFalse();
        assertThat(transfer.supplier().hasFailed()).isTrue();

        transfer.onNeeded();
        fetchTwoChunks(transfer);

        assertThat(other.tryAdmit(SNAPSHOT, 20)).isFalse();
        assertThat(other.supplier().hasFailed()).as("it keeps its chunks").isFalse();
    }

    @Test
    void catchingUpHoldsThePinWhileTheLagShrinks() {
        fetchTwoChunks(transfer);
        transfer.onCatchingUp(INDEX, INDEX + 1000);
        assertThat(host.openFiles).isZero();
        host.advanceSeconds(30);
        transfer.onCatchingUp(INDEX + 500, INDEX + 1200);
        assertThat(transfer.pinnedIndex()).isEqualTo(INDEX + 500);
        assertThat(transfer.problem()).isNull();

        host.advanceSeconds(30);
        transfer.onCatchingUp(INDEX + 600, INDEX + 2000);

        assertHoldsNothing();
        assertThat(transfer.problem()).extracting(Symptom::kind).isEqualTo(ProblemKind.CANNOT_CATCH_UP);
    }
}
