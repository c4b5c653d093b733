package io.flotilla.example.kv.node;

import io.flotilla.spi.Clock;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import io.flotilla.spi.TransportFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import io.netty.bootstrap.ServerBootstrap;
import org.jspecify.annotations.Nullable;

/** Creates the host's transport and keeps a reference, so that the HTTP server can share its event loop. */
public final class NodeTransport implements TransportFactory {
    private final TransportFactory factory;
    private @Nullable NettyTransport transport;

    public NodeTransport(NettyTransportConfig config) {
        this.factory = NettyTransport.factory(config);
    }

    @Override
    public Transport create(String deployment, String hostId, String listenAddress, Clock clock)
            throws TransportException {
        Transport created = factory.create(deployment, hostId, listenAddress, clock);
        transport = (NettyTransport) created;
        return created;
    }

    /** Returns a server bootstrap on the host's event loop. The host must be open. */
    public ServerBootstrap serverOnLoops() {
        if (transport == null) {
            throw new IllegalStateException("the host has not been opened");
        }
        return transport.serverOnLoops();
    }
}
