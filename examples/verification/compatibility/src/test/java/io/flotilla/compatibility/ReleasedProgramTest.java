package io.flotilla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.infrastructure.ChildJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the data of each release with the program that has written it, ported to the current API. Its header describes
 * the data. The data records fixed ports, so these tests run one at a time.
 */
@Tag("long")
class ReleasedProgramTest {

    private final Path directory;

    ReleasedProgramTest(@TempDir Path directory) {
        this.directory = directory;
    }

    /** The program of 0.11 has also written the data of 0.12 and 0.13. Those archives omit the ballast files. */
    @ParameterizedTest
    @CsvSource({
        "6ce2ddc8, 24791eb7",
        "0abd0ebb, 24791eb7",
        "b036e4cc, 24791eb7",
        "564c5f91, 24791eb7",
        "24791eb7, 24791eb7",
        "d68df7ef, d68df7ef",
        "d6df9380, d6df9380"
    })
    void dataIsKept(String release, String program) throws Exception {
        check(release, program);
    }

    @Tag("release")
    @ParameterizedTest
    @ValueSource(strings = {"eb7e2986", "a7d10047"})
    void dataOfTheFirstServersIsKept(String release) throws Exception {
        check(release, release);
    }

    private void check(String release, String program) throws IOException, InterruptedException {
        ReleasedArchive.unpack("library-hosts-" + release, directory);
        Path log = directory.resolve("output");
        Path programs = Path.of(System.getProperty("project.basedir", "."), "src/test/resources/programs");
        Process process = ChildJvm.ofSource(programs.resolve("Released-" + program + ".java"), "-Xmx1g")
                .with("check", directory.resolve("fixture"))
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
        assertThat(output).contains("right: check");
    }
}
