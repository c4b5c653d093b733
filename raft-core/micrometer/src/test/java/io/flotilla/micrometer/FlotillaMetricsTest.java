package io.flotilla.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics.Operation;
import io.flotilla.HostMetrics.Sample;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.testkit.AllocationMeter;
import io.flotilla.testkit.CapturedTransport;
import io.flotilla.testkit.CounterMachine;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FlotillaMetricsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final FlotillaMetrics metrics = new FlotillaMetrics(registry, "a");

    @Test
    void aRunningHostFeedsAFixedSetOfMeters(@TempDir Path directory) {
        try (NodeHost host = open(directory)) {
            List<Meter> withoutGroups = registry.getMeters();
            for (long group = 1; group <= 5; group++) {
                host.startReplica(GroupConfig.founding(group, 1, Map.of(1L, "a")), CounterMachine.factory());
                host.ready(group, TIMEOUT).join();
                host.propose(group, new byte[1], TIMEOUT, Routing.FORWARD).join();
            }
            host.read(1, "count", TIMEOUT).join();
            host.snapshot(1, TIMEOUT).join();
            System.gc(); // Micrometer references the sources of meters weakly
            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(requests("proposal", "ok")).isEqualTo(5);
                assertThat(requests("read", "ok")).isEqualTo(1);
                assertThat(value("flotilla.replicas", "role", "leader")).isEqualTo(5);
                assertThat(value("flotilla.snapshots")).isEqualTo(1);
                assertThat(List.of("elections", "leader.changes", "log.fsyncs", "log.disk.bytes", "log.live.bytes"))
                        .allMatch(name -> value("flotilla." + name) > 0);
                assertThat(registry.get("flotilla.latency").timers()).hasSize(4).allMatch(timer -> timer.count() > 0);
                assertThat(registry.get("flotilla.batch.size").summaries())
                        .hasSize(3)
                        .allMatch(sizes -> sizes.totalAmount() >= 5);
                assertThat(registry.get("flotilla.lag.entries").gauges()).allMatch(lag -> lag.value() == 0);
            });
            assertThat(registry.getMeters())
                    .hasSameElementsAs(withoutGroups)
                    .allMatch(meter -> meter.getId().getName().startsWith("flotilla."));
        }
    }

    @Test
    void failuresAreCountedByOutcomeAndType() {
        metrics.onRequest(Operation.PROPOSAL, new FlotillaException.DeadlineExceeded(Outcome.UNKNOWN, "late"));
        metrics.onRequest(Operation.READ, new FlotillaException.DeadlineExceeded(Outcome.NOT_APPLIED, "late"));
        assertThat(requests("proposal", "unknown")).isEqualTo(1);
        assertThat(requests("read", "not_applied")).isEqualTo(1);
        assertThat(requests("proposal", "ok")).isZero();
        assertThat(value("flotilla.errors", "type", "DeadlineExceeded")).isEqualTo(2);
        assertThat(value("flotilla.errors", "type", "Busy")).isZero();
    }

    @Test
    void eachSampleReachesItsStageInItsUnit() {
        for (Sample sample : Sample.values()) {
            metrics.onSample(sample, 3_000);
            String stage = FlotillaMetrics.label(sample).replaceAll("_.*", "");
            double total = sample.name().endsWith("_NS")
                    ? registry.get("flotilla.latency")
                            .tag("stage", stage)
                            .timer()
                            .totalTime(TimeUnit.NANOSECONDS)
                    : registry.get("flotilla.batch.size")
                            .tag("stage", stage)
                            .summary()
                            .totalAmount();
            assertThat(total).as(sample.name()).isEqualTo(3_000);
        }
    }

    @Test
    void countingARequestDoesNotAllocate() throws Exception {
        AllocationMeter.bounded(0, 0, () -> {
            for (int i = 0; i < 1_000_000; i++) {
                metrics.onRequest(Operation.PROPOSAL, null);
            }
        });
    }

    @Test
    void aHostIdCanBeReusedOnlyAfterClose(@TempDir Path directory) {
        try (NodeHost host = open(directory)) {
            new FlotillaMetrics(registry, "b").close();
            assertThatThrownBy(() -> new FlotillaMetrics(registry, "a")).hasMessageContaining("close the previous");
            assertThatThrownBy(() -> metrics.monitor(host)).hasMessageContaining("already monitor");
            metrics.close();
            assertThat(registry.getMeters()).isEmpty();
            assertThatThrownBy(() -> metrics.monitor(host)).hasMessageContaining("are closed");
        }
        try (FlotillaMetrics next = new FlotillaMetrics(registry, "a")) {
            metrics.close();
            next.onRequest(Operation.READ, null);
            assertThat(requests("read", "ok")).isEqualTo(1);
        }
    }

    @Test
    void aClosedHostCanBeScraped(@TempDir Path directory) {
        open(directory).close();
        assertThat(registry.getMetersAsString())
                .contains("flotilla.log.disk.bytes")
                .doesNotContain("NaN");
    }

    private NodeHost open(Path directory) {
        var config = NodeHostConfig.builder("test", "a", directory, LmdbLogDb.factory(), CapturedTransport.factory());
        NodeHost host = NodeHost.open(config.metrics(metrics).build());
        metrics.monitor(host);
        return host;
    }

    private double requests(String operation, String outcome) {
        return value("flotilla.requests", "operation", operation, "outcome", outcome);
    }

    private double value(String name, String... tags) {
        return registry.get(name).tags(tags).meter().measure().iterator().next().getValue();
    }
}
