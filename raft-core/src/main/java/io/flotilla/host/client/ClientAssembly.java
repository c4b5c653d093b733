package io.flotilla.host.client;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.client.Session;
import io.flotilla.codec.GroupCall;
import io.flotilla.config.ClientConfig;
import io.flotilla.engine.runtime.SplitMixRandom;
import io.flotilla.engine.runtime.SystemClock;
import io.flotilla.engine.runtime.TaskLoop;
import io.flotilla.engine.runtime.ThreadRunner;
import io.flotilla.host.calls.ClientServices;
import io.flotilla.host.calls.HostCallRouter;
import io.flotilla.host.calls.HostSessions;
import io.flotilla.host.calls.RetriedCall;
import io.flotilla.host.calls.RetriedRequest;
import io.flotilla.host.calls.SessionOpener;
import io.flotilla.host.names.CallerNames;
import io.flotilla.host.names.NameCalls;
import io.flotilla.host.subscription.OpenSubscriptions;
import io.flotilla.host.subscription.SubscriberThreads;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.request.Futures;
import io.flotilla.request.HostCallRequest;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.Proposal;
import io.flotilla.request.Request;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.ClientTransport;
import io.flotilla.spi.Clock;
import io.flotilla.spi.EngineAgent;
import io.flotilla.spi.RandomSource;
import io.flotilla.spi.TransportException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds the parts of a client, starts its calls, and shuts it down. Thread safe. */
public final class ClientAssembly {
    private static final Logger LOG = LoggerFactory.getLogger(ClientAssembly.class);
    private static final long FIRST_CONTACT_MS = 5_000;
    private static final long CLOSE_SESSIONS_MS = 2_000;
    private static final long STOP_MS = 1_000;

    public final HostSessions sessions;
    public final CallerNames names;

    private final ClientTransport transport;
    private final AgentRunner threads;
    private final TaskLoop loop;
    private final ClientIntake requests;
    private final SubscriberThreads subscribers;
    private final OpenSubscriptions subscriptions;
    /** Guarded by its own monitor. */
    private final RandomSource tokens;

    private final AtomicBoolean closing = new AtomicBoolean();

    private final int maxMessageBytes;
    private final long maxBytesInMemory;

    private ClientAssembly(ClientConfig config, Clock clock, ClientTransport transport) {
        this.maxMessageBytes = config.maxMessageBytes();
        this.maxBytesInMemory = config.maxBytesInMemory();
        this.transport = transport;
        RandomSource random = Objects.requireNonNullElseGet(config.random(), SplitMixRandom::seededBySystem);
        AgentRunner custom = config.agentRunner();
        this.threads = custom != null ? custom : new ThreadRunner(clock, "flotilla-client");
        AgentRunner runner = custom != null ? custom : Objects.requireNonNullElse(transport.eventLoopRunner(), threads);
        Function<EngineAgent, AgentRunner.Running> onLoop = agent -> runner.start(agent, this::onFailure);
        this.loop = new TaskLoop("client", clock, onLoop);
        this.tokens = new SplitMixRandom(random.nextLong());
        ClientContext context =
                new ClientContext(config, transport, loop, clock, new SplitMixRandom(random.nextLong()));
        this.requests = new ClientIntake(context, this::onDestroyed);
        this.sessions = new HostSessions(requests, this::proposeOpening);
        this.subscribers = new SubscriberThreads(clock, agent -> threads.start(agent, this::onFailure), onLoop);
        this.subscriptions = new OpenSubscriptions(loop, subscribers);
        this.names = new CallerNames(
                new NameCalls(
                        requests, (service, request, timeout) -> call("", service, request, timeout), this::nextToken),
                new TaskLoop("named-files", clock, agent -> threads.start(agent, this::onFailure)),
                sessions::proposeInOrder,
                (groupId, query, timeout) -> query(groupId, query, false, timeout),
                sessions::onDestroyed);
    }

    private long nextToken() {
        synchronized (tokens) {
            return tokens.nextLong();
        }
    }

    /** Creates the transport, and begins to dial the seeds. */
    public static ClientAssembly open(ClientConfig config) {
        Clock clock = Objects.requireNonNullElseGet(config.clock(), SystemClock::new);
        ClientTransport transport;
        try {
            transport = config.transport().createClient(config.deployment(), clock);
        } catch (TransportException e) {
            throw new FlotillaException.InvalidRequest(String.valueOf(e.getMessage()), e);
        }
        for (String seed : config.seeds()) {
            String refusal = transport.refusal(seed);
            if (refusal != null) {
                transport.close();
                throw new FlotillaException.InvalidRequest(refusal);
            }
        }
        ClientAssembly client = new ClientAssembly(config, clock, transport);
        client.loop.execute(client.requests.router::start);
        return client;
    }

    /** Waits for the first answers of the seeds. Closes the client and throws if they are only refusals. */
    public void awaitFirstContact() {
        ClientRouter router = requests.router;
        loop.execute(() -> loop.schedule(FIRST_CONTACT_MS, router::endFirstContact));
        try {
            if (threads.await(router.firstContact, FIRST_CONTACT_MS + STOP_MS)) {
                router.firstContact.join();
            }
        } catch (CompletionException e) {
            close();
            throw Futures.toFlotillaException(e);
        }
    }

