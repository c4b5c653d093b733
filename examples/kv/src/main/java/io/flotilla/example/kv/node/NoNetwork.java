package io.flotilla.example.kv.node;

import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportListener;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The transport of a host that no other can reach. */
record NoNetwork(String localAddress) implements Transport {
    @Override
    public void start(TransportListener listener) {}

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
    public Map<String, ConnectionInfo> connections() {
        return Map.of();
    }

    @Override
    public void close() {}
}
