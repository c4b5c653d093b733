package io.flotilla.host.gateway;

import io.flotilla.ClientAccess;
import io.flotilla.ClientAccess.Operation;
import io.flotilla.ClientAccess.Role;
import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.Routing;
import io.flotilla.codec.ClientProtocol;
import io.flotilla.codec.GroupCall;
import io.flotilla.codec.GroupCallCodec;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostCallCodec;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostRequest.RequestPiece.Content;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.LogFetch;
import io.flotilla.config.Limits;
import io.flotilla.host.calls.ClientServices;
import io.flotilla.host.calls.HostService;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.HostIds;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.placement.Placement;
import io.flotilla.request.Futures;
import io.flotilla.request.GroupCallRequest;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.Proposal;
import io.flotilla.request.Run;
import io.flotilla.request.ServedRun;
import io.flotilla.request.SessionAttempt;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.HandshakeRefusedException;
import io.flotilla.spi.HandshakeRefusedException.Reason;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The requests that a client may make. Checks each with {@link ClientAccess}, and starts it. Owned by the loop. */
final class ClientRequests {
    private static final Logger LOG = LoggerFactory.getLogger(ClientRequests.class);
    private static final long LOG_INTERVAL_NS = 10_000_000_000L;
    private static final ByteBuffer NO_PAYLOAD = ByteBuffer.allocate(0);
    private static final List<String> READING_SERVICES = List.of(
            ClientServices.CLUSTER.name(),
            ClientServices.NAME.name(),
            ClientServices.LEADER.name(),
            ClientServices.END_POSITION.name(),
            ClientServices.FETCH.name());

    /** Receives the end of a request, once and on any thread. */
    interface Reply {
        void succeed(HostResponse.ProposeOk response);

        void fail(FlotillaException cause);

        /** For a run, in place of the two methods above: the outcome of some of its commands. */
        void succeedPart(HostResponse response);

        void failPart(long requestId, FlotillaException cause);

        /** Called once for such a run, just before its last outcome. */
        void end();

        /** Whether the connection is still open. */
        boolean isAwaited();

        /** Runs {@code action} if the connection is closed, or closes before the request ends. Call it at most once. */
        void ifAbandoned(Runnable action);
    }

    private final GatewayContext host;
    private final ClientAccess access;
    private final ClusterDirectory directory;
    private final RelayPaths relayPaths = new RelayPaths();
    private long loggedNs;

    ClientRequests(GatewayContext host, ClientAccess access, long windowBytes) {
        this.host = host;
        this.access = access;
        this.directory = new ClusterDirectory(host, windowBytes);
        this.loggedNs = host.requests().nowNs() - LOG_INTERVAL_NS;
    }

    byte[] handshake(AnnouncedCluster state) {
        return ClientProtocol.handshake(
                host.config().deployment(),
                host.config().hostId(),
                state.unassigned() ? Handshake.UNASSIGNED : 0,
                state.id());
    }

    /** Checks a client's handshake, and returns its name. */
    String accept(Handshake hello, @Nullable String certifiedName) throws HandshakeRefusedException {
        String server = "host " + host.config().hostId();
        if (!hello.sharesLevel()) {
            throw new HandshakeRefusedException(
                    Reason.VERSION,
                    server + " has protocol levels " + Handshake.MIN_LEVEL + ".." + Handshake.LEVEL
                            + ", and the client needs " + hello.minVersion() + ".." + hello.maxVersion()
                            + (hello.isOlder()
                                    ? "; upgrade the client or the tool to release 0.13 or later"
                                    : "; upgrade the servers first"));
        }
        if (!hello.deployment().equals(host.config().deployment())) {
            throw new HandshakeRefusedException(
                    Reason.DEPLOYMENT,
                    server + " belongs to deployment " + host.config().deployment() + ", not " + hello.deployment()
                            + "; correct the client's deployment or its seeds");
        }
        String client = certifiedName != null ? certifiedName : hello.hostId();
        if (HostIds.problem(client) != null) {
            throw new HandshakeRefusedException(Reason.ACCESS, "the name of the client has invalid characters");
        }
        try {
            check(new ClientAccess.Request(client, Operation.CONNECT, Role.READER, 0, "", NO_PAYLOAD));
        } catch (FlotillaException e) {
            throw new HandshakeRefusedException(Reason.ACCESS, String.valueOf(e.getMessage()));
        }
        return client;
    }

