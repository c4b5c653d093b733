package io.flotilla.progress;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.HostCounter;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Ordinary operations, each under a steady load of 40 % of its bottleneck. Sizes and speeds are scaled down together.
 */
final class Scenarios {
    static final long ELECTION_MS = 1000;

    private static final double LOAD = 0.4;
    private static final int BYTES_PER_KBIT = 125;
    private static final Shape ZONES =
            Deployment.FAST.with(Setting.ROUND_TRIP_US, 2_000).with(Setting.FLUSH_US, 2_000);
    private static final Shape REGIONS = ZONES.with(Setting.ROUND_TRIP_US, 80_000);

    private Scenarios() {}

    /** Each host restarts once the previous one is ready. The bottleneck is the apply threads, which replay the log. */
    static Figures rollingRestart() {
        int updateMs = 25;
        int commandBytes = 4_000;
        double commandsPerSecond = EngineConfig.DEFAULT.applyWorkers() * 1000.0 / updateMs;
        try (Deployment hosts = new Deployment(ZONES.with(Setting.UPDATE_US, updateMs * 1000L), 4)) {
            hosts.await(hosts.burst(600, commandBytes));
            hosts.load(4, LOAD * commandsPerSecond, commandBytes);
            hosts.measure(1, 2, 3);
            boolean finished = true;
            double commands = 600;
            long idealMs = 0;
            for (int host : List.of(3, 2, 1)) {
                hosts.stop(host);
                hosts.start(host);
                finished &= hosts.runUntil(() -> hosts.host(host).health().ready(), 120_000);
                idealMs += idealMs(commands, commandsPerSecond);
                commands /= 1 - LOAD; // the log has grown during the replay
            }
            finished &= hosts.runUntil(() -> hosts.lag(1) + hosts.lag(2) + hosts.lag(3) <= 12, 120_000);
            return hosts.finish(finished, idealMs, 3 * hosts.writes.proposedBytes());
        }
    }

    /**
     * A host returns and lacks the log of 32 groups, twice as much as a send queue holds. The bottleneck is its line.
     */
    static Figures returningHost() {
        int kbit = 12_000;
        int commandBytes = 16_000;
        int commands = 1_000;
        try (Deployment hosts =
                new Deployment(ZONES.with(Setting.SEND_QUEUE_KB, 8 << 10).with(Setting.SOCKET_KB, 640), 32)) {
            hosts.stop(3);
            for (int written = 0; written < commands; written += 40) {
                hosts.await(hosts.burst(40, commandBytes));
            }
            hosts.stage.runFor(60_000);
            hosts.stage.world().network().setBandwidth(3, kbit);
            hosts.measure(3);
            hosts.start(3);
            hosts.load(1, LOAD * kbit * BYTES_PER_KBIT / commandBytes, commandBytes);
            boolean finished = hosts.runUntil(() -> hosts.missing(3) <= 2, 60_000);
            long missedBytes = (long) commands * commandBytes;
            long receivedBytes = missedBytes + hosts.writes.proposedBytes() - hosts.missing(3) * commandBytes;
            return hosts.finish(finished, idealMs((double) missedBytes, kbit * BYTES_PER_KBIT), receivedBytes);
        }
    }

    /** A host joins an on-disk group whose snapshot takes 15 s to save. The bottleneck is the line of that host. */
    static Figures newMemberOfLargeGroup() {
        int kbit = 5_000;
        int commandBytes = 16_000;
        int stateBytes = 3_000_000;
        int saveMs = 15_000;
        try (Deployment hosts = new Deployment(
                ZONES.with(Setting.SNAPSHOT_KB_PER_S, stateBytes / saveMs),
                1,
                EngineConfig.DEFAULT,
                InternalLimits.PRODUCTION.withLaggingLogBytes(2 << 20),
                () -> new HostCounter(StateMachineKind.ON_DISK, stateBytes))) {
            hosts.stage.world().network().setBandwidth(4, kbit);
            hosts.load(1, LOAD * kbit * BYTES_PER_KBIT / commandBytes, commandBytes);
            assertThat(hosts.runUntil(() -> hosts.host(1).info(1).firstIndex() > 5, 60_000))
                    .isTrue();
            hosts.measure(4);
            var added = hosts.host(1).addMember(1, "h4", "", Deployment.TIMEOUT);
            boolean finished = hosts.runUntil(() -> added.isDone() && !added.isCompletedExceptionally(), 100_000);
            // The log that was written meanwhile crosses the line during the restore, which takes as long as the save.
            long idealMs = 2L * saveMs + stateBytes * 1000L / ((long) kbit * BYTES_PER_KBIT);
            return hosts.finish(finished, idealMs, stateBytes + hosts.writes.proposedBytes());
        }
    }

    /** A client writes 8 MB at once. The bottleneck is the leader's line, which carries each command twice. */
    static Figures burstOnThinLink() {
        int kbit = 20_000;
        double bytesPerSecond = kbit * BYTES_PER_KBIT / 2.0;
        try (Deployment hosts = new Deployment(REGIONS, 32)) {
            hosts.stage.world().network().setBandwidth(1, kbit);
            hosts.load(1, LOAD * bytesPerSecond / 10_000, 10_000);
            hosts.stage.runFor(2_000);
            hosts.measure(2, 3);
            CompletableFuture<?> burst = hosts.burst(160, 50_000);
            boolean finished =
                    hosts.runUntil(() -> burst.isDone() && hosts.missing(2) + hosts.missing(3) <= 10, 60_000);
            return hosts.finish(finished, idealMs(160 * 50_000, bytesPerSecond), 2 * hosts.writes.proposedBytes());
        }
    }

    /**
     * The leader's host freezes with its connections open. The bottleneck is the line of the client's host, which has
     * no replica. The ideal is the longest election timeout.
     */
    static Figures frozenLeader() {
        int kbit = 5_000;
        int commandBytes = 5_000;
        try (Deployment hosts = new Deployment(ZONES, 1)) {
            hosts.stage.world().network().setBandwidth(4, kbit);
            hosts.load(4, LOAD * kbit * BYTES_PER_KBIT / commandBytes, commandBytes);
            hosts.stage.runFor(3_000);
            hosts.measure(1, 2, 3);
            hosts.stage.world().host(1).pause(Duration.ofMinutes(10).toNanos());
            long firstNewCommand = hosts.host(1).info(1).lastIndex() + 2;
            boolean finished = hosts.runUntil(() -> hosts.host(2).info(1).appliedIndex() >= firstNewCommand, 60_000);
            return hosts.finish(finished, 2 * ELECTION_MS, 2 * hosts.writes.proposedBytes());
        }
    }

    /** The time for an amount of work, with the capacity that the steady load leaves. */
    private static long idealMs(double work, double capacityPerSecond) {
        return (long) (1000 * work / ((1 - LOAD) * capacityPerSecond));
    }
}
