package io.flotilla.example.kv.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Tells a client that has stopped reading from a slow one. It counts samples instead of time, so that a busy event loop
 * does not count against the client. Thread safe.
 */
public final class WriteProgress {
    private final Channel channel;
    private final AtomicBoolean sampling = new AtomicBoolean();
    private final AtomicInteger stalled = new AtomicInteger();

    /** Owned by the event loop. */
    private long lastUnsentBytes;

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

    private void sample() {
        // Below TLS, only this buffer shows a partial write. Netty's IdleStateHandler reads it too.
        ChannelOutboundBuffer output = channel.unsafe().outboundBuffer();
        long unsentBytes = output == null ? 0 : output.totalPendingWriteBytes() - output.currentProgress();
        stalled.set(unsentBytes > 0 && unsentBytes == lastUnsentBytes ? stalled.get() + 1 : 0);
        lastUnsentBytes = unsentBytes;
        sampling.set(false);
    }
}
