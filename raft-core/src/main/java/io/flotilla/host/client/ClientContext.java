package io.flotilla.host.client;

import io.flotilla.codec.FrameWriter;
import io.flotilla.config.ClientConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.runtime.TaskLoop;
import io.flotilla.spi.ClientTransport;
import io.flotilla.spi.Clock;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.RandomSource;

/** The parts that the classes of one client share. */
final class ClientContext {
    private static final long LEAST_RESPONSE_NS = GroupConfig.DEFAULT_ELECTION_TIMEOUT_MS * 1_000_000L;
    private static final long LONGEST_RESPONSE_NS = 600_000_000_000L;

    final ClientConfig config;
    final ClientTransport transport;
    final TaskLoop loop;
    final RandomSource random;
    final FrameWriter writer = new FrameWriter();
    final FrameParts parts = new FrameParts();
    final KnownCluster cluster = new KnownCluster();

    private final Clock clock;
    private volatile long responseTimeoutNs = LEAST_RESPONSE_NS;

    ClientContext(ClientConfig config, ClientTransport transport, TaskLoop loop, Clock clock, RandomSource random) {
        this.config = config;
        this.transport = transport;
        this.loop = loop;
        this.clock = clock;
        this.random = random;
    }

    /** Thread safe. */
    long nowNs() {
        return clock.nanoTime();
    }

    /** The time for a server to answer by itself, as the servers have configured it. Thread safe. */
    long responseTimeoutNs() {
        return responseTimeoutNs;
    }

    void setResponseTimeoutNs(long ns) {
        responseTimeoutNs = Math.max(LEAST_RESPONSE_NS, Math.min(LONGEST_RESPONSE_NS, ns));
    }
}
