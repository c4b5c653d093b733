package io.flotilla.sim;

import io.flotilla.codec.FrameType;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.MessageSink;
import io.flotilla.spi.FrameParts;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The links between all hosts, and their listening endpoints. Frames travel as bytes.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public final class Network {
    private static final long BYTES_PER_KBIT = 125;

    private final World world;
    private final Link[][] links;
    private final Endpoint[] endpoints;
    private final Bandwidth[] uplinks;
    private final Bandwidth[] downlinks;
    private @Nullable MessageSink observer;

    Network(World world) {
        this.world = world;
        int hosts = world.shape().number(Setting.HOSTS);
        links = new Link[hosts][hosts];
        endpoints = new Endpoint[hosts];
        uplinks = new Bandwidth[hosts];
        downlinks = new Bandwidth[hosts];
        long bytesPerSecond = world.shape().get(Setting.LINK_KBIT) * BYTES_PER_KBIT;
        Arrays.setAll(uplinks, host -> new Bandwidth(bytesPerSecond));
        Arrays.setAll(downlinks, host -> new Bandwidth(bytesPerSecond));
        for (Link[] row : links) {
            for (int i = 0; i < hosts; i++) {
                row[i] = new Link();
            }
        }
    }

    /** Replaces {@link Setting#LINK_KBIT} for one host, numbered from 1. */
    public void setBandwidth(long host, long kbitPerSecond) {
        uplinks[(int) host - 1].setRate(kbitPerSecond * BYTES_PER_KBIT);
        downlinks[(int) host - 1].setRate(kbitPerSecond * BYTES_PER_KBIT);
    }

    /** The send queue for a new connection between two hosts, numbered from 0. */
    SendQueue newSendQueue(int from, int to, Consumer<byte[]> wire) {
        return new SendQueue(world, uplinks[from], downlinks[to], wire);
    }

    /** From now on, shows {@code sink} each message that a host sends in a data frame. */
    public void observeMessages(MessageSink sink) {
        observer = sink;
    }

    @Nullable
    MessageSink observer() {
        return observer;
    }

    /** The link between two hosts, numbered from 1. */
    public Link link(long from, long to) {
        return links[(int) from - 1][(int) to - 1];
    }

    /** The link between two hosts, numbered from 0. */
    Link between(int from, int to) {
        return links[from][to];
    }

    /**
     * Partitions the hosts in two. Bit i of {@code side} is the side of host i + 1. Returns false if all are on one
     * side.
     */
    public boolean split(long side, long untilNs) {
        int hosts = endpoints.length;
        boolean apart = false;
        for (int a = 0; a < hosts; a++) {
            for (int b = 0; b < hosts; b++) {
                if (((side >> a) & 1) != ((side >> b) & 1)) {
                    links[a][b].cut(untilNs);
                    apart = true;
                }
            }
        }
        return apart;
    }

    /** Cuts every link. */
    public void cutAll(long untilNs) {
        for (Link[] row : links) {
            for (Link link : row) {
                link.cut(untilNs);
            }
        }
    }

    /** Adds latency to every link. */
    public void delayAll(long moreNs, long untilNs) {
        for (Link[] row : links) {
            for (Link link : row) {
                link.delay(moreNs, untilNs);
            }
        }
    }

    /** Resets a connection, losing its frames in flight. Returns false if there was none. */
    public boolean reset(long from, long to) {
        Endpoint endpoint = endpoints[(int) from - 1];
        return endpoint != null && endpoint.lose((int) to - 1, "reset");
    }

    /** Resets the connection from one host to another, and refuses new ones until then, as a firewall can. */
    public void refuse(long from, long to, long untilNs) {
        link(from, to).refuse(untilNs);
        reset(from, to);
    }

    /** Sends a forged frame over the connection between two hosts, if there is one. */
    public void forge(long from, long to, FrameParts frame) {
        Endpoint endpoint = endpoints[(int) from - 1];
        if (endpoint != null) {
            endpoint.forge((int) to - 1, frame);
        }
    }

    /** Whether any host forges responses to this host's requests. */
    boolean hasForger(int from) {
        for (Link[] row : links) {
            if (row[from].forgesAnswers(world.nowNs())) {
                return true;
            }
        }
        return false;
    }

    /** Sends the forged responses to a request. */
    void onRequest(int from, int to, HostRequest request) {
        for (int other = 0; other < endpoints.length; other++) {
            if (other != to && links[other][from].forgesAnswers(world.nowNs())) {
                FrameWriter writer = new FrameWriter();
                writer.begin(FrameType.RESPONSE);
                writer.add(forgedResponse(request));
                FrameParts frame = new FrameParts();
                writer.finish(frame);
                forge(other + 1L, from + 1L, frame);
            }
        }
    }

    private static HostResponse forgedResponse(HostRequest request) {
        return request instanceof HostRequest.Propose
                        || request instanceof HostRequest.CallGroup
                        || request instanceof HostRequest.CallHost
                ? new HostResponse.ProposeOk(request.requestId(), 1, 1, 1, null)
                : new HostResponse.TransferOk(request.requestId());
    }

    public void heal() {
        for (Link[] row : links) {
            for (Link link : row) {
                link.heal();
            }
        }
    }

    /** When all frames now in flight will have arrived, including those behind a clog. */
    public long lastArrivalNs() {
        long last = world.nowNs();
        for (Endpoint endpoint : endpoints) {
            last = endpoint == null ? last : Math.max(last, endpoint.lastArrivalNs(world.nowNs()));
        }
        return last;
    }

    /** Isolates a host until the next {@link #heal}. */
    public void banish(int host) {
        for (int other = 0; other < endpoints.length; other++) {
            links[host][other].cut(Long.MAX_VALUE);
            links[other][host].cut(Long.MAX_VALUE);
        }
    }

    void listen(Endpoint endpoint) {
        endpoints[endpoint.host().index()] = endpoint;
    }

    /** A host's process has ended. Each peer notices at once or after a random delay. */
    void gone(Endpoint endpoint) {
        int host = endpoint.host().index();
        if (endpoints[host] == endpoint) {
            endpoints[host] = null;
        }
        long timeoutNs = world.shape().get(Setting.CONNECTION_TIMEOUT_MS) * 1_000_000;
        for (Endpoint other : endpoints) {
            if (other != null) {
                long noticeNs = world.numbers().chance(70) ? 0 : world.numbers().below(timeoutNs);
                other.loseLater(endpoint, noticeNs);
            }
        }
    }

    /** Whether each host is connected to every other one's current process, so that a request sent now is not lost. */
    public boolean areConnected(List<SimHost> hosts) {
        for (SimHost from : hosts) {
            Endpoint end = listening(from.index());
            if (end == null || !hosts.stream().allMatch(to -> to == from || end.reaches(to))) {
                return false;
            }
        }
        return true;
    }

    /** That host's endpoint; null if it is not listening. */
    @org.jspecify.annotations.Nullable
    Endpoint listening(int host) {
        return endpoints[host];
    }
}
