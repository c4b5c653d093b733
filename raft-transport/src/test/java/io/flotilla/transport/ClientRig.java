package io.flotilla.transport;

import static io.flotilla.transport.ClientEnd.DEPLOYMENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.ClientChannel;
import io.flotilla.spi.ClientTransport;
import io.flotilla.spi.TransportException;
import io.flotilla.testkit.RecordingListener;
import io.flotilla.transport.internal.DirectMemory;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Hosts that echo every frame of a client, and clients. Closing it checks that nothing is left. */
final class ClientRig implements AutoCloseable {
    final DirectMemory memory = new DirectMemory(32 << 20);
    final RecordingListener listener = new RecordingListener(DEPLOYMENT, "b");
    /** The server's ends, in the order of their handshakes. */
    final List<ClientEnd> accepted = new CopyOnWriteArrayList<>();

    private final List<NettyTransport> hosts = new ArrayList<>();
    private final List<ClientTransport> clients = new ArrayList<>();

    /** Starts host b, which serves clients. */
    NettyTransport server(NettyTransportConfig config) throws TransportException {
        NettyTransport server = host("b", config);
        assertThat(server.acceptClients(this::accept)).isTrue();
        return server;
    }

    /** Starts a host that does not serve clients yet. */
    NettyTransport host(String hostId, NettyTransportConfig config) throws TransportException {
        NettyTransport host = (NettyTransport) NettyTransport.factory(config, InetAddress::getAllByName, memory)
                .create(DEPLOYMENT, hostId, "127.0.0.1:0", System::nanoTime);
        hosts.add(host);
        host.start(hostId.equals("b") ? listener : new RecordingListener(DEPLOYMENT, hostId));
        return host;
    }

    /** Starts host a, and waits until it has connected to b. */
    NettyTransport peerOf(NettyTransport server, NettyTransportConfig config) throws TransportException {
        NettyTransport peer = host("a", config);
        peer.setAddresses(Map.of("b", server.localAddress()));
        Waiting.until(
                "the peer connects",
                () -> Objects.requireNonNull(peer.connections().get("b")).connected());
        return peer;
    }

    ClientTransport client(NettyTransportConfig config) throws TransportException {
        return client(config, InetAddress::getAllByName);
    }

    ClientTransport client(NettyTransportConfig config, Dialler.Resolver resolver) throws TransportException {
        ClientTransport client =
                NettyTransport.factory(config, resolver, memory).createClient(DEPLOYMENT, System::nanoTime);
        clients.add(client);
        return client;
    }

    private ClientChannel.Listener accept(ClientChannel channel, @Nullable String certifiedName) {
        ClientEnd end = new ClientEnd() {
            @Override
            public void onFrame(DirectBuffer buffer, int offset, int length) throws BadFrameException {
                super.onFrame(buffer, offset, length);
                send(frames.get(frames.size() - 1));
            }
        };
        end.channel = channel;
        end.certified = certifiedName;
        accepted.add(end);
        return end;
    }

    @Override
    public void close() {
        clients.forEach(ClientTransport::close);
        hosts.forEach(NettyTransport::close);
        assertThat(hosts).allSatisfy(host -> assertThat(host.closeCounts()).containsEntry(CloseReason.INTERNAL, 0L));
        assertThat(accepted).allMatch(end -> end.closes.get() == 1);
        assertThat(memory.ofAccepted().heldBytes()).isZero();
        assertThat(memory.ofDialled().heldBytes()).isZero();
    }
}
