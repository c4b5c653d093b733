package io.flotilla.fleet.failures;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.CounterHosts;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every reader sees a host's status, so it must not quote what a state machine has thrown. */
class ExceptionTextTest {
    private static final String SECRET = "DE89 3704";
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private String throwsIn = "";

    private final class Parser implements StateMachine {
        Parser() {
            parseIn("factory");
        }

        @Override
        public Result update(Command command) {
            return Result.of(parseIn("update"));
        }

        @Override
        public Object lookup(Object query) {
            return new byte[0];
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) {
            parseIn("save");
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) {
            parseIn("recover");
        }

        private int parseIn(String call) {
            return Integer.parseInt(call.equals(throwsIn) ? SECRET : "1");
        }
    }

    private static final class Hosts extends CounterHosts {
        Hosts() {
            super(new Stage(1, 1, EngineConfig.DEFAULT), false, 60_000);
        }

        NodeHost openWithGroup() {
            NodeHost host = open("h1");
            bootstrap(1, List.of("h1"), started -> await(started.ready(1, TIMEOUT)));
            return host;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"update", "save", "factory", "recover"})
    void statusNamesOnlyTheClass(String call) {
        try (Hosts hosts = new Hosts()) {
            StateMachineFactory factory = StateMachineFactory.inMemory((group, replica) -> new Parser());
            hosts.machines = hostId -> factory;
            NodeHost host = hosts.openWithGroup();
            throwsIn = call;

            hosts.until(host.propose(1, new byte[1], TIMEOUT)::isDone);
            hosts.until(host.snapshot(1, TIMEOUT)::isDone);
            if (call.equals("factory") || call.equals("recover")) {
                hosts.await(host.groups().stopReplica(1));
                assertThat(host.groups().startAll(group -> factory).get(1L))
                        .as("the caller's own")
                        .hasMessageContaining(SECRET);
            } else if (call.equals("update")) {
                assertThat(host.groups().commandFailures().getFirst().detail()).contains(SECRET);
                var other = host.query(1, new byte[0], TIMEOUT).handle((answer, failure) -> String.valueOf(failure));
                assertThat(hosts.await(other)).contains("NumberFormatException").doesNotContain(SECRET);
            }

            assertThat(host.status()).contains("NumberFormatException").doesNotContain(SECRET);
        }
    }
}
