package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.infrastructure.ChildJvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs a scenario in its own JVM, which resolves names from a hosts file and not through DNS. */
final class HostsFileJvm {
    private HostsFileJvm() {}

    /**
     * Requires the exit code 0. The program gets the directory, and then the arguments.
     *
     * @param names resolve to 127.0.0.1, and are separated by spaces
     */
    static void run(Class<?> main, Path directory, String names, String... arguments) throws Exception {
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost " + names + "\n");
        List<String> command = ChildJvm.command(main, "-Djdk.net.hosts.file=" + hosts);
        command.add(directory.toString());
        command.addAll(List.of(arguments));
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(2 * TestNodes.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .as(Files.readString(output))
                    .isTrue();
        } finally {
            process.destroyForcibly();
        }
        assertThat(process.exitValue()).as(Files.readString(output)).isZero();
    }
}
