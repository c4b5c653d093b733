package io.flotilla.example.kv.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.util.concurrent.TimeUnit;

/**
 * Output that is encoded while it is sent. A chunk is encoded only when the socket has taken the previous one, so a
 * slow client holds one chunk. Owned by the connection's event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the promise reports every failure
public abstract class Chunks {
    /** How many chunks a fast client gets before the event loop serves its other connections. */
    private static final int CHUNKS_PER_ITERATION = 8;

    /** Encodes the next chunk. The first one may be empty. */
    protected abstract ByteBuf next(ByteBufAllocator allocator);

    /** Whether another chunk follows the one that {@link #next} returned last. */
    protected abstract boolean hasNext();

    /** Returns output of one chunk, which takes ownership of the buffer. */
    public static Chunks of(ByteBuf bytes) {
        return new Chunks() {
            @Override
            protected ByteBuf next(ByteBufAllocator allocator) {
                return bytes;
            }

            @Override
            protected boolean hasNext() {
                return false;
            }
        };
    }

    /** Writes all chunks. Call it once, and write nothing else to the connection until the result is complete. */
    public final ChannelFuture writeTo(ChannelHandlerContext ctx) {
        ChannelPromise written = ctx.newPromise();
        writeNext(ctx, written, 1);
        return written;
    }

    private void writeNext(ChannelHandlerContext ctx, ChannelPromise written, long number) {
        ByteBuf chunk;
        try {
            chunk = next(ctx.alloc());
        } catch (RuntimeException | OutOfMemoryError e) { // direct memory can run out while the heap is fine
            written.setFailure(e);
            return;
        }
        if (!hasNext()) {
            ctx.writeAndFlush(chunk, written);
            return;
        }
        ctx.writeAndFlush(chunk).addListener(done -> {
            if (!done.isSuccess()) {
                written.setFailure(done.cause());
                return;
            }
            WriteProgress.countChunk(ctx.channel());
            if (number % CHUNKS_PER_ITERATION != 0) {
                writeNext(ctx, written, number + 1);
            } else {
                // Unlike a submitted task, a scheduled one waits until the loop has polled its sockets.
                ctx.executor().schedule(() -> writeNext(ctx, written, number + 1), 0, TimeUnit.NANOSECONDS);
            }
        });
    }
}
