package io.flotilla.example.kv.http;

import io.flotilla.Outcome;
import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.server.Conversation;
import io.flotilla.example.kv.server.Listener;
import io.flotilla.example.kv.server.SenderWatch;
import io.flotilla.transport.DirectMemory;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.flow.FlowControlHandler;
import java.io.IOException;
import java.net.InetSocketAddress;

/** The HTTP server of a node, on event loops of its own or on those of the engine. */
public final class HttpServer implements AutoCloseable {
    private static final int CHUNK_BYTES = 64 * 1024;

    private final Router router;
    private final HttpLimits limits;
    private final DirectMemory.Share memory = DirectMemory.ofJvm().share();
    private final Listener listener;

    /** Binds a listener whose connections are greeted so. */
    private interface Binding {
        Listener bind(Listener.Greeter greeter) throws IOException;
    }

    private HttpServer(HttpLimits limits, KvService service, Binding binding) throws IOException {
        this.router = new Router(service);
        this.limits = limits;
        this.listener = binding.bind(this::greet);
    }

    /**
     * Listens. Blocks until the address is bound.
     *
     * @param address where; port 0 for any
     * @param threads event loops, at least 1
     * @throws IOException if the address cannot be bound; the message names it
     */
    public static HttpServer start(InetSocketAddress address, int threads, HttpLimits limits, KvService service)
            throws IOException {
        return new HttpServer(
                limits, service, greeter -> Listener.start("HTTP", address, threads, limits.connections(), greeter));
    }

    /**
     * The same on event loops that outlive the server. Nothing here blocks them.
     *
     * @param server has its loops and its kind of channel, and nothing else
     */
    public static HttpServer start(
            InetSocketAddress address, ServerBootstrap server, HttpLimits limits, KvService service)
            throws IOException {
        return new HttpServer(
                limits, service, greeter -> Listener.start("HTTP", address, server, limits.connections(), greeter));
    }

    /** The port that is really listened on. */
    public int port() {
        return listener.port();
    }

    /** Stops listening and closes every connection. Blocks, bounded in time. */
    @Override
    public void close() {
        listener.close();
    }

    private void greet(ChannelPipeline pipeline, boolean oneTooMany) {
        HttpRequestDecoder decoder = new HttpRequestDecoder(new HttpDecoderConfig()
                .setMaxInitialLineLength(limits.lineBytes())
                .setMaxHeaderSize(limits.headerBytes())
                .setMaxChunkSize(CHUNK_BYTES));
        SenderWatch watch = new SenderWatch(limits.patience());
        pipeline.addLast(watch, decoder);
        if (oneTooMany) {
            String message = "all " + limits.connections() + " connections are in use";
            Answer answer = Answer.error(503, message, Outcome.NOT_APPLIED);
            pipeline.addLast(
                    Conversation.farewell(watch, AnswerCodec.encode(answer, AnswerCodec.Connection.ENDS, false)));
        } else {
            pipeline.addLast(new FlowControlHandler(), new HttpConnection(router, limits, memory, watch));
        }
    }
}
