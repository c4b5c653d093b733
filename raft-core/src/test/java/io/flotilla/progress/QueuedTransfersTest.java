package io.flotilla.progress;

import static io.flotilla.progress.Deployment.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.EngineConfig;
import io.flotilla.config.SnapshotLimits;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.HostCounter;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Several busy groups add h4 at once, so their transfers wait for each other, or use the snapshots of followers. */
@Tag("long")
@Tag("virtual")
@Tag("release")
class QueuedTransfersTest {
    /** The small group 1 takes the leader's only slot for 10 s. Group 2 is then being fetched from a follower. */
    @Test
    void transferFromAFollowerKeepsItsLogWhenTheLeaderGetsAFreeSlot() {
        try (Deployment hosts = deploy(2, 1)) {
            addHostUnderLoad(hosts, 1);
            assertThat(hosts.restores(4)).isEqualTo(2);
        }
    }

    /** The bound allows one snapshot on the leader and one on a follower for each group. */
    @ParameterizedTest(name = "leaders on {0} hosts")
    @ValueSource(ints = {1, 3})
    void waitingTransfersDoNotRepeatTheirSnapshots(int leadingHosts) {
        try (Deployment hosts = deploy(6, 2)) {
            addHostUnderLoad(hosts, leadingHosts);
            List<Long> saved = IntStream.rangeClosed(1, 3)
                    .mapToObj(host -> hosts.host(host).info().counters().getOrDefault("snapshots", 0L))
                    .toList();
            assertThat(saved.stream().mapToLong(Long::longValue).sum())
                    .as("snapshots by host: %s", saved)
                    .isLessThanOrEqualTo(12);
        }
    }

    private static Deployment deploy(int groups, int outgoingTransfers) {
        AtomicInteger created = new AtomicInteger();
        Deployment hosts = new Deployment(
                Deployment.FAST,
                groups,
                EngineConfig.DEFAULT,
                InternalLimits.PRODUCTION.withLaggingLogBytes(10_000),
                () -> new HostCounter(StateMachineKind.ON_DISK, created.getAndIncrement() < 3 ? 600_000 : 4_000_000));
        hosts.stage.setSnapshotLimits(new SnapshotLimits(outgoingTransfers, 2, 65_536));
        for (int host = 1; host <= 3; host++) {
            hosts.stop(host);
            hosts.start(host);
        }
        hosts.stage.runFor(5_000);
        return hosts;
    }

    private static void addHostUnderLoad(Deployment hosts, int leadingHosts) {
        hosts.groupIds()
                .forEach(group ->
                        hosts.await(hosts.host(1).transferLeadership(group, 1 + group % leadingHosts, TIMEOUT)));
        hosts.load(1, (double) hosts.groupIds().count(), 120_000);
        hosts.stage.runFor(15_000);
        CompletableFuture<?> added = CompletableFuture.allOf(hosts.groupIds()
                .mapToObj(group -> hosts.host(1).addMember(group, "h4", "", Duration.ofHours(1)))
                .toArray(CompletableFuture[]::new));
        hosts.runUntil(added::isDone, 600_000);
        assertThat(added).isCompleted();
    }
}
