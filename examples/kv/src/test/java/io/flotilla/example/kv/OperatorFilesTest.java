package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.example.kv.config.KvConfigException;
import io.flotilla.example.kv.config.KvConfigReader;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The files that an operator gives to a node or a command, and those that commands leave behind. */
@Tag("slow")
class OperatorFilesTest extends NodesTestBase {
    private static final int SERVICE_ID = 10_001;

    @ParameterizedTest
    @ValueSource(strings = {"", "--auth.file=", "--tls.ca=", "--tls.cert=", "--tls.key="})
    void nodeRefusesAHugeFile(String flag) throws IOException {
        Path huge = hugeFile();

        assertThatThrownBy(() -> KvConfigReader.read(List.of(flag + huge)))
                .isInstanceOf(KvConfigException.class)
                .hasMessageContaining(huge + " is larger than 4194304 bytes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"status --token.file=", "status --tls.ca=", "config --file="})
    void commandRefusesAHugeFile(String command) throws IOException {
        Path huge = hugeFile();

        assertThat(nodes.fails(1, 1, (command + huge).split(" ", 2))).contains(huge + " is larger than");
    }

    @Test
    void fileWithoutAnEndIsRefused() {
        assertThat(nodes.fails(1, 1, "status", "--token.file=/dev/zero")).contains("/dev/zero is larger than");
    }

    @Test
    void emptyTokenFileIsNamed() throws IOException {
        Path empty = Files.writeString(directory.resolve("token"), "\n");

        assertThat(nodes.fails(2, 1, "status", "--token.file=" + empty)).contains(empty + " is empty");
    }

    @Test
    void backupInAPipeIsNamed() throws Exception {
        String pipe = directory.resolve("pipe").toString();
        assertThat(new ProcessBuilder(Programs.require("mkfifo"), pipe).start().waitFor())
                .isZero();

        assertThat(List.of(nodes.fails(2, 1, "verify", pipe), nodes.fails(2, 1, restore(pipe, nodes.dataDir(2)))))
                .allSatisfy(error -> assertThat(error).contains(pipe + " is a pipe", "save the backup to a file"));
    }

    @Test
    @SuppressWarnings("InlineFormatString") // too long for its use
    void commandsAcceptPemFilesWithTrailingSpaces() throws IOException {
        Path pki = directory.resolve("pki");
        nodes.succeeds(1, "certs", pki.toString(), "--nodes=n1=127.0.0.1");
        String files = " --tls.ca=%1$s/ca.pem --tls.cert=%1$s/n1.pem --tls.key=%1$s/n1.key --auth.file=%1$s/auth.conf";
        nodes.launch(nodes.members(1) + " --groups=1 --http.tls" + files.formatted(pki), 1);
        Path spaced = Files.createDirectory(directory.resolve("spaced"));
        for (String name : List.of("ca.pem", "ca.key", "client-write.pem", "client-write.key")) {
            Files.writeString(
                    spaced.resolve(name), Files.readString(pki.resolve(name)).replace("\n", " \t \r\n"));
        }
        Map<String, String> variables = Map.of(
                "FLOTILLA_ENDPOINTS", nodes.http(1),
                "FLOTILLA_CLIENT_CA", spaced + "/ca.pem",
                "FLOTILLA_CLIENT_CERT", spaced + "/client-write.pem",
                "FLOTILLA_CLIENT_KEY", spaced + "/client-write.key");

        TestNodes.await(
                () -> assertThat(nodes.cli(variables, "put", "a", "b").out()).startsWith("OK"));
        assertThat(nodes.succeeds(1, "certs", spaced.toString(), "--nodes=n2=127.0.0.1"))
                .contains("n2.pem");
    }

    @Test
    void rootLeavesItsFilesToTheOwnerOfTheDirectory() throws IOException {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root can give files away");
        String backup = directory.resolve("backup").toString();
        nodes.start(nodes.members(1) + " --groups=1", 1);
        nodes.succeeds(1, "backup", backup);
        nodes.stop(1);

        for (String below : List.of("", "new/data")) {
            Path home = Files.createTempDirectory(directory, "home");
            Files.setAttribute(home, "unix:uid", SERVICE_ID);
            Files.setAttribute(home, "unix:gid", SERVICE_ID);
            Path dataDir = home.resolve(below);
            nodes.succeeds(1, restore(backup, dataDir));
            assertOwnedByService(home);

            // The first of these commands on a restored node creates its state file.
            nodes.succeeds(1, below.isEmpty() ? "inspect" : "compact", "--data.dir=" + dataDir);
            assertThat(dataDir.resolve("kv/data.mdb")).exists();
            assertOwnedByService(home);
        }
    }

    private static void assertOwnedByService(Path home) throws IOException {
        try (Stream<Path> tree = Files.walk(home)) {
            assertThat(tree.toList())
                    .hasSizeGreaterThan(3)
                    .allSatisfy(path -> assertThat(
                                    Files.readAttributes(path, "unix:uid,gid").values())
                            .containsOnly(SERVICE_ID));
        }
    }

    private String[] restore(String backup, Path dataDir) {
        return new String[] {
            "restore", backup, "--data.dir=" + dataDir, "--host.id=n2", nodes.members(2), "--deployment=drill"
        };
    }

    /** Sparse, and larger than an array can be. */
    private Path hugeFile() throws IOException {
        Path huge = directory.resolve("huge");
        try (RandomAccessFile file = new RandomAccessFile(huge.toFile(), "rw")) {
            file.setLength(3L << 30);
        }
        return huge;
    }
}
