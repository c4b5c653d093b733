package io.flotilla.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code flotilla-java} on a jar whose one class is both the training and the program. */
@Tag("long")
class JavaLauncherTest {
    private static final String MAIN = "io.flotilla.server.training.ServerTraining";
    private static final String CLASS_PATH = "my lib/*:classes";
    private static final String FROM_CACHE = MAIN + " source: shared objects file";

    @TempDir
    Path directory;

    @Test
    void cacheIsUsedOnlyWhileItFits() throws Exception {
        buildJar("first");
        launch();
        assertThat(launch("-Xlog:class+load", MAIN)).contains(FROM_CACHE);
        assertThat(launch("-Xshare:auto", MAIN)).isEqualTo("first");

        Files.writeString(directory.resolve("options"), "-Xshare:auto");
        assertThat(launch("@options", MAIN)).isEqualTo("first");

        buildJar("other");
        assertThat(launch(MAIN, "--version")).isEqualTo("other");

        launch();
        assertThat(launch("-Xlog:class+load", MAIN)).contains(FROM_CACHE, "other");
        try (Stream<Path> files = Files.list(directory.resolve("my lib"))) {
            List<Path> caches =
                    files.filter(file -> file.toString().endsWith(".aot")).toList();
            assertThat(caches).hasSize(1);
            byte[] bytes = Files.readAllBytes(caches.getFirst());
            Arrays.fill(bytes, bytes.length / 4, bytes.length / 2, (byte) 0);
            for (byte[] damaged : List.of(bytes, Arrays.copyOf(bytes, bytes.length / 2))) {
                Files.delete(caches.getFirst());
                Files.write(caches.getFirst(), damaged);
                assertThat(launch(MAIN)).isEqualTo("other");
            }
        }
    }

    private void buildJar(String output) throws IOException {
        Path source = Files.writeString(directory.resolve("ServerTraining.java"), """
                package io.flotilla.server.training;
                class ServerTraining { void main() { IO.print("%s"); } }
                """.formatted(output));
        String built = directory.resolve("built").toString();
        Path jar = Files.createDirectories(directory.resolve("my lib")).resolve("flotilla-server-1.jar");
        runTool("javac", "-proc:none", "-d", built, source.toString());
        runTool("jar", "cf", jar.toString(), "-C", built, ".");
    }

    private static void runTool(String name, String... arguments) {
        assertThat(ToolProvider.findFirst(name).orElseThrow().run(System.out, System.err, arguments))
                .isZero();
    }

    private String launch(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(
                List.of(Path.of("src/dist/bin/flotilla-java").toAbsolutePath().toString(), "-cp", CLASS_PATH));
        command.addAll(List.of(arguments));
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true);
        builder.environment().keySet().retainAll(List.of("PATH"));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
