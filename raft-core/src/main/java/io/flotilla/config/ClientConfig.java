package io.flotilla.config;

import io.flotilla.FlotillaException;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import io.flotilla.spi.RandomSource;
import io.flotilla.spi.TransportFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The immutable configuration of a {@link io.flotilla.ClusterClient}. Create it with {@link #builder}, whose methods
 * describe the settings.
 */
public final class ClientConfig {
    private final String deployment;
    private final List<String> seeds;
    private final TransportFactory transport;
    private final String name;
    private final int maxMessageBytes;
    private final long maxBytesInMemory;
    private final @Nullable Executor completionExecutor;
    private final @Nullable Clock clock;
    private final @Nullable RandomSource random;
    private final @Nullable AgentRunner agentRunner;

    private ClientConfig(Builder values) {
        this.deployment = values.deployment;
        this.seeds = values.seeds;
        this.transport = values.transport;
        this.name = values.name;
        this.maxMessageBytes = values.maxMessageBytes;
        this.maxBytesInMemory = values.maxBytesInMemory;
        this.completionExecutor = values.completionExecutor;
        this.clock = values.clock;
        this.random = values.random;
        this.agentRunner = values.agentRunner;
    }

    /**
     * Returns a builder with the required settings.
     *
     * @param deployment the deployment name of the servers
     * @param seeds the {@code host:port} of one or more servers, or of a load balancer. The client keeps them, and
     *     resolves their names at each dial
     * @param transport such as {@code NettyTransport.factory(...)} from raft-transport, with the client's certificate
     */
    public static Builder builder(String deployment, List<String> seeds, TransportFactory transport) {
        return new Builder(deployment, seeds, transport);
    }

    public String deployment() {
        return deployment;
    }

    public List<String> seeds() {
        return seeds;
    }

    public TransportFactory transport() {
        return transport;
    }

    public String name() {
        return name;
    }

    public int maxMessageBytes() {
        return maxMessageBytes;
    }

    public long maxBytesInMemory() {
        return maxBytesInMemory;
    }

    /** Null for the client's event loop. */
    public @Nullable Executor completionExecutor() {
        return completionExecutor;
    }

    /** Null for the system clock. */
    public @Nullable Clock clock() {
        return clock;
    }

    /** Null for a securely seeded source. */
    public @Nullable RandomSource random() {
        return random;
    }

    /** Null for the client's own threads. */
    public @Nullable AgentRunner agentRunner() {
        return agentRunner;
    }

    /** Collects the settings; {@link #build} checks them together. */
    public static final class Builder {
        private final String deployment;
        private final List<String> seeds;
        private final TransportFactory transport;
        private String name = "anonymous";
        private int maxMessageBytes = Limits.MAX_PAYLOAD_BYTES;
        private long maxBytesInMemory = EngineConfig.forThisMachine().maxBytesInMemory();
        private @Nullable Executor completionExecutor;
        private @Nullable Clock clock;
        private @Nullable RandomSource random;
        private @Nullable AgentRunner agentRunner;

        private Builder(String deployment, List<String> seeds, TransportFactory transport) {
            this.deployment = NodeHostConfig.Builder.requireName("deployment", deployment);
            this.seeds = List.copyOf(seeds);
            this.transport = Objects.requireNonNull(transport, "transport");
        }

        /**
         * Sets the name that servers see without TLS, where they cannot verify it. The default is {@code anonymous}.
         * With TLS, the name in the certificate counts.
         */
        public Builder name(String client) {
            name = NodeHostConfig.Builder.requireName("name", client);
            return this;
        }

        /**
         * Sets the largest command or query. Use the servers' {@link NodeHostConfig.Builder#maxMessageBytes}, which has
         * the same range and default.
         */
        public Builder maxMessageBytes(int bytes) {
            maxMessageBytes = bytes;
            return this;
        }

        /**
         * Limits the bytes of the requests in flight; further ones fail with {@link FlotillaException.Busy}. It must be
         * at least twice {@link #maxMessageBytes}. The default is an eighth of the heap, as for a host.
         */
        public Builder maxBytesInMemory(long bytes) {
            maxBytesInMemory = bytes;
            return this;
        }

        /**
         * Completes futures on {@code executor} instead of the client's event loop, so that their callbacks may block.
         * Tasks that it rejects run on the event loop.
         */
        public Builder completionExecutor(Executor executor) {
            completionExecutor = executor;
            return this;
        }

        /** Replaces the system clock, for tests. Its {@code nanoTime} must be monotonic. */
        public Builder clock(Clock source) {
            clock = source;
            return this;
        }

        /** Replaces the source of random numbers, for tests. Two clients must not get the same numbers. */
        public Builder random(RandomSource source) {
            random = source;
            return this;
        }

        /** Runs the client's agents on {@code runner} in place of its own threads, as the simulator does. */
        public Builder agentRunner(AgentRunner runner) {
            agentRunner = runner;
            return this;
        }

        /**
         * Validates the settings and builds the configuration.
         *
         * @throws FlotillaException.InvalidRequest if settings are invalid or conflict; the message lists every problem
         */
        public ClientConfig build() {
            List<String> problems = new ArrayList<>();
            if (seeds.isEmpty()) {
                problems.add("seeds is empty; give the host:port of at least one server");
            }
            seeds.forEach(seed -> NodeHostConfig.requireAddress(problems, "a seed", seed, 1));
            NodeHostConfig.checkMessageBytes(problems, maxMessageBytes, maxBytesInMemory);
            NodeHostConfig.throwIfProblems(problems);
            return new ClientConfig(this);
        }
    }
}
