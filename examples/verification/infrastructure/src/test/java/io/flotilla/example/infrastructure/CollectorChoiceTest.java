package io.flotilla.example.infrastructure;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The build, the scripts and child JVMs use the serial collector unless the user's options select another. */
@Tag("slow")
class CollectorChoiceTest {
    private static final Path ROOT = Path.of("../../..");
    private static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    @ParameterizedTest
    @CsvSource({
        "JAVA_TOOL_OPTIONS, -XX:+UseCompressedOops -XX:+DisableExplicitGC, Serial",
        "JAVA_TOOL_OPTIONS, -XX:+UseG1GC, G1",
        "JDK_JAVA_OPTIONS, -Xss1m -XX:+UseParallelGC, Parallel"
    })
    void usersCollectorReplacesTheDefault(String variable, String options, String collector) throws Exception {
        List<String> script = shell(". examples/common.sh; \"$0\" $(default_collector Serial) -Xlog:gc -version");
        List<String> maven = shell("\"$0\" $(cat .mvn/jvm.config) -Xlog:gc -version");
        List<String> parentOfChildJvm =
                List.of(JAVA, "-cp", System.getProperty("java.class.path"), Parent.class.getName());

        for (List<String> command : List.of(script, maven, parentOfChildJvm)) {
            ProcessBuilder builder =
                    new ProcessBuilder(command).directory(ROOT.toFile()).redirectErrorStream(true);
            builder.environment().keySet().removeAll(ChildJvm.OPTION_VARIABLES);
            builder.environment().put(variable, options);
            Process process = builder.start();
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            assertThat(output).as("%s", command).contains("Using " + collector);
            assertThat(process.waitFor()).as(output).isZero();
        }
    }

    @Test
    void buildAndScriptsSelectNoCollectorUnconditionally() throws IOException {
        try (Stream<Path> examples = Files.list(ROOT.resolve("examples"))) {
            Stream<Path> others = Stream.of(
                            "pom.xml",
                            "examples/kv/bin/flotilla-kv",
                            "examples/benchmark/peers/run.sh",
                            "raft-core/src/spec/check.sh")
                    .map(ROOT::resolve);
            assertThat(Stream.concat(examples.filter(file -> file.toString().endsWith(".sh")), others))
                    .allSatisfy(file -> assertThat(file).content().doesNotContainPattern("-XX:\\+Use\\w+GC"));
        }
    }

    private static List<String> shell(String script) {
        return List.of("bash", "-c", script, JAVA);
    }

    /** Starts a child JVM that logs its collector. */
    static final class Parent {
        private Parent() {}

        public static void main(String[] arguments) throws IOException, InterruptedException {
            List<String> command = ChildJvm.bareCommand(Parent.class, "-Xlog:gc", "-version");
            System.exit(new ProcessBuilder(command).inheritIO().start().waitFor());
        }
    }
}
