package io.flotilla;

import io.flotilla.client.ManagedSessions;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.ClientConfig;
import io.flotilla.host.client.ClientAssembly;
import io.flotilla.model.internal.HostIds;
import io.flotilla.request.EngineThreads;
import io.flotilla.spi.TransportFactory;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * Calls the groups of a cluster from another process. It needs no id, directory or listening port, and leaves nothing
 * on the servers. They must set {@link io.flotilla.config.NodeHostConfig.Builder#clients}.
 *
 * <pre>{@code
 * try (var client = ClusterClient.connect("orders", List.of("a:7001", "b:7001"), transport)) {
 *     client.propose(group, command, timeout).join();
 *     GroupClient.of(client, group, codec).read(query, timeout).join();
 * }
 * }</pre>
 *
 * <p>It learns the other servers from its seeds, and sends each call to the leader of its group. If it cannot dial the
 * leader, as behind a load balancer, a server that it can reach forwards the call. Calls wait for a connection and a
 * leader until their deadline. If a connection breaks, reads and session commands are sent again, and a raw proposal
 * fails with {@link FlotillaException.LeadershipLost} and {@link Outcome#UNKNOWN}. A server's {@link ClientAccess} can
 * fail any call with {@link FlotillaException.PermissionDenied} or {@link FlotillaException.InvalidRequest}.
 *
 * <p>Thread safe; share one client in a process. Callbacks that are chained without an executor run on the configured
 * completion executor, or by default on the client's event loop, where they must not block. Waiting for a future
 * there throws {@link FlotillaException.WouldDeadlock}.
 *
 * <p>A client has one event loop. While it connects, it also has a thread for TLS, and one for each name that it looks
 * up. It closes the connection to a server that stays silent for ten election timeouts, and at least 10 s. When a
 * connection closes, the server ends its subscriptions; requests that have started count against the client's name
 * until they end.
 */
public final class ClusterClient implements GroupCaller, AutoCloseable {
    private final ClientAssembly client;

    private ClusterClient(ClientAssembly client) {
        this.client = client;
    }

    /** As {@link #connect(ClientConfig)}, with the default settings; see {@link ClientConfig#builder}. */
    public static ClusterClient connect(String deployment, List<String> seeds, TransportFactory transport) {
        return connect(ClientConfig.builder(deployment, seeds, transport).build());
    }

    /**
     * Opens a client, and blocks until a seed has accepted it or all have failed, for 5 s at most. It also returns if
     * no seed is reachable yet, and keeps dialling. It throws only if a seed has refused it and none has accepted it.
     *
     * @throws FlotillaException.InvalidRequest for a wrong deployment or certificate, or as {@link #open} does
     * @throws FlotillaException.PermissionDenied if the servers accept no clients, or this one has no role
     * @throws FlotillaException.Unsupported if the servers have no protocol level in common with this client
     */
    public static ClusterClient connect(ClientConfig config) {
        EngineThreads.requireNonEngineThread("ClusterClient.connect");
        ClientAssembly client = ClientAssembly.open(config);
        client.awaitFirstContact();
        return new ClusterClient(client);
    }

    /**
     * Opens a client without waiting for a server. While all servers refuse it, its calls fail at once with the errors
     * of {@link #connect(ClientConfig)}.
     *
     * @throws FlotillaException.InvalidRequest if a certificate is unusable, or the transport refuses a seed
     */
    public static ClusterClient open(ClientConfig config) {
        return new ClusterClient(ClientAssembly.open(config));
    }

    @Override
    public CompletableFuture<ProposalResult> propose(long groupId, byte[] payload, Duration timeout) {
        return client.sessions.proposeInOrder(groupId, payload, timeout);
    }

    @Override
    public CompletableFuture<ProposalResult> propose(long groupId, byte[] payload, Duration timeout, Routing routing) {
        if (Objects.requireNonNull(routing, "routing") != Routing.FORWARD) {
            return CompletableFuture.failedFuture(new FlotillaException.InvalidRequest(
                    "a client has no replica, so it cannot use Routing." + routing + "; pass Routing.FORWARD"));
        }
        return client.propose(groupId, payload, timeout);
    }

    @Override
    public CompletableFuture<ProposalResult> propose(SessionCommand command, Duration timeout) {
        return client.sessions.repeat(command, timeout);
    }

    @Override
    public ManagedSessions sessions() {
        return client.sessions;
    }

    @Override
    public CompletableFuture<Session> openSession(long groupId, Duration timeout) {
        return client.openSession(groupId, timeout);
    }

    @Override
    public CompletableFuture<byte @Nullable []> query(long groupId, byte[] query, Duration timeout) {
        return client.query(groupId, query, false, timeout);
    }

    @Override
    public CompletableFuture<byte @Nullable []> queryWithLease(long groupId, byte[] query, Duration timeout) {
        return client.query(groupId, query, true, timeout);
    }

    /** {@inheritDoc} It waits while the group has no leader, and ends with {@code Stopped} when this client closes. */
    @Override
    public Flow.Publisher<LogEntry> subscribe(long groupId, LogPosition from) {
        return client.subscribe(groupId, from);
    }

    @Override
    public CompletableFuture<LogPosition> endPosition(long groupId, Duration timeout) {
        return client.endPosition(groupId, timeout);
    }

    /**
     * Sends a request once to any server, for a service from {@link HostCalls#register(String, ClientAccess.Role,
     * HostCalls.Service)}.
     *
     * @param request at most 1,000,000 bytes
     * @return fails with {@link FlotillaException.Unsupported} if that server has not opened the service to clients,
     *     and with {@link FlotillaException.Unavailable} if the connection breaks
     */
    public CompletableFuture<byte[]> call(String service, byte[] request, Duration timeout) {
        return client.call("", service, request, timeout);
    }

    /**
     * As {@link #call(String, byte[], Duration)}, to one server. It is not forwarded, so it also fails with {@link
     * FlotillaException.Unavailable} if this client cannot dial that server.
     */
    public CompletableFuture<byte[]> call(String hostId, String service, byte[] request, Duration timeout) {
        String problem = HostIds.problem(hostId);
        return problem != null
                ? CompletableFuture.failedFuture(new FlotillaException.InvalidRequest(problem))
                : client.call(hostId, service, request, timeout);
    }

    /**
     * Returns the address of each host that the connected servers know, by host id. It is empty until the first has
     * answered, and is refreshed every few seconds.
     */
    public SortedMap<String, String> servers() {
        return client.servers();
    }

    /**
     * Returns the id of the cluster that this client calls; empty until a server with an id has answered. The client
     * keeps the first id that it learns, follows it through recoveries, and treats all other servers as unreachable.
     */
    public Optional<ClusterId> clusterId() {
        return Optional.ofNullable(client.clusterId());
    }

    /**
     * Asks any server for this client's name, as its {@link ClientAccess} sees it. With TLS, that is the name in the
     * certificate of the connection.
     *
     * @return fails as {@link #call(String, byte[], Duration)} does
     */
    public CompletableFuture<String> name(Duration timeout) {
        return client.name(timeout);
    }

    @Override
    public int maxMessageBytes() {
        return client.maxMessageBytes();
    }

    @Override
    public long maxBytesInMemory() {
        return client.maxBytesInMemory();
    }

    /** Returns warnings about future problems, such as an expiring certificate; empty if there are none. */
    public List<String> warnings() {
        return client.warnings();
    }

    /**
     * Closes the sessions of {@code propose}, for 2 s at most, and then the connections and threads. A sleeping group
     * is not woken, and lets its session expire. Blocks. Calls in flight, subscriptions and later calls fail with
     * {@link FlotillaException.Stopped}. Prepared commands stay valid. Idempotent.
     */
    @Override
    public void close() {
        EngineThreads.requireNonEngineThread("ClusterClient.close");
        client.close();
    }

    NamedGroups names() {
        return client.names;
    }
}
