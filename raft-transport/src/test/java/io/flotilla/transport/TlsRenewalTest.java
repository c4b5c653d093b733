package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.flotilla.testkit.RecordingListener;
import io.flotilla.transport.internal.TlsCredentials;
import io.flotilla.transport.internal.TraditionalKeys;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLSocket;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests certificate renewal on a running host, and the expiry warnings. */
@Tag("slow")
class TlsRenewalTest {
    private static final String DEPLOYMENT = "tls";

    private final Logger logger = (Logger) LoggerFactory.getLogger(TlsCredentials.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @TempDir
    private Path directory;

    private Certificates certificates;

    @BeforeEach
    void makeAnAuthority() throws Exception {
        certificates = new Certificates(directory, "authority");
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void leaveTheLog() {
        logger.detachAppender(log);
    }

    @Test
    void newConnectionsGetTheRenewedCertificate() throws Exception {
        AtomicLong laterNs = new AtomicLong();
        NettyTransportConfig config = certificates.host(DEPLOYMENT, "a");
        try (NettyTransport a = (NettyTransport) NettyTransport.factory(config)
                .create(DEPLOYMENT, "a", "127.0.0.1:0", () -> System.nanoTime() + laterNs.get())) {
            a.start(new RecordingListener(DEPLOYMENT, "a"));
            X509Certificate first = shownBy(a);
            certificates.host(DEPLOYMENT, "a"); // in the same files
            assertThat(shownBy(a)).as("files are not read for every connection").isEqualTo(first);
            laterNs.set(TimeUnit.SECONDS.toNanos(61));
            Waiting.until("the new one is shown", () -> !shownBy(a).equals(first));
        }
    }

    @Test
    void renewalFromAnUnknownIssuerIsRefusedUntilItsAuthorityIsAdded() throws Exception {
        NettyTransportConfig.TlsFiles files =
                Objects.requireNonNull(certificates.host(DEPLOYMENT, "a").tls());
        TlsCredentials credentials = TlsCredentials.read(files);
        var former = credentials.context();
        Certificates other = new Certificates(directory, "other");
        var renewed = other.issue(Certificates.proper(DEPLOYMENT, "a"));
        Files.writeString(files.certificate(), renewed.getCertificatePEM());
        Files.writeString(files.key(), renewed.getPrivateKeyPEM());
        credentials.look();
        assertThat(credentials.context()).isSameAs(former);
        assertThat(credentials.warnings()).singleElement().asString().contains("does not verify against");
        assertThat(TlsCredentials.read(files).distrust()).contains("does not verify against");

        Files.writeString(files.ca(), Files.readString(files.ca()) + Files.readString(other.ca()));
        credentials.look();
        assertThat(credentials.warnings()).isEmpty();
        assertThat(credentials.expiry())
                .isEqualTo(renewed.getCertificate().getNotAfter().toInstant());
    }

    @Test
    void keysInPkcs1AndSec1AreReadWithoutNetty() throws Exception {
        for (String algorithm : List.of("RSA", "EC")) {
            KeyPair keys = KeyPairGenerator.getInstance(algorithm).generateKeyPair();
            byte[] inner = PrivateKeyInfo.getInstance(keys.getPrivate().getEncoded())
                    .getPrivateKey()
                    .getOctets();
            String pem = "-----BEGIN %1$s PRIVATE KEY-----\n%2$s\n-----END %1$s PRIVATE KEY-----\n"
                    .formatted(algorithm, Base64.getMimeEncoder().encodeToString(inner));
            assertThat(TraditionalKeys.read(pem, keys.getPublic())).isEqualTo(keys.getPrivate());
        }
    }

    @Test
    void linesMayEndWithSpacesButAHugeFileIsRefused() throws Exception {
        NettyTransportConfig.TlsFiles files =
                Objects.requireNonNull(certificates.host(DEPLOYMENT, "a").tls());
        for (Path file : List.of(files.ca(), files.certificate(), files.key())) {
            Files.writeString(file, Files.readString(file).replaceAll("\r?\n", " \t\r\n"));
        }
        TlsCredentials credentials = TlsCredentials.read(files);

        Files.write(files.ca(), new byte[5 << 20]);
        credentials.look();

        assertThat(credentials.warnings()).singleElement().asString().contains("tls.ca is larger than");
    }

    @Test
    void filesThatCannotBeUsedLeaveTheFormerOnesInForce() throws Exception {
        NettyTransportConfig.TlsFiles files =
                Objects.requireNonNull(certificates.host(DEPLOYMENT, "a").tls());
        TlsCredentials credentials = TlsCredentials.read(files);
        var former = credentials.context();
        String key = Files.readString(files.key());
        Files.writeString(
                files.key(), certificates.issue(Certificates.subject("x")).getPrivateKeyPEM());
        credentials.look();
        credentials.look();
        assertThat(credentials.context()).isSameAs(former);
        assertThat(credentials.warnings()).singleElement().asString().contains("a.key is not the key");
        assertThat(lines()).singleElement().asString().contains("the previous ones stay in use");

        Files.writeString(files.key(), """
                -----BEGIN EC PRIVATE KEY-----
                Proc-Type: 4,ENCRYPTED
                DEK-Info: AES-256-CBC,00

                AAAA
                -----END EC PRIVATE KEY-----
                """);
        credentials.look();
        assertThat(credentials.warnings()).singleElement().asString().contains("a.key is encrypted");

        Files.delete(files.key());
        credentials.look();
        assertThat(credentials.warnings()).singleElement().asString().contains("tls.key is not a readable file");

        Files.writeString(files.key(), key);
        credentials.look();
        assertThat(credentials.warnings()).isEmpty();
        assertThat(credentials.context()).isNotSameAs(former);
    }

    @Test
    void expiryIsLoggedOncePerThreshold() throws Exception {
        Instant end = Instant.now().plus(100, ChronoUnit.DAYS).truncatedTo(ChronoUnit.SECONDS);
        NettyTransportConfig.TlsFiles files = Objects.requireNonNull(certificates
                .config("a", Certificates.proper(DEPLOYMENT, "a").notAfter(end))
                .tls());
        AtomicLong hoursLeft = new AtomicLong(100 * 24);
        TlsCredentials credentials =
                new TlsCredentials(files, any -> {}, () -> end.minus(Duration.ofHours(hoursLeft.get())));
        for (long hours = 40 * 24; hours >= -48; hours--) {
            hoursLeft.set(hours);
            assertThat(credentials.warnings()).hasSize(hours <= 30 * 24 ? 1 : 0);
            credentials.look();
        }
        assertThat(lines()).hasSize(4);
        assertThat(lines().get(0)).contains("a.pem expires at " + end + ", in 30 days");
        assertThat(lines().get(1)).contains("in 7 days");
        assertThat(lines().get(2)).contains("in 1 day;");
        assertThat(lines().get(3)).contains("expired at " + end);
    }

    @Test
    void theExpiryOfTheIssuingAuthorityIsReportedAndThatOfOthersIsNot() throws Exception {
        Instant start = Instant.now();
        X509Bundle issued = certificates.issue(Certificates.proper(DEPLOYMENT, "a")
                .notAfter(start.plus(2L * Certificates.AUTHORITY_DAYS, ChronoUnit.DAYS)));
        NettyTransportConfig.TlsFiles files =
                Objects.requireNonNull(certificates.host(DEPLOYMENT, "a").tls());
        Files.writeString(files.certificate(), issued.getCertificatePEM());
        Files.writeString(files.key(), issued.getPrivateKeyPEM());
        X509Bundle replaced = new CertificateBuilder()
                .ecp256()
                .subject(issued.getCertificate().getIssuerX500Principal())
                .notAfter(start.plus(1, ChronoUnit.DAYS))
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        Files.writeString(files.ca(), replaced.getCertificatePEM() + Files.readString(files.ca()));
        AtomicLong days = new AtomicLong(2);
        TlsCredentials credentials =
                new TlsCredentials(files, any -> {}, () -> start.plus(days.get(), ChronoUnit.DAYS));
        assertThat(credentials.warnings()).isEmpty();

        days.set(Certificates.AUTHORITY_DAYS - 10);
        assertThat(credentials.warnings()).singleElement().asString().contains("ca.pem expires at");

        days.set(Certificates.AUTHORITY_DAYS + 1);
        credentials.look();
        credentials.look();
        assertThat(credentials.warnings()).singleElement().asString().contains("ca.pem expired at");
        assertThat(lines()).isEqualTo(credentials.warnings());
    }

    private List<String> lines() {
        return List.copyOf(log.list).stream()
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    private X509Certificate shownBy(NettyTransport transport) {
        HostAddress address = HostAddress.parse(transport.localAddress());
        try (SSLSocket socket = (SSLSocket) certificates
                .rawClient(certificates.issue(Certificates.proper(DEPLOYMENT, "x")))
                .getSocketFactory()
                .createSocket(address.host(), address.port())) {
            socket.startHandshake();
            return (X509Certificate) socket.getSession().getPeerCertificates()[0];
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
