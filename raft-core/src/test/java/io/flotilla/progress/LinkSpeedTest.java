package io.flotilla.progress;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.HostCounter;
import io.flotilla.model.Compression;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.spi.Transport;
import io.flotilla.statemachine.StateMachineKind;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Replication runs at the speed of the link and the disk. All times are virtual, so the bounds are free of noise. */
@Tag("long")
@Tag("virtual")
@Tag("release")
class LinkSpeedTest {
    private static final Shape REGIONS =
            Deployment.FAST.with(Setting.ROUND_TRIP_US, 80_000).with(Setting.SOCKET_KB, 16 << 10);

    @ParameterizedTest
    @CsvSource({"80, 0, 1000", "0, 10, 1000", "250, 2, 1000", "80, 2, 100"})
    void smallWritesWithAndWithoutSessionsArePipelined(long roundTripMs, long flushMs, int perSecond) {
        try (Deployment hosts = new Deployment(
                Deployment.FAST.with(Setting.ROUND_TRIP_US, roundTripMs * 1000).with(Setting.FLUSH_US, flushMs * 1000),
                1)) {
            hosts.writes.atRate(perSecond, number -> {
                var unused = number % 2 == 0
                        ? hosts.writes.send(hosts.host(1), 1, 16)
                        : hosts.writes.sendInSession(hosts.host(1), 1, 16);
            });
            hosts.stage.runFor(3_000);
            hosts.measure();
            hosts.stage.runFor(2_000);

            assertThat(hosts.finish(true, 0, 0).failedWrites()).isZero();
            assertThat(hosts.writes.latencyMs(0.9)).isLessThanOrEqualTo(roundTripMs * 12 / 10 + 2 * flushMs + 5);
        }
    }

    @Test
    void aWriteUnderLoadWaitsForAtMostTwoFlushes() {
        try (Deployment hosts = new Deployment(Deployment.FAST.with(Setting.FLUSH_US, 50_000), 32)) {
            hosts.load(1, 300, 16);
            hosts.stage.runFor(3_000);

            assertThat(hosts.writes.latencyMs(0.5)).isLessThanOrEqualTo(100);
        }
    }

    @Test
    void oneGroupFillsItsConfiguredWindowOnALongLink() {
        try (Deployment hosts = new Deployment(Deployment.FAST.with(Setting.ROUND_TRIP_US, 250_000), 1)) {
            var burst = hosts.burst(3_000, 16_000);
            hosts.stage.runFor(1_600);
            long before = hosts.host(1).info(1).commitIndex();
            hosts.stage.runFor(250);

            assertThat((hosts.host(1).info(1).commitIndex() - before) * 16_000)
                    .isGreaterThan(EngineConfig.DEFAULT.maxInflightBytes() * 95L / 100);
            hosts.await(burst);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "1, true, 80, 4000",
        "4, true, 80, 4000",
        "1, false, 80, 4000",
        "1, true, 250, 4000",
        "4, true, 2, 100000"
    })
    void catchUpFillsTheLinkAndLetsSmallWritesPass(
            int stepWorkers, boolean pulses, long roundTripMs, int commandBytes) {
        EngineConfig engine = EngineConfig.DEFAULT.withWorkers(stepWorkers, 2).withHibernation(pulses);
        try (Deployment hosts = new Deployment(REGIONS.with(Setting.ROUND_TRIP_US, roundTripMs * 1000), 33, engine)) {
            long missedBytes = 48_000_000;
            hosts.stop(3);
            for (int round = 0; round < missedBytes / commandBytes / 32; round++) {
                for (long group = 1; group <= 32; group++) {
                    var unused = hosts.writes.send(hosts.host(1), group, commandBytes);
                }
                hosts.stage.runFor(10);
            }
            hosts.stage.runFor(10_000);
            hosts.stage.world().network().setBandwidth(3, 40_000);
            hosts.measure(3);
            hosts.start(3);
            hosts.await(hosts.host(3).ready(33, Deployment.TIMEOUT));
            hosts.writes.atRate(20, number -> {
                var unused = hosts.writes.send(hosts.host(3), 33, 16);
            });
            Figures figures = hosts.finish(hosts.runUntil(() -> hosts.missing(3) <= 10, 60_000), 9_600, missedBytes);

            long idleMs = 2 * roundTripMs;
            assertThat(hosts.writes.latencyMs(0.99)).isLessThanOrEqualTo(idleMs + 2 * roundTripMs + 100);
            figures.assertWithin(1.3, 1.1, 0);
            assertThat(figures.failedWrites()).isZero();
        }
    }

    @Test
    void bothDirectionsOfALinkRunAtFullSpeed() {
        try (Deployment hosts = new Deployment(REGIONS, 2)) {
            hosts.await(hosts.host(1).transferLeadership(2, 2, Deployment.TIMEOUT));
            hosts.stop(3);
            hosts.stage.world().network().setBandwidth(1, 20_000);
            hosts.writes.atRate(160, number -> {
                var unused = hosts.writes.send(hosts.host(1), 1, 20_000);
            });
            hosts.stage.runFor(3_000);
            hosts.measure(1);
            var burst = CompletableFuture.allOf(IntStream.range(0, 1000)
                    .mapToObj(number -> hosts.writes.send(hosts.host(2), 2, 20_000))
                    .toArray(CompletableFuture[]::new));

            hosts.finish(hosts.runUntil(burst::isDone, 60_000), 8_000, 20_000_000)
                    .assertWithin(1.3, 1.1, 0);
        }
    }

