package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.RepairPlan;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.testkit.CapturedTransport;
import io.flotilla.testkit.CounterMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests offline operations on a host's directory, with real files and single-voter groups. */
class StoppedHostTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    Path directory;

    private NodeHostConfig config(String host) {
        return NodeHostConfig.builder(
                        "solo", host, directory.resolve(host), LmdbLogDb.factory(), CapturedTransport.factory())
                .build();
    }

    private static GroupConfig founding(String host) {
        return GroupConfig.founding(1, 1, Map.of(1L, host));
    }

    private static long proposeTo(NodeHost host, GroupConfig group) {
        host.startReplica(group, CounterMachine.factory());
        host.ready(1, TIMEOUT).join();
        return host.propose(1, new byte[10], TIMEOUT, Routing.FORWARD).join().value();
    }

    @Test
    void groupIsExportedAndImportedIntoAnotherDirectory() {
        Path file = directory.resolve("exported");
        try (NodeHost host = NodeHost.open(config("a"))) {
            assertThat(proposeTo(host, founding("a"))).isEqualTo(1);
            host.exportSnapshot(1, file);
            assertThatExceptionOfType(FlotillaException.BadDirectory.class)
                    .isThrownBy(() -> StoppedHost.open(config("a")))
                    .withMessageContaining("is in use by another NodeHost; stop that one");
        }
        try (StoppedHost stopped = StoppedHost.open(config("b"))) {
            long index = stopped.importSnapshot(founding("b"), file).index();
            assertThat(stopped.plan(1).lastIndex()).isEqualTo(index);
            assertThatExceptionOfType(FlotillaException.BadDirectory.class)
                    .isThrownBy(() -> NodeHost.open(config("b")))
                    .withMessageContaining("is in use");
        }
        for (int value = 2; value <= 3; value++) {
            try (NodeHost host = NodeHost.open(config("b"))) {
                assertThat(proposeTo(host, founding("b"))).isEqualTo(value);
            }
        }
    }

    @Test
    void discardIsVisibleToLaterCallsAndAfterARestart() {
        try (NodeHost host = NodeHost.open(config("a"))) {
            proposeTo(host, founding("a"));
        }
        try (StoppedHost stopped = StoppedHost.open(config("a"))) {
            RepairPlan plan = stopped.plan(1);
            assertThat(plan.obstacle()).contains("already its only member");
            stopped.discard(1);
            assertThat(stopped.plans()).isEmpty();
        }
        try (NodeHost host = NodeHost.open(config("a"))) {
            assertThatExceptionOfType(FlotillaException.InvalidRequest.class)
                    .isThrownBy(() -> host.startReplica(founding("a"), CounterMachine.factory()))
                    .withMessageContaining("replica 1 of group 1 was removed");
        }
    }
}
