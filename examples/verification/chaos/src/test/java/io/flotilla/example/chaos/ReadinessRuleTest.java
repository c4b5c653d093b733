package io.flotilla.example.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;

/** Tests when a node whose writes fail may stay ready. */
class ReadinessRuleTest {
    private final ReadinessRule rule = new ReadinessRule(0);

    /** Fails one write per second through the ready n1, and returns the first violation with its second. */
    private String failWrites(int from, int to, boolean votes, IntPredicate othersServe) {
        for (int second = from; second < to; second++) {
            long nowNs = TimeUnit.SECONDS.toNanos(second);
            if (othersServe.test(second)) {
                rule.onServed("n2", nowNs);
            }
            String violation = rule.onFailedWhileReady("n1", votes, nowNs, nowNs);
            if (!violation.isEmpty()) {
                return second + ": " + violation;
            }
        }
        return "";
    }

    @Test
    void nodeMustNotBeReadyWhileTheGroupServesOnlyThroughOthers() {
        assertThat(failWrites(0, 60, false, second -> true)).isEqualTo("10: the group served through other nodes");
    }

    @Test
    void voterOfAGroupWithoutAQuorumMustNotBeReady() {
        assertThat(failWrites(0, 60, true, second -> false)).isEqualTo("10: it has a voter of the group");
    }

    @Test
    void forwardingNodeMayBeReadyOnlyUntilTheGroupHasRecovered() {
        assertThat(failWrites(0, 60, false, second -> second < 2 || second >= 30))
                .isEqualTo("40: the group served through other nodes");
    }

    @Test
    void successOrUnreadinessRestartsTheTolerance() {
        assertThat(failWrites(0, 9, true, second -> true)).isEmpty();
        rule.onUnready("n1");
        assertThat(failWrites(9, 18, true, second -> true)).isEmpty();
        rule.onServed("n1", TimeUnit.SECONDS.toNanos(18));
        assertThat(failWrites(18, 27, true, second -> true)).isEmpty();
    }
}
