package io.flotilla.engine.identity;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.SeenRecord;
import io.flotilla.model.StorePoint;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The last observed position of each peer's store. A peer's messages are trusted only after the current opening of its
 * store is persisted here, so that this host still knows of that opening if the peer is rolled back. Thread safe.
 */
public final class SeenStores {
    private static final String PREFIX = "seen/";

    private static final class Peer {
        /** The position in its latest handshake; unknown if its release sends none. */
        StorePoint handshakePosition = StorePoint.NONE;
        /** The newest position that it has reported. */
        StorePoint latest = StorePoint.NONE;
        /** The newest position that is persisted here. */
        StorePoint persisted = StorePoint.NONE;
        /** The position that is being persisted with another commit. */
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

    /** The last position seen of that host's store; unknown if there is none. */
    public synchronized StorePoint seen(String hostId) {
        Peer peer = peers.get(hostId);
        return peer == null ? StorePoint.NONE : peer.latest;
    }

    /**
     * Records the position in a handshake. An earlier position of the same store is kept until the peer has checked it
     * against its own history, which {@link #onPositionReport} shows.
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
     * @return true if this is a new opening, and {@code point} must be persisted now; other changes join a later
     *     commit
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

    /** The write that persists a peer's position. */
    public static RecordWrite record(String hostId, StorePoint point) {
        return new RecordWrite(PREFIX + hostId, RecordCodec.encode(new SeenRecord(hostId, point)));
    }

    /** A new opening of the peer's store is persisted. */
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
     * Adds a record for each peer whose position has advanced within a persisted opening. Call {@link #onSaved} once
     * the records are durable.
     */
    public synchronized void addTo(List<RecordWrite> records) {
        peers.forEach((hostId, peer) -> {
            if (peer.latest.isSameOpening(peer.persisted) && !peer.latest.equals(peer.persisted)) {
                peer.writing = peer.latest;
                records.add(record(hostId, peer.latest));
            }
        });
    }

    /** The records from the last {@link #addTo} are durable. */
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
