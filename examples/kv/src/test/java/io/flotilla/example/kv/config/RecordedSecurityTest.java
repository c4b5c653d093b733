package io.flotilla.example.kv.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A restart with fewer flags never turns a security setting off. */
class RecordedSecurityTest {
    private static final String MEMBERS = "--host.id=n1 --members=n1=127.0.0.1:7001";
    private static final String SEEDS =
            "--host.id=n1 --host.address=127.0.0.1:7001 --join=127.0.0.1:7002 --bootstrap.expect=1";
    private static final String BEYOND = "--host.id=n1 --members=n1=192.0.2.1:7001";
    private static final String TLS = " --tls.ca=FILE --tls.cert=FILE --tls.key=FILE";

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"", MEMBERS, SEEDS})
    void httpsAndRolesStayOnUntilTheyAreTurnedOff(String restart) throws Exception {
        start(MEMBERS + TLS + " --http.tls --auth.file=FILE");

        ClientSettings kept = start(restart + TLS).clients();
        assertThat(kept.https()).isTrue();
        assertThat(kept.authFile()).isEqualTo(directory.resolve("file"));
        assertThatThrownBy(() -> start(restart + " --insecure")).hasMessageContaining("--http.tls=false");

        start(restart + TLS + " --http.tls=false --auth.file=");
        ClientSettings off = start(restart + TLS).clients();
        assertThat(off.https()).isFalse();
        assertThat(off.authFile()).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", MEMBERS, SEEDS})
    void tlsOnLoopbackStaysOnUntilItIsTurnedOff(String restart) throws Exception {
        start(MEMBERS + TLS);

        assertThatThrownBy(() -> start(restart)).hasMessageContaining("the last start of this node used TLS");

        start(restart + " --insecure");
        assertThat(start(restart).tls()).isNull();
    }

    @ParameterizedTest
    @CsvSource({"'', set http.tls and auth.file", "' --http.tls', set auth.file", "' --auth.file=FILE', set http.tls"})
    void httpBeyondLoopbackNeedsHttpsAndRolesOrAWaiver(String given, String remedy) throws Exception {
        assertThatThrownBy(() -> start(BEYOND + TLS + given)).hasMessageContainingAll(remedy + ",", "http.insecure");

        start(BEYOND + TLS + given + " --http.insecure");
        assertThat(start(TLS).clients().insecure()).as("recorded").isTrue();
    }

    @Test
    void waiverNeitherReplacesTlsNorOutlastsItsNeed() throws Exception {
        assertThatThrownBy(() -> start(BEYOND + " --http.insecure")).hasMessageContaining("require TLS");
        start(BEYOND + TLS + " --http.insecure");
        start(TLS + " --http.tls --auth.file=FILE");

        assertThatThrownBy(() -> start(TLS + " --auth.file=")).hasMessageContaining("set auth.file");
    }

    @Test
    void commandsForStoppedNodesNeedNoWaiverAndRecordNone() throws Exception {
        NodeRecord.write(KvConfigReader.readForNewDirectory(arguments(BEYOND + TLS)), null);
        Files.createDirectory(directory.resolve("raft"));

        assertThat(KvConfigReader.readForStoppedNode(directory).hostId()).isEqualTo("n1");
        assertThatThrownBy(() -> start(TLS)).hasMessageContaining("needs HTTPS and roles");
    }

    /** Reads and records the settings, as a node does. */
    private KvConfig start(String flags) throws Exception {
        KvConfig config = KvConfigReader.read(arguments(flags));
        NodeRecord.write(config, null);
        return config;
    }

    private List<String> arguments(String flags) throws Exception {
        String file = Files.writeString(directory.resolve("file"), "").toString();
        return Arrays.stream((flags + " --groups=1 --deployment=d --data.dir=DIR")
                        .strip()
                        .split(" ", -1))
                .map(flag -> flag.replace("=FILE", "=" + file).replace("=DIR", "=" + directory))
                .toList();
    }
}
