package io.flotilla.example.hello;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.example.infrastructure.ChildJvm;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The JVM needs no flag. If it lacks a resource, the error names it. */
@Tag("long")
class BareJvmTest {
    @TempDir
    Path directory;

    @Test
    void withoutATemporaryDirectoryAHostIsNotOpened() throws IOException {
        Path file = Files.writeString(directory.resolve("file"), "no directory");
        assertThat(run("-Djava.io.tmpdir=" + file))
                .contains("BadDirectory: the native library of LMDB cannot be loaded")
                .contains(file.toString())
                .contains("-Djava.io.tmpdir");
    }

    @Test
    void hostRunsWithoutAnyFlag() throws IOException {
        assertThat(run()).endsWith("hello, world");
    }

    /** The flags are those of this module's pom, which this JVM was started with. */
    @Test
    void withTheFlagsOfTheBuildNoJvmWarnsOfAnything() throws IOException {
        String[] flags = ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(flag -> flag.startsWith("--") || flag.startsWith("-Dflotilla.development"))
                .toArray(String[]::new);
        assertThat(run(Redirect.to(directory.resolve("errors").toFile()), flags))
                .endsWith("hello, world");
        assertThat(directory.resolve("errors")).content().doesNotContain("WARNING");
    }

    /** The output of a child JVM. */
    private String run(String... flags) throws IOException {
        return run(Redirect.DISCARD, flags);
    }

    private String run(Redirect errors, String... flags) throws IOException {
        List<String> command = ChildJvm.bareCommand(BareJvmTest.class, flags);
        command.add(directory.resolve("hosts").toString());
        Process process = new ProcessBuilder(command).redirectError(errors).start();
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    /** Runs the example, and prints its result or its error. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        try {
            System.out.print(Hello.run(Path.of(arguments[0]), HelloTest.freeAddresses()));
        } catch (FlotillaException e) {
            System.out.print(e.getClass().getSimpleName() + ": " + e.getMessage());
        }
    }
}
