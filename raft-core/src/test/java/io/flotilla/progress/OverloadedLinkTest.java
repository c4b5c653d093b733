package io.flotilla.progress;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A link that cannot carry all requests in time is spent on those that succeed. */
@Tag("long")
@Tag("virtual")
class OverloadedLinkTest {
    private static final Shape REGIONS =
            Deployment.FAST.with(Setting.ROUND_TRIP_US, 80_000).with(Setting.SOCKET_KB, 16 << 10);

    @Test
    void sessionWritesThatOutlastTheirFirstAttemptAreReplicatedOnce() {
        try (Deployment hosts = new Deployment(REGIONS, 40)) {
            hosts.stage.world().network().setBandwidth(1, 8_000);
            hosts.measure(2);
            var burst = CompletableFuture.allOf(IntStream.range(0, 160)
                    .mapToObj(number -> hosts.writes.sendInSession(hosts.host(1), 1 + number % 40, 50_000))
                    .toArray(CompletableFuture[]::new));
            Figures figures = hosts.finish(hosts.runUntil(burst::isDone, 60_000), 16_000, 8_000_000);

            figures.assertWithin(1.3, 1.1, 0);
            assertThat(figures.failedWrites()).isZero();
        }
    }

    @Test
    void aLargeResultDoesNotWaitForEveryGroupThatCatchesUp() {
        try (Deployment hosts = new Deployment(REGIONS, 100)) {
            hosts.stop(3);
            for (int round = 0; round < 20; round++) {
                hosts.await(hosts.burst(100, 10_000));
            }
            hosts.stage.world().network().setBandwidth(3, 20_000);
            hosts.start(3);
            hosts.stage.runFor(2_000);
            byte[] query = ByteBuffer.allocate(Integer.BYTES).putInt(200_000).array();

            assertThat(hosts.await(hosts.host(3).reads().onLeader(1, query, Duration.ofSeconds(1))))
                    .isNotNull();
            assertThat(hosts.missing(3)).isPositive();
        }
    }

    @Test
    void aBurstOfLargeCommandsCausesNoElection() {
        try (Deployment hosts = new Deployment(REGIONS, 8)) {
            hosts.stage.world().network().setBandwidth(1, 20_000);
            hosts.measure(2);
            var burst = hosts.burst(16, 500_000);
            Figures figures = hosts.finish(hosts.runUntil(burst::isDone, 60_000), 6_400, 8_000_000);

            figures.assertWithin(1.3, 1.1, 0);
            assertThat(figures.failedWrites()).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void remoteRequestsSucceedAtTheRateOfTheLinkInEqualShares(boolean reads) {
        try (Deployment hosts = new Deployment(REGIONS, 2)) {
            hosts.stage.world().network().setBandwidth(4, 8_000); // 20 requests per second
            Duration timeout = Duration.ofSeconds(2);
            byte[] query = ByteBuffer.allocate(Integer.BYTES).putInt(50_000).array();
            long fromMs = hosts.stage.nowMs() + 5_000;
            AtomicIntegerArray succeeded = new AtomicIntegerArray(3);
            hosts.writes.atRate(60, number -> {
                int group = number % 4 == 0 ? 1 : 2;
                CompletableFuture<?> request = reads
                        ? hosts.host(4).reads().onLeader(group, query, timeout)
                        : hosts.host(4).propose(group, new byte[50_000], timeout, Routing.FORWARD);
                var unused = request.thenRun(() -> succeeded.addAndGet(group, hosts.stage.nowMs() > fromMs ? 1 : 0));
            });
            hosts.stage.runFor(10_000);

            assertThat(succeeded.get(1)).isGreaterThan(45);
            assertThat(succeeded.get(2)).isGreaterThan(45);
        }
    }

    /** A block of the maximum size would occupy this line for two election timeouts per follower. */
    @Test
    void aBurstOfSmallCommandsOnAThinLineCausesNoElection() {
        try (Deployment hosts = new Deployment(REGIONS, 1)) {
            hosts.stage.world().network().setBandwidth(1, 1_000);
            hosts.measure(2);
            var burst = hosts.burst(250, 2_000);
            Figures figures = hosts.finish(hosts.runUntil(burst::isDone, 60_000), 8_000, 500_000);
            figures.assertWithin(1.3, 1.1, 0);
            assertThat(figures.failedWrites()).isZero();
        }
    }

    /** The restarted leader has never measured its link to the host that is down. */
    @Test
    void aHostThatIsDownDoesNotEnlargeTheBlocksOnAThinLine() {
        try (Deployment hosts = new Deployment(REGIONS, 1)) {
            hosts.stop(3);
            hosts.stop(1);
            hosts.start(1);
            hosts.stage.runFor(8_000);
            hosts.await(hosts.host(1).transferLeadership(1, 1, Deployment.TIMEOUT));
            hosts.stage.runFor(3_000);
            hosts.stage.world().network().setBandwidth(1, 1_000);
            hosts.measure(2);
            var burst = hosts.burst(250, 2_000);
            Figures figures = hosts.finish(hosts.runUntil(burst::isDone, 60_000), 4_000, 500_000);

            figures.assertWithin(1.3, 1.1, 0);
            assertThat(figures.failedWrites()).isZero();
        }
    }
}
