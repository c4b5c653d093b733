package io.flotilla.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.transport.NettyTransport;
import java.io.File;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A module can embed a host and its meters. {@code projects/newcomer.sh} runs the manual's recipe for a service. */
@Tag("slow")
class ModulePathTest {
    private static final String FLAGS = "--add-modules ALL-MODULE-PATH";
    private static final String DEPENDENCIES =
            "(agrona|asm|jctools|jffi|jnr|jspecify|lmdbjava|lz4|micrometer|native|netty(?!-pki)|slf4j)-.*";
    private static final String MAIN = """
            package app;
            import io.flotilla.transport.*;
            public class Main {
                public static void main(String[] args) {
                    var registry = new io.micrometer.core.instrument.simple.SimpleMeterRegistry();
                    var metrics = new io.flotilla.micrometer.FlotillaMetrics(registry, "a");
                    var config = io.flotilla.config.NodeHostConfig.builder("app", "a", java.nio.file.Path.of("data"),
                            io.flotilla.logdb.LmdbLogDb.factory(), NettyTransport.factory(NettyTransportConfig.loopback()));
                    try (var host = io.flotilla.NodeHost.open(config.metrics(metrics).build())) {
                        metrics.monitor(host);
                        System.out.println(host.status() + ", " + registry.get("flotilla.log.disk.bytes").gauge().value());
                    }
                }
            }
            """;

    @Test
    void aHostOpensWithEveryJarOnTheModulePath(@TempDir Path directory) throws Exception {
        assertThat(Path.of("../docs/start/install.md")).content().contains(FLAGS);
        Path lib = Files.createDirectory(directory.resolve("lib"));
        addFlotilla(lib);
        String requires = ModuleFinder.of(lib).findAll().stream()
                .map(module -> "requires " + module.descriptor().name() + ";")
                .collect(Collectors.joining());
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            String name = new File(entry).getName();
            if (name.matches(DEPENDENCIES)) {
                Files.copy(Path.of(entry), lib.resolve(name.startsWith("native-") ? "lmdb-binaries.jar" : name));
            }
        }
        Path descriptor = Files.writeString(
                directory.resolve("module-info.java"), "module app { requires micrometer.core; " + requires + "}");
        Path main = Files.writeString(directory.resolve("Main.java"), MAIN);
        run("javac", "-p", lib.toString(), "-d", directory + "/app", descriptor.toString(), main.toString());

        List<String> command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
        command.addAll(List.of((FLAGS + " -p lib:app -m app/app.Main").split(" ", -1)));
        File output = directory.resolve("output").toFile();
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output)
                .start();
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
            assertThat(output).content().containsPattern("ok: 0 groups, [1-9]");
            assertThat(process.exitValue()).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    /** Copies the library's jars, and packs the modules that the build has not packaged yet. */
    private static void addFlotilla(Path lib) throws Exception {
        Set<Path> seen = new HashSet<>();
        for (Class<?> type : List.of(
                NodeHost.class, StateMachine.class, LmdbLogDb.class, NettyTransport.class, FlotillaMetrics.class)) {
            Path source = Path.of(
                    type.getProtectionDomain().getCodeSource().getLocation().toURI());
            Path jar = lib.resolve(type.getPackageName() + ".jar");
            if (Files.isRegularFile(source)) {
                Files.copy(source, jar);
            } else if (seen.add(source)) {
                run("jar", "cf", jar.toString(), "-C", source.toString(), ".");
            }
        }
    }

    private static void run(String tool, String... arguments) {
        assertThat(ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, arguments))
                .as(tool)
                .isZero();
    }
}
