package io.flotilla.example.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.history.CheckHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a wrong history is detected. The passing runs are in .ci/run. */
@Tag("long")
@Tag("release")
class ChaosTest {
    @TempDir
    Path directory;

    @Test
    void alteredResponseFailsTheCheck() throws Exception {
        Path history = directory.resolve("history.jsonl");
        assertThat(run("--seconds=4", "--seed=2", "--sabotage", "--history=" + history))
                .isEqualTo(1);
        assertThat(checkHistory(history)).isEqualTo(1);
        Files.writeString(history, "{\"process\":");
        assertThat(checkHistory(history)).isEqualTo(2);
    }

    @Test
    void invalidArgumentsAreNamed() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ChaosOptions.parse(List.of("--nodes=4")))
                .withMessageContaining("--nodes must be 3 or 5, not \"4\"");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ChaosOptions.parse(List.of("--seconds=soon")))
                .withMessageContaining("soon");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ChaosOptions.parse(List.of("--workload=operator", "--operations=drain,dance")))
                .withMessageContaining("wipe_two");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ChaosOptions.parse(List.of("--operations=drain")))
                .withMessageContaining("needs --workload=operator");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ChaosOptions.parse(List.of("--workload=service", "--operations=drain")))
                .withMessageContaining("backup_and_restore");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ChaosOptions.parse(List.of("--workload=service", "--flush-ms=5")))
                .withMessageContaining("does not support");
    }

    /** The command of examples/check-history, as a process. */
    private static int checkHistory(Path file) throws IOException, InterruptedException {
        List<String> command = ChildJvm.command(CheckHistory.class);
        command.add(file.toString());
        Process process = new ProcessBuilder(command).inheritIO().start();
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
        return process.exitValue();
    }

    private int run(String... arguments) {
        ChaosOptions options = ChaosOptions.parse(
                Stream.concat(Stream.of("--directory=" + directory.resolve("runs")), Stream.of(arguments))
                        .toList());
        return Chaos.run(options, new Console(System.out));
    }
}
