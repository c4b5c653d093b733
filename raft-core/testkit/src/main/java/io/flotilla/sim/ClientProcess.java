package io.flotilla.sim;

import io.flotilla.ClusterClient;
import io.flotilla.config.ClientConfig;
import io.flotilla.spi.ClientTransport;
import io.flotilla.spi.Clock;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import io.flotilla.spi.TransportFactory;
import io.flotilla.testkit.SeededRandom;
import java.util.List;
import java.util.function.Consumer;

/**
 * A simulated process with a {@link ClusterClient}, from {@link Stage#startClient}. It shares the clock, the pauses and
 * the links of a host's machine, but not that host's crashes.
 */
public final class ClientProcess {
    private final ClientNetwork network;
    private final SimAgents agents;
    private final ClusterClient client;

    ClientProcess(
            World world,
            SimHost machine,
            String deployment,
            List<String> seeds,
            Consumer<ClientConfig.Builder> settings) {
        this.network = new ClientNetwork(world, machine);
        this.agents = new SimAgents(world, machine);
        ClientConfig.Builder config = ClientConfig.builder(deployment, seeds, new Factory())
                .clock(machine.clock())
                .random(new SeededRandom(world.numbers().nextLong()))
                .maxBytesInMemory(64 << 20)
                .agentRunner(agents);
        settings.accept(config);
        this.client = ClusterClient.open(config.build());
    }

    /** The client. Its {@code close} runs the simulation while it waits. */
    public ClusterClient client() {
        return client;
    }

    /** The client's transport, on which a test injects faults. */
    public ClientNetwork network() {
        return network;
    }

    /** Kills the process. Its kernel closes the connections. */
    public void kill() {
        agents.crash();
        network.vanish(true);
    }

    /** Ends the process as a power failure does, so that the servers are not told. */
    public void crash() {
        agents.crash();
        network.vanish(false);
    }

    private final class Factory implements TransportFactory {
        @Override
        public Transport create(String deployment, String hostId, String listenAddress, Clock clock)
                throws TransportException {
            throw new TransportException("this is the transport of a client", null);
        }

        @Override
        public ClientTransport createClient(String deployment, Clock clock) {
            return network;
        }
    }
}
