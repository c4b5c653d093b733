package io.flotilla.engine.liveness;

import io.flotilla.codec.HostMessage;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the liveness of hosts with pulses: per-worker heartbeats that replace per-group heartbeats. Owned by one step
 * worker.
 *
 * <p>Each worker sends its peers three pulses per timeout, which is the shortest election timeout of its replicas. The
 * pulse carries the timeout, because the receiver's own groups may use other timeouts.
 *
 * <p>When a replica stops, its worker sends a notice and raises its epoch. A receiver that sees an unexpected epoch has
 * missed a notice, or the sender has restarted; it then checks every group that relies on that host. So no message
 * needs to be reliable.
 *
 * <p>A leader that can send but not receive is replaced after about three election timeouts, plus its lease. Among
 * thousands of groups, idle ones take longer.
 */
public final class HostPulses {
    private static final int PULSES_PER_TIMEOUT = 3;
    /** The placeholder for a peer's worker number, until the first pulse of an expected host arrives. */
    private static final int ANY_WORKER = -1;

    /**
     * A gap in the pulses of a peer's worker: they have stopped, or have shown that a notice was missed.
     * {@code heardNs} is the time of the last pulse before the gap. {@code refused} is whether a refused connection has
     * ended them before their timeout.
     */
    public record Lapse(String host, int worker, long heardNs, boolean refused) {}

    /** The pulses of one worker of a peer. */
    private static final class Source {
        long epoch;
        long heardNs;
        long expiresNs;
    }

    private static final class Peer {
        final Map<Integer, Source> sources = new TreeMap<>();
        long sentEpoch;
        /** When the next pulse to this peer is due; null if it is due now. */
        @Nullable
        Long pulseAtNs;

        /** Whether a worker of this peer has timed out, and no pulse has arrived from the peer since. */
        boolean lost;
        /** Whether {@link #notifyAllGroupsIfLost} has raised the epoch since the peer was lost. */
        boolean notifiedAll;

        Peer(long firstEpoch) {
            sentEpoch = firstEpoch;
        }
    }

    private final int worker;
    private final Outbound outbound;
    private final Map<String, Peer> peers = new TreeMap<>();
    /** When each host has refused a connection, until {@link #endRefused} has ended its pulses. */
    private final Map<String, Long> refusals = new TreeMap<>();
    /** The epoch for a new peer. It is above those of all forgotten peers, so that none gets an epoch twice. */
    private long firstEpoch;
    /** The pulse timeout. It is 0, and no pulses are sent, until the worker has had a replica. */
    private int timeoutMs;

    public HostPulses(int worker, long firstEpoch, Outbound outbound) {
        this.worker = worker;
        this.firstEpoch = firstEpoch;
        this.outbound = outbound;
    }

    /** Lowers this worker's pulse timeout to a new replica's election timeout, if that is shorter. */
    public void limitTimeout(int electionTimeoutMs) {
        if (timeoutMs == 0 || electionTimeoutMs < timeoutMs) {
            timeoutMs = electionTimeoutMs;
            peers.values().forEach(peer -> peer.pulseAtNs = null);
        }
    }

    /** When a pulse must be sent or a peer expires, on the engine's clock; {@code Long.MAX_VALUE} for never. */
    public long nextDeadlineNs(Timers timers) {
        long nowNs = timers.nowNs();
        long next = Long.MAX_VALUE;
        for (Peer peer : peers.values()) {
            if (timeoutMs > 0) {
                next = Math.min(next, peer.pulseAtNs == null ? nowNs : peer.pulseAtNs);
            }
            for (Source source : peer.sources.values()) {
                next = Math.min(next, timers.toClockNs(source.expiresNs));
            }
        }
        return next;
    }

    /** Returns this worker's epoch for a host, and starts sending pulses to that host. */
    public long epochFor(String host) {
        return peer(host).sentEpoch;
    }

    /**
     * Starts to exchange pulses with a host. The host counts as lost unless a pulse arrives within this worker's
     * timeout.
     */
    public void expectPulsesFrom(String host, long nowNs) {
        Peer peer = peer(host);
        if (peer.sources.isEmpty() && !peer.lost) {
            Source placeholder = new Source();
            placeholder.expiresNs = nowNs + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
            peer.sources.put(ANY_WORKER, placeholder);
        }
    }

    /** Whether a worker of that host is alive and has sent no notice since it had this epoch. */
    public boolean isCurrent(String host, long epoch) {
        for (Source source : peer(host).sources.values()) {
            if (source.epoch == epoch) {
                return true;
            }
        }
        return false;
    }

    public int worker() {
        return worker;
    }

    /** Whether a pulse from that host has arrived, and the host has not been lost since. */
    public boolean isAlive(String host) {
        Peer peer = peers.get(host);
        return peer != null && !peer.lost && !peer.sources.isEmpty() && !peer.sources.containsKey(ANY_WORKER);
    }

    public boolean isLost(String host) {
        Peer peer = peers.get(host);
        return peer != null && peer.lost;
    }

