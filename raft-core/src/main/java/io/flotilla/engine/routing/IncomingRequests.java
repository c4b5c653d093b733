package io.flotilla.engine.routing;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostRequest.RequestPiece;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.MemoryLimit;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.RoutedRequest;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Joins the pieces of the large commands and queries that other hosts forward. A request counts against its group's
 * memory limit from its first piece on, and has no effect before its last. Owned by the step worker.
 */
final class IncomingRequests {
    /** A request is dropped if its next piece takes this long, whatever its timeout. */
    private static final long MAX_PAUSE_MS = 30_000;

    /** Sends an error to the host that forwards a request. */
    interface Refusals {
        void refuse(HostRequest request, String fromHost, Throwable cause);
    }

    private record Key(String host, long requestId) {}

    private static final class Incoming {
        final RequestPiece first;
        final MemoryLimit limit;
        final PieceBuffer buffer;
        long deadlineNs;

        Incoming(RequestPiece first, MemoryLimit limit) {
            this.first = first;
            this.limit = limit;
            this.buffer = new PieceBuffer(first.piece().totalBytes());
        }
    }

    private final MessageLimits limits;
    private final Refusals refusals;
    private final Map<Key, Incoming> requests =
            new TreeMap<>(Comparator.comparing(Key::host).thenComparingLong(Key::requestId));

    IncomingRequests(MessageLimits limits, Refusals refusals) {
        this.limits = limits;
        this.refusals = refusals;
    }

    boolean isEmpty() {
        return requests.isEmpty();
    }

    /**
     * Takes a piece, and returns the whole request if that is now complete; otherwise null.
     *
     * @param leader the local replica of the group if it leads; otherwise null
     */
    @Nullable
    HostRequest add(RequestPiece next, String fromHost, @Nullable ReplicaHandle leader, long nowNs) {
        Key key = new Key(fromHost, next.requestId());
        Incoming request = requests.get(key);
        request = request != null ? request : tryStart(key, next, leader);
        if (request == null) {
            return null;
        }
        if (leader == null) {
            fail(key, new FlotillaException.NoLeader(next.groupId()));
        } else if (next.groupId() != request.first.groupId()
                || next.content() != request.first.content()
                || !request.buffer.tryAdd(next.piece())) {
            fail(key, lostPiece(Outcome.NOT_APPLIED));
        } else if (request.buffer.isComplete()) {
            remove(key);
            return next.whole(request.buffer.bytes());
        } else {
            request.limit.onProgress();
            request.deadlineNs = nowNs + TimeUnit.MILLISECONDS.toNanos(Math.min(MAX_PAUSE_MS, next.timeoutMs()));
        }
        return null;
    }

    private @Nullable Incoming tryStart(Key key, RequestPiece first, @Nullable ReplicaHandle leader) {
        if (first.piece().offset() != 0) {
            // The request was refused or dropped, or its first piece was lost. One more response is enough.
            if (first.piece().isLast()) {
                refusals.refuse(first, key.host, lostPiece(Outcome.UNKNOWN));
            }
            return null;
        }
        boolean inSession = first.content() == RequestPiece.Content.SESSION_COMMAND;
        int size = first.piece().totalBytes() - (inSession ? SessionEntry.HEADER_LENGTH : 0);
        int maxBytes = inSession ? limits.maxSessionBytes() : limits.maxBytes();
        if (size > maxBytes) {
            refusals.refuse(first, key.host, MessageLimits.tooBig(size, maxBytes));
        } else if (leader == null) {
            refusals.refuse(first, key.host, new FlotillaException.NoLeader(first.groupId()));
        } else if (!leader.limit().tryAcquire(weight(first))) {
            refusals.refuse(first, key.host, leader.busyError(weight(first)));
        } else {
            Incoming request = new Incoming(first, leader.limit());
            requests.put(key, request);
            return request;
        }
        return null;
    }

    /** Drops the requests whose sender has stopped sending. */
    void expire(long nowNs) {
        for (Key key : List.copyOf(requests.keySet())) {
            if (Objects.requireNonNull(requests.get(key)).deadlineNs - nowNs <= 0) {
                fail(
                        key,
                        new FlotillaException.DeadlineExceeded(
                                Outcome.NOT_APPLIED, "the pieces of a large request did not arrive in time"));
            }
        }
    }

    /** Drops the requests of a host whose connection has broken. */
    void onDisconnected(String host) {
        for (Key key : List.copyOf(requests.keySet())) {
            if (key.host.equals(host)) {
                fail(key, lostPiece(Outcome.NOT_APPLIED));
            }
        }
    }

    private void fail(Key key, FlotillaException cause) {
        refusals.refuse(remove(key).first, key.host, cause);
    }

    private Incoming remove(Key key) {
        Incoming request = Objects.requireNonNull(requests.remove(key));
        request.limit.release(weight(request.first));
        return request;
    }

    private static long weight(RequestPiece first) {
        return (long) first.piece().totalBytes() + RoutedRequest.OVERHEAD_BYTES;
    }

    /** Has the type of a broken connection, so that the sender treats it in the same way. */
    private static FlotillaException lostPiece(Outcome outcome) {
        return new FlotillaException.LeadershipLost(outcome, "a piece of a large request was lost or out of order");
    }
}
