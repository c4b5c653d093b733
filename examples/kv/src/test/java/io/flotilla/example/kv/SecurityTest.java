package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.gson.JsonParseException;
import io.flotilla.example.kv.api.HostPort;
import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.client.KvWatch;
import io.flotilla.example.kv.config.KvConfigException;
import io.flotilla.example.kv.config.KvConfigReader;
import io.flotilla.example.kv.security.ClientTls;
import io.flotilla.example.kv.security.NodeHttpClient;
import io.flotilla.example.kv.thrift.Events;
import io.flotilla.example.kv.thrift.Op;
import io.flotilla.example.kv.thrift.OpKind;
import io.flotilla.transport.internal.TlsCredentials;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** HTTPS, roles, the audit log and cross-origin requests. */
@Tag("long")
class SecurityTest extends NodesTestBase {
    private Path pki(String name) {
        return directory.resolve("pki").resolve(name);
    }

    private String[] as(String role, String... command) {
        return Stream.concat(
                        Stream.of(command),
                        Stream.of("--tls.ca=" + pki("ca.pem"), "--token.file=" + pki("client-" + role + ".token")))
                .toArray(String[]::new);
    }

    private String tls() {
        return "--tls.ca=" + pki("ca.pem") + " --tls.cert=" + pki("n#.pem") + " --tls.key=" + pki("n#.key");
    }

    @Test
    void rolesHoldOverHttpsAndThriftAndAdminActionsAreAudited() throws IOException {
        ch.qos.logback.classic.Logger audit = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger("audit");
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        audit.addAppender(lines);
        audit.setLevel(ch.qos.logback.classic.Level.INFO);
        audit.setAdditive(false);
        nodes.succeeds(1, "certs", pki("").toString(), "--nodes=n1=127.0.0.1");
        assertThat(nodes.succeeds(1, "certs", pki("").toString(), "--nodes=n1=127.0.0.1,n2=127.0.0.1"))
                .contains(": n2.key n2.pem\n");
        nodes.launch(nodes.seeds(1) + " --groups=2 --http.tls --auth.file=" + pki("auth.conf") + " " + tls(), 1, 2);
        TestNodes.await(
                () -> assertThat(nodes.succeeds(1, as("read", "status"))).containsPattern("n2 .* up +2 "));
        nodes.succeeds(2, as("write", "put", "a", "1"));
        assertThat(nodes.succeeds(2, as("read", "get", "a"))).isEqualTo("1");
        assertThat(nodes.fails(5, 1, as("read", "put", "a", "2"))).contains("has the role read");
        nodes.fails(5, 1, as("write", "backup", directory.resolve("copy").toString()));
        nodes.fails(5, 1, as("write", "remove", "n2"));
        nodes.fails(5, 1, "get", "a", "--tls.ca=" + pki("ca.pem"));
        assertThat(nodes.fails(5, 1, "get", "a", "--tls.ca=" + pki("ca.pem"), "--token=mistyped-secret"))
                .doesNotContain("mistyped");
        assertThat(nodes.fails(4, 1, "get", "a")).contains("--tls.ca");
        nodes.succeeds(
                1,
                "drain",
                "n2",
                "--tls.ca=" + pki("ca.pem"),
                "--tls.cert=" + pki("client-admin.pem"),
                "--tls.key=" + pki("client-admin.key"));
        try (KvClient reader = KvClient.connect(
                List.of(nodes.thrift(1)),
                TestNodes.TIMEOUT,
                ClientTls.context(pki("ca.pem"), pki("client-read.pem"), pki("client-read.key")))) {
            assertThat(reader.get("a").join().getValue()).asString().isEqualTo("1");
            assertThatThrownBy(() -> reader.remove("a").join()).hasMessageContaining("needs write");
            assertThatThrownBy(() -> reader.batch(
                                    List.of(new Op().setKind(OpKind.REMOVE).setKey(new byte[] {'a'})))
                            .join())
                    .hasMessageContaining("needs write");
        }
        nodes.stop(1, 2);
        audit.detachAppender(lines);
        assertThat(lines.list.stream().map(ILoggingEvent::getFormattedMessage).collect(Collectors.joining("\n")))
                .containsPattern("node:n2 from .*POST /raft/join")
                .containsPattern("token:client-write .*DELETE /raft/del .*n2.* returned 403")
                .containsPattern("cert:client-admin .*POST /raft/drain .* returned 200")
                .doesNotContain(Files.readString(pki("client-write.token")).strip());
    }

