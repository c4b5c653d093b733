package io.flotilla.testkit;

import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportFactory;
import io.flotilla.spi.TransportListener;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A transport without a network. It sends nothing, and keeps its listener, which tests can call. Thread safe.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public class CapturedTransport implements Transport {
    private volatile @Nullable TransportListener listener;

    /** Makes one for each host. */
    public static TransportFactory factory() {
        return (deployment, hostId, address, time) -> new CapturedTransport();
    }

    public TransportListener listener() {
        TransportListener present = listener;
        if (present == null) {
            throw new IllegalStateException("not started");
        }
        return present;
    }

    @Override
    public void start(TransportListener ears) {
        listener = ears;
    }

    @Override
    public void setAddresses(Map<String, String> hostIdToAddress) {}

    @Override
    public boolean send(String hostId, FrameParts frame) {
        return false;
    }

    @Override
    public void flush() {}

    @Override
    public @Nullable AgentRunner eventLoopRunner() {
        return null;
    }

    @Override
    public String localAddress() {
        return "h1:1";
    }

    @Override
    public Map<String, ConnectionInfo> connections() {
        return Map.of();
    }

    @Override
    public void close() {}
}
