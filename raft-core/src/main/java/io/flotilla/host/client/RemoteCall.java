package io.flotilla.host.client;

import io.flotilla.ProposalResult;
import io.flotilla.codec.ClientProtocol;
import io.flotilla.codec.GroupCall;
import io.flotilla.codec.HostCallCodec;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostRequest.RequestPiece.Content;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.Piece;
import io.flotilla.codec.RunCodec;
import io.flotilla.engine.routing.PieceBuffer;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.request.GroupCallRequest;
import io.flotilla.request.HostCallRequest;
import io.flotilla.request.Proposal;
import io.flotilla.request.RoutedRequest;
import io.flotilla.request.Run;
import io.flotilla.request.SessionAttempt;
import org.jspecify.annotations.Nullable;

/** A proposal, a query or a host call, from its submission to its end. */
final class RemoteCall {
    /** Who makes a call, and how it finds its server. */
    enum Kind {
        /** Goes to the leader of its group. */
        GROUP,
        /** As {@link #GROUP}, but the server may rightly take seconds to answer. */
        LONG_POLL,
        /** Goes to the host that it names, or to any. */
        HOST,
        /** Made by the client itself on one connection. It completes on the event loop. */
        INTERNAL
    }

    final RoutedRequest<?> request;
    final Kind kind;
    final long groupId;

    /** The order of submission. It is kept when a refused call is sent again. */
    long id;

    /** The id on the wire. Each attempt has its own, so that a late response to one cannot end the next. */
    long requestId;

    long deadlineNs;
    /** The route that counts this call; null for a call to a host. */
    @Nullable
    Route route;
    /** The value of {@link Route#generation} when the call got its connection. */
    int generation;

    /** The leader for which it was last sent; empty for none. */
    String leader = "";

    /** For a late read: the leader lookups in a row that its server has not answered. */
    int unansweredLookups;

    /** Whether its server has answered one of those lookups, so that the read may only be waiting for a change. */
    boolean isAttended;

    /** Null while the call waits for a server. */
    @Nullable
    ServerConnection connection;

    /** The periods for which a session entry has been the oldest late one of its group. */
    int latePeriods;

    boolean leaderOnly;
    /** The bytes of a large payload that were sent in pieces. */
    int offset;
    /** Whether the whole request was passed to the connection, so that it may take effect. */
    boolean sent;

    @Nullable
    PieceBuffer result;

    RemoteCall(RoutedRequest<?> request, Kind kind, long groupId) {
        this.request = request;
        this.kind = kind;
        this.groupId = groupId;
    }

    byte[] payload() {
        if (request instanceof Proposal proposal) {
            return proposal.payload();
        }
        return request instanceof HostCallRequest call ? call.payload() : query().query();
    }

    /** The bytes that the call counts against the window of its connection. */
    long weight() {
        Run run = request.run();
        return run != null
                ? ClientProtocol.weight(run.commands())
                : (long) payload().length + ClientProtocol.REQUEST_OVERHEAD_BYTES;
    }

    /** More than the bytes that the call adds to a frame. */
    long frameBytes() {
        Run run = request.run();
        return run != null ? run.commands().length() + (long) ClientProtocol.REQUEST_OVERHEAD_BYTES : weight();
    }

    /** Returns the call for a part of this run, which has come as far as the run. */
    RemoteCall part(SessionAttempt attempt, int position) {
        RemoteCall part = new RemoteCall(attempt, kind, groupId);
        part.id = id + position;
        part.requestId = RunCodec.commandId(requestId, position);
        part.route = route;
        part.generation = generation;
        part.leader = leader;
        part.leaderOnly = leaderOnly;
        part.sent = sent;
        return part;
    }

    boolean needsPieces() {
        return payload().length > ClientProtocol.PIECE_BYTES && !(request instanceof HostCallRequest);
    }

    /** Whether sending the call again cannot apply anything twice. */
    boolean isReadOnly() {
        return kind != Kind.HOST && !(request instanceof Proposal);
    }

    boolean isClosingByCaller() {
        return request instanceof Proposal proposal && proposal.isClosingByCaller();
    }

    /** Returns the whole request, which then counts as sent. */
    HostRequest takeMessage(long nowNs) {
        sent = true;
        Run run = request.run();
        if (run != null) {
            return new HostRequest.ProposeRun(requestId, groupId, routing(), timeoutMs(nowNs), run.commands(), false);
        } else if (request instanceof Proposal proposal) {
            return new HostRequest.Propose(requestId, groupId, routing(), timeoutMs(nowNs), payload(), proposal.kind());
        }
        return request instanceof HostCallRequest call
                ? new HostRequest.CallHost(requestId, timeoutMs(nowNs), call.service(), payload())
                : new HostRequest.CallGroup(requestId, groupId, routing(), timeoutMs(nowNs), query());
    }

    /** Returns the next piece. With the last, the request counts as sent. */
    HostRequest takePiece(long nowNs) {
        Piece piece = Piece.of(payload(), offset, ClientProtocol.PIECE_BYTES);
        offset += piece.bytes().length;
        sent = piece.isLast();
        Content content;
        if (request instanceof Proposal proposal) {
            content = proposal.kind() == EntryKind.SESSION ? Content.SESSION_COMMAND : Content.COMMAND;
        } else {
            content = query().lease() ? Content.LEASE_QUERY : Content.QUERY;
        }
        return new HostRequest.RequestPiece(requestId, groupId, routing(), timeoutMs(nowNs), content, piece);
    }

    /** Completes the caller's future. May run on any thread. */
    @SuppressWarnings("unchecked") // a client's only group call is the query
    void answer(HostResponse.ProposeOk ok) {
        if (request instanceof Proposal proposal) {
            proposal.answer(new ProposalResult(ok.index(), ok.term(), ok.value(), ok.data()));
        } else if (request instanceof HostCallRequest call) {
            call.answer(HostCallCodec.decodeResult(ok));
        } else {
            ((GroupCallRequest<byte @Nullable []>) request).answer(ok.data());
        }
    }

    private GroupCall.Query query() {
        GroupCall<?> call = ((GroupCallRequest<?>) request).call();
        return (GroupCall.Query) call;
    }

    private long routing() {
        return ClientProtocol.routingFlag(leaderOnly);
    }

    private int timeoutMs(long nowNs) {
        return (int) Math.max(1, (deadlineNs - nowNs) / 1_000_000);
    }
}
