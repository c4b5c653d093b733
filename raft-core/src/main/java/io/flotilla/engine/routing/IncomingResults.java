package io.flotilla.engine.routing;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.HostResponse.ResultPiece;
import io.flotilla.codec.LogFetch;
import io.flotilla.request.HostCallRequest;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.Proposal;
import io.flotilla.request.Request;
import io.flotilla.request.ResultBudget;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** Joins the pieces of the large results of forwarded requests. Owned by the step worker. */
final class IncomingResults {
    private record Incoming(String host, PieceBuffer buffer) {}

    private final MessageLimits limits;
    private final ResultBudget budget;
    private final Map<Long, Incoming> byRequestId = new TreeMap<>();

    IncomingResults(MessageLimits limits, ResultBudget budget) {
        this.limits = limits;
        this.budget = budget;
    }

    boolean isEmpty() {
        return byRequestId.isEmpty();
    }

    /**
     * Takes a piece of the result of {@code request}. Returns the whole response or a failure; null if more pieces must
     * follow.
     */
    @Nullable
    HostResponse add(ResultPiece next, Request request, String fromHost) {
        long requestId = next.requestId();
        int total = next.piece().totalBytes();
        Incoming known = byRequestId.get(requestId);
        PieceBuffer buffer = known == null ? null : known.buffer();
        if (buffer == null && next.piece().offset() == 0) {
            FlotillaException refusal = tryAdmit(request, fromHost, next.index(), total);
            if (refusal != null) {
                return failure(next, request, refusal);
            }
            buffer = new PieceBuffer(total);
            byRequestId.put(requestId, new Incoming(fromHost, buffer));
        }
        if (buffer == null || !buffer.tryAdd(next.piece())) {
            remove(requestId);
            return failure(
                    next,
                    request,
                    new FlotillaException.Unavailable(
                            Outcome.UNKNOWN, "a piece of the result was lost or out of order", null));
        }
        if (!buffer.isComplete()) {
            return null;
        }
        remove(requestId);
        return new HostResponse.ProposeOk(requestId, next.index(), next.term(), next.value(), buffer.bytes());
    }

    /** Reserves memory for a result. Returns null on success, and otherwise the error. */
    private @Nullable FlotillaException tryAdmit(Request request, String fromHost, long index, int total) {
        FlotillaException refusal =
                request instanceof Proposal ? limits.resultRefusal(index, total) : answerRefusal(request, total);
        if (refusal != null) {
            return refusal;
        }
        return !budget.tryReserve(fromHost, total)
                ? new FlotillaException.Busy("the result of " + total
                        + " bytes was discarded, because other large results are arriving; request fewer at once")
                : null;
    }

    private @Nullable FlotillaException answerRefusal(Request request, int total) {
        // A subscriber must get every committed command, whatever its host's setting.
        boolean isFetch = request instanceof HostCallRequest call && LogFetch.isService(call.service());
        int maxBytes = isFetch ? LogFetch.LARGE_BYTES : limits.maxAnswerBytes();
        return total <= maxBytes
                ? null
                : new FlotillaException.PayloadTooBig("the result has " + total + " bytes, but this host accepts "
                        + maxBytes + "; raise its maxMessageBytes");
    }

    private static HostResponse failure(ResultPiece piece, Request request, FlotillaException cause) {
        return ForwardedFailure.toResponse(
                piece.requestId(),
                request instanceof Proposal && cause.outcome() != Outcome.APPLIED
                        ? new FlotillaException.ResultUnavailable(
                                "the command was applied at index " + piece.index() + ", but " + cause.getMessage())
                        : cause);
    }

    /** Drops the results for which no request waits any more. */
    void retain(LongPredicate isAwaited) {
        for (long requestId : List.copyOf(byRequestId.keySet())) {
            if (!isAwaited.test(requestId)) {
                remove(requestId);
            }
        }
    }

    private void remove(long requestId) {
        Incoming removed = byRequestId.remove(requestId);
        if (removed != null) {
            budget.release(removed.host(), removed.buffer().bytes().length);
        }
    }
}
