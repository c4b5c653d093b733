package io.flotilla.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterClient;
import io.flotilla.NodeHost;
import io.flotilla.config.ClientConfig;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.sim.Scenario;
import io.flotilla.sim.Seeds;
import io.flotilla.sim.Setup;
import io.flotilla.sim.Simulation;
import io.flotilla.sim.Stage;
import io.flotilla.spi.TransportFactory;
import io.flotilla.statemachine.testkit.CommandList;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** On Agrona 2, in a JVM without its flag, a host, a client and the test kit name the flag and the other remedy. */
@Tag("slow")
class TestKitFlagTest {
    private static final List<Callable<?>> ENTRY_POINTS = List.of(
            () -> NodeHost.open(NodeHostConfig.builder(
                            "test", "a", Path.of("target/never-opened"), LmdbLogDb.factory(), transport())
                    .listenAddress("127.0.0.1:0")
                    .build()),
            () -> ClusterClient.connect(ClientConfig.builder("test", List.of("127.0.0.1:26110"), transport())
                    .build()),
            () -> new Stage(3, 1, EngineConfig.DEFAULT),
            () -> Simulation.run(Scenario.ofSeed(1, 100)),
            () -> new Seeds("mvn test", Setup.USUAL, seed -> Scenario.ofSeed(seed, 100)).run(1, 1, 1),
            () -> new CommandList(1, List.of(new byte[1])));

    @Test
    void everyEntryPointNamesTheMissingFlag() throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(ChildJvm.bareCommand(TestKitFlagTest.class)).redirectErrorStream(true);
        builder.environment().keySet().removeAll(ChildJvm.OPTION_VARIABLES);
        String output = new String(builder.start().getInputStream().readAllBytes(), UTF_8);

        assertThat(output.lines())
                .as(output)
                .filteredOn(line -> line.contains("--add-opens java.base/jdk.internal.misc=ALL-UNNAMED"))
                .filteredOn(line -> line.contains("org.agrona:agrona:1.23"))
                .hasSameSizeAs(ENTRY_POINTS);
    }

    private static TransportFactory transport() {
        return NettyTransport.factory(NettyTransportConfig.loopback());
    }

    /** Prints the failure of each entry point. */
    public static void main(String[] arguments) {
        for (Callable<?> entryPoint : ENTRY_POINTS) {
            try {
                entryPoint.call();
            } catch (Exception e) {
                System.out.println(e.getMessage());
            }
        }
    }
}
