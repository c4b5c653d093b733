package io.flotilla.transport;

import static io.flotilla.transport.ClientEnd.DEPLOYMENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import io.flotilla.testkit.RecordingListener;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A host says so when its own files or managers cannot work. */
@Tag("slow")
class TlsOwnCredentialsTest {
    private final ClientRig rig = new ClientRig();
    private final Path directory;
    private final Certificates certificates;

    TlsOwnCredentialsTest(@TempDir Path directory) throws Exception {
        this.directory = directory;
        this.certificates = new Certificates(directory, "authority");
    }

    @AfterEach
    void close() {
        rig.close();
    }

    @Test
    void secondCaIsReadAfterAFileWithoutItsFinalLineFeed() throws Exception {
        String first = Files.readString(new Certificates(directory, "old").ca()).strip();
        Files.writeString(certificates.ca(), first + Files.readString(certificates.ca()));
        rig.peerOf(rig.host("b", certificates.host(DEPLOYMENT, "b")), certificates.host(DEPLOYMENT, "a"));
    }

    @Test
    void fileWithADamagedCertificateIsRefused() throws Exception {
        NettyTransportConfig config = certificates.host(DEPLOYMENT, "b");
        String whole = Files.readString(certificates.ca());
        for (String damaged : List.of(
                whole.substring(0, whole.length() / 2),
                whole.substring(whole.length() / 2),
                whole.replace("-----END CERTIFICATE-----", ""))) {
            Files.writeString(certificates.ca(), whole + damaged);
            assertThatThrownBy(() -> rig.host("b", config))
                    .isInstanceOf(TransportException.class)
                    .hasMessageContaining("ca.pem has 2 certificates, but only 1 can be read");
        }
    }

    @Test
    void certificateForOnlyOneEndIsRefused() throws Exception {
        CertificateBuilder serverOnly = Certificates.proper(DEPLOYMENT, "b").addExtendedKeyUsageServerAuth();
        CertificateBuilder clientOnly = Certificates.proper(DEPLOYMENT, "b").addExtendedKeyUsageClientAuth();
        assertThatThrownBy(() -> rig.host("b", certificates.config("b", serverOnly)))
                .hasMessageContainingAll("b.pem", "does not allow clientAuth", "serverAuth,clientAuth");
        assertThatThrownBy(() -> rig.host("b", certificates.config("b", clientOnly)))
                .hasMessageContaining("does not allow serverAuth");
        assertThatThrownBy(() -> rig.host("b", managers(certificates.trustManager(), serverOnly)))
                .hasMessageContaining("does not allow clientAuth");
    }

    @Test
    void expiredCertificateInAKeyStoreIsPassedOverOrRefused() throws Exception {
        TrustManager trust = certificates.trustManager();
        assertThatThrownBy(() -> rig.host("b", managers(trust, expired("b"))))
                .isInstanceOf(TransportException.class)
                .hasMessageContainingAll("CN=b expired at", "renew it");

        NettyTransport b = rig.host("b", managers(trust, expired("b"), Certificates.subject("b")));
        NettyTransport a = rig.peerOf(b, managers(trust, Certificates.subject("a"), expired("a")));
        b.setAddresses(Map.of("a", a.localAddress()));
        Waiting.until(
                "b connects",
                () -> Objects.requireNonNull(b.connections().get("a")).connected());
    }

    @Test
    void hostWarnsOnceItsKeyManagerHasNoValidCertificate() throws Exception {
        AtomicLong clock = new AtomicLong();
        NettyTransportConfig config = managers(
                certificates.trustManager(),
                Certificates.subject("b").notAfter(Instant.now().plusSeconds(4)));
        try (Transport b = NettyTransport.factory(config).create(DEPLOYMENT, "b", "127.0.0.1:0", clock::get)) {
            b.start(new RecordingListener(DEPLOYMENT, "b"));
            Waiting.until("b warns", () -> {
                clock.addAndGet(TimeUnit.MINUTES.toNanos(2));
                return !b.warnings().isEmpty();
            });
            assertThat(b.warnings()).singleElement().asString().contains("CN=b expired at");
        }
    }

    @Test
    void trustManagerThatNeedsAnEngineIsRefused() throws Exception {
        assertThatThrownBy(() -> rig.host("b", managers(new NeedsEngine(), Certificates.subject("b"))))
                .isInstanceOf(TransportException.class)
                .hasMessageContainingAll("NeedsEngine needs an SSLEngine", "TrustManagerFactory");
    }

    private static CertificateBuilder expired(String name) {
        Instant end = Instant.now().minusSeconds(60);
        return Certificates.subject(name).notBefore(end.minusSeconds(60)).notAfter(end);
    }

    private NettyTransportConfig managers(TrustManager trust, CertificateBuilder... own) throws Exception {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        for (CertificateBuilder builder : own) {
            X509Bundle bundle = certificates.issue(builder);
            store.setKeyEntry(
                    "key" + store.size(), bundle.getKeyPair().getPrivate(), new char[0], bundle.getCertificatePath());
        }
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(store, new char[0]);
        return NettyTransportConfig.mutualTls(
                keys.getKeyManagers()[0],
                trust,
                certificate -> certificate.getSubjectX500Principal().getName().substring("CN=".length()));
    }

    /** Behaves like gRPC's reloading trust manager when it gets no engine. */
    private static final class NeedsEngine extends X509ExtendedTrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            throw new CertificateException("Not enough information to validate peer. SSLEngine or Socket required.");
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
                throws CertificateException {
            checkClientTrusted(chain, authType);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
                throws CertificateException {
            checkClientTrusted(chain, authType);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            checkClientTrusted(chain, authType);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
                throws CertificateException {
            checkClientTrusted(chain, authType);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
                throws CertificateException {
            checkClientTrusted(chain, authType);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
