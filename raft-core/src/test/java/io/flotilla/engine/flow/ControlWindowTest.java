package io.flotilla.engine.flow;

import static io.flotilla.engine.flow.ControlWindow.BUSY_BYTES;
import static io.flotilla.engine.flow.ControlWindow.INITIAL_MESSAGES;
import static io.flotilla.engine.flow.ControlWindow.MIN_MESSAGES;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One link with a base round trip of 20 ms, and the default election timeout. */
class ControlWindowTest {
    private static final long MS = 1_000_000;
    private static final int UNLIMITED = 10_000;

    private final ControlWindow window = new ControlWindow(new Timings(), 0);
    private long nowNs;

    @BeforeEach
    void measureBase() {
        round(20, 100, 0);
    }

    private void round(long ms, int controlBytes, int dataBytes) {
        window.onFrame(true, controlBytes);
        window.onFrame(false, dataBytes);
        window.onReceiptRequested(nowNs);
        nowNs += ms * MS;
        window.onReceipt(nowNs - ms * MS, ms * MS, nowNs);
    }

    private int takeAll(Turn turn) {
        int count = 0;
        for (; count < UNLIMITED && !window.refuses(turn, nowNs); count++) {
            window.take(turn, nowNs);
        }
        return count;
    }

    @Test
    void delayThatControlTrafficHasNotCausedLimitsNothing() {
        round(900, BUSY_BYTES, 10 * BUSY_BYTES);
        round(900, 100, 0);
        assertThat(takeAll(Turn.READ)).isEqualTo(UNLIMITED);
    }

    @Test
    void lateRoundCountsBeforeItsReceipt() {
        window.onFrame(true, BUSY_BYTES);
        window.onReceiptRequested(nowNs);
        nowNs += 300 * MS;
        window.checkRound(nowNs);
        assertThat(takeAll(Turn.READ)).isEqualTo(INITIAL_MESSAGES);
    }

    @Test
    void windowGrowsWithTimelyRoundsAndEndsWhenItRefusesNothing() {
        round(900, BUSY_BYTES, 0);
        assertThat(takeAll(Turn.READ)).isEqualTo(MIN_MESSAGES);
        round(20, BUSY_BYTES, 0);
        assertThat(takeAll(Turn.READ)).isEqualTo(2 * MIN_MESSAGES);
        nowNs += 2000 * MS;
        assertThat(takeAll(Turn.READ)).isEqualTo(UNLIMITED);
    }

    @Test
    void readsLeaveTheOtherKindsAShare() {
        round(900, BUSY_BYTES, 0);
        takeAll(Turn.READ);
        assertThat(takeAll(Turn.ELECTION)).isEqualTo(2);
        assertThat(takeAll(Turn.REPEAT)).isEqualTo(MIN_MESSAGES / 4);
    }

    @Test
    void lostReceiptOrConnectionLeaksNoTurn() {
        round(900, BUSY_BYTES, 0);
        takeAll(Turn.READ);
        window.onReceiptRequested(nowNs);
        nowNs += 100 * MS;
        round(900, BUSY_BYTES, 0);
        assertThat(takeAll(Turn.READ)).isEqualTo(MIN_MESSAGES);
        window.onConnectionChanged();
        assertThat(takeAll(Turn.READ)).isEqualTo(MIN_MESSAGES);
    }

    @Test
    void longerPathBecomesTheBase() {
        for (int i = 0; i < 30; i++) {
            takeAll(Turn.READ);
            round(400, BUSY_BYTES, 0);
        }
        assertThat(takeAll(Turn.READ)).isGreaterThan(INITIAL_MESSAGES);
    }
}
