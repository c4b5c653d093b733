package io.flotilla.engine.routing;

import static io.flotilla.engine.routing.RequestTable.State.FORWARDED;

import io.flotilla.FlotillaException;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.Piece;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.flow.Timings;
import io.flotilla.engine.routing.RequestTable.Entry;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import io.flotilla.request.Request;
import io.flotilla.request.RoutedRequest;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends the router's large requests in pieces, joins their large results, and ends the transfers with silent peers.
 * Owned by the step worker.
 */
final class LargeRequests {
    private static final class LargeTransfer {
        final long startNs;
        /** Whether the whole request has left. Until then, the other host cannot run it. */
        boolean isSent;

        LargeTransfer(long startNs, boolean isSent) {
            this.startNs = startNs;
            this.isSent = isSent;
        }
    }

    private final IncomingResults results;
    private final RequestTable table;
    private final Outbound outbound;
    private final Timers timers;
    private final BiPredicate<Request, String> isLeaderSilent;
    private final BiConsumer<Request, FlotillaException> fail;
    /** The forwarded requests that depend on a large transfer, by request id. */
    private final Map<Long, LargeTransfer> largeTransfers = new TreeMap<>();

    LargeRequests(
            IncomingResults results,
            RequestTable table,
            Outbound outbound,
            Timers timers,
            BiPredicate<Request, String> isLeaderSilent,
            BiConsumer<Request, FlotillaException> fail) {
        this.results = results;
        this.table = table;
        this.outbound = outbound;
        this.timers = timers;
        this.isLeaderSilent = isLeaderSilent;
        this.fail = fail;
    }

    boolean isEmpty() {
        return results.isEmpty() && largeTransfers.isEmpty();
    }

    /** Watches a request that has left, and has extra time for a large answer. */
    void watch(long requestId) {
        largeTransfers.put(requestId, new LargeTransfer(timers.nowNs(), true));
    }

    /** Returns the whole response after its last piece, and otherwise null. */
    @Nullable
    HostResponse onPiece(HostResponse.ResultPiece piece, Entry entry) {
        HostResponse whole = results.add(piece, entry.request(), entry.host());
        if (whole == null && piece.piece().offset() == 0) {
            allowForResult(entry, piece.requestId(), piece.piece().totalBytes());
        }
        return whole;
    }

    void poll() {
        if (!results.isEmpty()) {
            results.retain(this::isForwarded);
        }
        if (!largeTransfers.isEmpty()) {
            watchLargeTransfers();
        }
    }

    /** The request counts as forwarded at once, because the other host may refuse it at any piece. */
    void sendInPieces(Entry entry, byte[] payload, long requestId, long groupUid) {
        table.add(FORWARDED, requestId, entry);
        LargeTransfer transfer = new LargeTransfer(timers.nowNs(), false);
        largeTransfers.put(requestId, transfer);
        new PieceSender(outbound.sender(entry.host()), entry.request().groupId(), payload, false) {
            @Override
            void send(Piece piece) {
                if (piece.offset() == 0 && entry.request().future().isWithdrawn()) {
                    table.take(FORWARDED, requestId);
                    fail.accept(entry.request(), RoutingErrors.withdrawn());
                    return;
                }
                transfer.isSent = piece.isLast();
                outbound.send(
                        entry.host(), Forwarding.message(entry.request(), piece, requestId, groupUid, timers.nowNs()));
            }

            @Override
            public boolean isObsolete() {
                return !isForwarded(requestId);
            }

            @Override
            public void onDropped() {}
        }.await();
    }

    private boolean isForwarded(long requestId) {
        return table.first(FORWARDED, requestId) != null;
    }

    /**
     * Ends the large transfers whose peer has fallen silent: the extra time for a transfer lasts only while the peer is
     * heard.
     */
    private void watchLargeTransfers() {
        for (long requestId : List.copyOf(largeTransfers.keySet())) {
            Entry entry = table.first(FORWARDED, requestId);
            if (entry == null) {
                largeTransfers.remove(requestId);
                continue;
            }
            FlotillaException silence = checkPeer(entry, Objects.requireNonNull(largeTransfers.get(requestId)));
            if (silence != null) {
                table.take(FORWARDED, requestId);
                fail.accept(entry.request(), silence);
            }
        }
    }

    /** Probes an idle peer. Returns the error for the request if the peer is silent; otherwise null. */
    private @Nullable FlotillaException checkPeer(Entry entry, LargeTransfer transfer) {
        Request request = entry.request();
        PeerLinks links = outbound.links();
        long nowNs = timers.nowNs();
        if (links.isSilent(entry.host(), links.timings().electionTimeoutNs() / 4, nowNs)) {
            outbound.probe(entry.host());
        }
        if (!transfer.isSent) {
            return isLeaderSilent.test(request, entry.host())
                    ? RoutingErrors.silent(entry.host(), request.groupId())
                    : null;
        }
        long timeoutNs = links.timings().attemptTimeoutNs();
        boolean silent = nowNs - transfer.startNs >= timeoutNs && links.isSilent(entry.host(), timeoutNs, nowNs);
        boolean hasAllowance = entry.allowanceNs() > 0 || Forwarding.hasAllowance(request);
        return silent && hasAllowance ? RoutingErrors.fellSilent(entry.host()) : null;
    }

    /** Gives an attempt the time to receive a large result, up to its caller's deadline. */
    private void allowForResult(Entry entry, long requestId, int bytes) {
        if (entry.request() instanceof RoutedRequest<?> routed && routed.spareNs() > 0) {
            long allowanceNs = Math.min(routed.spareNs(), Timings.transferAllowanceNs(bytes));
            table.take(FORWARDED, requestId);
            table.add(FORWARDED, requestId, new Entry(routed, entry.host(), null, allowanceNs));
            watch(requestId);
        }
    }
}
