package io.flotilla.spi;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Dials servers for a client. It does not listen. Thread safe. */
public interface ClientTransport extends AutoCloseable {
    /** The events of a dialled connection. */
    interface DialListener extends ClientChannel.Listener {
        /**
         * The connection is established, including TLS. Frames may be sent from now on.
         *
         * @param certifiedHostId the host id in the server's certificate; null without TLS
         */
        void onConnected(@Nullable String certifiedHostId);

        /**
         * A name was resolved. The dial stays with an address that accepts it and then hangs, so the client also
         * dials the others.
         *
         * @param others all addresses but the first, in a form that {@link ClientTransport#dial} accepts
         */
        default void onOtherAddresses(List<String> others) {}
    }

    /**
     * Begins one attempt to connect. Resolves a name again, and tries each of its addresses. With TLS, any host of the
     * deployment is accepted, because the address may be that of a load balancer. Does not block, and does not call the
     * listener before it returns.
     *
     * @param address {@code host:port}. One with a {@link #refusal} ends with {@link ClientChannel.Cause#REFUSED}
     */
    ClientChannel dial(String address, DialListener listener);

    /** Returns why this transport must not connect to {@code address}, or null if it may. Does not block. */
    @Nullable
    String refusal(String address);

    /** Returns a runner for agents on the transport's event loop; null if there is none. */
    @Nullable
    AgentRunner eventLoopRunner();

    /** Returns warnings about future problems, such as an expiring certificate. Does not block. */
    List<String> warnings();

    /** Closes all connections and ends the transport's threads, in bounded time. */
    @Override
    void close();
}
