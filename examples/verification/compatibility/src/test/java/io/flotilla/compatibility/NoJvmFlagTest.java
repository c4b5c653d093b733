package io.flotilla.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClientAccess;
import io.flotilla.ClusterClient;
import io.flotilla.NodeHost;
import io.flotilla.config.ClientConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.sim.Scenario;
import io.flotilla.sim.Simulation;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.testkit.CommandList;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A host, a client and the test kit need no JVM flag, and no {@code sun.misc.Unsafe}. */
@Tag("slow")
class NoJvmFlagTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Netty allocates its memory in another way if native access is enabled. */
    @ParameterizedTest
    @ValueSource(strings = {"--sun-misc-unsafe-memory-access=deny", "--enable-native-access=ALL-UNNAMED"})
    void programRunsWithOnly(String flag, @TempDir Path directory) throws Exception {
        List<String> command = ChildJvm.bareCommand(Program.class, flag, "-Dflotilla.development=true");
        command.add(directory.toString());
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().removeAll(ChildJvm.OPTION_VARIABLES);
        Process child = builder.start();
        String output = new String(child.getInputStream().readAllBytes(), UTF_8);

        assertThat(child.waitFor()).as(output).isZero();
        assertThat(output).contains("total 5", "total 10").doesNotContain("sun.misc.Unsafe");
        if (flag.contains("native")) {
            assertThat(output).doesNotContain("WARNING:");
        }
    }

    static final class Program {
        private Program() {}

        public static void main(String[] arguments) {
            addFive(Path.of(arguments[0]));
            addFive(Path.of(arguments[0])); // reads the log
            Simulation.run(Scenario.ofSeed(1, 100));
            assertThat(new CommandList(1, List.of(new byte[1])).next()).isTrue();
        }

        private static void addFive(Path directory) {
            var transport = NettyTransport.factory(NettyTransportConfig.loopback());
            var config = NodeHostConfig.builder("test", "a", directory, LmdbLogDb.factory(), transport)
                    .listenAddress("127.0.0.1:0")
                    .clients(ClientAccess.writers(ClientAccess.ANY_CLIENT));
            try (NodeHost host = NodeHost.open(config.build())) {
                host.startReplica(
                        GroupConfig.founding(1, 1, Map.of(1L, "a")),
                        StateMachineFactory.inMemory((_, _) -> new Total()));
                host.ready(1, TIMEOUT).join();
                List<String> seeds = List.of(host.localAddress());
                try (var client = ClusterClient.connect(
                        ClientConfig.builder("test", seeds, transport).build())) {
                    client.propose(1, new byte[] {5}, TIMEOUT).join();
                }
                System.out.println("total " + host.read(1, "total", TIMEOUT).join());
            }
        }
    }

    private static final class Total implements StateMachine {
        private long total;

        @Override
        public Result update(Command command) {
            total += command.buffer().getByte(command.offset());
            return Result.of(total);
        }

        @Override
        public Object lookup(Object query) {
            return total;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            new DataOutputStream(out).writeLong(total);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            total = new DataInputStream(in).readLong();
        }
    }
}
