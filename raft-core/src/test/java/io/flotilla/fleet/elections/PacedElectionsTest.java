package io.flotilla.fleet.elections;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A restart of more groups than may hold elections at once, on h1 to h3 with one step worker each. */
@Tag("long")
@Tag("virtual")
@Tag("release")
class PacedElectionsTest {
    private static final int GROUPS = 4_500;

    private final Stage stage = new Stage(3, 11, EngineConfig.DEFAULT);

    private void start(int host) {
        NodeHost started = stage.start("h" + host);
        Map<Long, String> members = Map.of(1L, "h1", 2L, "h2", 3L, "h3");
        for (int group = 1; group <= GROUPS; group++) {
            started.startReplica(GroupConfig.founding(group, host, members), CounterMachine.factory());
        }
    }

    private long ledBy(LongPredicate replica) {
        return LongStream.rangeClosed(1, GROUPS)
                .map(group -> stage.host("h1").leader(group).replicaId())
                .filter(replica)
                .count();
    }

    @BeforeEach
    void bootstrap() {
        IntStream.rangeClosed(1, 3).forEach(this::start);
        stage.runFor(5_000);
    }

    @Test
    void peersElectAtOnceWhereTheFirstCandidateIsBehind() {
        stage.crash("h3");
        stage.runFor(5_000); // h1 and h2 append an entry to each group that h3 led
        stage.crash("h1");
        stage.crash("h2");

        stage.setDelays(60);
        IntStream.rangeClosed(1, 3).forEach(this::start);
        stage.runFor(5_000);

        assertThat(ledBy(replica -> replica == 0)).isZero();
    }

    @Test
    void hostsThatFinishEarlyLeaveTheRemainingGroupsToTheirPeer() {
        IntStream.rangeClosed(1, 3).forEach(host -> stage.crash("h" + host));
        stage.setDelays(60);
        IntStream.rangeClosed(1, 3).forEach(this::start);

        for (int i = 0; i < 100; i++) { // h3 is slow
            stage.hang("h3", "step-0");
            stage.runFor(80);
            stage.hang("h3");
            stage.runFor(1);
        }
        stage.runFor(3_000);

        assertThat(ledBy(replica -> replica == 0)).isZero();
        assertThat(ledBy(replica -> replica == 3)).isGreaterThan(GROUPS * 3 / 10);
    }

    @Test
    void groupsOfAHostThatStaysDownAreElectedByTheOthers() {
        IntStream.rangeClosed(1, 3).forEach(host -> stage.crash("h" + host));

        start(1);
        start(2);
        stage.runFor(5_000);

        assertThat(ledBy(replica -> replica == 0)).isZero();
    }

    @Test
    void hostThatCanSendButNotReceiveDelaysNoElection() {
        IntStream.rangeClosed(1, 3).forEach(host -> stage.crash("h" + host));
        stage.setDelays(60);
        IntStream.rangeClosed(1, 3).forEach(this::start);
        stage.runFor(900);

        stage.setLoss("h1", "h3", 100);
        stage.setLoss("h2", "h3", 100);
        stage.runFor(8_000);

        assertThat(ledBy(replica -> replica == 0)).isZero();
    }
}
