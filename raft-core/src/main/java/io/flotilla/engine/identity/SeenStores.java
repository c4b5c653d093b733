package io.flotilla.engine.identity;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.SeenRecord;
import io.flotilla.model.internal.StorePoint;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The last observed position of each peer's store. A peer's messages are trusted only after the current opening (run)
 * of its store is persisted here, so that this host still knows of that opening if the peer is rolled back. Thread
 * safe.
 */
public final class SeenStores {
    private static final String PREFIX = "seen/";

    private static final class Peer {
        /** The store position in the peer's latest handshake; unknown if the peer's release sends none. */
        StorePoint handshakePosition = StorePoint.NONE;
        /** The newest position that the peer has reported. */
        StorePoint latest = StorePoint.NONE;
        /** The newest position that is persisted here. */
        StorePoint persisted = StorePoint.NONE;
        /** The position that is being persisted as part of an unrelated commit. */
        @Nullable
        StorePoint writing;
    }

    private final Map<String, Peer> peers = new TreeMap<>();

    /** Loads the persisted positions. */
    public SeenStores(SortedMap<String, byte[]> records) {
        for (Map.Entry<String, byte[]> entry : records.entrySet()) {
            if (entry.getKey().startsWith(PREFIX)) {
                SeenRecord seen = HostIdentity.decode(entry.getKey(), entry.getValue(), SeenRecord.class);
                Peer peer = peer(seen.hostId());
                peer.latest = seen.point();
                peer.persisted = seen.point();
            }
        }
    }

    /** The last position that this host has seen for the peer's store; unknown if there is none. */
    public synchronized StorePoint lastSeenPosition(String hostId) {
        Peer peer = peers.get(hostId);
        return peer == null ? StorePoint.NONE : peer.latest;
    }

    /**
     * Records the position in a handshake. An earlier position of the same store is kept until the peer has checked it
     * against its own history. A call of {@link #onPositionReport} confirms that check.
     *
     * @return true if the store is new to this host, and {@code point} must be persisted
     */
    public synchronized boolean onHandshake(String hostId, StorePoint point) {
        Peer peer = peer(hostId);
        peer.handshakePosition = point;
        return (!peer.latest.isKnown() || peer.latest.store() != point.store()) && onPositionReport(hostId, point);
    }

    /**
     * Records the position that a peer reports after it has passed the rollback check.
     *
     * @return true if this is a new run of the peer's store, and {@code point} must be persisted now; other changes
     *     join a later commit
     */
    public synchronized boolean onPositionReport(String hostId, StorePoint point) {
        Peer peer = peer(hostId);
        if (!point.isKnown() || !point.isSameOpening(peer.handshakePosition) || !point.canFollow(peer.latest)) {
            return false;
        }
        boolean isNew = !point.isSameOpening(peer.latest);
        if (isNew || point.commits() > peer.latest.commits()) {
            peer.latest = point;
        }
        return isNew;
    }

    /** The write that forgets a peer's position, so that its next handshake is accepted at any position. */
    public static RecordWrite forgetWrite(String hostId) {
        return new RecordWrite(PREFIX + hostId, null);
    }

    /** The write that persists a peer's position. */
    public static RecordWrite positionWrite(String hostId, StorePoint point) {
        return new RecordWrite(PREFIX + hostId, RecordCodec.encode(new SeenRecord(hostId, point)));
    }

    /** Called when a new run of the peer's store has been recorded durably. */
    public synchronized void onRecorded(String hostId, StorePoint point) {
        peer(hostId).persisted = point;
    }

    /** Whether the peer's votes and acknowledgements may count. */
    public synchronized boolean isTrusted(String hostId) {
        Peer peer = peers.get(hostId);
        return peer == null
                || !peer.handshakePosition.isKnown()
                || peer.persisted.isSameOpening(peer.handshakePosition);
    }

    /**
     * Adds a record for each peer whose position has advanced within an already recorded run of its store. Call
     * {@link #onSaved} once the records are durable.
     */
    public synchronized void addTo(List<RecordWrite> records) {
        peers.forEach((hostId, peer) -> {
            if (peer.latest.isSameOpening(peer.persisted) && !peer.latest.equals(peer.persisted)) {
                peer.writing = peer.latest;
                records.add(positionWrite(hostId, peer.latest));
            }
        });
    }

    /** Called when the records from the last {@link #addTo} are durable. */
    public synchronized void onSaved() {
        for (Peer peer : peers.values()) {
            StorePoint written = peer.writing;
            if (written != null) {
                peer.persisted = written;
                peer.writing = null;
            }
        }
    }

    private Peer peer(String hostId) {
        return peers.computeIfAbsent(hostId, id -> new Peer());
    }
}
