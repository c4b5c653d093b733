package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.spi.Transport.ConnectionInfo;
import io.flotilla.spi.TransportException;
import io.flotilla.testkit.RecordingListener;
import io.netty.pkitesting.CertificateBuilder;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Names and addresses as machines really have them. Every name leads to 127.0.0.1 here, but for one. */
@Tag("long")
@Tag("release")
class HostNamesTest {
    private static final String DEPLOYMENT = "names";
    private static final String DEBIAN = "vm";

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({
        "kv_node_2,        kv_node_2,       true",
        "KV_node_2,        kv_node_2,       true",
        "kv_node_2.local,  *.local,         true",
        "kv_node_2.a.local,*.local,         false",
        "kv_node_2,        kv_node_3,       false",
        "kv-2.local.,      kv-2.local,      true",
        "kv-2.local.,      kv-2.local.,     true",
        "kv-2.local.,      kv-3.local,      false",
        "kv-node-2,        kv-node-2,       true",
        "kv-node-2,        kv_node_2,       false",
    })
    void aCertificateIsComparedWithNamesOfContainersToo(String dialled, String certified, boolean fits)
            throws Exception {
        Certificates certificates = new Certificates(directory, "authority");
        CertificateBuilder named = Certificates.subject("b")
                .addExtensionOctetString("2.5.29.17", false, alternativeNames("flotilla://names/b", certified));
        try (NettyTransport a = open("a", certificates.host(DEPLOYMENT, "a"), "127.0.0.1:0");
                NettyTransport b = open("b", certificates.config("b", named), "127.0.0.1:0")) {
            a.setAddresses(Map.of("b", b.localAddress().replace("127.0.0.1", dialled)));
            if (fits) {
                Waiting.until("a connects", () -> info(a).connected());
            } else {
                Waiting.until("a refuses", () -> info(a).lastProblem().contains("No subject alternative DNS name"));
            }
        }
    }

    @Test
    void hostNameThatResolvesToLoopbackCausesAWarning() throws TransportException {
        try (NettyTransport a = open("a", NettyTransportConfig.plaintext(), DEBIAN + ":0")) {
            assertThat(a.warnings())
                    .singleElement()
                    .asString()
                    .contains("listens on 127.0.1.1, which other machines cannot reach")
                    .contains(DEBIAN);
        }
        try (NettyTransport a = open("a", NettyTransportConfig.loopback(), "localhost:0")) {
            assertThat(a.warnings()).isEmpty();
        }
    }

    @Test
    void aLinkLocalAddressKeepsItsScope() {
        HostAddress address = HostAddress.parse("[fe80::1%7]:7001");
        assertThat(address.literal())
                .isInstanceOfSatisfying(
                        Inet6Address.class,
                        found -> assertThat(found.getScopeId()).isEqualTo(7));
        assertThat(address).hasToString("[fe80::1%7]:7001");
        assertThat(address.hostWithoutScope()).isEqualTo("fe80::1");
        assertThat(HostAddress.parse("[fe80::1%no-such-interface]:7001").literal())
                .isNull();
    }

    /** In DER, as OpenSSL writes them: the builder does not take every name. */
    private static byte[] alternativeNames(String uri, String dns) {
        ByteBuffer names = ByteBuffer.allocate(6 + uri.length() + dns.length());
        names.put((byte) 0x30).put((byte) (names.capacity() - 2));
        names.put((byte) 0x86).put((byte) uri.length()).put(uri.getBytes(StandardCharsets.US_ASCII));
        names.put((byte) 0x82).put((byte) dns.length()).put(dns.getBytes(StandardCharsets.US_ASCII));
        return names.array();
    }

    private static NettyTransport open(String hostId, NettyTransportConfig config, String listenAddress)
            throws TransportException {
        NettyTransport transport = (NettyTransport) NettyTransport.factory(config, HostNamesTest::lookUp)
                .create(DEPLOYMENT, hostId, listenAddress, System::nanoTime);
        transport.start(new RecordingListener(DEPLOYMENT, hostId));
        return transport;
    }

    private static InetAddress[] lookUp(String name) throws UnknownHostException {
        byte[] address = {127, 0, (byte) (name.equals(DEBIAN) ? 1 : 0), 1};
        return new InetAddress[] {InetAddress.getByAddress(name, address)};
    }

    private static ConnectionInfo info(NettyTransport transport) {
        return Objects.requireNonNull(transport.connections().get("b"));
    }
}
