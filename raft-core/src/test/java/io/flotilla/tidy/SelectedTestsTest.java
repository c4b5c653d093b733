package io.flotilla.tidy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The script that selects release tests by the changed files, in a repository of its own. */
@Tag("slow")
class SelectedTestsTest {
    private static final Path ROOT =
            Path.of(System.getProperty("project.basedir", ".")).resolve("..");
    private static final String SCRIPT = ".ci/selected-tests";
    private static final String MISSING_COMMIT = "0".repeat(40);

    private final Path repository;

    SelectedTestsTest(@TempDir Path repository) {
        this.repository = repository;
    }

    @BeforeEach
    void makeARelease() throws Exception {
        run("git", "init", "-q");
        Files.createDirectories(repository.resolve("examples/kv")); // git warns if the parent of all paths is missing
        write(SCRIPT, Files.readString(ROOT.resolve(SCRIPT)));
        commit();
        nameTheRelease(run("git", "rev-parse", "HEAD").get(0));
        commit();
    }

    @ParameterizedTest
    @CsvSource({
        "raft-core/src/main, server kv-chaos",
        "raft-logdb/src/main, server kv-chaos",
        "raft-transport/src/main, server kv-chaos",
        "statemachine/src/main, server kv-chaos",
        "raft-core/server/src/main, server",
        "raft-core/server/src/test, server",
        "examples/verification/chaos/src/main, kv-chaos",
        "examples/kv/src/test, kv-chaos kv",
        "examples/kv/client/src/main, kv-chaos kv",
        "examples/kv/demo/src/test, kv-chaos kv",
        "raft-core/docs, ''"
    })
    void addedOrDeletedFileSelectsItsChecks(String directory, String checks) throws Exception {
        assertThat(ROOT.resolve(directory)).isDirectory();

        write(directory + "/file", "text");
        assertThat(selected("HEAD")).isEqualTo(checks);
        commit();
        assertThat(selected("HEAD~")).isEqualTo(checks);
        assertThat(selected("HEAD")).isEmpty();
        Files.delete(repository.resolve(directory + "/file"));
        assertThat(selected("HEAD")).isEqualTo(checks);
    }

    @Test
    void withoutABaseOnlyUnmergedChangesSelectTheStoresReleaseTests() throws Exception {
        run("git", "update-ref", "refs/remotes/origin/main", "HEAD");
        assertThat(selected()).isEmpty();

        write("raft-core/src/main/file", "text");
        write("examples/kv/src/main/file", "text");
        commit();
        assertThat(selected()).isEqualTo("server kv-chaos kv");

        run("git", "update-ref", "refs/remotes/origin/main", "HEAD");
        assertThat(selected()).isEqualTo("server kv-chaos");
    }

    @Test
    void missingCommitSelectsEachCheckThatComparesWithIt() throws Exception {
        assertThat(selected(MISSING_COMMIT)).isEqualTo("server kv-chaos kv");

        nameTheRelease(MISSING_COMMIT);
        assertThat(selected()).isEqualTo("server kv-chaos");
    }

    @Test
    void pushWorkflowHasAJobForEachPhaseOfAnOrdinaryRun() throws IOException {
        assertThat(listIn(".github/workflows/ci.yml", "phase: \\[(.*)]") + " release-only")
                .isEqualTo(listIn(".ci/run", "PHASES=\\((.*)\\)"));
    }

    private static String listIn(String file, String pattern) throws IOException {
        return Pattern.compile(pattern)
                .matcher(Files.readString(ROOT.resolve(file)))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1)
                .replace(",", "");
    }

    private String selected(String... base) throws IOException, InterruptedException {
        String[] command =
                Stream.concat(Stream.of("bash", SCRIPT), Stream.of(base)).toArray(String[]::new);
        return String.join(
                " ",
                run(command).stream()
                        .filter(line -> !line.startsWith("this clone lacks"))
                        .toList());
    }

    private void nameTheRelease(String commit) throws IOException {
        write("raft-core/docs/reference/releases.md", "| 0.1 | `" + commit + "` | the engine |\n");
    }

    private void write(String path, String text) throws IOException {
        Path file = repository.resolve(path);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    private void commit() throws IOException, InterruptedException {
        run("git", "add", ".");
        run("git", "-c", "user.name=test", "-c", "user.email=test@example.org", "commit", "-q", "-m", "change");
    }

    private List<String> run(String... command) throws IOException, InterruptedException {
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(repository.toFile()).redirectErrorStream(true);
        // A Git hook that runs the tests has variables that name the project's own repository.
        builder.environment().keySet().removeIf(name -> name.startsWith("GIT_"));
        builder.environment().put("GIT_CONFIG_GLOBAL", "/dev/null");
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output.lines().toList();
    }
}
