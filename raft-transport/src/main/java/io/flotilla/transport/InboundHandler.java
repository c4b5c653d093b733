package io.flotilla.transport;

import static io.flotilla.transport.Unwatched.unwatched;

import io.flotilla.codec.FrameType;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.codec.HandshakeRefusal;
import io.flotilla.codec.HostCodec;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.HandshakeRefusedException;
import io.flotilla.spi.HandshakeRefusedException.Reason;
import io.netty.buffer.ByteBuf;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/** The accepting end. It validates and answers the peer's handshake, then delivers frames to the listener. */
final class InboundHandler extends ConnectionHandler {
    private final InboundConnections connections;
    private final InetAddress remote;
    private final DelayedAcks acks = new DelayedAcks();
    private @Nullable String fromHostId;
    /** Whether the peer has sent a keepalive, so that more are expected. */
    private boolean sendsKeepalives;

    private long silentNs;
    private long sweptNs;

    InboundHandler(TransportContext context, boolean tls, InboundConnections connections, InetAddress remote) {
        super(context, tls);
        this.connections = connections;
        this.remote = remote;
        this.sweptNs = openedAtNs;
    }

    InetAddress remote() {
        return remote;
    }

    /** The peer's host id; null before the handshake. */
    @Nullable
    String fromHostId() {
        return fromHostId;
    }

    @Override
    void checkTimeouts(long nowNs) {
        super.checkTimeouts(nowNs);
        // A pause of this process must not count as idle time, because data may be waiting unread.
        long passedNs = Math.min(nowNs - sweptNs, context.keepaliveIntervalNs);
        sweptNs = nowNs;
        silentNs = getAndClearReceived() ? 0 : silentNs + passedNs;
    }

    /** The time since data last arrived; 0 if the peer sends no keepalives. */
    long silentNs() {
        return sendsKeepalives ? silentNs : 0;
    }

    @Override
    void onSecured() {
        // The peer sends its handshake first.
    }

    @Override
    void onHandshakeFrame(FrameType type, UnsafeBuffer buffer, int offset, int length)
            throws BadFrameException, HandshakeRefusedException {
        if (type == FrameType.HANDSHAKE_REFUSED) {
            HandshakeRefusal refusal = HandshakeCodec.decodeRefusal(buffer, offset, length);
            close(CloseReason.HANDSHAKE_REFUSED, "the dialling side refused: " + refusal.text());
            return;
        }
        String certified = certifiedHostId();
        String host = context.listener().accept(buffer, offset, length, null, certified);
        if (certified != null && !certified.equals(host)) {
            throw new HandshakeRefusedException(
                    Reason.CERTIFICATE, "host " + host + " presented the certificate of " + certified);
        }
        byte[] answer = context.listener().handshake(host);
        fromHostId = host;
        accept();
        connections.onHandshakeAccepted(host, this);
        ByteBuf out = channel().alloc().buffer(answer.length).writeBytes(answer);
        unwatched(channel().writeAndFlush(out, channel().voidPromise()));
    }

    @Override
    void onDataFrame(UnsafeBuffer buffer, int offset, int length) throws BadFrameException {
        acks.onFrame(channel());
        if (HostCodec.isLiveness(buffer, offset, length)) {
            sendsKeepalives = true;
        } else if (fromHostId != null) {
            context.listener().onFrame(fromHostId, buffer, offset, length);
        }
    }

    @Override
    void onClosed(CloseReason reason, String problem) {
        connections.onClosed(this);
    }

    @Override
    String describe() {
        return "connection from " + (fromHostId == null ? "" : fromHostId + " at ")
                + (channel().remoteAddress() instanceof InetSocketAddress address
                        ? address.getAddress().getHostAddress()
                        : remote.getHostAddress());
    }
}
