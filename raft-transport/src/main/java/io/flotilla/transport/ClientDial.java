package io.flotilla.transport;

import io.flotilla.buffer.ByteView;
import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.codec.HandshakeRefusal;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.ClientChannel.Cause;
import io.flotilla.spi.ClientTransport.DialListener;
import io.flotilla.spi.HandshakeRefusedException.Reason;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One attempt of a client to connect to an address, and the connection that results. Owned by the event loop. */
final class ClientDial {
    private final TransportContext context;
    private final EventLoop loop;
    private final Dialler dialler;
    private final String address;
    private final DialListener listener;
    private final Consumer<ClientDial> onEnd;
    private final NettyClientChannel connection;
    private @Nullable Attempt attempt;
    private Cause cause = Cause.NETWORK;
    private boolean ended;

    /** May be called on any thread. */
    ClientDial(
            TransportContext context,
            EventLoop loop,
            Dialler dialler,
            String address,
            DialListener listener,
            Consumer<ClientDial> onEnd) {
        this.context = context;
        this.loop = loop;
        this.dialler = dialler;
        this.address = address;
        this.listener = listener;
        this.onEnd = onEnd;
        this.connection = new NettyClientChannel(loop, dialler.allocator(), context.memory.ofDialled(), this::close);
        connection.setListener(listener);
    }

    NettyClientChannel connection() {
        return connection;
    }

    /** @param refusals says why an address must not be dialled; null if it may */
    void start(Function<String, @Nullable String> refusals) {
        DialRound.Target resolved = DialRound.Target.parse(address);
        String refusal =
                refusals.apply(resolved == null ? address : resolved.dialled().toString());
        if (refusal != null) {
            end(Cause.REFUSED, refusal);
        } else {
            dialNext(
                    resolved == null
                            ? new DialRound(List.of(HostAddress.parse(address)), null)
                            : DialRound.of(resolved));
        }
    }

    /** Notifies the listener, once. */
    void end(Cause why, String problem) {
        if (ended) {
            return;
        }
        ended = true;
        onEnd.accept(this);
        try {
            connection.onClosed(why, problem);
        } catch (Throwable e) {
            context.internalError("connection to " + address, e);
        }
    }

    private void close(CloseReason reason, String problem) {
        if (attempt != null) {
            attempt.close(reason, problem);
        }
        end(Cause.NETWORK, problem);
    }

    private void dialNext(DialRound round) {
        round.next(dialler, loop, target -> {
            if (target != null && attempt == null) {
                listener.onOtherAddresses(
                        round.untried().stream().map(DialRound.Target::text).toList());
            }
            if (connection.isClosing()) {
                return;
            }
            if (target == null) {
                end(cause, round.describeFailures());
            } else {
                attempt = new Attempt(round);
                dialler.connect(target, attempt, loop);
            }
        });
    }

    /** The connection to one IP address. */
    private final class Attempt extends ConnectionHandler {
        private final DialRound round;
        private boolean answered;
        private @Nullable HandshakeRefusal refusal;

        Attempt(DialRound round) {
            super(ClientDial.this.context, dialler.isTls());
            this.round = round;
        }

        @Override
        void onSecured() {
            if (connection.isClosing()) {
                return;
            }
            // Otherwise a failed write would close the socket before the server's refusal is read.
            channel().config().setOption(ChannelOption.AUTO_CLOSE, false);
            carry(connection);
            listener.onConnected(certifiedHostId());
        }

        @Override
        void onHandshakeFrame(FrameType type, ByteView buffer, int offset, int length) {
            // Only an abandoned dial gets here.
        }

        @Override
        void onDataFrame(ByteView buffer, int offset, int length) throws BadFrameException {
            if (!answered && FrameCodec.type(buffer, offset) == FrameType.HANDSHAKE_REFUSED) {
                refusal = HandshakeCodec.decodeRefusal(buffer, offset, length);
            }
            answered = true;
            connection.onFrame(buffer, offset, length);
        }

        @Override
        boolean warrantsWarning(CloseReason reason) {
            return false; // the listener reports it
        }

        @Override
        void onClosed(CloseReason reason, String problem) {
            String text = explain(reason, problem);
            if (isRefusal(reason)) {
                cause = Cause.REFUSED;
            } else if (isAccepted()) {
                cause = Cause.NETWORK; // whatever an earlier IP address has answered
            }
            if (isAccepted() || connection.isClosing()) {
                end(cause, text);
            } else {
                round.recordFailure(text);
                dialNext(round);
            }
        }

        private boolean isRefusal(CloseReason reason) {
            if (refusal != null) {
                return refusal.reason() != Reason.LIMITS;
            }
            return !answered && (reason == CloseReason.HANDSHAKE_REFUSED || TlsFailures.isRefusal(tlsFailure()));
        }

        private String explain(CloseReason reason, String problem) {
            if (refusal != null) {
                return "refused by " + address + ": " + refusal.text();
            }
            if (answered || connection.isClosing()) {
                return problem;
            }
            if (reason == CloseReason.HANDSHAKE_REFUSED) {
                return "the server at " + address + " is refused: " + problem
                        + "; check the address and the name of the deployment";
            }
            if (TlsFailures.isRefusal(tlsFailure()) || (reason == CloseReason.IO && !isSecured())) {
                return problem;
            }
            return problem + "; if this repeats, check that " + address + " is the Raft port of a server, and that it "
                    + (dialler.isTls() ? "uses TLS and trusts this client's CA" : "does not require TLS");
        }

        @Override
        String describe() {
            return "connection to " + address;
        }
    }
}
