package io.flotilla.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import org.jspecify.annotations.Nullable;

/** Detects a connection whose pending writes make no progress, even if more are added. Owned by the event loop. */
final class StallWatch {
    private @Nullable Object first;
    private long taken;
    private long sinceNs;

    /** How long the pending writes have been seen to make no progress; 0 if there are none. */
    long stalledNs(Channel channel, long nowNs) {
        ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
        Object nowFirst = waiting == null ? null : waiting.current();
        long nowTaken = waiting == null ? 0 : waiting.currentProgress();
        if (nowFirst == null || nowFirst != first || nowTaken != taken) {
            first = nowFirst;
            taken = nowTaken;
            sinceNs = nowNs;
        }
        return nowNs - sinceNs;
    }
}
