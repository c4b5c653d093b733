package io.flotilla.example.benchmark;

import io.flotilla.example.infrastructure.SlowLogStore;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.spi.LogDbFactory;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.file.Path;
import java.util.List;

/** The log store and transport that a benchmark runs on. */
public record Wiring(LogDbFactory logDb, TransportFactory transport) {
    /** Returns LMDB on disk and TCP on loopback. */
    public static Wiring real() {
        return new Wiring(LmdbLogDb.factory(), tcp());
    }

    /** Adds each new transport to {@code created}, so that closing one can simulate a killed host. */
    Wiring collectingTransports(List<Transport> created) {
        return new Wiring(logDb, (deployment, host, address, clock) -> {
            Transport next = transport.create(deployment, host, address, clock);
            created.add(next);
            return next;
        });
    }

    Wiring withTls(Path directory) {
        return new Wiring(logDb, TlsTransports.factory(directory));
    }

    Wiring withFlushMs(int flushMs) {
        return new Wiring(SlowLogStore.factory(logDb, flushMs), transport);
    }

    static TransportFactory tcp() {
        return NettyTransport.factory(NettyTransportConfig.loopback());
    }
}
