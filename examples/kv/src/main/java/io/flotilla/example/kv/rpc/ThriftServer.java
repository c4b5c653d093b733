package io.flotilla.example.kv.rpc;

import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.security.AccessControl;
import io.flotilla.example.kv.security.PortSecurity;
import io.flotilla.example.kv.server.Listener;
import io.flotilla.example.kv.server.RequestQueue;
import io.flotilla.example.kv.server.ServerTls;
import io.flotilla.example.kv.server.TimeoutHandler;
import io.flotilla.transport.internal.DirectMemory;
import io.netty.channel.ChannelPipeline;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/** The Thrift server of a node. */
public final class ThriftServer implements AutoCloseable {
    private final Calls calls;
    private final ThriftLimits limits;
    private final PortSecurity security;
    private final DirectMemory.Share memory = DirectMemory.ofJvm().share();
    private final Listener listener;

    private ThriftServer(
            InetSocketAddress address,
            Listener.Loops loops,
            ThriftLimits limits,
            PortSecurity security,
            KvService service)
            throws IOException {
        this.calls = new Calls(service, limits, security.access());
        this.limits = limits;
        this.security = security;
        this.listener = loops.listen("Thrift", address, limits.connections(), this::initialize);
    }

    /**
     * Listens on new event loops. Blocks until the address is bound.
     *
     * @param address port 0 selects a free port
     * @param threads number of event loops, at least 1
     * @param tls closed with the server; null for plaintext
     * @throws IOException if the address cannot be bound; {@code tls} is closed then
     */
    public static ThriftServer start(
            InetSocketAddress address, int threads, ThriftLimits limits, @Nullable ServerTls tls, KvService service)
            throws IOException {
        return start(address, Listener.own(threads), limits, new PortSecurity(tls, AccessControl.OPEN), service);
    }

    /** Listens on the given event loops, with access control. Blocks until the address is bound. */
    public static ThriftServer start(
            InetSocketAddress address,
            Listener.Loops loops,
            ThriftLimits limits,
            PortSecurity security,
            KvService service)
            throws IOException {
        try {
            return new ThriftServer(address, loops, limits, security, service);
        } catch (IOException e) {
            security.close();
            throw e;
        }
    }

    /** Returns the bound port. */
    public int port() {
        return listener.port();
    }

    /** Stops listening and closes every connection. Blocks for a bounded time. */
    @Override
    public void close() {
        listener.close();
        security.close();
    }

    private void initialize(ChannelPipeline pipeline) {
        security.install(pipeline);
        TimeoutHandler watch = new TimeoutHandler(limits.timeouts());
        pipeline.addLast(
                watch,
                new FrameDecoder(limits.frameBytes(), memory),
                new RequestQueue(),
                new ThriftConnection(calls, limits, watch));
    }
}