    @Test
    void aLinkThatBecomesLongerUnderLoadIsFilledAgain() {
        try (Deployment hosts = new Deployment(Deployment.FAST.with(Setting.LINK_KBIT, 40_000), 8)) {
            hosts.measure(2);
            var burst = hosts.burst(1_500, 20_000);
            hosts.stage.runFor(2_000);
            hosts.stage.setDelays(100);

            hosts.finish(hosts.runUntil(burst::isDone, 60_000), 12_000, 30_000_000)
                    .assertWithin(1.3, 1.1, 0);
        }
    }

    @Test
    void aFollowerWhoseDiskIsSlowerThanItsLinkIsNotSentEntriesManyTimes() {
        Shape shape = Deployment.FAST
                .with(Setting.ROUND_TRIP_US, 2_000)
                .with(Setting.LINK_KBIT, 1_000_000)
                .with(Setting.DISK_KB_PER_S, 10_000);
        try (Deployment hosts = new Deployment(shape, 64, EngineConfig.DEFAULT.withMaxBytesInMemory(16 << 20))) {
            hosts.groupIds()
                    .filter(group -> group % 2 == 0)
                    .forEach(group -> hosts.await(hosts.host(1).transferLeadership(group, 2, Deployment.TIMEOUT)));
            hosts.stop(3);
            for (int round = 0; round < 40; round++) {
                hosts.await(hosts.burst(64, 32_000));
            }
            hosts.measure(3);
            hosts.start(3);

            // The entries in flight at each refusal are sent again, on a link that has time to spare.
            hosts.finish(hosts.runUntil(() -> hosts.lag(3) == 0, 60_000), 8_192, 40 * 64 * 32_000)
                    .assertWithin(1.1, 1.5, 0);
        }
    }

    @Test
    void forwardedWritesWaitForAThinLink() {
        try (Deployment hosts =
                new Deployment(REGIONS.with(Setting.SEND_QUEUE_KB, 1024).with(Setting.SOCKET_KB, 512), 8)) {
            hosts.stage.world().network().setBandwidth(4, 20_000);
            hosts.measure(1);
            var burst = CompletableFuture.allOf(IntStream.range(0, 800)
                    .mapToObj(number -> hosts.writes.send(hosts.host(4), 1 + number % 8, 20_000))
                    .toArray(CompletableFuture[]::new));
            Figures figures = hosts.finish(hosts.runUntil(burst::isDone, 60_000), 6_400, 16_000_000);

            figures.assertWithin(1.3, 1.1, 0);
            assertThat(figures.failedWrites()).isZero();
            assertThat(hosts.host(4).info().connections())
                    .extractingByKey("h1")
                    .returns(0L, Transport.ConnectionInfo::framesDropped);
        }
    }

    @ParameterizedTest
    @CsvSource({"100000, 60000000", "2000, 6000000"})
    void aSnapshotFillsTheLink(int kbit, int stateBytes) {
        try (Deployment hosts = new Deployment(
                REGIONS,
                1,
                EngineConfig.DEFAULT,
                InternalLimits.PRODUCTION,
                () -> new HostCounter(StateMachineKind.IN_MEMORY, stateBytes))) {
            hosts.await(hosts.burst(10, 16));
            hosts.await(hosts.host(1).snapshot(1, Deployment.TIMEOUT));
            assertThat(hosts.runUntil(() -> hosts.host(1).info(1).firstIndex() > 2, 30_000))
                    .isTrue();
            hosts.stage.world().network().setBandwidth(4, kbit);
            hosts.measure(4);
            var added = hosts.host(1).addMember(1, "h4", "", Deployment.TIMEOUT);

            hosts.finish(hosts.runUntil(added::isDone, 60_000), stateBytes * 8L / kbit, stateBytes)
                    .assertWithin(1 / 0.7, 1.1, 0);
        }
    }

    @Test
    void admissionDoesNotCapThousandsOfGroupsOnALongLink() {
        try (Deployment hosts = new Deployment(REGIONS, 3_000)) {
            for (int round = 0; round < 5; round++) {
                hosts.await(hosts.burst(3_000, 16));
            }
            hosts.measure();
            hosts.await(hosts.burst(3_000, 16));

            assertThat(hosts.writes.latencyMs(1)).isLessThan(2 * 80);
        }
    }

    /** The burst is a little more than three times the group's window, which counts uncompressed bytes. */
    @Test
    void compressedCommandsFillTheWindowOnALongLink() {
        try (Deployment hosts = new Deployment(REGIONS, 1)) {
            hosts.await(hosts.host(1).groups().setCompression(1, Compression.LZ4, Deployment.TIMEOUT));
            hosts.measure(2);
            hosts.await(hosts.burst(3_000, 9_000));

            assertThat(hosts.finish(true, 0, 0).failedWrites()).isZero();
            assertThat(hosts.writes.latencyMs(1)).isLessThan(5 * 80);
        }
    }

    @Test
    void incompressibleCommandsAfterCompressibleOnesCommitInOrderOnAThinLine() {
        try (Deployment hosts = new Deployment(REGIONS, 1)) {
            hosts.await(hosts.host(1).groups().setCompression(1, Compression.LZ4, Deployment.TIMEOUT));
            hosts.stage.world().network().setBandwidth(1, 1_000);
            long term = hosts.host(1).leader(1).term();
            Random random = new Random(1);
            var writes = IntStream.range(0, 250)
                    .mapToObj(number -> {
                        byte[] command = new byte[2_000];
                        if (number >= 10) {
                            random.nextBytes(command);
                        }
                        return hosts.host(1).propose(1, command, Deployment.TIMEOUT, Routing.FORWARD);
                    })
                    .toList();

            for (int i = 0; i < writes.size(); i++) {
                assertThat(hosts.await(writes.get(i)).value()).isEqualTo(i + 1L);
            }
            assertThat(hosts.host(1).leader(1).term()).isEqualTo(term);
        }
    }
}
