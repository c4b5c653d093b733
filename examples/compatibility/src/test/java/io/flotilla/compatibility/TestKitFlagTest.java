package io.flotilla.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.EngineConfig;
import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.sim.Scenario;
import io.flotilla.sim.Seeds;
import io.flotilla.sim.Setup;
import io.flotilla.sim.Simulation;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.testkit.CommandList;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;

/** In a JVM without Flotilla's flag, the test kit names the flag, as {@code NodeHost.open} does. */
class TestKitFlagTest {
    private static final List<Callable<?>> ENTRY_POINTS = List.of(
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
                .hasSameSizeAs(ENTRY_POINTS);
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
