package io.flotilla.example.counters;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.infrastructure.Ports;
import io.flotilla.server.ClusterServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tutorial shows the compiled code, and its commands print what it says. */
class TutorialTest {
    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
    private static final Path SOURCES = Path.of("src/main/java/io/flotilla/example/counters");
    private static final Pattern BLOCK = Pattern.compile("(?s)```(\\w+)\n(.*?)```");
    private static final Pattern CLASS = Pattern.compile("final class (\\w+)");
    private static final String ARCHIVE = "raft-core/cli/target/flotilla-" + ClusterServer.release() + ".tar.gz";
    private static final int FIRST_PORT = 7101;

    /** Stands in for Maven, which needs this build installed. {@code projects/check.sh} builds the real POM. */
    private static final String MAVEN = """
            mvn() {
              [ "$2" = compile ] || return 0
              mkdir -p target/dependency
              for entry in ${TEST_CLASS_PATH//:/ }; do
                case $entry in *.jar) cp "$entry" target/dependency ;; esac
              done
              javac -proc:none -d target/classes -cp 'target/dependency/*' src/main/java/*.java
            }
            """;

    @Test
    void tutorialShowsTheWholeSources() throws IOException {
        assertThat(blocks("raft-core/docs/start/tutorial.md", "java"))
                .containsExactly(source("Counters"), source("Count"));
    }

    /** The tests of both tutorials run on the Agrona of this class path. */
    @Test
    void pomsOfTheTutorialsNameTheTestedAgrona() {
        String version = DirectBuffer.class.getPackage().getImplementationVersion();

        for (String example : List.of("counters", "hello")) {
            assertThat(ROOT.resolve("examples/" + example + "/tutorial-pom.xml"))
                    .content()
                    .contains("<artifactId>agrona</artifactId><version>" + version + "<");
        }
    }

    /** Only the ports and Maven differ from the page. A text block lists lines that the commands must print. */
    @Test
    @Tag("long")
    void commandsRunAsWritten(@TempDir Path directory) throws Exception {
        assertThat(ROOT.resolve(ARCHIVE))
                .as("the tool's archive, which mvn package builds")
                .exists();
        // The tutorial makes its folder beside the checkout.
        Path checkout = Files.createDirectory(directory.resolve("flotilla"));
        for (String file : List.of(ARCHIVE, "examples/counters/tutorial-pom.xml")) {
            Files.createDirectories(checkout.resolve(file).getParent());
            Files.copy(ROOT.resolve(file), checkout.resolve(file));
        }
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
        blocks("raft-core/docs/start/tutorial.md", "text")
                .forEach(block -> expected.addAll(block.lines().toList()));
        assertThat(Files.readAllLines(output)).containsSubsequence(expected);
    }

    private static String script() throws IOException {
        StringBuilder script = new StringBuilder(MAVEN).append("trap 'kill -KILL $(jobs -p) || true' EXIT\n");
        String page = Files.readString(ROOT.resolve("raft-core/docs/start/tutorial.md"));
        List<Integer> ports = Ports.nonEphemeral(4);
        for (int i = 0; i < ports.size(); i++) {
            page = page.replace(":" + (FIRST_PORT + i), ":" + ports.get(i));
        }
        for (MatchResult block : BLOCK.matcher(page).results().toList()) {
            if (block.group(1).equals("sh")) {
                script.append(block.group(2));
            } else if (block.group(1).equals("java")) {
                String name = CLASS.matcher(block.group(2))
                        .results()
                        .findFirst()
                        .orElseThrow()
                        .group(1);
                script.append("cat > src/main/java/%s.java <<'END'\n%sEND\n".formatted(name, block.group(2)));
            }
        }
        return script.toString();
    }

    private static List<String> blocks(String page, String language) throws IOException {
        return BLOCK.matcher(Files.readString(ROOT.resolve(page)))
                .results()
                .filter(block -> block.group(1).equals(language))
                .map(block -> block.group(2))
                .toList();
    }

    /** The file without its package, which the tutorial's project does not have. */
    private static String source(String name) throws IOException {
        String file = Files.readString(SOURCES.resolve(name + ".java"));
        return file.substring(file.indexOf("import "));
    }
}
