package io.flotilla.engine.identity;

import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostMessage.PeerFeatures;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.FeaturesRecord;
import io.flotilla.model.StorePoint;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The newest known feature bits of each host, from its own handshake or from a peer's report. A leader needs a report
 * if a member is down, and has not connected to the leader since it was upgraded. Thread safe.
 *
 * <p>Safety: every report originates in a handshake of that host, and names the opening (run) of the log store during
 * that handshake. A report replaces only information from an earlier opening, so an old report cannot hide a downgrade
 * that this host has seen.
 */
public final class FeatureReports {
    private static final String PREFIX = "reported-features/";

    private final Map<String, PeerFeatures> byHost = new TreeMap<>();
    /** The hosts whose features come from a peer's report. Each has a separate metadata record. */
    private final Set<String> reported = new TreeSet<>();

    /** Loads the persisted reports, which are newer than the persisted handshakes. */
    synchronized void restore(Map<String, byte[]> records, Map<String, Long> handshakes, SeenStores seen) {
        Map<String, Long> features = new TreeMap<>(handshakes);
        records.forEach((key, bytes) -> {
            if (key.startsWith(PREFIX)) {
                FeaturesRecord report = HostIdentity.decode(key, bytes, FeaturesRecord.class);
                features.put(report.hostId(), report.features());
                reported.add(report.hostId());
            }
        });
        features.forEach((host, bits) -> put(host, seen.lastSeenPosition(host), bits));
    }

    /**
     * Records the features in a host's own handshake. Returns the write that deletes an earlier report; null if there
     * is none.
     */
    public synchronized @Nullable RecordWrite onHandshake(Handshake remote) {
        put(remote.hostId(), remote.store(), remote.features());
        return reported.remove(remote.hostId()) ? new RecordWrite(PREFIX + remote.hostId(), null) : null;
    }

    /** Records a peer's report if it is newer. Returns the write that persists it; null if no bit has changed. */
    public synchronized @Nullable RecordWrite onReport(PeerFeatures report) {
        PeerFeatures known = byHost.get(report.hostId());
        boolean newer = known == null
                || ((known.store() == 0 || known.store() == report.store()) && report.opening() > known.opening());
        if (!newer) {
            return null;
        }
        byHost.put(report.hostId(), report);
        if (known != null && known.features() == report.features()) {
            return null;
        }
        reported.add(report.hostId());
        return new RecordWrite(
                PREFIX + report.hostId(), RecordCodec.encode(new FeaturesRecord(report.hostId(), report.features())));
    }

    /** The feature bits of a host; 0 if nothing is known about it. */
    synchronized long featuresOf(String hostId) {
        PeerFeatures known = byHost.get(hostId);
        return known == null ? 0 : known.features();
    }

    /** Whether a host is known to lack one of these feature bits. */
    public synchronized boolean lacksFeature(String hostId, long bits) {
        return byHost.containsKey(hostId) && (featuresOf(hostId) & bits) != bits;
    }

    /** The known features of all hosts, in host id order. */
    public synchronized List<PeerFeatures> all() {
        return List.copyOf(byHost.values());
    }

    private void put(String hostId, StorePoint point, long features) {
        byHost.put(hostId, new PeerFeatures(hostId, point.store(), point.opening(), features));
    }
}
