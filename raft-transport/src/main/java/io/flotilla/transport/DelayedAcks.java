package io.flotilla.transport;

import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollChannelOption;

/**
 * Spares a busy connection half of TCP's acknowledgements. Frames flow one way, so none can ride on an answer, and Linux sends one of its own at each read, which
 * costs about as much as a frame. Without TCP_QUICKACK it acknowledges every second segment. No sender waits for that: Nagle's algorithm is off. Does nothing
 * without the native transport. Owned by the connection's event loop.
 */
final class DelayedAcks {
    /** The kernel forgets the option whenever a connection pauses, so it is set again after so many frames. */
    static final int FRAMES = 128;

    private int frames;

    void onFrame(Channel channel) {
        if (++frames == FRAMES) {
            frames = 0;
            if (channel.isOpen()) {
                channel.config().setOption(EpollChannelOption.TCP_QUICKACK, false);
            }
        }
    }
}
