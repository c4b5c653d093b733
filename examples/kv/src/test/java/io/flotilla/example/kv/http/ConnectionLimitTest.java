package io.flotilla.example.kv.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.example.kv.FakeKvService;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Probes and new clients on a port whose connections are all in use. */
class ConnectionLimitTest {
    private static final int LIMIT = 2;

    private final FakeKvService service = new FakeKvService();
    private final List<RawClient> clients = new ArrayList<>();
    private final HttpServer server = HttpServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            1,
            HttpLimits.DEFAULT.withConnections(LIMIT),
            service);

    ConnectionLimitTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        service.release.complete(null);
        for (RawClient client : clients) {
            client.close();
        }
        server.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET /healthz", "HEAD /healthz", "GET /readyz?verbose"})
    void probeIsAnsweredHoweverManyClientsAreConnected(String probe) throws IOException {
        occupy(LIMIT);
        for (int i = 0; i < 3 * LIMIT; i++) {
            assertThat(status(connect(), "GET /raft/key?key=a")).isEqualTo(503);
        }
        for (int i = 0; i < 3 * LIMIT; i++) {
            connect().send("GET /raft/");
        }

        assertThat(status(connect(), probe)).isEqualTo(200);
    }

    @Test
    void probeDoesNotLetOtherRequestsPastTheLimit() throws IOException {
        occupy(LIMIT);
        RawClient client = connect();

        assertThat(status(client, "GET /healthz")).isEqualTo(200);
        assertThat(status(client, "GET /raft/key?key=a")).isEqualTo(503);
    }

    @Test
    void idleClientIsEvictedByAClientButNotByAProbe() throws IOException {
        occupy(LIMIT - 1);
        RawClient idle = connect();
        assertThat(status(idle, "GET /raft/key?key=a")).isEqualTo(200);

        assertThat(status(connect(), "GET /healthz")).isEqualTo(200);
        assertThat(status(idle, "GET /raft/key?key=a")).isEqualTo(200);

        assertThat(status(connect(), "GET /raft/key?key=a")).isEqualTo(200);
        assertThat(idle.ended()).isTrue();
    }

    @Test
    void newClientDoesNotEvictAProbeThatIsStillConnecting() throws IOException {
        occupy(LIMIT - 1);
        RawClient probe = connect();

        assertThat(status(connect(), "GET /raft/key?key=a")).isEqualTo(200);
        assertThat(status(probe, "GET /healthz")).isEqualTo(200);
    }

    private void occupy(int count) throws IOException {
        service.heldKey = "held";
        for (int i = 0; i < count; i++) {
            connect().request("GET", "/raft/key?key=held");
        }
        await().atMost(Duration.ofSeconds(30)).until(() -> service.held.get() == count);
    }

    private RawClient connect() throws IOException {
        RawClient client = new RawClient(server.port());
        clients.add(client);
        return client;
    }

    private static int status(RawClient client, String request) throws IOException {
        client.send(request + " HTTP/1.1\r\nhost: x\r\n\r\n");
        return (request.startsWith("HEAD") ? client.head() : client.reply()).status();
    }
}
