package io.flotilla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.infrastructure.ChildJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles and runs {@code Released.java}, a program for release 0.7. It is archived with the data that it has written,
 * and its header describes them. The data records the ports 24620 to 24624, so these tests run one at a time.
 */
@Tag("long")
class ReleasedProgramTest {
    private final Path directory;

    ReleasedProgramTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        ReleasedArchive.unpack("library-hosts-a7d10047", directory);
    }

    @Test
    void apiAndToolAnswerAsInTheRelease() throws Exception {
        assertThat(run()).contains("right: calls");
    }

    @Test
    void serversHostsAndBackupKeepTheirData() throws Exception {
        assertThat(run("check", directory.resolve("fixture"))).contains("right: check");
    }

    private String run(Object... arguments) throws IOException, InterruptedException {
        Path log = directory.resolve("output");
        Process process = ChildJvm.ofSource(directory.resolve("Released.java"), "-Xmx1g")
                .with(arguments)
                .temporaryDirectory(directory.resolve("tmp"))
                .logTo(log)
                .start();
        try {
            process.waitFor(10, TimeUnit.MINUTES);
        } finally {
            ChildJvm.kill(process);
        }
        String output = Files.readString(log);
        assertThat(process.exitValue()).as("%s", output).isZero();
        return output;
    }
}
