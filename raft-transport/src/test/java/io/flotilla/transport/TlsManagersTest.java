package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import io.flotilla.testkit.RecordingListener;
import io.flotilla.testkit.TestFrames;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.net.Socket;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An application supplies its own key and trust managers. Its certificates have only a common name. */
@Tag("long")
class TlsManagersTest {
    private static final String DEPLOYMENT = "tls";

    private final Path directory;
    private final Certificates certificates;
    private final List<Transport> opened = new ArrayList<>();
    private final RecordingListener bListener = new RecordingListener(DEPLOYMENT, "b");

    TlsManagersTest(@TempDir Path directory) throws Exception {
        this.directory = directory;
        this.certificates = new Certificates(directory, "authority");
    }

    @AfterEach
    void close() {
        opened.forEach(Transport::close);
    }

    @Test
    void hostsWithKeyStoresExchangeFramesAndLearnTheCertifiedIds() throws Exception {
        NettyTransport b = open("b", config(certificates, "b", TlsManagersTest::commonName), bListener);
        NettyTransport a = dial("a", config(certificates, "a", TlsManagersTest::commonName), "b", b);

        Waiting.until("a connects", () -> info(a, "b").connected());
        assertThat(a.send("b", TestFrames.parts(TestFrames.data(1, 100_000)))).isTrue();
        a.flush();

        Waiting.until("the frame arrives", () -> bListener.frameCount() == 1);
        assertThat(bListener.lastCertifiedHostId()).isEqualTo("a");
    }

    @Test
    void hostAtTheAddressOfAnotherIsRefused() throws Exception {
        NettyTransport b = open("b", config(certificates, "b", TlsManagersTest::commonName), bListener);
        NettyTransport a = dial("a", config(certificates, "a", TlsManagersTest::commonName), "c", b);

        Waiting.until("a refuses it", () -> info(a, "c").lastProblem().contains("certificate"));
        assertThat(info(a, "c").connected()).isFalse();
    }

    @Test
    void peerThatClaimsAnotherHostIdIsRefused() throws Exception {
        NettyTransport b = open("b", config(certificates, "b", TlsManagersTest::commonName), bListener);
        NettyTransport x = open(
                "x", config(certificates, "x", TlsManagersTest::commonName), new RecordingListener(DEPLOYMENT, "a"));
        x.setAddresses(Map.of("b", b.localAddress()));

        Waiting.until("x is refused", () -> info(x, "b").lastProblem().contains("certificate of x"));
    }

    @Test
    void certificateThatTheTrustManagerRejectsIsRefused() throws Exception {
        NettyTransport b = open("b", config(certificates, "b", TlsManagersTest::commonName), bListener);
        X509Bundle foreign = new Certificates(directory, "others").issue(Certificates.subject("a"));
        dial(
                "a",
                NettyTransportConfig.mutualTls(
                        keysOf(foreign), certificates.trustManager(), TlsManagersTest::commonName),
                "b",
                b);

        Waiting.until("b refuses it", () -> b.closeCounts().getOrDefault(CloseReason.TLS, 0L) > 0);
        assertThat(bListener.lastCertifiedHostId()).isNull();
    }

    @Test
    void extendedTrustManagerIsCalledThroughItsOverloadsForAnEngine() throws Exception {
        X509ExtendedTrustManager refusing = new X509ExtendedTrustManager() {
            @Override
            public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
                    throws CertificateException {
                throw new CertificateException("refused for an engine");
            }

            @Override
            public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
                    throws CertificateException {
                throw new CertificateException("refused for an engine");
            }

            @Override
            public void checkServerTrusted(X509Certificate[] chain, String authType) {}

            @Override
            public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket) {}

            @Override
            public void checkClientTrusted(X509Certificate[] chain, String authType) {}

            @Override
            public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket) {}

