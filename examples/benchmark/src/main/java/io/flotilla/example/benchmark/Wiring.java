package io.flotilla.example.benchmark;

import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.spi.LogDbFactory;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.util.List;

/**
 * What is measured below the engine.
 *
 * @param logDb opens the log stores
 * @param transport makes the transports
 */
public record Wiring(LogDbFactory logDb, TransportFactory transport) {
    /** The real ones: LMDB on disk, TCP on loopback. */
    public static Wiring real() {
        return new Wiring(LmdbLogDb.factory(), tcp());
    }

    /** The same, but each new transport is added to {@code created}, so that closing it can stand for a killed host. */
    Wiring collectingTransports(List<Transport> created) {
        return new Wiring(logDb, (deployment, host, address, clock) -> {
            Transport next = transport.create(deployment, host, address, clock);
            created.add(next);
            return next;
        });
    }

    /** TCP on loopback. */
    static TransportFactory tcp() {
        return NettyTransport.factory(NettyTransportConfig.loopback());
    }
}
