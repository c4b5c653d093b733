package io.flotilla.example.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.logdb.LmdbLogDb;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client against a server of release 0.6, which is compiled from the Git history. Skipped without that history. */
@Tag("long")
@Tag("release")
class ReleasedServerTest {
    private static final String RELEASE = "6927f259";
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    /** That release needs Agrona 2, which the build copies here. */
    private static final String WITH_AGRONA_2 = "target/agrona2.jar" + File.pathSeparator + CLASS_PATH;

    @TempDir
    private static Path released;

    @BeforeAll
    static void compileRelease() throws IOException, InterruptedException {
        Path archive = released.resolve("sources.zip");
        ProcessBuilder git = new ProcessBuilder("git", "-C", "../..", "archive", "-o", archive.toString(), RELEASE);
        Stream.of("statemachine", "raft-core", "raft-logdb", "raft-transport")
                .forEach(module -> git.command().add(module + "/src/main/java"));
        try {
            assumeTrue(git.start().waitFor() == 0, "the Git history lacks release 0.6");
        } catch (IOException e) {
            abort("git is not installed");
        }
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (FileSystem zip = FileSystems.newFileSystem(archive);
                Stream<Path> paths = Files.walk(zip.getPath("/"));
                StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
            var sources = files.getJavaFileObjectsFromPaths(
                    paths.filter(path -> path.toString().endsWith(".java")).toList());
            List<String> options = List.of("-proc:none", "-nowarn", "-cp", WITH_AGRONA_2, "-d", released.toString());
            assertThat(compiler.getTask(null, files, null, options, null, sources)
                            .call())
                    .isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void clientIsToldToUpgradeTheServers(boolean tls, @TempDir Path directory) throws Exception {
        if (tls) {
            Security.createCertificates(directory);
        }
        List<String> command =
                ChildJvm.command(Server.class, "-Xmx256m", "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED");
        command.set(command.indexOf(CLASS_PATH), released + File.pathSeparator + WITH_AGRONA_2);
        command.add(directory.toString());
        Process server = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("server.log").toFile())
                .start();
        try {
            Path address = directory.resolve("address");
            await().atMost(Servers.TIMEOUT).until(() -> Files.exists(address) || !server.isAlive());
            assertThat(address)
                    .as(Files.readString(directory.resolve("server.log")))
                    .exists();
            var config = Servers.client(directory, "web", List.of(Files.readString(address)))
                    .build();

            assertThatThrownBy(() -> ClusterClient.connect(config))
                    .isInstanceOf(FlotillaException.Unsupported.class)
                    .hasMessageContaining("upgrade the servers to 0.7");
        } finally {
            server.destroyForcibly().waitFor();
        }
    }

    /** Runs a host until its input ends, and writes its address to a file. It uses only the API of 0.6. */
    static final class Server {
        private Server() {}

        public static void main(String[] arguments) throws IOException {
            Path directory = Path.of(arguments[0]);
            var transport = Security.transport(directory, "h1");
            try (NodeHost host = NodeHost.open(NodeHostConfig.builder(
                            Security.DEPLOYMENT, "h1", directory.resolve("h1"), LmdbLogDb.factory(), transport)
                    .listenAddress("127.0.0.1:0")
                    .build())) {
                Files.move(
                        Files.writeString(directory.resolve("address.new"), host.localAddress()),
                        directory.resolve("address"));
                var unused = System.in.readAllBytes();
            }
        }
    }
}