    /**
     * What an allowed request counts against the memory of its connection.
     *
     * @throws BadFrameException for a request that only peers may send
     */
    static long weight(HostRequest request) throws BadFrameException {
        return request instanceof HostRequest.ProposeRun run
                ? ClientProtocol.weight(run.commands())
                : payloadBytes(request) + (long) ClientProtocol.REQUEST_OVERHEAD_BYTES;
    }

    private static int payloadBytes(HostRequest request) throws BadFrameException {
        if (request instanceof HostRequest.Propose propose) {
            return propose.payload().length;
        } else if (request instanceof HostRequest.CallGroup call && call.call() instanceof GroupCall.Query query) {
            return query.query().length;
        } else if (request instanceof HostRequest.CallHost call) {
            return call.request().length;
        }
        throw new BadFrameException(
                "a client may not send a " + request.getClass().getSimpleName());
    }

    /** Whether a request that has succeeded may have changed something, so that it must not be reported as refused. */
    static boolean mayHaveEffect(HostRequest request) {
        return request instanceof HostRequest.CallHost call
                ? !READING_SERVICES.contains(call.service())
                : request instanceof HostRequest.Propose || request instanceof HostRequest.ProposeRun;
    }

    /** The error for a command or query that is too large; null if it is not. */
    @Nullable
    FlotillaException sizeRefusal(Content content, int bytes) {
        MessageLimits limits = host.requests().limits();
        boolean inSession = content == Content.SESSION_COMMAND;
        int size = bytes - (inSession ? SessionEntry.HEADER_LENGTH : 0);
        int limit = inSession ? limits.maxSessionBytes() : limits.maxBytes();
        return size > limit ? MessageLimits.tooBig(size, limit) : null;
    }

    /** The error for a request that finds no memory. */
    FlotillaException memoryRefusal(HostRequest request) {
        return isMisdirected(request) ? new FlotillaException.NoLeader(request.groupId()) : ClientResponses.busy();
    }

    /** Starts a request that {@link #weight} has accepted. */
    void serve(String client, HostRequest request, Reply reply) {
        try {
            if (request instanceof HostRequest.Propose propose) {
                propose(client, propose, reply);
            } else if (request instanceof HostRequest.ProposeRun run) {
                propose(client, run, reply);
            } else if (request instanceof HostRequest.CallGroup call) {
                read(client, call, reply);
            } else {
                long requestId = request.requestId();
                replyWhenDone(
                        call(client, (HostRequest.CallHost) request, reply),
                        reply,
                        answer -> HostCallCodec.encodeResult(requestId, answer));
            }
        } catch (FlotillaException e) {
            reply.fail(e);
        }
    }

    private void propose(String client, HostRequest.Propose request, Reply reply) {
        byte[] payload = request.payload();
        long groupId = request.groupId();
        boolean inSession = request.kind() == EntryKind.SESSION;
        requireSize(inSession ? Content.SESSION_COMMAND : Content.COMMAND, payload.length);
        byte operation = inSession ? SessionEntry.operation(payload, 0, payload.length) : SessionEntry.COMMAND;
        int start = inSession ? SessionEntry.HEADER_LENGTH : 0;
        if (operation == SessionEntry.COMMAND) {
            ByteBuffer command =
                    ByteBuffer.wrap(payload, start, payload.length - start).slice();
            checkForGroup(client, Operation.PROPOSE, groupId, command);
        } else if ((operation == SessionEntry.OPEN || operation == SessionEntry.CLOSE) && payload.length == start) {
            checkForGroup(client, Operation.SESSION, groupId, NO_PAYLOAD);
        } else {
            throw new FlotillaException.InvalidRequest("malformed session entry of " + payload.length + " bytes");
        }
        requireRightServer(request);
        Proposal proposal = inSession && operation == SessionEntry.COMMAND && !ClientProtocol.isLeaderOnly(request)
                ? relayPaths.newAttempt(groupId, payload, 1, timeoutNs(request))
                : new Proposal(groupId, request.kind(), payload, timeoutNs(request), routing(request), 0);
        proposal.markForRemoteCaller();
        host.requests().metrics().countWhenDone(HostMetrics.Operation.PROPOSAL, proposal);
        long requestId = request.requestId();
        replyWhenDone(
                proposal,
                reply,
                result -> ProposalReplies.response(host.requests().limits(), requestId, result));
        host.requests().offer(proposal);
    }