    public CompletableFuture<ProposalResult> propose(long groupId, byte[] payload, Duration timeout) {
        try {
            requireSize(payload);
            byte[] copy = requests.copyOf(groupId, payload);
            Proposal proposal =
                    new Proposal(groupId, EntryKind.COMMAND, copy, Request.timeoutNs(timeout), Routing.FORWARD, 0);
            requests.offer(proposal);
            return proposal;
        } catch (FlotillaException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    public CompletableFuture<byte @Nullable []> query(long groupId, byte[] query, boolean lease, Duration timeout) {
        try {
            requireSize(query);
            GroupCall.Query call = new GroupCall.Query(requests.copyOf(groupId, query), lease);
            return new RetriedCall<>(requests, groupId, call, RetriedRequest.Effect.READ_ONLY)
                    .start(Request.timeoutNs(timeout));
        } catch (FlotillaException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** The server records that the group uses sessions. */
    public CompletableFuture<Session> openSession(long groupId, Duration timeout) {
        return sessions.openSession(groupId, timeout);
    }

    private CompletableFuture<Session> proposeOpening(long groupId, boolean isManaged, Duration timeout) {
        long token = SessionEntry.newToken(nextToken(), isManaged);
        return SessionOpener.open(requests, groupId, token, Request.timeoutNs(timeout));
    }

    public Flow.Publisher<LogEntry> subscribe(long groupId, LogPosition from) {
        Objects.requireNonNull(from, "from");
        return subscriptions.publisher(
                groupId,
                (onCommands, onError) -> new RemoteCommands(requests, loop, groupId, from, onCommands, onError));
    }

    public CompletableFuture<LogPosition> endPosition(long groupId, Duration timeout) {
        var service = ClientServices.END_POSITION;
        byte[] question = service.requests().encoder().apply(groupId);
        HostCallRequest request = new HostCallRequest("", service.name(), question, Request.timeoutNs(timeout));
        requests.offer(new RemoteCall(request, RemoteCall.Kind.GROUP, groupId));
        return Futures.map(request, answer -> service.responses().apply(groupId).decode(service.name(), answer));
    }

    public CompletableFuture<String> name(Duration timeout) {
        var service = ClientServices.NAME;
        byte[] question = {};
        return Futures.map(
                call("", service.name(), question, timeout),
                answer -> service.responses().apply(question).decode(service.name(), answer));
    }

    /** @param hostId empty for any server */
    public CompletableFuture<byte[]> call(String hostId, String service, byte[] request, Duration timeout) {
        FlotillaException malformed = HostCallRouter.malformed(service, request);
        if (malformed != null) {
            return CompletableFuture.failedFuture(malformed);
        }
        HostCallRequest call = new HostCallRequest(hostId, service, request.clone(), Request.timeoutNs(timeout));
        requests.offer(call);
        return call;
    }

    public SortedMap<String, String> servers() {
        return requests.router.pool.servers();
    }

    public @Nullable ClusterId clusterId() {
        return requests.router.pool.clusterId();
    }

    public int maxMessageBytes() {
        return maxMessageBytes;
    }

    public long maxBytesInMemory() {
        return maxBytesInMemory;
    }

    public List<String> warnings() {
        return transport.warnings();
    }

    /** Closes the shared sessions, fails everything that is in flight, and ends the threads. */
    public void close() {
        if (closing.getAndSet(true)) {
            return;
        }
        boolean interrupted = Thread.interrupted();
        Function<Outcome, FlotillaException> cause =
                outcome -> new FlotillaException.Stopped(outcome, "the client is closed");
        try {
            if (requests.router.pool.isConnected()) {
                threads.await(sessions.close(Duration.ofMillis(CLOSE_SESSIONS_MS)), CLOSE_SESSIONS_MS);
            }
            subscriptions.close(cause.apply(Outcome.NOT_APPLIED));
            requests.close(cause);
            threads.await(subscribers.close(), STOP_MS);
            loop.stopWith(() -> requests.router.close(cause), STOP_MS);
            names.close(STOP_MS);
        } finally {
            transport.close();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void requireSize(byte[] payload) {
        if (payload.length > requests.limits().maxBytes()) {
            throw MessageLimits.tooBig(payload.length, requests.limits().maxBytes());
        }
    }

    private void onDestroyed(long groupId) {
        sessions.onDestroyed(groupId);
    }

    /** An agent has thrown, for example for lack of memory. No caller may be left waiting. */
    private void onFailure(EngineAgent agent, Throwable failure) {
        LOG.error("the {} agent of a client died; close the client and open another", agent.roleName(), failure);
        Function<Outcome, FlotillaException> cause = outcome -> new FlotillaException.Unavailable(
                outcome, "the client has failed (" + failure + "); close it and open another", failure);
        subscriptions.close(cause.apply(Outcome.NOT_APPLIED));
        requests.close(cause);
        loop.stopWith(() -> requests.router.close(cause), 0);
    }
}
