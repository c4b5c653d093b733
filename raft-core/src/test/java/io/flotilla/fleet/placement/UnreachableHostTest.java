package io.flotilla.fleet.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Which outages move leaders, and for how long. Six idle groups run on h1 to h3 with a balancer. */
@Tag("slow")
class UnreachableHostTest {
    private static final int GROUPS = 6;

    private final Fleet fleet =
            new Fleet(StateMachineKind.IN_MEMORY, (host, config) -> config.leaderBalancing(LeaderBalancing.DEFAULT));

    @BeforeEach
    void balance() {
        LongStream.rangeClosed(1, GROUPS).forEach(group -> fleet.create(group, 3));
        fleet.stage.runFor(15_000);
        assertThat(ledBy("h3")).isEqualTo(2);
    }

    @Test
    void oneCrashCostsNoWaitButASecondOneDoes() {
        crashAndReturn();
        assertThat(ledBy("h3")).isEqualTo(2);

        crashAndReturn();
        fleet.stage.runFor(20_000);
        assertThat(ledBy("h3")).isZero();
        fleet.stage.runFor(10_000);
        assertThat(ledBy("h3")).isEqualTo(2);
    }

    @Test
    void repeatedCrashesCountOnlyAgainstTheHostThatCrashed() {
        for (int i = 0; i < 4; i++) {
            crashAndReturn();
        }
        fleet.host(2).close();
        fleet.restart(2);
        fleet.stage.runFor(30_000);
        assertThat(List.of(ledBy("h1"), ledBy("h2"), ledBy("h3"))).containsExactly(3L, 3L, 0L);
    }

    @Test
    void slowHostIsWorseThanALinkInItsWait() {
        for (int i = 0; i < 4; i++) {
            fleet.stage.partition(List.of("h2"), List.of("h3"));
            fleet.stage.runFor(3_000);
            fleet.stage.heal();
            fleet.stage.runFor(12_000);
        }
        assertThat(ledBy("h1")).isEqualTo(GROUPS);

        fleet.stage.world().network().setBandwidth(1, 3000);
        for (int i = 0; i < 400; i++) {
            var unused = fleet.host(2).propose(1 + i % GROUPS, new byte[30_000], Fleet.TIMEOUT, Routing.FORWARD);
            fleet.stage.runFor(50);
        }
        assertThat(LongStream.rangeClosed(1, GROUPS)
                        .mapToObj(group -> fleet.host(2).leader(group).hostId()))
                .isSubsetOf("h2", "h3");
    }

    private void crashAndReturn() {
        fleet.crash(3);
        fleet.stage.runFor(8_000);
        fleet.start(3);
        fleet.stage.runFor(6_000);
    }

    @Test
    void cleanRestartsCostNoWait() {
        for (int i = 0; i < 3; i++) {
            fleet.host(3).close();
            crashAndReturn();
            assertThat(ledBy("h3")).isEqualTo(2);
        }
    }

    @Test
    void hostThatIsDownForAllMovesNothingElse() {
        fleet.crash(3);
        fleet.stage.runFor(4_000);
        fleet.until(() -> ledBy("h1") == 3 && ledBy("h2") == 3);
        long terms = terms();
        fleet.stage.runFor(30_000);
        assertThat(terms()).isEqualTo(terms);

        fleet.restart(2);
        fleet.stage.runFor(30_000);
        assertThat(ledBy("h1"))
                .as("after a restart of h2, which has not heard h3 since")
                .isEqualTo(3);
    }

    @Test
    void sleepingLeadersLeaveACutLinkAndReturnAfterIt() {
        fleet.stage.partition(List.of("h2"), List.of("h3"));
        fleet.stage.runFor(15_000);
        assertThat(ledBy("h1")).isEqualTo(GROUPS);

        fleet.stage.heal();
        fleet.stage.runFor(15_000);
        assertThat(ledBy("h1")).isEqualTo(GROUPS);
        fleet.stage.runFor(15_000);
        assertThat(ledBy("h1")).isEqualTo(2);
    }

    @Test
    void voterThatAnnouncesNothingCountsAsEqual() {
        fleet.stage.hang("h1", "condition");
        long terms = terms();
        fleet.stage.partition(List.of("h2"), List.of("h3"));
        fleet.stage.runFor(30_000);
        assertThat(terms()).isEqualTo(terms);
    }

    private long ledBy(String host) {
        return LongStream.rangeClosed(1, GROUPS)
                .filter(group -> fleet.host(1).leader(group).hostId().equals(host))
                .count();
    }

    private long terms() {
        return LongStream.rangeClosed(1, GROUPS)
                .map(group -> fleet.host(1).leader(group).term())
                .sum();
    }
}
