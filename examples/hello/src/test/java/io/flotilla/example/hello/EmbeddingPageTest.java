package io.flotilla.example.hello;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.example.infrastructure.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The pages on embedding show what their programs print. */
@Tag("slow")
class EmbeddingPageTest {
    private static final Path PAGES = Path.of("../../raft-core/docs/embed");

    @Test
    void oneHostServesAWriteAndARead(@TempDir Path directory) throws Exception {
        assertPrints(directory, freePorts(), "OneHost", "total: 5");
    }

    @Test
    void majorityRecoversFromACrashAndAppliesARetryOnce(@TempDir Path directory) throws Exception {
        String ports = freePorts();
        assertPrints(directory, ports, "Crash", "total on c: 5");
        assertPrints(directory, ports, "Recover", "after the crash: 5", "after two attempts: 12");
    }

    @Test
    @Tag("long")
    void registeredGroupsSpreadOverAFourthHost(@TempDir Path directory) throws Exception {
        assertPrints(directory, freePorts(), "Grow", "groups: 12", "total of group 12, through d: 2");
        assertPrints(directory, freePorts(), "AddToAll", "voters after the restart: [a, b, c, d]");
    }

    @Test
    @Tag("long")
    void groupsOnDiskKeepTheirWritesAfterAKill(@TempDir Path directory) throws Exception {
        String ports = freePorts();
        assertPrints(directory, ports, "OnDisk", "visits for each group: 1.0");
        assertPrints(directory, ports, "OnDisk", "visits for each group: 2.0");
    }

    private static void assertPrints(Path directory, String ports, String program, String... lines) throws Exception {
        Path output = directory.resolve(program + ".out");
        List<String> command = ChildJvm.bareCommand(
                Class.forName("io.flotilla.example.tutorial." + program),
                "-Djava.io.tmpdir=" + directory,
                "-Dports=" + ports,
                "-Dgroups=200");
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            process.waitFor(60, TimeUnit.SECONDS);
        } finally {
            process.destroyForcibly().waitFor();
        }
        assertThat(process.exitValue()).as("%s", Files.readString(output)).isZero();
        assertThat(Files.readAllLines(output)).containsSubsequence(lines);
        for (String line : lines) {
            assertThat(PAGES.resolve(program.equals("OnDisk") ? "rocksdb.md" : "tutorial.md"))
                    .content()
                    .contains("`" + line + "`");
        }
    }

    private static String freePorts() throws IOException {
        return Ports.nonEphemeral(4).stream().map(String::valueOf).collect(Collectors.joining(","));
    }
}
