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
 * store is persisted here, so that the two hosts cannot both lose the record of it. Thread safe.
 */
public final class SeenStores {
    private static final String PREFIX = "seen/";

    private static final class Peer {
        /** Where its process said that it begins; not known of a release that says nothing of it. */
        StorePoint speaking = StorePoint.NONE;
        /** The newest that it said. */
        StorePoint latest = StorePoint.NONE;
        /** The newest that is on record here. */
        StorePoint noted = StorePoint.NONE;
        /** On its way to the record, along with another commit. */
        @Nullable
        StorePoint writing;
    }

    private final Map<String, Peer> peers = new TreeMap<>();

    /** What is on record. */
    public SeenStores(SortedMap<String, byte[]> records) {
        for (Map.Entry<String, byte[]> entry : records.entrySet()) {
            if (entry.getKey().startsWith(PREFIX)) {
                SeenRecord seen = HostIdentity.decode(entry.getKey(), entry.getValue(), SeenRecord.class);
                Peer peer = peer(seen.hostId());
                peer.latest = seen.point();
                peer.noted = seen.point();
            }
        }
    }

    /** How far the store of that host was seen to come; not known if nothing was seen. */
    public synchronized StorePoint seen(String hostId) {
        Peer peer = peers.get(hostId);
        return peer == null ? StorePoint.NONE : peer.latest;
    }

    /**
     * A host was met, with its store at that point. What was seen of the same store before stays until the host has heard of it: {@link #onPositionReport}.
     *
     * @return true if nothing was, and {@code point} is to be noted durably
     */
    public synchronized boolean onHandshake(String hostId, StorePoint point) {
        Peer peer = peer(hostId);
        peer.speaking = point;
        return (!peer.latest.isKnown() || peer.latest.store() != point.store()) && onPositionReport(hostId, point);
    }

    /**
     * A host that has heard what was seen of its store, and found it there, says how far it is now.
     *
     * @return true if this is a new opening, and {@code point} is to be noted durably; else that is done along with another commit
     */
    public synchronized boolean onPositionReport(String hostId, StorePoint point) {
        Peer peer = peer(hostId);
        if (!point.isKnown() || !point.isSameOpening(peer.speaking) || !point.canFollow(peer.latest)) {
            return false;
        }
        boolean isNew = !point.isSameOpening(peer.latest);
        if (isNew || point.commits() > peer.latest.commits()) {
            peer.latest = point;
        }
        return isNew;
    }

    /** What notes that point of a host's store. */
    public static RecordWrite record(String hostId, StorePoint point) {
        return new RecordWrite(PREFIX + hostId, RecordCodec.encode(new SeenRecord(hostId, point)));
    }

    /** A new opening is on record. */
    public synchronized void onRecorded(String hostId, StorePoint point) {
        peer(hostId).noted = point;
    }

    /** True if promises of that host may be counted. */
    public synchronized boolean isTrusted(String hostId) {
        Peer peer = peers.get(hostId);
        return peer == null || !peer.speaking.isKnown() || peer.noted.isSameOpening(peer.speaking);
    }

    /** Adds what has changed within openings that are on record. {@link #onSaved} follows. */
    public synchronized void addTo(List<RecordWrite> records) {
        peers.forEach((hostId, peer) -> {
            if (peer.latest.isSameOpening(peer.noted) && !peer.latest.equals(peer.noted)) {
                peer.writing = peer.latest;
                records.add(record(hostId, peer.latest));
            }
        });
    }

    /** What was added last is durable. */
    public synchronized void onSaved() {
        for (Peer peer : peers.values()) {
            StorePoint written = peer.writing;
            if (written != null) {
                peer.noted = written;
                peer.writing = null;
            }
        }
    }

    private Peer peer(String hostId) {
        return peers.computeIfAbsent(hostId, id -> new Peer());
    }
}
