package io.flotilla.transport;

import static io.flotilla.transport.ClientEnd.DEPLOYMENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.buffer.ByteView;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.spi.ClientChannel.Cause;
import io.flotilla.spi.ClientTransport;
import io.flotilla.spi.TransportException;
import io.flotilla.testkit.RecordingListener;
import io.flotilla.testkit.TestFrames;
import io.netty.pkitesting.CertificateBuilder;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The certificates of clients, and the errors that a client gets. */
@Tag("slow")
class ClientTlsTest {
    private final ClientRig rig = new ClientRig();
    private final Path directory;
    private final Certificates certificates;

    ClientTlsTest(@TempDir Path directory) throws Exception {
        this.directory = directory;
        this.certificates = new Certificates(directory, "authority");
    }

    @AfterEach
    void close() {
        rig.close();
    }

    @Test
    void bothEndsLearnTheCertifiedNamesAndTheAddressIsNotCompared() throws Exception {
        int port = HostAddress.parse(server().localAddress()).port();
        ClientTransport client = rig.client(certificates.config("web", web().addExtendedKeyUsageClientAuth()), name ->
                new InetAddress[] {InetAddress.getLoopbackAddress()});
        ClientEnd end = ClientEnd.dial(client, "load_balancer.invalid:" + port);
        byte[] large = TestFrames.data(1, 1_000_000);
        end.send(large);

        assertThat(end.awaitFrames(2).frames.get(1)).isEqualTo(large);
        assertThat(end.certified).isEqualTo("b");
        assertThat(rig.accepted.get(0).certified).isEqualTo("web");
    }

    @Test
    void slowLookupDelaysNeitherAHandshakeNorAnotherName() throws Exception {
        int port = HostAddress.parse(server().localAddress()).port();
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        AtomicInteger slowLookups = new AtomicInteger();
        ClientTransport client = rig.client(certificates.config("web", web()), name -> {
            if (name.equals("slow.invalid")) {
                slowLookups.incrementAndGet();
                answered.join();
            }
            return new InetAddress[] {InetAddress.getLoopbackAddress()};
        });
        List<ClientEnd> waiting = List.of(new ClientEnd(), new ClientEnd());
        waiting.forEach(end -> client.dial("slow.invalid:" + port, end));

        try {
            assertThat(ClientEnd.dial(client, "quick.invalid:" + port).connected)
                    .isTrue();
        } finally {
            answered.complete(true);
        }

        Waiting.until("both dials get the one answer", () -> waiting.stream().allMatch(end -> end.connected));
        assertThat(slowLookups).hasValue(1);
    }

    @Test
    void clientsCertificateIsRefusedOnTheLaneOfHosts() throws Exception {
        assertThat(refusal(server(), web(), new RecordingListener(DEPLOYMENT, "web").handshake("b")))
                .contains("certificate of client web cannot be used by a host");
        assertThatThrownBy(() -> rig.host("web", certificates.config("web", web())))
                .hasMessageContaining("belongs to client web");
    }

    @Test
    void clientsCertificateIsRefusedAtTheAcceptingEnd() throws Exception {
        SSLContext impostor = certificates.rawClient(certificates.issue(web().addSanIpAddress("127.0.0.1")));
        try (ServerSocket socket =
                impostor.getServerSocketFactory().createServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            ((SSLServerSocket) socket).setNeedClientAuth(true);
            String address = "127.0.0.1:" + socket.getLocalPort();
            ClientEnd end = new ClientEnd();
            rig.client(certificates.config("web", web())).dial(address, end);
            try (RawPeer peer = new RawPeer(socket.accept())) {
                assertThat(text(peer.readFrame())).contains("certificate of client web, not of a host");
            }
            assertThat(end.awaitClosed().cause).isEqualTo(Cause.REFUSED);
            assertThat(end.connected).isFalse();

            server().setAddresses(Map.of("web", address));
            try (RawPeer peer = new RawPeer(socket.accept())) {
                assertThat(text(peer.readFrame())).contains("certificate of client web, not of a host");
            }
        }
    }

    @Test
    void hostsCertificateIsRefusedOnTheLaneOfClients() throws Exception {
        assertThat(refusal(server(), Certificates.proper(DEPLOYMENT, "a"), ClientEnd.HELLO))
                .contains("certificate of host a", "flotilla://clients/client/<name>");
        assertThatThrownBy(() -> rig.client(certificates.host(DEPLOYMENT, "a")))
                .isInstanceOf(TransportException.class)
                .hasMessageContainingAll("belongs to host a", "flotilla://clients/client/<name>");
    }

    @Test
    void certificateWithAmbiguousOrInvalidNamesIsRefused() throws Exception {
        NettyTransport server = server();
        assertThat(refusal(server, web().addSanUriName("flotilla://clients/a"), ClientEnd.HELLO))
                .contains("both host a and client web");
        assertThat(refusal(server, web().addSanUriName("flotilla://clients/client/ops"), ClientEnd.HELLO))
                .contains("must name one client");
        for (String uri : new String[] {"clients/client/", "clients/client/a/b", "clients/client/a%20", "x/client/a"}) {
            assertThat(refusal(server, Certificates.subject("x").addSanUriName("flotilla://" + uri), ClientEnd.HELLO))
                    .contains("and no client");
        }
    }

    @Test
    void serverOfAnotherDeploymentIsRefused() throws Exception {
        NettyTransportConfig config =
                certificates.config("web", Certificates.subject("web").addSanUriName("flotilla://other/client/web"));
        assertThatThrownBy(() -> rig.client(config)).hasMessageContaining("flotilla://clients/client/<name>");
        try (ClientTransport client = NettyTransport.factory(config).createClient("other", System::nanoTime)) {
            assertRefused(client, server(), "names no host of deployment other", "check the address");
        }
    }