    /**
     * Sends a notice, which wakes the group's replica on that host. If the notice is lost, the raised epoch has the
     * same effect. Lost hosts are notified too: such a host may only be slow, and a missed notice would make it check
     * all its groups.
     */
    public void sendNotice(String host, long groupId) {
        Peer peer = peer(host);
        peer.sentEpoch++;
        outbound.send(host, new HostMessage.Pulse(worker, peer.sentEpoch, true, groupId, timeoutMs));
    }

    /** Makes a lost host check every group that relies on this worker, as after a missed notice. Acts once per loss. */
    public void notifyAllGroupsIfLost(String host) {
        Peer peer = peers.get(host);
        if (peer != null && peer.lost && !peer.notifiedAll) {
            peer.notifiedAll = true;
            peer.sentEpoch++;
            peer.pulseAtNs = null;
        }
    }

    /**
     * Sends the pulses that are due. Called once per {@code periodNs}, so each pulse is scheduled one period early.
     * {@code nowNs} is on the engine's clock, because peers do not know when protocol time stops here.
     */
    public void sendPulses(long nowNs, long periodNs) {
        dropForgottenPeers();
        peers.forEach((host, peer) -> {
            if (timeoutMs > 0 && (peer.pulseAtNs == null || nowNs - peer.pulseAtNs >= 0)) {
                peer.pulseAtNs = nowNs + TimeUnit.MILLISECONDS.toNanos(timeoutMs) / PULSES_PER_TIMEOUT - periodNs;
                outbound.send(host, new HostMessage.Pulse(worker, peer.sentEpoch, false, 0, timeoutMs));
            }
        });
    }

    private void dropForgottenPeers() {
        for (var entries = peers.entrySet().iterator(); entries.hasNext(); ) {
            Map.Entry<String, Peer> entry = entries.next();
            if (entry.getValue().sources.isEmpty() && outbound.links().isForgotten(entry.getKey())) {
                firstEpoch = Math.max(firstEpoch, entry.getValue().sentEpoch + 1);
                entries.remove();
            }
        }
    }

    /** Returns a lapse if a notice was missed or the sender has restarted; otherwise null. */
    @Nullable
    public Lapse onPulse(String host, HostMessage.Pulse pulse, long nowNs) {
        Peer peer = peer(host);
        peer.sources.remove(ANY_WORKER);
        Source source = peer.sources.get(pulse.worker());
        boolean expected = source == null || pulse.epoch() == source.epoch + (pulse.notice() ? 1 : 0);
        if (source == null) {
            source = new Source();
            peer.sources.put(pulse.worker(), source);
        }
        Lapse lapse = expected ? null : new Lapse(host, pulse.worker(), source.heardNs, false);
        source.heardNs = nowNs;
        source.epoch = pulse.epoch();
        source.expiresNs = nowNs + TimeUnit.MILLISECONDS.toNanos(pulse.timeoutMs());
        refusals.remove(host);
        peer.lost = false;
        peer.notifiedAll = false;
        return lapse;
    }

    /** Records that the host's process has probably ended. A later pulse cancels this. */
    public void onConnectionRefused(String host, long nowNs) {
        refusals.put(host, nowNs);
    }

    public boolean hasRefusals() {
        return !refusals.isEmpty();
    }

    /**
     * Ends the pulses of the hosts that had refused a connection by {@code drainedNs}. Their last messages have been
     * handled by then, so none restores a leader that is gone. A host that sends no pulses gets a lapse too.
     */
    public List<Lapse> endRefused(long drainedNs) {
        List<Lapse> lapses = new ArrayList<>(0);
        refusals.forEach((host, refusedNs) -> {
            if (drainedNs - refusedNs < 0) {
                return;
            }
            Peer peer = peers.get(host);
            if (peer == null || peer.sources.isEmpty()) {
                lapses.add(new Lapse(host, ANY_WORKER, refusedNs, true));
            } else {
                peer.sources.forEach((number, source) -> lapses.add(new Lapse(host, number, source.heardNs, true)));
                peer.sources.clear();
                peer.lost = true;
            }
        });
        lapses.forEach(lapse -> refusals.remove(lapse.host()));
        return lapses;
    }

    /** Returns a lapse for each worker of a peer whose pulses have just timed out. */
    public List<Lapse> expire(long nowNs) {
        List<Lapse> lapses = new ArrayList<>(0);
        peers.forEach((host, peer) -> {
            int before = lapses.size();
            peer.sources.forEach((number, source) -> {
                if (nowNs - source.expiresNs >= 0) {
                    lapses.add(new Lapse(host, number, source.heardNs, false));
                }
            });
            for (Lapse lapse : lapses.subList(before, lapses.size())) {
                peer.sources.remove(lapse.worker());
                peer.lost = true;
            }
        });
        return lapses;
    }

    private Peer peer(String host) {
        return peers.computeIfAbsent(host, key -> new Peer(firstEpoch));
    }
}