    /** Checks each command. If a check or a limit refuses the run, its commands are served one by one. */
    private void propose(String client, HostRequest.ProposeRun request, Reply reply) {
        long groupId = request.groupId();
        Map<Integer, FlotillaException> refusals = new TreeMap<>();
        List<ByteBuffer> commands = request.commands().views();
        for (int i = 0; i < commands.size(); i++) {
            try {
                checkForGroup(client, Operation.PROPOSE, groupId, commands.get(i));
            } catch (FlotillaException e) {
                refusals.put(i, e);
            }
        }
        if (refusals.isEmpty()) {
            requireRightServer(request);
        }
        byte[] first = request.commands().entries(0, 1).getFirst();
        SessionAttempt attempt = ClientProtocol.isLeaderOnly(request)
                ? new SessionAttempt(groupId, first, timeoutNs(request), Routing.LOCAL_ONLY)
                : relayPaths.newAttempt(groupId, first, commands.size(), timeoutNs(request));
        Run run = ServedRun.attach(attempt, request, new ProposalReplies(host.requests(), reply));
        if (refusals.isEmpty() && host.requests().tryOffer(attempt) == null) {
            return;
        }
        List<SessionAttempt> parts = run.takeParts();
        for (int i = 0; i < parts.size(); i++) {
            FlotillaException refusal = refusals.get(i);
            if (refusal != null) {
                parts.get(i).refuseAlone(refusal);
            } else if (isMisdirected(request)) {
                parts.get(i).reject(new FlotillaException.NoLeader(groupId));
            } else {
                host.requests().offer(parts.get(i));
            }
        }
    }

    private void read(String client, HostRequest.CallGroup request, Reply reply) {
        GroupCall.Query query = (GroupCall.Query) request.call();
        requireSize(Content.QUERY, query.query().length);
        checkForGroup(client, Operation.READ, request.groupId(), ByteBuffer.wrap(query.query()));
        requireRightServer(request);
        var read = new GroupCallRequest<>(request.groupId(), query, timeoutNs(request), routing(request));
        read.markForRemoteCaller();
        long requestId = request.requestId();
        replyWhenDone(read, reply, answer -> GroupCallCodec.encodeResult(requestId, answer));
        host.requests().offer(read);
    }

    private CompletableFuture<byte[]> call(String client, HostRequest.CallHost call, Reply reply) {
        String service = call.service();
        if (service.equals(ClientServices.CLUSTER.name())) {
            return serve(ClientServices.CLUSTER, call, none -> CompletableFuture.completedFuture(directory.cluster()));
        } else if (service.equals(ClientServices.NAME.name())) {
            return serve(ClientServices.NAME, call, none -> CompletableFuture.completedFuture(client));
        } else if (service.equals(ClientServices.LEADER.name())) {
            return serve(ClientServices.LEADER, call, groupId -> {
                checkForGroup(client, Operation.LOOKUP, groupId, NO_PAYLOAD);
                return new LeaderWait<>(
                                host.requests(),
                                groupId,
                                reply,
                                timeout -> directory.leader(groupId, timeout.toNanos()))
                        .start(timeoutNs(call));
            });
        } else if (service.equals(ClientServices.END_POSITION.name())) {
            return serve(ClientServices.END_POSITION, call, groupId -> {
                checkForGroup(client, Operation.SUBSCRIBE, groupId, NO_PAYLOAD);
                return new LeaderWait<>(
                                host.requests(),
                                groupId,
                                reply,
                                timeout -> host.subscriptions().endPosition(groupId, timeout))
                        .start(timeoutNs(call));
            });
        } else if (service.equals(ClientServices.FETCH.name())) {
            return serve(ClientServices.FETCH, call, (LogFetch fetch) -> {
                checkForGroup(client, Operation.SUBSCRIBE, fetch.groupId(), NO_PAYLOAD);
                // A fetch that another server has refused has less time left than it asks to wait.
                LogFetch inTime = fetch.withWaitOfAtMost(call.timeoutMs() - call.timeoutMs() / 8);
                return host.subscriptions().fetchForClient(inTime, reply::ifAbandoned);
            });
        }
        Role role = host.hostCalls().clientRole(service);
        if (role == null) {
            throw new FlotillaException.Unsupported("host " + host.config().hostId() + " has no service "
                    + service.replaceAll("[^ -~]", "?") + " for clients; register it with a role");
        }
        check(new ClientAccess.Request(client, Operation.CALL, role, 0, service, ByteBuffer.wrap(call.request())));
        return host.hostCalls().callForClient(service, call.request(), timeout(call));
    }

