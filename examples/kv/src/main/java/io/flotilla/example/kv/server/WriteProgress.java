package io.flotilla.example.kv.server;

import static java.util.Objects.requireNonNullElse;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.util.AttributeKey;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Tells a client that has stopped reading from a slow one. It counts samples instead of time, so that a busy event loop
 * does not count against the client. Thread safe.
 */
public final class WriteProgress {
    /** The number of {@link Chunks} that a connection has written. Owned by its event loop. */
    private static final AttributeKey<Long> CHUNK_COUNT = AttributeKey.valueOf(WriteProgress.class, "chunkCount");

    private final Channel channel;
    private final AtomicBoolean sampling = new AtomicBoolean();
    private final AtomicInteger stalled = new AtomicInteger();

    // The previous sample. Owned by the event loop.
    private long lastUnsentBytes;
    private long lastChunkCount;

    public WriteProgress(Channel channel) {
        this.channel = channel;
    }

    /** Requests a sample, and returns how many in a row have found the same unsent bytes. */
    public int stalledSamples() {
        if (channel.isOpen() && sampling.compareAndSet(false, true)) {
            channel.eventLoop().execute(this::sample);
        }
        return stalled.get();
    }

    /** Notes a written chunk. The next one can leave as many bytes unsent, which would look like a stall. */
    static void countChunk(Channel channel) {
        channel.attr(CHUNK_COUNT).set(chunkCount(channel) + 1);
    }

    private static long chunkCount(Channel channel) {
        return requireNonNullElse(channel.attr(CHUNK_COUNT).get(), 0L);
    }

    private void sample() {
        // Below TLS, only this buffer shows a partial write. Netty's IdleStateHandler reads it too.
        ChannelOutboundBuffer output = channel.unsafe().outboundBuffer();
        long unsentBytes = output == null ? 0 : output.totalPendingWriteBytes() - output.currentProgress();
        long chunkCount = chunkCount(channel);
        boolean unchanged = unsentBytes == lastUnsentBytes && chunkCount == lastChunkCount;
        stalled.set(unsentBytes > 0 && unchanged ? stalled.get() + 1 : 0);
        lastChunkCount = chunkCount;
        lastUnsentBytes = unsentBytes;
        sampling.set(false);
    }
}
