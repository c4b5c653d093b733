package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.kv.api.Release;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class VersionTest {
    @Test
    void versionFlagPrintsTheVersionOfTheBuild() throws IOException {
        PrintStream out = System.out;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        System.setOut(new PrintStream(printed, true, UTF_8));
        try {
            assertThat(KvNode.run(List.of("--version"))).isZero();
        } finally {
            System.setOut(out);
        }

        assertThat(printed.toString(UTF_8).lines()).contains("flotilla-kv " + Release.VERSION);
        assertThat(Files.readString(Path.of(System.getProperty("project.basedir", "."), "pom.xml")))
                .contains("<version>" + Release.VERSION + "</version></parent>");
    }
}
