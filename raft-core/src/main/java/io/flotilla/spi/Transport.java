package io.flotilla.spi;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Carries opaque frames between hosts, over one ordered connection per direction for each pair of hosts. Delivery is at
 * most once. Frames that cannot be queued are dropped immediately, and the listener is notified when a host becomes
 * unreachable. Implementations must pass {@code TransportContract} from raft-core's test-jar.
 */
public interface Transport extends AutoCloseable {
    /**
     * Starts listening and connecting. Called once, before any send.
     *
     * @throws TransportException if the address cannot be bound
     */
    void start(TransportListener listener) throws TransportException;

    /**
     * Passes the connections of clients to {@code acceptor} from now on. Until then, they are closed without an answer.
     * Called at most once, after {@link #start}.
     *
     * @return false if this transport cannot carry clients, which is the default
     */
    default boolean acceptClients(ClientAcceptor acceptor) {
        return false;
    }

    /** Replaces the peer addresses, and reconnects to hosts whose address changed. Thread safe. */
    void setAddresses(Map<String, String> hostIdToAddress);

    /**
     * As {@link #setAddresses}, with one or more candidate addresses per host, tried in order until one reaches the
     * host. A connection is kept while its address is a candidate. The default implementation uses only each host's
     * first address. Thread safe; does not block.
     *
     * @throws IllegalArgumentException if the transport is started and rejects an address, as in {@link #setAddresses}
     */
    default void setAllAddresses(Map<String, List<String>> hostIdToAddresses) {
        Map<String, String> first = new TreeMap<>();
        hostIdToAddresses.forEach((host, addresses) -> first.put(host, addresses.get(0)));
        setAddresses(first);
    }

    /**
     * Returns why this transport must not connect to {@code address}, or null if it may. Thread safe; does not block.
     */
    default @Nullable String refusal(String address) {
        return null;
    }

    /**
     * Queues one frame in the {@code FrameCodec} format. The bytes are copied before the call returns. Thread safe;
     * does not block.
     *
     * @return false if the frame was dropped because the host is unknown or not connected, or the queue is full
     */
    boolean send(String hostId, FrameParts frame);

    /**
     * Returns how many bytes the send queue for a host can hold at present, including those in it. The engine keeps
     * less than that in flight. The default is {@code Long.MAX_VALUE}. Thread safe; does not block.
     *
     * <p>The queue for a connected host must hold at least {@link io.flotilla.config.Limits#MAX_FRAME_BYTES} (1 MiB),
     * as one frame or as many. The engine sends frames of that size, and a smaller queue would drop them on every
     * attempt. A larger queue is faster on long links, because a link moves at most half of it per round trip.
     */
    default long sendQueueBytes(String hostId) {
        return Long.MAX_VALUE;
    }

    /** Sends the frames queued since the last flush. Without a flush, they may never be sent. Thread safe. */
    void flush();

    /**
     * Returns a runner for agents on the transport's event loop, which saves a thread handoff per message; null if
     * there is none.
     */
    @Nullable
    AgentRunner eventLoopRunner();

    /** Returns the bound address, with the actual port if 0 was configured. Valid after {@link #start}. */
    String localAddress();

    /** Returns connection statistics by host id, for status and metrics. */
    Map<String, ConnectionInfo> connections();

    /**
     * Returns warnings about future problems, such as an expiring certificate; empty if there are none. Thread safe;
     * does not block.
     */
    default List<String> warnings() {
        return List.of();
    }

    /**
     * Returns when this host's certificate chain or its CA expires, whichever is first; empty unless TLS uses PEM
     * files. Thread safe; does not block.
     */
    default Optional<Instant> certificateExpiry() {
        return Optional.empty();
    }

    /**
     * Returns why the transport has stopped working permanently, which disables its host; null while it works. Thread
     * safe. It must neither block nor allocate, because the cause may be a full heap.
     */
    default @Nullable String failure() {
        return null;
    }

    /** Stops listening and closes all connections, in bounded time. */
    @Override
    void close();

    /**
     * The state of the outbound connection to one host.
     *
     * @param connected true after the handshake
     * @param framesSent frames passed to the network since the start
     * @param framesDropped frames rejected by {@link #send}
     * @param lastProblem the reason why the host is not connected; empty while it is connected
     */
    record ConnectionInfo(boolean connected, long framesSent, long framesDropped, String lastProblem) {
        /** The {@code lastProblem} until the first attempt to connect has ended. */
        public static final String NOT_DIALLED = "not dialled yet";
    }
}
