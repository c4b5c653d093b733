package io.flotilla.example.benchmark.orders;

import io.flotilla.example.infrastructure.Link;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.ClientChannel;
import io.flotilla.spi.ClientTransport;
import io.flotilla.spi.Clock;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import io.flotilla.spi.TransportFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Delays the connections of one client to servers on loopback, and not those between the servers. */
record DistantTransport(TransportFactory direct, int roundTripMs) implements TransportFactory {
    @Override
    public Transport create(String deployment, String hostId, String listenAddress, Clock clock)
            throws TransportException {
        return direct.create(deployment, hostId, listenAddress, clock);
    }

    @Override
    public ClientTransport createClient(String deployment, Clock clock) throws TransportException {
        ClientTransport inner = direct.createClient(deployment, clock);
        Map<String, Link> links = new ConcurrentHashMap<>();
        return new ClientTransport() {
            @Override
            public ClientChannel dial(String address, DialListener listener) {
                Link link = links.computeIfAbsent(address, DistantTransport.this::linkTo);
                return inner.dial("127.0.0.1:" + link.port(), listener);
            }

            @Override
            public @Nullable String refusal(String address) {
                return inner.refusal(address);
            }

            @Override
            public @Nullable AgentRunner eventLoopRunner() {
                return inner.eventLoopRunner();
            }

            @Override
            public List<String> warnings() {
                return inner.warnings();
            }

            @Override
            public void close() {
                inner.close();
                links.values().forEach(Link::close);
            }
        };
    }

    private Link linkTo(String address) {
        try {
            return Link.to(Integer.parseInt(address.substring(address.lastIndexOf(':') + 1)), roundTripMs / 2);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