    @Test
    void untrustedCertificateOfEitherEndIsRefused() throws Exception {
        NettyTransport server = server();
        NettyTransportConfig foreign = new Certificates(directory, "others").config("web", web());
        assertRefused(rig.client(foreign), server, "trust its CA here");

        NettyTransportConfig.TlsFiles files = Objects.requireNonNull(foreign.tls());
        ClientTransport client =
                rig.client(NettyTransportConfig.mutualTls(certificates.ca(), files.certificate(), files.key()));
        for (int i = 0; i < 10; i++) {
            assertRefused(client, server, "trust its CA there");
        }
    }

    @Test
    void expiredCertificateIsRefusedAtTheStart() throws Exception {
        Instant end = Instant.now().minus(Duration.ofDays(1));
        NettyTransportConfig config =
                certificates.config("web", web().notBefore(end.minusSeconds(60)).notAfter(end));
        assertThatThrownBy(() -> rig.client(config)).hasMessageContainingAll("expired", "renew it");
    }

    @Test
    void plaintextClientOfATlsServerIsRefused() throws Exception {
        assertRefused(rig.client(NettyTransportConfig.loopback()), server(), "requires TLS", "configure mutual TLS");
    }

    @Test
    void tlsClientOfAPlaintextServerIsRefused() throws Exception {
        assertRefused(
                rig.client(certificates.config("web", web())),
                rig.server(NettyTransportConfig.loopback()),
                "does not use TLS",
                "on both sides");
    }

    @Test
    void serverThatClosesDuringTheTlsHandshakeMayBeDialledAgain() throws Exception {
        try (ServerSocket socket = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            ClientEnd end = new ClientEnd();
            rig.client(certificates.config("web", web())).dial("127.0.0.1:" + socket.getLocalPort(), end);
            socket.accept().close();
            assertThat(end.awaitClosed().cause).isEqualTo(Cause.NETWORK);
        }
    }

    @Test
    void managersAcceptClientsOnlyWithClientNameOf() throws Exception {
        ClientTransport client = rig.client(
                NettyTransportConfig.mutualTls(keys("client-web"), certificates.trustManager(), after("host-")));
        NettyTransport without =
                rig.server(NettyTransportConfig.mutualTls(keys("host-b"), certificates.trustManager(), after("host-")));
        assertRefused(client, without, "pass clientNameOf");

        NettyTransport with = rig.server(NettyTransportConfig.mutualTls(
                keys("host-b"), certificates.trustManager(), after("host-"), after("client-")));
        assertThat(ClientEnd.dial(client, with.localAddress()).awaitFrames(1).certified)
                .isEqualTo("b");
        assertThat(rig.accepted.get(0).certified).isEqualTo("web");
        assertThat(Thread.getAllStackTraces().keySet())
                .filteredOn(thread -> thread.getName().matches("flotilla-[a-z]+-client.*"))
                .hasSizeBetween(1, 2)
                .allMatch(Thread::isDaemon);
    }

    @Test
    void renewedFilesAreUsedForNewConnections() throws Exception {
        AtomicLong clock = new AtomicLong();
        NettyTransport server = server();
        NettyTransportConfig config =
                certificates.config("web", web().notAfter(Instant.now().plusSeconds(3600)));
        try (ClientTransport client = NettyTransport.factory(config).createClient(DEPLOYMENT, clock::get)) {
            assertThat(client.warnings()).singleElement().asString().contains("web.pem expires");
            certificates.config("web", Certificates.subject("ops").addSanUriName("flotilla://clients/client/ops"));
            clock.set(TimeUnit.MINUTES.toNanos(2));
            Waiting.until("the files are reloaded", () -> client.warnings().isEmpty());

            ClientEnd.dial(client, server.localAddress()).awaitFrames(1);
            assertThat(rig.accepted.get(0).certified).isEqualTo("ops");
        }
    }

    private NettyTransport server() throws Exception {
        return rig.server(certificates.host(DEPLOYMENT, "b"));
    }

    private static CertificateBuilder web() throws Exception {
        return Certificates.client(DEPLOYMENT, "web");
    }

    private KeyManager keys(String commonName) throws Exception {
        return certificates
                .issue(Certificates.subject(commonName))
                .toKeyManagerFactory()
                .getKeyManagers()[0];
    }

    private static Function<X509Certificate, @Nullable String> after(String prefix) {
        return certificate -> {
            String name = certificate.getSubjectX500Principal().getName().substring("CN=".length());
            return name.startsWith(prefix) ? name.substring(prefix.length()) : null;
        };
    }

    private void assertRefused(ClientTransport client, NettyTransport server, String... texts) {
        ClientEnd end = ClientEnd.dial(client, server.localAddress()).awaitClosed();
        assertThat(end.problem).contains(texts);
        assertThat(end.cause).isEqualTo(Cause.REFUSED);
        assertThat(rig.accepted).isEmpty();
    }

    /** The text with which the server refuses a handshake. */
    private String refusal(NettyTransport server, CertificateBuilder certificate, byte[] handshake) throws Exception {
        HostAddress address = HostAddress.parse(server.localAddress());
        try (RawPeer peer = new RawPeer(certificates
                .rawClient(certificates.issue(certificate))
                .getSocketFactory()
                .createSocket(address.host(), address.port()))) {
            return text(peer.write(handshake).readFrame());
        }
    }

    private static String text(byte[] refusal) throws Exception {
        return HandshakeCodec.decodeRefusal(new ByteView(refusal), 0, refusal.length)
                .text();
    }
}
