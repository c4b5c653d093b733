package io.flotilla.transport;

import io.flotilla.codec.FrameType;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.codec.HandshakeRefusal;
import io.flotilla.codec.HostCodec;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.HandshakeRefusedException;
import io.flotilla.spi.HandshakeRefusedException.Reason;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/** The accepting end. It validates and answers the peer's handshake, then delivers frames and reports progress. */
final class InboundHandler extends ConnectionHandler {
    private final InboundConnections connections;
    private final InetAddress remote;
    private final DelayedAcks acks = new DelayedAcks();
    private @Nullable String fromHostId;
    /** Whether the peer has sent a keepalive, so that more are expected. */
    private boolean sendsKeepalives;

    InboundHandler(TransportContext context, boolean tls, InboundConnections connections, InetAddress remote) {
        super(context, tls);
        this.connections = connections;
        this.remote = remote;
    }

    InetAddress remote() {
        return remote;
    }

    /** The peer's host id; null before the handshake. */
    @Nullable
    String fromHostId() {
        return fromHostId;
    }

    /**
     * Checks the timeouts, and reports progress if any bytes have arrived, even a part of a frame. Called periodically.
     */
    void sweep(long nowNs) {
        checkTimeouts(nowNs);
        if (isAccepted() && hasProgressReports() && silentNs() == 0) {
            sendKeepalive();
        }
    }

    /** Whether keepalives are expected, and nothing has arrived for the frame timeout. */
    boolean hasTimedOut() {
        return (sendsKeepalives || hasProgressReports()) && silentNs() > context.frameTimeoutNs;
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
        accept(buffer, offset, length);
        connections.onHandshakeAccepted(host, this);
        sendHandshake(answer);
    }

    @Override
    void onDataFrame(UnsafeBuffer buffer, int offset, int length) throws BadFrameException {
        acks.onFrame(channel());
        if (HostCodec.isLiveness(buffer, offset, length)) {
            sendsKeepalives = true;
        } else if (fromHostId != null) {
            deliver(fromHostId, buffer, offset, length);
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
