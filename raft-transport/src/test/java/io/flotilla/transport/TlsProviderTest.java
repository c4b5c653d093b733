package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.spi.Transport;
import io.flotilla.testkit.RecordingListener;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The choice of the TLS provider, and the release of its native memory. The build runs all TLS tests with and without
 * BoringSSL.
 */
@Tag("long")
class TlsProviderTest {
    private static final String DEPLOYMENT = "tls";
    private static final boolean IS_NATIVE = !Boolean.getBoolean("io.netty.handler.ssl.noOpenSsl");

    private final Certificates certificates;

    TlsProviderTest(@TempDir Path directory) throws Exception {
        certificates = new Certificates(directory, "authority");
    }

    @ParameterizedTest
    @CsvSource({
        "ecp256, ecp256, true",
        "ecp384, rsa2048, true",
        "rsa2048, ecp256, true",
        "ed25519, ecp256, false",
        "ecp256, ed25519, false"
    })
    void hostsConnectWithEachKindOfKey(
            CertificateBuilder.Algorithm algorithm,
            CertificateBuilder.Algorithm ofCa,
            boolean supported,
            @TempDir Path directory)
            throws Exception {
        Certificates authority = new Certificates(directory, "authority", ofCa);
        NettyTransportConfig ofA =
                authority.config("a", Certificates.proper(DEPLOYMENT, "a").algorithm(algorithm));
        NettyTransportConfig ofB =
                authority.config("b", Certificates.proper(DEPLOYMENT, "b").algorithm(algorithm));
        try (TlsContexts tls = contexts(ofA)) {
            assertThat(tls.endpoints().provider()).startsWith(IS_NATIVE && supported ? "BoringSSL" : "the JDK");
        }

        try (Transport a = open("a", ofA);
                Transport b = open("b", ofB)) {
            a.setAddresses(Map.of("b", b.localAddress()));
            Waiting.until(
                    "a connects",
                    () -> Objects.requireNonNull(a.connections().get("b")).connected());
        }
    }

    @Test
    void nativeMemoryIsFreedAfterAReloadOnceTheLastConnectionHasClosed() throws Exception {
        assumeTrue(IS_NATIVE, "the JDK's provider has no native memory");
        TlsEndpoints renewed;
        try (TlsContexts tls = contexts(certificates.host(DEPLOYMENT, "a"))) {
            TlsEndpoints first = tls.endpoints();
            EmbeddedChannel connection = new EmbeddedChannel();
            SslHandler handler = tls.serverHandler(connection, InetAddress.getLoopbackAddress());
            connection.pipeline().addLast(handler);

            certificates.host(DEPLOYMENT, "a"); // in the same files
            tls.scheduleReload();
            Waiting.until("the files are reloaded", () -> !tls.endpoints().equals(first));
            renewed = tls.endpoints();
            assertThat(ReferenceCountUtil.refCnt(first.client())).isZero();
            assertThat(ReferenceCountUtil.refCnt(first.server())).isOne();

            connection.pipeline().firstContext().close().sync();
            connection.finishAndReleaseAll();
            assertThat(ReferenceCountUtil.refCnt(handler.engine())).isZero();
            assertThat(ReferenceCountUtil.refCnt(first.server())).isZero();
        }
        assertThat(ReferenceCountUtil.refCnt(renewed.server())).isZero();
        assertThat(ReferenceCountUtil.refCnt(renewed.client())).isZero();
    }

    private static TlsContexts contexts(NettyTransportConfig config) throws Exception {
        return new TlsContexts(Objects.requireNonNull(config.tls()), DEPLOYMENT, "a", 10_000);
    }

    private static Transport open(String hostId, NettyTransportConfig config) throws Exception {
        Transport transport =
                NettyTransport.factory(config).create(DEPLOYMENT, hostId, "127.0.0.1:0", System::nanoTime);
        transport.start(new RecordingListener(DEPLOYMENT, hostId));
        return transport;
    }
}
