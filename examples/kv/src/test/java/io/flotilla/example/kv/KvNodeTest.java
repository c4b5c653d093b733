package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.KvConfigException;
import io.flotilla.example.kv.config.KvConfigReader;
import io.flotilla.example.kv.store.KvStoreException;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.WriteBatch;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a single-node deployment in this process: its data directory, and its errors for a foreign one. */
@Tag("long")
class KvNodeTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    private final HttpClient http = HttpClient.newHttpClient();
    private int raftPort;

    @BeforeEach
    void choosePort() throws IOException {
        raftPort = Ports.nonEphemeral(1).get(0);
    }

    @Test
    void acknowledgedWriteSurvivesARestart() throws Exception {
        startAndPut("before");
        try (KvNode node = KvNode.start(config())) {
            awaitReady(node);

            assertThat(send(node, "GET", "/raft/key?key=k&sync=true&raw=true")).isEqualTo("before");
        }
    }

    @Test
    @Tag("long")
    void trainingRunStartsAndStopsItsNodes() throws Exception {
        Path data = directory.resolve("rehearsal");
        KvTraining.main(new String[] {data.toString()});

        assertThat(data.resolve("n2/kv")).isDirectory();
    }

    @Test
    void lostStateIsRebuiltFromTheLog() throws Exception {
        startAndPut("from the log");
        Directories.remove(directory.resolve("kv"));
        try (KvNode node = KvNode.start(config())) {
            awaitReady(node);

            assertThat(send(node, "GET", "/raft/key?key=k&sync=true&raw=true")).isEqualTo("from the log");
        }
    }

    @Test
    void stateThatIsAheadOfItsLogIsRefused() throws Exception {
        startAndPut("x");
        Directories.remove(directory.resolve("raft"));

        assertThatThrownBy(this::startAndClose)
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining("applied index")
                .hasMessageContaining("its log ends at 0");
    }

    /** Only one group has state that its log lacks. */
    @Test
    void groupThatCannotStartDoesNotAffectOthers() throws Exception {
        try (KvNode node = KvNode.start(config())) {
            awaitReady(node);
            assertThat(send(node, "POST", "/raft/key?key=k&val=v")).contains("OK");
        }
        Directories.remove(directory.resolve("raft"));
        try (KvNode node = KvNode.start(config())) {
            Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> served(node) >= 2);
            assertThat(isServed(node, "k")).isFalse();
            assertThat(send(node, "GET", "/readyz"))
                    .contains("cannot be started")
                    .contains("its log ends at 0");
        }
    }

    @Test
    void failedReplicaIsActiveAgainOnceResumed() throws Exception {
        startAndPut("before");
        quarantine(1, 1);
        try (KvNode node = KvNode.start(config())) {
            Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> served(node) >= 2);
            assertThat(send(node, "GET", "/readyz")).contains("a test said so");
            assertThat(send(node, "POST", "/raft/resume?group=0")).contains("is not quarantined");

            assertThat(send(node, "POST", "/raft/resume?group=1")).contains("OK");

            awaitReady(node);
            for (String key : List.of("k", "l", "m", "n", "o", "p")) {
                assertThat(send(node, "GET", "/raft/key?key=" + key + "&sync=true"))
                        .contains("\"value\"");
            }
        }
    }

    /** The first node is configured as the only member, and keeps serving when another initial member connects. */
    @Test
    void conflictingInitialMembersAreReportedByReadiness(@TempDir Path other) throws Exception {
        String members = "a=127.0.0.1:" + raftPort + ",b=127.0.0.1:"
                + Ports.nonEphemeral(1).get(0);
        try (KvNode alone = KvNode.start(config())) {
            awaitReady(alone);
            KvConfig both = KvConfigReader.read(
                    List.of("--host.id=b", "--members=" + members, "--data.dir=" + other, "--http.port=0"));
            try (KvNode second = KvNode.start(both)) {
                Awaitility.await()
                        .atMost(Duration.ofSeconds(30))
                        .untilAsserted(() -> assertThat(send(second, "GET", "/readyz"))
                                .contains("503", "3 of 3 groups", "POST /raft/join"));
                awaitReady(alone);
            }
        }
    }

    /** Writes down that a replica has failed, as its host does. */
    private void quarantine(long group, long replica) throws Exception {
        try (LogDb store = LmdbLogDb.factory().open(directory.resolve("raft/log"))) {
            WriteBatch batch = new WriteBatch();
            byte[] note = RecordCodec.encode(new StoredRecord.QuarantineRecord(group, replica, "a test said so"));
            batch.records().add(new WriteBatch.RecordWrite(RecordKeys.quarantineKey(group), note));
            store.save(batch);
        }
    }

    private int served(KvNode node) throws Exception {
        int served = 0;
        for (String key : List.of("l", "m", "n", "o", "p")) {
            served += isServed(node, key) ? 1 : 0;
        }
        return served;
    }

    private boolean isServed(KvNode node, String key) throws Exception {
        return send(node, "POST", "/raft/key?key=" + key + "&val=v").contains("OK");
    }

    @Test
    void directoryThatIsInUseIsRefused() throws Exception {
        try (KvNode node = KvNode.start(config())) {
            assertThatThrownBy(this::startAndClose)
                    .isInstanceOf(FlotillaException.BadDirectory.class)
                    .hasMessageContaining(directory.toString())
                    .hasMessageContaining("in use");
            awaitReady(node);
        }
    }

    @Test
    void directoryWithOtherSettingsIsRefusedWithBothValues() throws Exception {
        startAndPut("x");

        assertThatThrownBy(() -> startAndClose("--groups=7"))
                .isInstanceOf(KvStoreException.class)
                .hasMessageContaining("groups=3")
                .hasMessageContaining("groups=7");
        assertThatThrownBy(() -> startAndClose("--deployment=other"))
                .isInstanceOf(FlotillaException.BadDirectory.class)
                .hasMessageContaining("\"flotilla-kv\"")
                .hasMessageContaining("\"other\"");
    }

    @Test
    void fileThatIsNotAStoreIsRefused() throws Exception {
        startAndPut("x");
        Files.writeString(directory.resolve("kv/data.mdb"), "not a store".repeat(1000));

        assertThatThrownBy(this::startAndClose)
                .isInstanceOf(KvStoreException.class)
                .hasMessageContaining(directory.resolve("kv").toString())
                .hasMessageContaining("cannot be opened");
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "thrift"})
    void portThatIsTakenIsRefusedAndNothingIsLeftOpen(String protocol) throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> startAndClose("--" + protocol + ".port=" + taken.getLocalPort()))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("127.0.0.1:" + taken.getLocalPort());
        }
        startAndPut("x"); // the directory and the other port are free
    }

    @Test
    void thriftIsServedWhenItIsAskedForAndNotOtherwise() throws Exception {
        try (KvNode node = KvNode.start(config("--thrift.port=0"))) {
            assertThat(node.thriftPort()).isPositive();
        }
        try (KvNode node = KvNode.start(config())) {
            assertThat(node.thriftPort()).isEqualTo(KvConfig.NO_PORT);
        }
    }

    private void startAndPut(String value) throws Exception {
        try (KvNode node = KvNode.start(config())) {
            awaitReady(node);
            for (String key : List.of("k", "l", "m", "n", "o", "p")) {
                String put = send(node, "POST", "/raft/key?key=" + key + "&val=" + value.replace(' ', '+'));
                assertThat(put).contains("OK");
            }
        }
    }

    private void startAndClose(String... more) throws Exception {
        KvNode.start(config(more)).close();
    }

    private KvConfig config(String... more) throws KvConfigException {
        List<String> arguments =
                new ArrayList<>(List.of("--host.id=a", "--members=a=127.0.0.1:" + raftPort, "--data.dir=" + directory));
        if (Stream.of(more).noneMatch(argument -> argument.startsWith("--http.port"))) {
            arguments.add("--http.port=0");
        }
        arguments.addAll(List.of(more));
        return KvConfigReader.read(arguments);
    }

    private void awaitReady(KvNode node) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .until(() -> send(node, "GET", "/readyz").contains("\"code\":0"));
    }

    private String send(KvNode node, String method, String target) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.httpPort() + target))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString(UTF_8)).body();
    }
}
