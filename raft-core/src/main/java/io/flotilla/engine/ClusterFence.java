package io.flotilla.engine;

import io.flotilla.ClusterId;
import io.flotilla.codec.Handshake;
import io.flotilla.internal.ClusterGuard;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.HandshakeRefusedException;
import io.flotilla.spi.Transport.ConnectionInfo;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Applies the {@link ClusterGuard} to peers. A host whose id changes dials all its peers again, so the last handshake
 * of a connected peer has its current id. That handshake is checked again before the next frame. Thread safe.
 */
final class ClusterFence {
    /** @param under this host's id when the guard accepted the handshake */
    private record Accepted(Handshake handshake, @Nullable ClusterId under) {}

    private final ClusterGuard guard;
    private final Engine engine;
    /** By host id: the handshake of the connection on which its frames arrive. */
    private final Map<String, Accepted> inbound = new ConcurrentSkipListMap<>();
    /** By host id: the process that has answered this host's last dial. */
    private final Map<String, Long> dialled = new ConcurrentSkipListMap<>();

    ClusterFence(ClusterGuard guard, Engine engine) {
        this.guard = guard;
        this.engine = engine;
    }

    @Nullable
    ClusterId id() {
        return guard.id();
    }

    /** The cluster flags of this host's handshake to a peer. */
    int flagsFor(String hostId) {
        return (guard.isSurvivor(hostId) ? Handshake.RECEIVER_SURVIVED : 0)
                | (guard.failure() != null ? Handshake.SENDER_SUPERSEDED : 0);
    }

    /**
     * Refuses a second instance of a connected peer before its store positions are trusted, because those of a copy
     * look like a rollback. A peer that has only restarted dials again, and passes once its old connection has closed.
     *
     * @param outbound whether this host opened the connection
     */
    void checkHandshake(Handshake remote, boolean outbound) throws HandshakeRefusedException {
        String refusal = admit(remote);
        if (refusal != null) {
            throw new HandshakeRefusedException(HandshakeRefusedException.Reason.DEPLOYMENT, refusal);
        }
        if (outbound) {
            dialled.put(remote.hostId(), remote.processIncarnation());
        } else if (runsTwice(remote)) {
            throw new HandshakeRefusedException(
                    HandshakeRefusedException.Reason.HOST,
                    "host " + remote.hostId() + " is refused while another process with its log store is connected to "
                            + engine.network().hostId()
                            + ". After a restart, this ends within seconds. If it runs on a"
                            + " copy of a directory, stop it, and restore a backup under a new deployment instead");
        }
    }

    /** Called when a connection from a peer has passed all checks. Its first frame is checked again under an id. */
    void onInbound(Handshake remote) {
        inbound.put(remote.hostId(), new Accepted(remote, null));
    }

    /** Called for a connection that is answered without the guard's check, and so must carry no frame. */
    void onProbe(Handshake remote) {
        inbound.put(remote.hostId(), new Accepted(remote, null));
    }

    void onRefused(String hostId, String text) {
        guard.onRefused(hostId, text, engine.hasHadReplica());
    }

    void checkFrame(String hostId) throws BadFrameException {
        ClusterId own = guard.id();
        Accepted accepted = inbound.get(hostId);
        String failure = guard.failure();
        if (failure != null) {
            throw new BadFrameException(failure);
        } else if (accepted != null && accepted.handshake.isProbe()) {
            throw new BadFrameException("a probe of host " + hostId + " has sent a frame");
        } else if (accepted == null || Objects.equals(own, accepted.under)) {
            return;
        }
        String refusal = admit(accepted.handshake);
        if (refusal != null) {
            throw new BadFrameException(refusal);
        }
        inbound.replace(hostId, accepted, new Accepted(accepted.handshake, own));
    }

    private @Nullable String admit(Handshake remote) {
        return guard.admit(
                new ClusterGuard.Peer(
                        remote.hostId(),
                        remote.cluster(),
                        !remote.wasNeverAMember(),
                        hasKnownStore(remote),
                        (remote.features() & Handshake.CLUSTER_IDS) != 0,
                        (remote.clusterFlags() & Handshake.RECEIVER_SURVIVED) != 0
                                && !engine.rollbackDetector().hasBeenAt(remote.seen()),
                        !Objects.equals(remote.cluster(), guard.id()) && runsTwice(remote)),
                engine.hasHadReplica());
    }

    private boolean hasKnownStore(Handshake remote) {
        return engine.network().incarnations().latestStoreOf(remote.hostId()) == remote.storeIncarnation();
    }

    /** Whether this host is connected to another process with the peer's id and log store. */
    private boolean runsTwice(Handshake remote) {
        Long process = dialled.get(remote.hostId());
        if (process == null || process == remote.processIncarnation() || !hasKnownStore(remote)) {
            return false;
        }
        ConnectionInfo connection = engine.network().connections().get(remote.hostId());
        return connection != null && connection.connected();
    }
}
