package io.flotilla.engine.hibernation;

import io.flotilla.codec.HostMessage;
import io.flotilla.engine.worker.Outbound;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Liveness between hosts, in place of the heartbeats of sleeping groups. Owned by one step worker.
 *
 * <p>Each worker sends its peers one pulse per heartbeat interval. A replica that stops cannot speak for itself, so its
 * worker sends a notice and raises its epoch. A receiver that sees any unexpected epoch has missed a notice, or the
 * sender has restarted; it then checks every group that relies on that host. So no message needs to be reliable.
 */
final class HostPulses {
    /** The pulses of one worker of a peer. */
    private static final class Source {
        long epoch;
        long heardNs;
    }

    private static final class Peer {
        final Map<Integer, Source> sources = new TreeMap<>();
        long sentEpoch;
        /** One of its workers went silent, and none has been heard since. */
        boolean lost;

        Peer(long firstEpoch) {
            sentEpoch = firstEpoch;
        }
    }

    private final int worker;
    private final long firstEpoch;
    private final Outbound outbound;
    private final Map<String, Peer> peers = new TreeMap<>();

    HostPulses(int worker, long firstEpoch, Outbound outbound) {
        this.worker = worker;
        this.firstEpoch = firstEpoch;
        this.outbound = outbound;
    }

    boolean isEmpty() {
        return peers.isEmpty();
    }

    /** Returns this worker's epoch for a host, which is sent pulses from now on. */
    long epochFor(String host) {
        return peer(host).sentEpoch;
    }

    /** Whether a worker of that host is alive and has sent no notice since it had this epoch. */
    boolean isCurrent(String host, long epoch) {
        for (Source source : peer(host).sources.values()) {
            if (source.epoch == epoch) {
                return true;
            }
        }
        return false;
    }

    boolean isLost(String host) {
        Peer peer = peers.get(host);
        return peer != null && peer.lost;
    }

    /** Makes the replica of a group on that host wake, even if this message is lost. */
    void sendNotice(String host, long groupId) {
        Peer peer = peer(host);
        peer.sentEpoch++;
        if (!peer.lost) {
            outbound.send(host, new HostMessage.Pulse(worker, peer.sentEpoch, true, groupId));
        }
    }

    void sendPulses() {
        peers.forEach((host, peer) -> outbound.send(host, new HostMessage.Pulse(worker, peer.sentEpoch, false, 0)));
    }

    /** Returns false if a notice was missed or the sender has restarted. */
    boolean onPulse(String host, HostMessage.Pulse pulse, long nowNs) {
        Peer peer = peer(host);
        Source source = peer.sources.get(pulse.worker());
        boolean expected = source == null || pulse.epoch() == source.epoch + (pulse.notice() ? 1 : 0);
        if (source == null) {
            source = new Source();
            peer.sources.put(pulse.worker(), source);
        }
        source.epoch = pulse.epoch();
        source.heardNs = nowNs;
        peer.lost = false;
        return expected;
    }

    /** Returns the hosts with a worker that has just been silent for {@code timeoutNs}. */
    List<String> expire(long nowNs, long timeoutNs) {
        List<String> lost = new ArrayList<>(0);
        peers.forEach((host, peer) -> {
            if (peer.sources.values().removeIf(source -> nowNs - source.heardNs >= timeoutNs)) {
                peer.lost = true;
                lost.add(host);
            }
        });
        return lost;
    }

    private Peer peer(String host) {
        return peers.computeIfAbsent(host, key -> new Peer(firstEpoch));
    }
}
