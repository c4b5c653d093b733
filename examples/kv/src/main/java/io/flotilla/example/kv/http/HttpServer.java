package io.flotilla.example.kv.http;

import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.api.NewNode;
import io.flotilla.example.kv.api.Role;
import io.flotilla.example.kv.api.WatchCursor;
import io.flotilla.example.kv.security.PortSecurity;
import io.flotilla.example.kv.server.Listener;
import io.flotilla.example.kv.server.RequestQueue;
import io.flotilla.example.kv.server.TimeoutHandler;
import io.flotilla.transport.internal.DirectMemory;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelPipeline;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;

/** The HTTP server of a node, on event loops of its own or on those of the engine. */
public final class HttpServer implements AutoCloseable {
    private final Router router;
    private final HttpLimits limits;
    private final DirectMemory.Share memory = DirectMemory.ofJvm().share();
    private final Listener listener;

    private final PortSecurity security;

    private HttpServer(
            InetSocketAddress address, Listener.Loops loops, HttpLimits limits, PortSecurity security, Router router)
            throws IOException {
        this.router = router;
        this.limits = limits;
        this.security = security;
        try {
            this.listener = loops.listen("HTTP", address, limits.connections(), this::initialize);
        } catch (IOException e) {
            security.close();
            throw e;
        }
    }

    /** Listens. Blocks until the address is bound. Nothing here blocks the event loops. */
    public static HttpServer start(
            InetSocketAddress address,
            Listener.Loops loops,
            HttpLimits limits,
            PortSecurity security,
            KvService service)
            throws IOException {
        return new HttpServer(address, loops, limits, security, new Router(service, security));
    }

    /** Listens for a node that has not found its cluster yet. It answers only seeds, init and liveness probes. */
    public static HttpServer waiting(InetSocketAddress address, PortSecurity security, NewNode node)
            throws IOException {
        List<Route> routes = List.of(
                Route.immediate("/healthz", Role.NONE, () -> Response.DONE),
                Route.immediate("/raft/seed", Role.READ, () -> Response.ok(node.info())),
                new Route(
                        "POST", "/raft/init", Role.ADMIN, request -> node.init().thenApply(formed -> Response.DONE)));
        Route.Handler others = request -> {
            throw new BadRequestException(503, "this node has no cluster yet; " + node.waitingReason());
        };
        HttpLimits limits = HttpLimits.DEFAULT.withCursorBytes(WatchCursor.maxLength(WatchCursor.MAX_GROUPS));
        return new HttpServer(address, Listener.own(1), limits, security, new Router(routes, security, others));
    }

    /**
     * Listens on new event loops. Blocks until the address is bound.
     *
     * @param address port 0 selects a free port
     * @param threads number of event loops, at least 1
     * @throws IOException if the address cannot be bound
     */
    public static HttpServer start(InetSocketAddress address, int threads, HttpLimits limits, KvService service)
            throws IOException {
        return start(address, Listener.own(threads), limits, PortSecurity.NONE, service);
    }

    /**
     * Listens on shared event loops, which outlive the server.
     *
     * @param server a bootstrap with only its event loops and channel type set
     */
    public static HttpServer start(
            InetSocketAddress address, ServerBootstrap server, HttpLimits limits, KvService service)
            throws IOException {
        return start(address, Listener.shared(() -> server), limits, PortSecurity.NONE, service);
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
        TimeoutHandler watch = new TimeoutHandler(limits.timeouts());
        security.install(pipeline);
        pipeline.addLast(
                watch,
                new RequestDecoder(limits),
                new RequestQueue(),
                new HttpConnection(router, limits, memory, watch));
    }
}
