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
 * Compiles and runs {@code Released.java}, a program for one release. It is archived with the data that it has written,
 * and its header describes them. The data records fixed ports, so these tests run one at a time.
 */
@Tag("long")
class ReleasedProgramTest {
    private static final String RELEASE_07 = "a7d10047";
    private static final String RELEASE_08 = "eb7e2986";
    private static final String RELEASE_09 = "d6df9380";
    private static final String RELEASE_010 = "d68df7ef";
    private static final String RELEASE_011 = "24791eb7";
    private static final String RELEASE_012 = "564c5f91";

    private final Path directory;

    ReleasedProgramTest(@TempDir Path directory) {
        this.directory = directory;
    }

    /** The program of 0.11 has written this data on 0.12. The archive omits the ballast files, which hold no data. */
    @Test
    void dataOfRelease012IsKept() throws Exception {
        assertThat(run(RELEASE_012, "check", directory.resolve("fixture"))).contains("right: check");
    }

    @Test
    void apiAndToolAnswerAsInRelease011() throws Exception {
        assertThat(run(RELEASE_011)).contains("right: calls");
    }

    @Test
    void dataOfRelease011IsKept() throws Exception {
        assertThat(run(RELEASE_011, "check", directory.resolve("fixture"))).contains("right: check");
    }

    @Test
    void apiAndToolAnswerAsInRelease010() throws Exception {
        assertThat(run(RELEASE_010)).contains("right: calls");
    }

    @Test
    void dataOfRelease010IsKept() throws Exception {
        assertThat(run(RELEASE_010, "check", directory.resolve("fixture"))).contains("right: check");
    }

    @Test
    @Tag("release")
    void apiAndToolAnswerAsInRelease09() throws Exception {
        assertThat(run(RELEASE_09)).contains("right: calls");
    }

    @Test
    void dataOfRelease09IsKept() throws Exception {
        assertThat(run(RELEASE_09, "check", directory.resolve("fixture"))).contains("right: check");
    }

    @Test
    @Tag("release")
    void apiAndToolAnswerAsInRelease08() throws Exception {
        assertThat(run(RELEASE_08)).contains("right: calls");
    }

    @Test
    @Tag("release")
    void dataOfRelease08IsKept() throws Exception {
        assertThat(run(RELEASE_08, "check", directory.resolve("fixture"))).contains("right: check");
    }

    @Test
    @Tag("release")
    void apiAndToolAnswerAsInRelease07() throws Exception {
        assertThat(run(RELEASE_07)).contains("right: calls");
    }

    @Test
    @Tag("release")
    void dataOfRelease07IsKept() throws Exception {
        assertThat(run(RELEASE_07, "check", directory.resolve("fixture"))).contains("right: check");
    }

    private String run(String release, Object... arguments) throws IOException, InterruptedException {
        ReleasedArchive.unpack("library-hosts-" + release, directory);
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
