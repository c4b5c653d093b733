package io.flotilla.host.gateway;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.codec.FrameWriter;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.runtime.TaskLoop;
import io.flotilla.spi.ClientChannel;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.HandshakeRefusedException;
import io.flotilla.spi.HandshakeRefusedException.Reason;
import io.flotilla.spi.Transport;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Accepts the connections of clients, and serves them on one thread of its own, which starts with the first client. The
 * application's {@link ClientAccess} runs there, so neither it nor a flood of requests delays a step worker.
 */
public final class ClientGateway {
    private static final long SWEEP_MS = 1_000;

    final TaskLoop loop;
    final GatewayMemory memory;
    /** These two are shared by all connections, on the loop. */
    final FrameWriter writer = new FrameWriter();

    final FrameParts parts = new FrameParts();

    private final GatewayContext host;
    private final @Nullable ClientRequests requests;
    /** Guarded by itself, which also guards {@link #sweeping}. */
    private final Set<GatewayConnection> connections = new LinkedHashSet<>();

    private boolean sweeping;

    public ClientGateway(GatewayContext host) {
        NodeHostConfig config = host.config();
        ClientAccess access = config.clients();
        this.host = host;
        this.loop = new TaskLoop("clients", host.network().clock(), host.threads()::startAgent);
        this.memory = new GatewayMemory(config.engine().maxBytesInMemory(), config.maxMessageBytes());
        this.requests = access == null ? null : new ClientRequests(host, access, memory.windowBytes());
    }

    /** @throws FlotillaException.InvalidRequest if clients are configured, and the transport cannot carry them */
    public void start(Transport transport) {
        if (!transport.acceptClients(this::accept) && requests != null) {
            throw new FlotillaException.InvalidRequest("the transport "
                    + transport.getClass().getName() + " cannot carry clients; use NettyTransport, or unset clients");
        }
    }

    /** Returns the gauges with those of the clients, as far as they are not zero. */
    public SortedMap<String, Long> addGauges(SortedMap<String, Long> gauges) {
        SortedMap<String, Long> all = new TreeMap<>(gauges);
        synchronized (connections) {
            all.put("client_connections", (long) connections.size());
        }
        all.put("client_bytes", memory.usedBytes());
        all.values().removeIf(value -> value == 0);
        return all;
    }

    /** Stops the thread. The transport has closed the connections. */
    public void close(long timeoutMs) {
        loop.stop(timeoutMs);
    }

    AnnouncedCluster cluster() {
        return AnnouncedCluster.of(host.config().clusterGuard());
    }

    /**
     * A step worker that hangs leaves its last state published, so the host would claim to lead groups that it has
     * lost. The gateway then falls silent, as it does if the workers share the network's thread, and clients move on.
     */
    boolean isEngineStalled() {
        return host.workers()
                .isAnyOverdueSince(nowNs() - host.requests().timings().responseTimeoutNs());
    }

    long nowNs() {
        return host.requests().nowNs();
    }

    void onClosed(GatewayConnection connection) {
        synchronized (connections) {
            connections.remove(connection);
        }
    }

    private ClientChannel.Listener accept(ClientChannel channel, @Nullable String certifiedName)
            throws HandshakeRefusedException {
        String hostId = host.config().hostId();
        if (requests == null) {
            throw new HandshakeRefusedException(
                    Reason.ACCESS,
                    "host " + hostId + " accepts no clients; set NodeHostConfig.Builder.clients on the servers");
        }
        GatewayConnection connection = new GatewayConnection(this, requests, channel, certifiedName);
        synchronized (connections) {
            if (connections.size() >= host.config().maxClients()) {
                throw new HandshakeRefusedException(
                        Reason.LIMITS,
                        "host " + hostId + " has reached its limit of " + connections.size()
                                + " clients; share clients between callers, or raise maxClients");
            }
            connections.add(connection);
            if (!sweeping) {
                sweeping = true;
                loop.execute(() -> loop.schedule(SWEEP_MS, this::sweep));
            }
        }
        return connection;
    }

    /** Counts sweeps and not time, so that a pause of this process closes no connection. */
    private void sweep() {
        List<GatewayConnection> all;
        synchronized (connections) {
            all = List.copyOf(connections);
            sweeping = !all.isEmpty();
        }
        if (!all.isEmpty()) {
            all.forEach(connection -> connection.sweep(SWEEP_MS * 1_000_000));
            loop.schedule(SWEEP_MS, this::sweep);
        }
    }
}
