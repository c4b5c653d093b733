package io.flotilla.transport;

import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollChannelOption;

/**
 * Halves the TCP ACKs of a busy connection. Frames flow one way, so ACKs cannot be piggybacked, and Linux sends one at
 * each read, at about the cost of a frame. With TCP_QUICKACK off, it acknowledges every second segment. That delays no
 * sender, because Nagle's algorithm is off. Does nothing without the native transport. Owned by the connection's event
 * loop.
 */
final class DelayedAcks {
    /** The kernel resets the option whenever a connection pauses, so it is set again after this many frames. */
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
