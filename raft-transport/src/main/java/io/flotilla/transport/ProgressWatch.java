package io.flotilla.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether an outbound connection is dead, from the progress reports of its receiver. Owned by the event loop.
 *
 * <p>A paused process sends no reports either, and a new connection would not help it. It can be recognized: its kernel
 * still acknowledges packets, and it sends nothing on its own connection. Such time counts only towards the longer
 * frame timeout, which also covers a TCP proxy that has lost both connections.
 *
 * <p>The receiver reports the progress, because only it sees a large frame arrive on a slow link.
 */
final class ProgressWatch {
    private final TransportContext context;
    /** The time since the last report during which the peer did not seem paused. */
    private long stalledNs;

    ProgressWatch(TransportContext context) {
        this.context = context;
    }

    /**
     * Called at each sweep.
     *
     * @param passedNs the time since the last sweep
     * @param peerSends whether bytes have arrived on the peer's own connection in that time
     */
    boolean isDead(OutboundHandler connection, long passedNs, boolean peerSends) {
        if (connection.silentNs() == 0) {
            stalledNs = 0;
            return false;
        }
        if (peerSends || !isAcknowledged(connection.channel(), passedNs)) {
            stalledNs += passedNs;
        }
        return stalledNs >= context.listener().progressTimeoutNs() || connection.silentNs() > context.frameTimeoutNs;
    }

    /**
     * Whether the peer's kernel has acknowledged everything, or something recently. False without the native transport.
     */
    private static boolean isAcknowledged(Channel channel, long withinNs) {
        if (!(channel instanceof EpollSocketChannel socket)) {
            return false;
        }
        try {
            EpollTcpInfo tcp = socket.tcpInfo();
            // With a full receive buffer, only window probes are sent. Linux may skip the answer to one of them.
            return (tcp.unacked() == 0 && tcp.probes() <= 1)
                    || tcp.lastAckRecv() < TimeUnit.NANOSECONDS.toMillis(withinNs);
        } catch (ChannelException e) {
            return false; // the socket has just been closed
        }
    }
}