            @Override
            public X509Certificate[] getAcceptedIssuers() {
                return new X509Certificate[0];
            }
        };
        KeyManager keys = keysOf(certificates.issue(Certificates.subject("b")));
        NettyTransport b =
                open("b", NettyTransportConfig.mutualTls(keys, refusing, TlsManagersTest::commonName), bListener);
        NettyTransport a = dial("a", config(certificates, "a", TlsManagersTest::commonName), "b", b);
        Waiting.until("b refuses a client", () -> b.closeCounts().getOrDefault(CloseReason.TLS, 0L) > 0);

        b.setAddresses(Map.of("a", a.localAddress()));

        Waiting.until("b refuses a server", () -> info(b, "a").lastProblem().contains("refused for an engine"));
        assertThat(bListener.lastCertifiedHostId()).isNull();
    }

    @Test
    void functionThatReturnsNullOrThrowsRefusesOnlyThatPeer() throws Exception {
        NettyTransport b = open(
                "b",
                config(certificates, "b", certificate -> switch (commonName(certificate)) {
                    case "unknown" -> null;
                    case "broken" -> throw new IllegalStateException("a bug");
                    default -> commonName(certificate);
                }),
                bListener);
        NettyTransport unknown = dial("unknown", config(certificates, "unknown", TlsManagersTest::commonName), "b", b);
        NettyTransport broken = dial("broken", config(certificates, "broken", TlsManagersTest::commonName), "b", b);
        NettyTransport a = dial("a", config(certificates, "a", TlsManagersTest::commonName), "b", b);

        Waiting.until("no host", () -> info(unknown, "b").lastProblem().contains("finds no host"));
        Waiting.until("a failure", () -> info(broken, "b").lastProblem().contains("a bug"));
        Waiting.until("a connects", () -> info(a, "b").connected());
        assertThat(b.closeCounts()).containsEntry(CloseReason.INTERNAL, 0L);
    }

    @Test
    void keyManagerWithoutThisHostsKeyIsRefusedAtTheStart() throws Exception {
        assertThatThrownBy(() -> open("b", config(certificates, "x", TlsManagersTest::commonName), bListener))
                .isInstanceOf(TransportException.class)
                .hasMessageContaining("no server key of host b; one certificate belongs to host x");

        KeyStore empty = KeyStore.getInstance("PKCS12");
        empty.load(null, null);
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(empty, new char[0]);
        NettyTransportConfig config = NettyTransportConfig.mutualTls(
                keys.getKeyManagers()[0], certificates.trustManager(), TlsManagersTest::commonName);
        assertThatThrownBy(() -> open("b", config, bListener))
                .isInstanceOf(TransportException.class)
                .hasMessageContaining("has no server key");
    }

    @Test
    void onlyThisHostsKeyIsTakenFromAKeyStoreWithSeveral() throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        for (String name : List.of("a", "other")) {
            X509Bundle bundle = certificates.issue(Certificates.subject(name)
                    .algorithm(
                            name.equals("a")
                                    ? CertificateBuilder.Algorithm.rsa2048
                                    : CertificateBuilder.Algorithm.ecp256));
            store.setKeyEntry(name, bundle.getKeyPair().getPrivate(), new char[0], bundle.getCertificatePath());
        }
        KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(store, new char[0]);
        NettyTransport b = open("b", config(certificates, "b", TlsManagersTest::commonName), bListener);
        NettyTransport a = dial(
                "a",
                NettyTransportConfig.mutualTls(
                        keys.getKeyManagers()[0], certificates.trustManager(), TlsManagersTest::commonName),
                "b",
                b);
        b.setAddresses(Map.of("a", a.localAddress()));

        Waiting.until(
                "both connect", () -> info(a, "b").connected() && info(b, "a").connected());
    }

    @Test
    void trustManagerThatHangsForOnePeerStopsNoOtherConnection() throws Exception {
        CountDownLatch entered = new CountDownLatch(1);
        X509TrustManager trusted = (X509TrustManager) certificates.trustManager();
        X509TrustManager hanging = new X509TrustManager() {
            @Override
            public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
                if (commonName(chain[0]).equals("slow")) {
                    entered.countDown();
                    new CompletableFuture<>().orTimeout(1, TimeUnit.MINUTES).join(); // ignores interrupts
                }
                trusted.checkClientTrusted(chain, authType);
            }

            @Override
            public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
                trusted.checkServerTrusted(chain, authType);
            }

            @Override
            public X509Certificate[] getAcceptedIssuers() {
                return trusted.getAcceptedIssuers();
            }
        };
        KeyManager keys = keysOf(certificates.issue(Certificates.subject("b")));
        NettyTransport b =
                open("b", NettyTransportConfig.mutualTls(keys, hanging, TlsManagersTest::commonName), bListener);
        NettyTransport slow = dial("slow", config(certificates, "slow", TlsManagersTest::commonName), "b", b);
        Waiting.until("the manager is called", () -> entered.getCount() == 0);

        slow.close();
        NettyTransport a = dial("a", config(certificates, "a", TlsManagersTest::commonName), "b", b);

        Waiting.until("a connects", () -> info(a, "b").connected());
    }

    private static NettyTransportConfig config(
            Certificates authority, String name, Function<X509Certificate, @Nullable String> hostIdOf)
            throws Exception {
        return NettyTransportConfig.mutualTls(
                keysOf(authority.issue(Certificates.subject(name))), authority.trustManager(), hostIdOf);
    }

    private static String commonName(X509Certificate certificate) {
        return certificate.getSubjectX500Principal().getName().substring("CN=".length());
    }

    private static KeyManager keysOf(X509Bundle bundle) throws Exception {
        return bundle.toKeyManagerFactory().getKeyManagers()[0];
    }

    private NettyTransport dial(String hostId, NettyTransportConfig config, String peerId, NettyTransport peer)
            throws TransportException {
        NettyTransport transport = open(hostId, config, new RecordingListener(DEPLOYMENT, hostId));
        transport.setAddresses(Map.of(peerId, peer.localAddress()));
        return transport;
    }

    private NettyTransport open(String hostId, NettyTransportConfig config, RecordingListener listener)
            throws TransportException {
        NettyTransport transport = (NettyTransport)
                NettyTransport.factory(config).create(DEPLOYMENT, hostId, "127.0.0.1:0", System::nanoTime);
        opened.add(transport);
        transport.start(listener);
        return transport;
    }

    private static Transport.ConnectionInfo info(NettyTransport transport, String hostId) {
        return Objects.requireNonNull(transport.connections().get(hostId));
    }
}
