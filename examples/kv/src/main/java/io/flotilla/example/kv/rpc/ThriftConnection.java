package io.flotilla.example.kv.rpc;

import io.flotilla.example.kv.security.WatchGuard;
import io.flotilla.example.kv.server.Chunks;
import io.flotilla.example.kv.server.ClientConnection;
import io.flotilla.example.kv.server.ConnectionLimit;
import io.flotilla.example.kv.server.TimeoutHandler;
import io.flotilla.example.kv.thrift.KeyValue;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import java.util.concurrent.CompletableFuture;
import org.apache.thrift.TApplicationException;
import org.apache.thrift.protocol.TMessage;
import org.apache.thrift.protocol.TMessageType;

/** One Thrift connection. Calls are served one at a time, in order. Owned by the connection's event loop. */
final class ThriftConnection extends ClientConnection {
    /** The first two bytes from a client that uses the unframed transport. */
    private static final int UNFRAMED = 0x8001;

    private final Calls calls;
    private final TimeoutHandler watch;
    private final ThriftLimits limits;

    ThriftConnection(Calls calls, ThriftLimits limits, TimeoutHandler watch) {
        super(watch);
        this.watch = watch;
        this.calls = calls;
        this.limits = limits;
    }

    @Override
    protected void onMessage(ChannelHandlerContext ctx, Object message) {
        if (message instanceof FrameDecoder.BadLength bad) {
            respondAndClose(ctx, Chunks.of(refusal(bad.length(), bad.call())));
            return;
        }
        if (message instanceof FrameDecoder.NoMemory dropped) {
            String busy = "the node has no memory left for this call and did not execute it; try again";
            respondAndClose(ctx, Chunks.of(error(dropped.call(), TApplicationException.INTERNAL_ERROR, busy)));
            return;
        }
        if (FrameDecoder.isOneway((byte[]) message)) {
            skipRequest(ctx); // the service has no oneway methods
            return;
        }
        if (!ConnectionLimit.admit(ctx.channel())) {
            String full = "all " + limits.connections() + " connections are in use; try again";
            respondAndClose(
                    ctx,
                    Chunks.of(Reply.fatalError(TApplicationException.INTERNAL_ERROR, full)
                            .encodeFramed()));
            return;
        }
        WatchGuard guard = new WatchGuard(ctx.channel(), calls.access(), null);
        CompletableFuture<Reply> result =
                calls.handle((byte[]) message, calls.access().identify(null, ctx.channel()), guard);
        if (guard.watch() != null) {
            markLongRequest(ctx, guard::release);
        }
        serve(ctx, result, reply -> {
            if (reply.last() || closesAfterNextResponse()) {
                respondAndClose(ctx, Chunks.of(reply.encodeFramed()), reply.release());
            } else if (reply.body() instanceof KeyValue.pipeline_result) {
                ctx.pipeline().replace(this, null, new PipelinedConnection(calls, watch, reply));
            } else {
                respond(ctx, Chunks.of(reply.encodeFramed()), reply.release());
            }
        });
    }

    @Override
    protected void onRequestTimeout(ChannelHandlerContext ctx) {
        String message = "the call did not arrive within " + limits.timeouts().requestMs() + " ms";
        respondAndClose(
                ctx,
                Chunks.of(Reply.fatalError(TApplicationException.PROTOCOL_ERROR, message)
                        .encodeFramed()));
    }

    private ByteBuf refusal(int length, TMessage call) {
        if (length >>> Short.SIZE == UNFRAMED) {
            String message = "this port requires the framed transport; wrap the socket in TFramedTransport";
            return Reply.fatalError(TApplicationException.INVALID_TRANSFORM, message)
                    .encodeUnframed();
        }
        String message = "a frame of " + Integer.toUnsignedString(length)
                + " bytes is outside the allowed range of 1 to " + limits.frameBytes()
                + "; check the size of the value, and that the client uses the framed transport and the "
                + "same TLS setting as this port";
        return error(call, TApplicationException.PROTOCOL_ERROR, message);
    }

    private static ByteBuf error(TMessage call, int type, String message) {
        return call.type == TMessageType.ONEWAY
                ? Unpooled.EMPTY_BUFFER
                : Reply.refusal(call, type, message).encodeFramed();
    }
}
