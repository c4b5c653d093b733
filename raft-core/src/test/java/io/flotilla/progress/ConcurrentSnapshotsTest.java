package io.flotilla.progress;

import static io.flotilla.progress.Deployment.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.HostCounter;
import io.flotilla.sim.Setting;
import io.flotilla.statemachine.StateMachineKind;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Far more new members need a snapshot than the hosts transfer at a time, as when placement fills new hosts. */
@Tag("slow")
class ConcurrentSnapshotsTest {
    private static final int GROUPS = 45;

    @Test
    void waitingTransfersNeitherBlockOthersNorCountAsFailures() {
        try (Deployment hosts = new Deployment(
                Deployment.FAST.with(Setting.HOSTS, 6).with(Setting.ROUND_TRIP_US, 80_000),
                GROUPS,
                EngineConfig.DEFAULT,
                InternalLimits.PRODUCTION,
                () -> new HostCounter(StateMachineKind.IN_MEMORY, 600_000))) {
            hosts.start(5);
            hosts.start(6);
            hosts.await(hosts.burst(4 * GROUPS, 16));
            hosts.groupIds().forEach(group -> {
                long leader = 1 + group % 3;
                hosts.await(hosts.host(1).transferLeadership(group, leader, TIMEOUT));
                hosts.await(hosts.host(leader).snapshot(group, TIMEOUT));
            });
            hosts.stage.runFor(5_000);

            var added = CompletableFuture.allOf(hosts.groupIds()
                    .mapToObj(group -> hosts.host(1).addMember(group, "h" + (4 + group / 3 % 3), "", TIMEOUT))
                    .toArray(CompletableFuture[]::new));
            for (int step = 0; step < 50; step++) {
                hosts.stage.runFor(200);
                IntStream.rangeClosed(4, 6)
                        .forEach(host -> assertThat(hosts.host(host).health().problemsOf(ProblemKind.TRANSFER_FAILED))
                                .isEmpty());
            }

            assertThat(added).isCompleted();
        }
    }
}
