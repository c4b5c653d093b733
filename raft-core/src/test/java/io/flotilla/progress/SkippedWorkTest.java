package io.flotilla.progress;

import static io.flotilla.progress.Deployment.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.StubMachine;
import io.flotilla.model.MemberSpec;
import io.flotilla.sim.Setting;
import io.flotilla.statemachine.StateMachineFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Events that arrive while an apply task is in flight. */
@Tag("slow")
class SkippedWorkTest {
    @ParameterizedTest(name = "subscribes during the sync: {0}")
    @ValueSource(booleans = {false, true})
    void subscriberGetsItsGracePeriodAfterASlowSync(boolean duringSync) {
        try (CostlyHosts hosts = new CostlyHosts()) {
            SlowSync machine = new SlowSync(hosts);
            hosts.host(1)
                    .startReplica(
                            GroupConfig.founding(1, 1, Map.of(1L, "h1")),
                            StateMachineFactory.onDisk((group, replica) -> machine));
            hosts.await(hosts.host(1).ready(1, TIMEOUT));
            hosts.writes.atRate(20, number -> {
                var unused = hosts.host(1).propose(1, CostlyHosts.COMMAND, TIMEOUT, Routing.FORWARD);
            });
            if (duringSync) {
                hosts.until("a sync starts", () -> machine.syncing, 10_000);
            }
            Collector collector = new Collector();
            hosts.host(1).reads().subscribe(1, LogPosition.START).subscribe(collector);
            hosts.until("a sync starts", () -> machine.syncing, 10_000);
            hosts.until("the sync ends", () -> !machine.syncing, 10_000);
            long firstIndex = hosts.host(1).info(1).firstIndex();

            hosts.stage.runFor(1_800);

            assertThat(collector.errors).isEmpty();
            assertThat(hosts.host(1).info(1).firstIndex()).isEqualTo(firstIndex);
        }
    }

    /** Asking for lag reports gives the leader protocol work after its update was handled. */
    @ParameterizedTest(name = "after {0} ms")
    @ValueSource(longs = {13_000, 13_090, 13_590})
    void stuckLeaderWithALearnerContinues(long hangMs) {
        try (CostlyHosts hosts =
                new CostlyHosts(Deployment.FAST.with(Setting.ROUND_TRIP_US, 80_000), EngineConfig.DEFAULT, false)) {
            for (int host = 1; host <= 2; host++) {
                hosts.stage.crash("h" + host);
                hosts.start(host);
            }
            hosts.create(1, "h1");
            hosts.await(hosts.host(1)
                    .reconfigure(1, Map.of("h1", MemberSpec.voter(""), "h2", MemberSpec.learner("")), TIMEOUT));
            hosts.stage.runFor(2_000);
            hosts.batchMs.put("h1", hangMs);
            var unused = hosts.host(1).propose(1, CostlyHosts.COMMAND, Duration.ofSeconds(1), Routing.FORWARD);
            hosts.stage.runFor(hangMs + 1_000);
            hosts.batchMs.clear();

            hosts.await(hosts.host(1).propose(1, CostlyHosts.COMMAND, TIMEOUT, Routing.FORWARD));
        }
    }

    private static final class Collector implements Flow.Subscriber<LogEntry> {
        final List<Throwable> errors = new ArrayList<>();

        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(LogEntry entry) {}

        @Override
        public void onError(Throwable cause) {
            errors.add(cause);
        }

        @Override
        public void onComplete() {}
    }

    private static final class SlowSync extends StubMachine {
        private final CostlyHosts hosts;
        boolean syncing;

        SlowSync(CostlyHosts hosts) {
            this.hosts = hosts;
        }

        @Override
        public void sync() {
            syncing = true;
            hosts.stage.block("h1", 4_500);
            syncing = false;
        }
    }
}
