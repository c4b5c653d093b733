import io.flotilla.ClusterClient;
import io.flotilla.config.ClientConfig;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;

/** Opens a client, and waits for the first byte of its handshake. */
public final class Client {
    public static void main(String[] args) throws IOException {
        var transport = NettyTransport.factory(NettyTransportConfig.loopback());
        try (var listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            List<String> seeds = List.of("127.0.0.1:" + listener.getLocalPort());
            try (var client = ClusterClient.open(ClientConfig.builder("flotilla", seeds, transport).build())) {
                client.query(1, new byte[0], Duration.ofMinutes(1));
                if (listener.accept().getInputStream().read() < 0) {
                    throw new IOException("the client has sent no handshake");
                }
            }
        }
    }
}