    @Test
    void watchesWorkOverTlsUntilTheClientStallsOrItsAccessIsRevoked() throws IOException {
        nodes.succeeds(1, "certs", pki("").toString(), "--nodes=n1=127.0.0.1");
        nodes.launch(
                nodes.members(1) + " --groups=1 --watch.history.bytes=30000000 --http.tls --auth.file="
                        + pki("auth.conf") + " " + tls(),
                1);
        TestNodes.await(() -> nodes.succeeds(1, as("write", "put", "a", "0")));
        SSLContext context = ClientTls.context(pki("ca.pem"), pki("client-write.pem"), pki("client-write.key"));
        CompletableFuture<Events> received = new CompletableFuture<>();
        try (KvClient client = KvClient.connect(List.of(nodes.thrift(1)), TestNodes.TIMEOUT, context);
                KvWatch watch = client.watch("a", received::complete).join();
                EventReader events =
                        new EventReader(context.getSocketFactory().createSocket(), nodes.http(1), "prefix=a");
                EventReader stalled =
                        new EventReader(context.getSocketFactory().createSocket(), nodes.http(1), "prefix=b")) {
            client.put("a", new byte[] {'1'}).join();
            assertThat(events.take(1)).containsExactly("put a=1");
            assertThat(received).succeedsWithin(TestNodes.TIMEOUT);
            for (int i = 0; i < 12; i++) {
                client.put("b", new byte[1_000_000]).join();
            }
            HttpClient https = HttpClient.newBuilder().sslContext(context).build();
            HttpRequest metrics = HttpRequest.newBuilder(URI.create("https://" + nodes.http(1) + "/metrics"))
                    .build();
            TestNodes.await(() -> assertThat(https.sendAsync(metrics, HttpResponse.BodyHandlers.ofString())
                            .join()
                            .body())
                    .containsPattern("watchers_evicted_total\\S* 1"));
            assertThatThrownBy(() -> stalled.take(12)).isInstanceOfAny(IOException.class, JsonParseException.class);
            Files.writeString(pki("auth.conf"), "read token new a-new-and-long-secret");
            assertThat(events.take(1)).containsExactly("error 401");
            TestNodes.await(() -> assertThat(watch.done()).isCompletedExceptionally());
        }
    }

    @Test
    void accessControlSurvivesARestartAndItsFilesAreReloaded() throws IOException {
        nodes.succeeds(1, "certs", pki("").toString(), "--nodes=n1=127.0.0.1");
        nodes.launch(nodes.members(1) + " --http.tls --auth.file=" + pki("auth.conf") + " " + tls(), 1);
        nodes.stop(1);
        nodes.launch(tls(), 1);
        nodes.fails(5, 1, "get", "a", "--stale", "--tls.ca=" + pki("ca.pem"));
        Files.writeString(pki("auth.conf"), "read token new a-new-and-long-secret\r\n");
        TestNodes.await(() -> nodes.fails(5, 1, as("read", "members")));
        Path renewed = directory.resolve("renewed");
        nodes.succeeds(1, "certs", renewed.toString(), "--nodes=n1=127.0.0.1");
        try (LogLines log = new LogLines(TlsCredentials.class.getName())) {
            for (String file : List.of("ca.pem", "n1.pem", "n1.key")) {
                Files.copy(renewed.resolve(file), pki(file), StandardCopyOption.REPLACE_EXISTING);
            }
            // The HTTPS and the Thrift port both reload, although no client connects.
            TestNodes.await(() -> assertThat(log.text().lines())
                    .filteredOn(line -> line.matches("kv-tls\\S* new connections use the renewed .*"))
                    .extracting(line -> line.substring(0, line.indexOf(' ')))
                    .satisfies(threads -> assertThat(Set.copyOf(threads)).hasSize(2)));
        }
        nodes.succeeds(1, "members", "--tls.ca=" + renewed.resolve("ca.pem"), "--token=a-new-and-long-secret");
    }

    @Test
    void crossOriginWritesAreRefusedWithoutAnySetting() {
        nodes.start(nodes.members(1), 1);
        String put = "/raft/key?key=a&val=1";
        assertThat(nodes.send(1, "POST", put, "", "Origin", "http://other.example"))
                .startsWith("403");
        assertThat(nodes.send(1, "POST", put, "", "Origin", "null")).startsWith("403");
        assertThat(nodes.send(1, "POST", "/raft/cancel", "", "Sec-Fetch-Site", "same-site"))
                .startsWith("403");
        assertThat(nodes.send(1, "GET", "/raft/key?key=a&raw=true&sync=true")).startsWith("404");
        assertThat(nodes.send(1, "POST", put, "", "Origin", "http://" + nodes.http(1)))
                .startsWith("200");
    }

    @Test
    void unknownHostNamesAreServedOnlyWithRolesAndWithoutAList() throws IOException {
        nodes.start(nodes.members(1) + " --groups=1", 1);
        assertThat(get("/raft/keys", "other.example")).startsWith("HTTP/1.1 403");
        assertThat(get("/raft/keys", "localhost")).startsWith("HTTP/1.1 200");
        nodes.stop(1);
        nodes.start("--auth.file=" + Files.writeString(directory.resolve("auth"), ""), 1);
        assertThat(get("/healthz", "other.example")).startsWith("HTTP/1.1 200");
        nodes.stop(1);
        nodes.start("--auth.file= --http.allowed.hosts=kv.example,second.example", 1);
        nodes.stop(1);
        nodes.start(nodes.members(1), 1);
        for (String host : List.of("kv.example", "KV.example.:80", "localhost:1", "192.0.2.1:7002", "[::1]:7002")) {
            assertThat(get("/raft/keys", host)).as(host).startsWith("HTTP/1.1 200");
        }
        for (String host : List.of("other.example", "kv.example.other.example", "127.0.0.1.other.example:80")) {
            for (String path : List.of("/raft/keys", "/metrics", "/ui/", "/none")) {
                assertThat(get(path, host)).startsWith("HTTP/1.1 403").contains("http.allowed.hosts");
            }
        }
    }

