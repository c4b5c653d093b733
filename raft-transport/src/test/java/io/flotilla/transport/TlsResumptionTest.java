package io.flotilla.transport;

import static io.flotilla.transport.ClientEnd.DEPLOYMENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.spi.ClientChannel.Cause;
import io.flotilla.spi.ClientTransport;
import io.flotilla.testkit.RecordingListener;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.Objects;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The other end is a JDK socket, which resumes sessions if it can. Its certificate is revoked between connections. */
@Tag("slow")
class TlsResumptionTest {
    private final ClientRig rig = new ClientRig();
    private final Certificates certificates;
    private final SSLContext other;
    private volatile boolean revoked;

    TlsResumptionTest(@TempDir Path directory) throws Exception {
        certificates = new Certificates(directory, "authority");
        other = certificates.rawClient(certificates.issue(Certificates.subject("a")));
    }

    @AfterEach
    void close() {
        rig.close();
    }

    @Test
    void acceptingHostChecksEveryConnection() throws Exception {
        HostAddress address = HostAddress.parse(rig.host("b", config("b")).localAddress());
        connect(address);
        connect(address);
        revoked = true;
        assertThatThrownBy(() -> connect(address)).isInstanceOf(IOException.class);
    }

    @Test
    void diallingHostChecksEveryConnection() throws Exception {
        NettyTransport b = rig.host("b", config("b"));
        try (ServerSocket server = listen()) {
            b.setAddresses(Map.of("a", "127.0.0.1:" + server.getLocalPort()));
            try (RawPeer first = new RawPeer(server.accept())) {
                first.readFrame();
                first.write(new RecordingListener(DEPLOYMENT, "a").handshake("b"));
                Waiting.until(
                        "b connects",
                        () -> Objects.requireNonNull(b.connections().get("a")).connected());
                revoked = true;
            }
            try (RawPeer second = new RawPeer(server.accept())) {
                assertThatThrownBy(second::readFrame).isInstanceOf(IOException.class);
            }
        }
    }

    @Test
    void clientChecksEveryConnection() throws Exception {
        ClientTransport client = rig.client(config("web"));
        try (ServerSocket server = listen()) {
            String address = "127.0.0.1:" + server.getLocalPort();
            ClientEnd first = new ClientEnd();
            client.dial(address, first);
            try (RawPeer peer = new RawPeer(server.accept())) {
                peer.write(ClientEnd.HELLO);
                first.awaitFrames(1);
            }
            revoked = true;
            ClientEnd second = new ClientEnd();
            client.dial(address, second);
            try (RawPeer peer = new RawPeer(server.accept())) {
                peer.write(ClientEnd.HELLO);
                assertThat(second.awaitClosed().cause).isEqualTo(Cause.REFUSED);
            }
        }
    }

    private ServerSocket listen() throws IOException {
        return other.getServerSocketFactory().createServerSocket(0, 5, InetAddress.getLoopbackAddress());
    }

    private void connect(HostAddress address) throws IOException {
        try (RawPeer peer = new RawPeer(other.getSocketFactory().createSocket(address.host(), address.port()))) {
            peer.handshake(DEPLOYMENT, "a", "b");
        }
    }

    private NettyTransportConfig config(String name) throws Exception {
        X509TrustManager trusted = (X509TrustManager) certificates.trustManager();
        X509TrustManager revoking = new X509TrustManager() {
            @Override
            public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
                if (revoked) {
                    throw new CertificateException("revoked");
                }
            }

            @Override
            public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
                checkClientTrusted(chain, authType);
            }

            @Override
            public X509Certificate[] getAcceptedIssuers() {
                return trusted.getAcceptedIssuers();
            }
        };
        KeyManager keys = certificates
                .issue(Certificates.subject(name))
                .toKeyManagerFactory()
                .getKeyManagers()[0];
        return NettyTransportConfig.mutualTls(keys, revoking, certificate -> {
            String found = certificate.getSubjectX500Principal().getName().substring("CN=".length());
            return found.equals("web") ? null : found;
        });
    }
}
