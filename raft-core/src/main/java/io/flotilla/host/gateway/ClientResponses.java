package io.flotilla.host.gateway;

import io.flotilla.FlotillaException;
import io.flotilla.codec.ClientProtocol;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.Piece;
import io.flotilla.codec.RequestCodec;
import io.flotilla.config.Limits;
import io.flotilla.engine.routing.ForwardedFailure;
import io.flotilla.request.ResultBudget;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;

/**
 * The responses that wait for one client's connection. A large result travels in pieces, and small responses pass it.
 * Thread safe.
 */
final class ClientResponses {
    /** A result of up to this size is never refused for lack of memory. */
    private static final int SMALL_RESULT_BYTES = 4 << 10;

    private static final int OVERHEAD_BYTES = 96;

    /** All clients count as one peer of the {@link ResultBudget}, which admits one result for each. */
    private static final String CLIENTS = "";

    /** @param isInBudget whether it counts against the budget for results, and not against the connection */
    private record Large(HostResponse.ProposeOk ok, boolean isInBudget) {}

    private final GatewayMemory.Account memory;
    private final ResultBudget budget;
    private final Runnable onOverflow;
    // All of these are guarded by this.
    private final Queue<HostResponse> small = new ArrayDeque<>(2);
    private final Queue<Large> large = new ArrayDeque<>(0);
    /** The bytes of the first large result that were written. */
    private int offset;

    private long smallBytes;
    private boolean closed;

    /** @param onOverflow closes the connection, because a response that cannot be refused does not fit */
    ClientResponses(GatewayMemory.Account memory, ResultBudget budget, Runnable onOverflow) {
        this.budget = budget;
        this.memory = memory;
        this.onOverflow = onOverflow;
    }

    static FlotillaException busy() {
        return new FlotillaException.Busy(
                "the server's memory for this connection, or for all clients, is in use; back off");
    }

    /** @param response a {@link HostResponse.ProposeOk}, or the small results of a run */
    void add(HostResponse response, boolean mayHaveEffect) {
        if (!(response instanceof HostResponse.ProposeOk ok)) {
            addUnconditionally(response);
            return;
        }
        int length = resultBytes(ok);
        if (length <= SMALL_RESULT_BYTES) {
            addUnconditionally(ok);
        } else if (mayHaveEffect && length > Limits.MAX_FRAME_BYTES && budget.tryReserve(CLIENTS, weight(ok))) {
            // It cannot be computed again, and must not use up the memory of the connection's other calls.
            enqueue(new Large(ok, true));
        } else if (memory.tryAcquire(weight(ok))) {
            enqueue(ok);
        } else if (mayHaveEffect) {
            String done = ok.index() > 0 ? "the command was applied at index " + ok.index() : "the service has run";
            refuse(
                    ok.requestId(),
                    new FlotillaException.ResultUnavailable(done
                            + ", but the server has no memory for its result of " + length
                            + " bytes; keep fewer such requests in flight"));
        } else {
            refuse(ok.requestId(), busy());
        }
    }

    void refuse(long requestId, FlotillaException cause) {
        addUnconditionally(ForwardedFailure.toClientResponse(requestId, cause));
    }

    synchronized boolean hasWaiting() {
        return !small.isEmpty() || !large.isEmpty();
    }

    /** Whether more than a frame of small responses waits, so that no further requests should be served. */
    synchronized boolean isBacklogged() {
        return smallBytes > 2 * ClientProtocol.PIECE_BYTES;
    }

    /** Adds the next responses to a frame: small ones, and then one piece. */
    synchronized void writeTo(FrameWriter frame) {
        long written = 0;
        while (!small.isEmpty() && frame.length() < ClientProtocol.PIECE_BYTES) {
            HostResponse next = small.remove();
            frame.add(next);
            written += weight(next);
        }
        smallBytes -= written;
        if (!large.isEmpty()) {
            HostResponse.ProposeOk ok = large.element().ok;
            Piece piece = Piece.of(Objects.requireNonNull(ok.data()), offset, ClientProtocol.PIECE_BYTES);
            frame.add(new HostResponse.ResultPiece(ok.requestId(), ok.index(), ok.term(), ok.value(), piece));
            offset = piece.isLast() ? 0 : offset + piece.bytes().length;
            if (piece.isLast()) {
                release(large.remove());
            }
        }
        memory.release(written);
    }

    /** Drops all responses, and later ones. */
    synchronized void close() {
        closed = true;
        memory.release(smallBytes);
        large.forEach(this::release);
        smallBytes = 0;
        small.clear();
        large.clear();
    }

    private void addUnconditionally(HostResponse response) {
        boolean fits = memory.add(weight(response));
        enqueue(response);
        if (!fits) {
            onOverflow.run();
        }
    }

    private synchronized void enqueue(HostResponse response) {
        if (closed) {
            memory.release(weight(response));
        } else if (response instanceof HostResponse.ProposeOk ok && resultBytes(ok) > ClientProtocol.PIECE_BYTES) {
            large.add(new Large(ok, false));
        } else {
            small.add(response);
            smallBytes += weight(response);
        }
    }

    private synchronized void enqueue(Large result) {
        if (closed) {
            release(result);
        } else {
            large.add(result);
        }
    }

    private void release(Large result) {
        if (result.isInBudget) {
            budget.release(CLIENTS, weight(result.ok));
        } else {
            memory.release(weight(result.ok));
        }
    }

    private static int resultBytes(HostResponse.ProposeOk ok) {
        byte[] data = ok.data();
        return data == null ? 0 : data.length;
    }

    private static long weight(HostResponse response) {
        return (long) OVERHEAD_BYTES
                + (response instanceof HostResponse.Failed failed
                        ? failed.message().length()
                        : response instanceof HostResponse.RunOk run
                                ? RequestCodec.length(run)
                                : resultBytes((HostResponse.ProposeOk) response));
    }
}
