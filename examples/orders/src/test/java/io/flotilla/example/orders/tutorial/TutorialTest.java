package io.flotilla.example.orders.tutorial;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.infrastructure.Ports;
import io.flotilla.server.ClusterServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tutorial's commands print what it says. */
class TutorialTest {
    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
    private static final Path PAGE = ROOT.resolve("raft-core/docs/start/tutorial.md");
    private static final Pattern BLOCK = Pattern.compile("(?s)```(\\w+)\n(.*?)```");
    private static final String ARCHIVE = "raft-core/cli/target/flotilla-" + ClusterServer.release() + ".tar.gz";
    private static final int FIRST_PORT = 7101;

    /** Stands in for Maven, which needs this build installed. {@code projects/check.sh} builds the real POM. */
    private static final String MAVEN = """
            mvn() {
              [ "$2" = compile ] || return 0
              mkdir -p target/dependency
              for entry in ${TEST_CLASS_PATH//:/ }; do
                case $entry in */org/springframework/* | */ch/qos/*) ;; *.jar) cp "$entry" target/dependency ;; esac
              done
              javac -proc:none -d target/classes -cp 'target/dependency/*' $(find src -name '*.java')
            }
            """;

    /** Only the ports and Maven differ from the page. A text block lists lines that the commands must print. */
    @Test
    @Tag("long")
    void commandsRunAsWritten(@TempDir Path directory) throws Exception {
        assertThat(ROOT.resolve(ARCHIVE))
                .as("the tool's archive, which mvn package builds")
                .exists();
        // The tutorial makes its folder beside the checkout.
        Path checkout = Files.createDirectory(directory.resolve("flotilla"));
        Files.createDirectories(checkout.resolve(ARCHIVE).getParent());
        Files.copy(ROOT.resolve(ARCHIVE), checkout.resolve(ARCHIVE));
        Files.createSymbolicLink(checkout.resolve("examples"), ROOT.resolve("examples"));
        Path output = directory.resolve("output");
        ProcessBuilder shell = new ProcessBuilder("bash", "-ec", script())
                .directory(checkout.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        shell.environment().put("TEST_CLASS_PATH", System.getProperty("java.class.path"));
        shell.environment().put("PATH", Path.of(System.getProperty("java.home"), "bin") + ":" + System.getenv("PATH"));
        // The optimizing compiler would slow these short runs, and a killed server leaves its native libraries behind.
        shell.environment().put("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1 -Djava.io.tmpdir=" + directory);
        Process process = shell.start();
        try {
            process.waitFor(5, TimeUnit.MINUTES);
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly().waitFor();
        }
        assertThat(process.exitValue()).as("%s", Files.readString(output)).isZero();
        List<String> expected = new ArrayList<>();
        blocks(Files.readString(PAGE), "text")
                .forEach(block -> expected.addAll(block.lines().toList()));
        assertThat(Files.readAllLines(output)).containsSubsequence(expected);
    }

    private static String script() throws IOException {
        StringBuilder script = new StringBuilder(MAVEN).append("trap 'kill -KILL $(jobs -p) || true' EXIT\n");
        String page = Files.readString(PAGE);
        List<Integer> ports = Ports.nonEphemeral(4);
        for (int i = 0; i < ports.size(); i++) {
            page = page.replace(":" + (FIRST_PORT + i), ":" + ports.get(i));
        }
        blocks(page, "sh").forEach(script::append);
        return script.toString();
    }

    private static List<String> blocks(String page, String language) {
        return BLOCK.matcher(page)
                .results()
                .filter(block -> block.group(1).equals(language))
                .map(block -> block.group(2))
                .toList();
    }
}
