package io.flotilla.replica;

import static io.flotilla.schedules.ProtocolCluster.GROUP_ID;
import static io.flotilla.schedules.ProtocolCluster.GROUP_UID;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.model.HardState;
import io.flotilla.model.internal.Message;
import io.flotilla.raft.RaftNode;
import io.flotilla.replica.AppliedLog.Unit;
import io.flotilla.replica.RetainedLog.Reason;
import io.flotilla.schedules.Checks;
import io.flotilla.schedules.DurableImage;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import io.flotilla.spi.LogSize;
import io.flotilla.testkit.SeededRandom;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** A follower has applied 100 entries, and has a snapshot at index 80. All members have the first 20. */
class RetainedLogTest {
    private static final long LAST = 100;
    private static final long MATCHED = 20;
    private static final long LATE_NS = 11_000_000_000L;

    private final FakeSnapshotServices services = new FakeSnapshotServices();
    private final Owner owner = new Owner();
    private final Peers peers = new Peers();
    private final RetainedLog log = new RetainedLog(owner, follower(), peers, services);

    RetainedLogTest() {
        services.laggingLogBytes = Integer.MAX_VALUE;
        log.onStarted(LAST, new LogSize(LAST * 10_000, LAST));
    }

    private static RaftNode follower() {
        long[] terms = new long[(int) LAST];
        Arrays.fill(terms, 1);
        ProtocolNode node = new ProtocolNode(
                ProtocolCluster.config(1),
                ProtocolCluster.membership(3, 0),
                DurableImage.of(GROUP_UID, new HardState(1, 0, LAST), terms),
                new SeededRandom(1),
                Checks.NONE);
        node.step(new Message.Heartbeat(GROUP_ID, GROUP_UID, 2, 1, 1, LAST, 0));
        node.step(new Message.MatchedByAll(GROUP_ID, GROUP_UID, 2, 1, 1, MATCHED));
        return node.raft();
    }

    private long compactionIndex() {
        return log.compactionIndex(owner.covered);
    }

    private RetainedLog.Parts parts(long nowNs) {
        return requireNonNull(log.divide(nowNs));
    }

    @Test
    void keepsTheLogOfALaggingMemberWhileThatIsCheaperThanASnapshot() {
        assertThat(compactionIndex()).isEqualTo(MATCHED);
        services.laggingLogBytes = 0;
        assertThat(compactionIndex()).isEqualTo(owner.covered);
    }

    @Test
    void budgetFreesTheLogOfAHostThatIsDownWithoutASnapshot() {
        peers.down = true;
        parts(0).free(Reason.HOST_DOWN, Unit.BYTES);
        assertThat(compactionIndex()).isEqualTo(owner.covered);
        assertThat(log.awaitsCover()).isFalse();
    }

    @Test
    void budgetNeverCompactsBeyondTheSnapshot() {
        parts(0).free(Reason.MEMBER_LAGS, Unit.BYTES);
        assertThat(compactionIndex()).isEqualTo(80);
        assertThat(owner.coverWanted).isTrue();

        owner.covered = LAST;

        assertThat(log.takeCovered()).isTrue();
        assertThat(compactionIndex()).isEqualTo(LAST);
    }

    @Test
    void pinOutlastsEveryOtherReason() {
        owner.pinned = 50;
        parts(0).free(Reason.MEMBER_LAGS, Unit.BYTES);
        assertThat(compactionIndex()).isEqualTo(50);

        parts(0).free(Reason.TRANSFER, Unit.BYTES);

        assertThat(owner.unpinReason).contains("exceeded the log budget");
        assertThat(compactionIndex()).isGreaterThan(50);
    }

    @Test
    void logOfAFailingSnapshotCountsInTheTotalButPressesNoOtherGroup() {
        parts(0).free(Reason.MEMBER_LAGS, Unit.BYTES);
        assertThat(parts(0).size(Reason.NOT_COVERED, Unit.BYTES)).isPositive();
        assertThat(parts(LATE_NS).size(Reason.NOT_COVERED, Unit.BYTES)).isZero();
        assertThat(parts(LATE_NS).total(Unit.BYTES)).isEqualTo(parts(0).total(Unit.BYTES));
    }

    private static final class Owner implements RetainedLog.Owner {
        long covered = 80;
        long pinned = SnapshotTransfer.NO_PIN;
        String unpinReason = "";
        boolean coverWanted;

        @Override
        public long coveredIndex() {
            return covered;
        }

        @Override
        public long lastBudgetedIndex() {
            return LAST;
        }

        @Override
        public SnapshotRecord newestSnapshot() {
            return new SnapshotRecord(GROUP_ID, GROUP_UID, "file", covered, 1, covered, 100, 0, false);
        }

        @Override
        public boolean isOnDisk() {
            return false;
        }

        @Override
        public long pinnedIndex() {
            return pinned;
        }

        @Override
        public void unpinOldest(String reason) {
            pinned = SnapshotTransfer.NO_PIN;
            unpinReason = reason;
        }

        @Override
        public void onCoverWanted() {
            coverWanted = true;
        }
    }

    private static final class Peers implements KnownPeers {
        boolean down;

        @Override
        public boolean isHostDown(String hostId) {
            return down;
        }
    }
}
