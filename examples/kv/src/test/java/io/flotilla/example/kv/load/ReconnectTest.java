package io.flotilla.example.kv.load;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.example.kv.security.ClientTls;
import io.flotilla.example.kv.security.TrialCertificates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * More watchers than the limit on connections connect over HTTPS at once, as after a restart, and retry after a second.
 */
@Tag("long")
@Tag("release")
class ReconnectTest {
    private static final int WATCHERS = 2500;

    private final ScheduledExecutorService clients = Executors.newScheduledThreadPool(WATCHERS);
    private final Queue<Socket> watching = new ConcurrentLinkedQueue<>();

    @Test
    void everyWatcherReconnects(@TempDir Path directory) throws Exception {
        TrialCertificates.create(directory, "flotilla-kv", Map.of("n1", List.of("127.0.0.1")), Instant.now());
        SSLContext tls = ClientTls.context(directory.resolve("ca.pem"), null, null);
        try (SmallNode node = new SmallNode(
                directory,
                "Serial",
                "--http.tls",
                "--tls.ca=" + directory.resolve("ca.pem"),
                "--tls.cert=" + directory.resolve("n1.pem"),
                "--tls.key=" + directory.resolve("n1.key"))) {
            watch(tls, node.httpPort());
            await().atMost(SmallNode.TIMEOUT).failFast(node::assertAlive).until(() -> watching.size() == 1);

            for (int i = 1; i < WATCHERS; i++) {
                clients.execute(() -> watch(tls, node.httpPort()));
            }

            await().atMost(Duration.ofMinutes(10))
                    .failFast(node::assertAlive)
                    .untilAsserted(() -> assertThat(watching.size()).isEqualTo(WATCHERS));
        } finally {
            clients.shutdownNow();
            for (Socket socket : watching) {
                socket.close();
            }
        }
    }

    private void watch(SSLContext tls, int port) {
        try {
            watching.add(openWatch(tls, port));
        } catch (IOException refused) {
            var unused = clients.schedule(() -> watch(tls, port), 1, TimeUnit.SECONDS);
        }
    }

    private static Socket openWatch(SSLContext tls, int port) throws IOException {
        SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port);
        try {
            socket.getOutputStream().write("GET /raft/watch HTTP/1.1\r\nhost: localhost\r\n\r\n".getBytes(US_ASCII));
            int status = SmallNode.status(socket);
            if (status != 200) {
                throw new IOException("status " + status);
            }
            socket.getSession().invalidate(); // each watcher is another client, with no session to resume
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }
}
