package io.flotilla.example.kv.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.example.kv.FakeKvService;
import io.flotilla.example.kv.server.ServerTls;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.apache.thrift.transport.TTransportException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Thrift over TLS as between nodes: a client is served if the nodes' authority has certified it. */
@SuppressWarnings("NullAway.Init") // set before each test
@Tag("slow")
class ThriftTlsTest {
    private static final ByteBuffer KEY = ByteBuffer.wrap("k".getBytes(UTF_8));

    @TempDir
    Path directory;

    private X509Bundle authority;
    private ThriftServer server;

    @BeforeEach
    void start() throws Exception {
        authority = authority();
        X509Bundle node = certified(authority);
        ServerTls tls = new ServerTls(
                Files.writeString(directory.resolve("ca.pem"), authority.getCertificatePEM()),
                Files.writeString(directory.resolve("node.pem"), node.getCertificatePathPEM()),
                Files.writeString(directory.resolve("node.key"), node.getPrivateKeyPEM()));
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        server = ThriftServer.start(address, 1, ThriftLimits.DEFAULT, tls, new FakeKvService());
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void onlyAClientWithATrustedCertificateIsServed() throws Exception {
        try (StockClient plaintext = new StockClient(server.port())) {
            assertThatThrownBy(() -> plaintext.store.get(KEY, true)).isInstanceOf(TTransportException.class);
        }
        assertRefused(null);
        assertRefused(certified(authority()));

        try (StockClient client = client(certified(authority))) {
            byte[] value = new byte[1_000_000];
            client.store.put(KEY, ByteBuffer.wrap(value));
            assertThat(client.store.get(KEY, true).getValue()).isEqualTo(value);
        }
    }

    @Test
    void filesThatCannotBeUsedAreNamed() throws Exception {
        Path ca = directory.resolve("ca.pem");

        assertThatThrownBy(() -> new ServerTls(ca, ca, ca))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(ca.toString());
    }

    private void assertRefused(@Nullable X509Bundle own) {
        assertThatThrownBy(() -> {
                    try (StockClient client = client(own)) {
                        client.store.get(KEY, true);
                    }
                })
                .isInstanceOfAny(IOException.class, TTransportException.class);
    }

    private StockClient client(@Nullable X509Bundle own) throws Exception {
        KeyManager[] keys = own == null ? null : own.toKeyManagerFactory().getKeyManagers();
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys, authority.toTrustManagerFactory().getTrustManagers(), null);
        return new StockClient(
                context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), server.port()));
    }

    private static X509Bundle authority() throws Exception {
        return new CertificateBuilder()
                .ecp256()
                .subject("CN=authority")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
    }

    private static X509Bundle certified(X509Bundle by) throws Exception {
        return new CertificateBuilder()
                .ecp256()
                .subject("CN=anybody")
                .addSanIpAddress("127.0.0.1")
                .buildIssuedBy(by);
    }
}
