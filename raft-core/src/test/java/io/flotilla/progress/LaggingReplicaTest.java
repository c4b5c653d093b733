package io.flotilla.progress;

import static io.flotilla.progress.Deployment.TIMEOUT;
import static io.flotilla.progress.Scenarios.ELECTION_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ProblemKind;
import io.flotilla.model.MemberSpec;
import io.flotilla.sim.Setting;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One group whose commands take 25 ms each, and whose log takes 10 s to replay. */
@Tag("slow")
class LaggingReplicaTest {
    private final Deployment hosts =
            new Deployment(Deployment.FAST.with(Setting.ROUND_TRIP_US, 80_000).with(Setting.UPDATE_US, 25_000), 1);

    @BeforeEach
    void fillLog() {
        for (int i = 0; i < 40; i++) {
            hosts.await(hosts.burst(10, 10));
        }
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    @Test
    void restartedHostOfAnIdleGroupIsReadyOnlyWithTheEntriesThatItMissed() {
        hosts.stop(3);
        hosts.await(hosts.burst(200, 10));
        hosts.stage.runFor(20_000);
        hosts.start(3);
        CompletableFuture<?> ready = hosts.host(3).ready(1, TIMEOUT);
        assertThat(hosts.runUntil(() -> ready.isDone() || hosts.host(3).health().ready(), 30_000))
                .isTrue();
        assertThat(hosts.lag(3)).isZero();
        assertThat(hosts.host(3).health().ready()).isTrue();
    }

    @Test
    void transferToAReplayingReplicaFailsWithoutBlockingWrites() {
        restartUnderLoad(3);
        assertThatThrownBy(() -> hosts.await(hosts.host(1).transferLeadership(1, "h3", TIMEOUT)))
                .hasMessageContaining("is behind");
        assertNoPause();
    }

    @Test
    void drainWaitsForItsOnlySuccessor() {
        restartUnderLoad(3);
        hosts.stop(2);
        hosts.stage.runFor(ELECTION_MS);
        assertThat(hosts.await(hosts.host(1).drain(TIMEOUT))).isEmpty();
        assertNoPause();
    }

    @Test
    void moveWaitsUntilTheNewReplicaCanServe() {
        hosts.load(2, 16, 10);
        hosts.measure();
        hosts.await(hosts.host(1).reconfigure(1, Map.of("h4", MemberSpec.voter("")), TIMEOUT));
        assertNoPause();
    }

    @Test
    void lagOfAllReplicasKeepsReadinessAndLeadership() {
        long term = hosts.host(1).leader(1).term();
        hosts.load(1, 60, 10);
        assertThat(hosts.runUntil(
                        () -> IntStream.rangeClosed(1, 3)
                                .anyMatch(host -> hosts.host(host)
                                        .health()
                                        .unreadyGroups()
                                        .contains(1L)),
                        18_000))
                .isFalse();
        assertThat(hosts.host(2).health().problemsOf(ProblemKind.APPLY_BEHIND)).isNotEmpty();
        assertThat(hosts.host(1).leader(1).term()).isEqualTo(term);
    }

    @Test
    void hungLeaderHandsOverAndIsUnreadyUntilItRecovers() {
        hosts.load(2, 16, 10);
        hosts.stage.hang("h1", "apply-0", "apply-1");
        assertThat(hosts.runUntil(
                        () -> Set.of("h2", "h3")
                                .contains(hosts.host(1).leader(1).hostId()),
                        4 * ELECTION_MS))
                .isTrue();
        assertThat(hosts.host(1).health().ready()).as("after a short lag").isTrue();
        assertThat(hosts.runUntil(() -> !hosts.host(1).health().ready(), 12_000))
                .isTrue();
        hosts.stage.hang("h1");
        assertThat(hosts.runUntil(() -> hosts.host(1).health().ready(), 20_000)).isTrue();
    }

    private void restartUnderLoad(int host) {
        hosts.stop(host);
        hosts.start(host);
        hosts.load(1, 16, 10);
        hosts.stage.runFor(2_000);
        hosts.measure();
    }

    private void assertNoPause() {
        hosts.stage.runFor(5_000);
        assertThat(hosts.writes.longestGapMs()).isLessThan(ELECTION_MS);
        assertThat(hosts.writes.failed()).isZero();
    }
}