    private static <Q, R> CompletableFuture<byte[]> serve(
            HostService<Q, R> service, HostRequest.CallHost call, Function<Q, CompletableFuture<R>> handler) {
        Q request = service.requests().decode(service.name(), call.request());
        return handler.apply(request)
                .thenApply(service.responses().apply(request).encoder());
    }

    private static <T extends @Nullable Object> void replyWhenDone(
            CompletableFuture<T> result, Reply reply, Function<T, HostResponse.ProposeOk> toResponse) {
        var unused = result.whenComplete((value, cause) -> {
            if (cause != null) {
                reply.fail(Futures.toFlotillaException(cause));
                return;
            }
            HostResponse.ProposeOk response;
            try {
                response = toResponse.apply(value);
            } catch (FlotillaException e) {
                reply.fail(e);
                return;
            }
            reply.succeed(response);
        });
    }

    /** Precedes the limits of this host, because a client stays with a leader that is only busy. */
    private void requireRightServer(HostRequest request) {
        if (isMisdirected(request)) {
            throw new FlotillaException.NoLeader(request.groupId());
        }
    }

    private boolean isMisdirected(HostRequest request) {
        return ClientProtocol.isLeaderOnly(request) && !directory.leads(request.groupId());
    }

    private void requireSize(Content content, int bytes) {
        FlotillaException refusal = sizeRefusal(content, bytes);
        if (refusal != null) {
            throw refusal;
        }
    }

    private void checkForGroup(String client, Operation operation, long groupId, ByteBuffer payload) {
        boolean writes = operation == Operation.PROPOSE || operation == Operation.SESSION;
        // Also without placement, because this server may forward the request to one that has it.
        boolean metadata = groupId == Placement.METADATA_GROUP;
        if (metadata && writes) {
            throw new FlotillaException.PermissionDenied(
                    "group " + groupId + " is the metadata group, which takes no commands from clients");
        }
        Role role = writes ? Role.WRITER : Role.READER;
        check(new ClientAccess.Request(client, operation, metadata ? Role.ADMIN : role, groupId, "", payload));
    }

    private void check(ClientAccess.Request request) {
        try {
            access.check(request);
        } catch (FlotillaException.PermissionDenied | FlotillaException.InvalidRequest e) {
            throw e;
        } catch (Throwable e) { // user code may throw anything
            long nowNs = host.requests().nowNs();
            if (nowNs - loggedNs >= LOG_INTERVAL_NS) {
                loggedNs = nowNs;
                LOG.error("the ClientAccess threw for {} of client {}", request.operation(), request.client(), e);
            }
            throw new FlotillaException.PermissionDenied("the access check of host "
                    + host.config().hostId() + " threw " + e.getClass().getName() + "; its log has the details");
        }
    }

    /** A server does not wait for a leader, because the client can ask another server meanwhile. */
    private static Routing routing(HostRequest request) {
        return ClientProtocol.isLeaderOnly(request) ? Routing.LOCAL_ONLY : Routing.FORWARD_OR_FAIL;
    }

    private static Duration timeout(HostRequest request) {
        return Duration.ofNanos(timeoutNs(request));
    }

    private static long timeoutNs(HostRequest request) {
        return Math.min(request.timeoutMs() * 1_000_000L, Limits.MAX_TIMEOUT.toNanos());
    }
}
