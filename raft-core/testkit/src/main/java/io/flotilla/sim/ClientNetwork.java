package io.flotilla.sim;

import io.flotilla.codec.HandshakeCodec;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.ClientChannel;
import io.flotilla.spi.ClientTransport;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.HandshakeRefusedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The simulated transport of one client, and the faults of its paths. It also suffers the faults of the links of the
 * machine on which the client runs.
 *
 * <p>Its bandwidth is not limited.
 */
public final class ClientNetwork implements ClientTransport {
    /** The address of a load balancer, which passes each connection to a random running host. */
    public static final String BALANCER = "balancer:1";

    private static final long CONNECT_TIMEOUT_NS = 5_000_000_000L;

    private final World world;
    private final SimHost machine;
    private final List<SimChannel> channels = new ArrayList<>();
    private final Set<String> cutHosts = new TreeSet<>();
    private boolean onlyBalancer;
    private long dials;

    ClientNetwork(World world, SimHost machine) {
        this.world = world;
        this.machine = machine;
    }

    /** Lets dials to every address but {@link #BALANCER} time out. */
    public void setOnlyBalancer(boolean only) {
        onlyBalancer = only;
    }

    /** Cuts or heals the path to a host. Frames wait, and neither end is told. */
    public void setCut(String hostId, boolean isCut) {
        if (isCut) {
            cutHosts.add(hostId);
        } else {
            cutHosts.remove(hostId);
        }
    }

    /** Heals all paths. */
    public void heal() {
        cutHosts.clear();
    }

    /** Resets all connections, and loses their frames in flight. */
    public void reset() {
        channels.forEach(SimChannel::reset);
    }

    /** Stops or resumes reading on all current connections. */
    public void setReading(boolean reading) {
        channels.forEach(channel -> channel.setReading(reading));
    }

    /** The number of dials so far. */
    public long dials() {
        return dials;
    }

    @Override
    public ClientChannel dial(String address, DialListener listener) {
        dials++;
        SimChannel channel = new SimChannel(world, machine);
        channel.setListener(listener);
        channels.removeIf(SimChannel::isClosed);
        channels.add(channel);
        long roundTripNs =
                (world.shape().get(Setting.ROUND_TRIP_US) + 2 * world.shape().get(Setting.NET_US)) * 1000;
        world.after(roundTripNs, () -> connect(address, channel, listener));
        return channel;
    }

    @Override
    public @Nullable String refusal(String address) {
        return null;
    }

    @Override
    public @Nullable AgentRunner eventLoopRunner() {
        return null;
    }

    @Override
    public List<String> warnings() {
        return List.of();
    }

    @Override
    public void close() {
        channels.forEach(SimChannel::close);
    }

    void vanish(boolean announced) {
        channels.forEach(channel -> channel.vanish(announced));
    }

    private void connect(String address, SimChannel channel, DialListener listener) {
        if (channel.isClosed()) {
            return;
        }
        Endpoint server = serverAt(address);
        if ((onlyBalancer && !address.equals(BALANCER)) || (server != null && isCut(server.host()))) {
            world.after(CONNECT_TIMEOUT_NS, () -> channel.end("the connection timed out"));
            return;
        }
        if (server == null || server.clientAcceptor() == null) {
            channel.end("connection refused");
            return;
        }
        SimChannel accepted = server.newClientChannel();
        channel.connect(accepted, () -> cutHosts.contains(server.host().toString()));
        listener.onConnected(null);
        try {
            accepted.setListener(server.clientAcceptor().accept(accepted, null));
        } catch (HandshakeRefusedException e) {
            byte[] refusal = HandshakeCodec.encodeRefusal(e.reason(), String.valueOf(e.getMessage()));
            FrameParts frame = new FrameParts();
            frame.add(refusal, 0, refusal.length);
            accepted.send(frame);
            accepted.close();
        }
    }

    private @Nullable Endpoint serverAt(String address) {
        List<Endpoint> found = new ArrayList<>();
        for (SimHost host : world.hosts()) {
            Endpoint endpoint = world.network().listening(host.index());
            if (endpoint != null
                    && (address.equals(BALANCER) || endpoint.localAddress().equals(address))) {
                found.add(endpoint);
            }
        }
        return found.isEmpty() ? null : found.get((int) world.numbers().below(found.size()));
    }

    private boolean isCut(SimHost server) {
        long now = world.nowNs();
        return cutHosts.contains(server.toString())
                || world.network().between(machine.index(), server.index()).isCut(now)
                || world.network().between(server.index(), machine.index()).isCut(now);
    }
}