    /** Uses a socket, because the JDK's client does not let its caller set the Host header. */
    private String get(String path, String host) throws IOException {
        HostPort node = HostPort.parse(nodes.http(1));
        try (Socket socket = new Socket(node.host(), node.port())) {
            socket.setSoTimeout((int) TestNodes.TIMEOUT.toMillis());
            socket.getOutputStream()
                    .write(("GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n")
                            .getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    @Test
    void clientOfOtherNodesKeepsItsTlsFilesWhenTheNewOnesAreInvalid() throws IOException, InterruptedException {
        nodes.succeeds(1, "certs", pki("").toString(), "--nodes=n1=127.0.0.1");
        nodes.launch(nodes.members(1) + " --http.tls " + tls(), 1);
        Path ca = Files.copy(pki("ca.pem"), directory.resolve("ca.pem"));
        NodeHttpClient client = new NodeHttpClient(TestNodes.TIMEOUT, ca, null, null);
        HostPort node = HostPort.parse(nodes.http(1));
        HttpRequest health = HttpRequest.newBuilder(NodeHttpClient.uri(true, node, "/healthz"))
                .build();

        Files.setLastModifiedTime(Files.writeString(ca, "half written"), FileTime.fromMillis(1_000));

        assertThat(client.send(node, health, HttpResponse.BodyHandlers.discarding())
                        .statusCode())
                .isEqualTo(200);
    }

    @Test
    void emptyVariableDoesNotTurnRolesOff() throws IOException, KvConfigException {
        Path file = Files.writeString(directory.resolve("auth"), "read token reader 0123456789abcdef");
        nodes.start(nodes.members(1) + " --auth.file=" + file, 1);
        nodes.stop(1);
        List<String> flags = List.of("--data.dir=" + nodes.dataDir(1));

        assertThat(KvConfigReader.read(flags, Map.of("FLOTILLA_AUTH_FILE", ""))
                        .clients()
                        .authFile())
                .isEqualTo(file);
    }

    @Test
    void emptySecurityVariableIsRefusedIfItsSettingHasNoOtherValue() throws KvConfigException {
        List<String> flags = List.of("--host.id=n1", nodes.members(1), "--data.dir=" + nodes.dataDir(1));
        for (String variable : List.of("FLOTILLA_AUTH_FILE", "FLOTILLA_HTTP_TLS", "FLOTILLA_HTTP_ALLOWED_HOSTS")) {
            assertThatThrownBy(() -> KvConfigReader.read(flags, Map.of(variable, "")))
                    .hasMessageContaining(variable + ": it is empty");
        }
        List<String> turnedOff = List.of(flags.get(0), flags.get(1), flags.get(2), "--auth.file=");

        assertThat(KvConfigReader.read(turnedOff, Map.of("FLOTILLA_AUTH_FILE", "", "FLOTILLA_JOIN", ""))
                        .clients()
                        .authFile())
                .isNull();
    }

    @Test
    void everyRouteButHealthAndTheConsoleNeedsARole() throws IOException {
        Path file = Files.writeString(directory.resolve("auth"), "admin token alice tooshort");
        List<String> flags =
                List.of("--host.id=n1", nodes.members(1), "--data.dir=" + nodes.dataDir(1), "--http.port=0");
        assertThatThrownBy(
                        () -> KvNode.start(KvConfigReader.read(flags, Map.of("FLOTILLA_AUTH_FILE", file.toString()))))
                .hasMessageContaining("line 1")
                .hasMessageNotContaining("tooshort");
        Files.writeString(file, "read token reader 0123456789abcdef");
        nodes.start(nodes.members(1) + " --auth.file=" + file, 1);
        String paths =
                nodes.send(1, "GET", "/none").replaceAll(".*valid paths: ", "").replaceAll("\".*", "");
        for (String path : paths.split(", ", -1)) {
            for (String method : List.of("GET", "POST", "PUT", "DELETE")) {
                assertThat(nodes.send(1, method, path))
                        .as(method + " " + path)
                        .matches(path.matches("/healthz|/readyz|/ui/?") ? "(?s)(200|308|405) .*" : "40[15] .*");
            }
        }
        assertThat(paths).contains("/metrics", "/raft/backup");
        assertThat(nodes.send(
                        1,
                        "POST",
                        "/raft/batch",
                        "{\"ops\":[{\"delete\":\"a\"}]}",
                        "Authorization",
                        "Bearer 0123456789abcdef"))
                .startsWith("403");
    }
}
