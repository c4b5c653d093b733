package io.flotilla.engine.identity;

import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostMessage.PeerFeatures;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.FeatureReportRecord;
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
    private static final String PREFIX = "feature-report/";

    private final Map<String, PeerFeatures> byHost = new TreeMap<>();
    /** The hosts whose features come from a peer's report. Each has a separate metadata record. */
    private final Set<String> reported = new TreeSet<>();

    /** Loads the persisted handshakes, and the persisted reports that are newer. */
    synchronized void restore(Map<String, byte[]> records, Map<String, Long> handshakes, SeenStores seen) {
        handshakes.forEach((host, bits) -> put(host, seen.lastSeenPosition(host), bits));
        records.forEach((key, bytes) -> {
            if (key.startsWith(PREFIX)) {
                PeerFeatures report = HostIdentity.decode(key, bytes, FeatureReportRecord.class)
                        .report();
                reported.add(report.hostId());
                if (isNewer(report)) {
                    byHost.put(report.hostId(), report);
                }
            }
        });
    }

    /**
     * Records the features in a host's own handshake. Returns the write that deletes an earlier report; null if there
     * is none.
     */
    public synchronized @Nullable RecordWrite onHandshake(Handshake remote) {
        put(remote.hostId(), remote.store(), remote.features());
        return reported.remove(remote.hostId()) ? new RecordWrite(PREFIX + remote.hostId(), null) : null;
    }

    /** Records a peer's report. Returns the write that persists it; null if the report is not newer. */
    public synchronized @Nullable RecordWrite onReport(PeerFeatures report) {
        if (!isNewer(report)) {
            return null;
        }
        byHost.put(report.hostId(), report);
        reported.add(report.hostId());
        // Persist unchanged bits too: after a restart, the opening is needed to reject older reports.
        return new RecordWrite(PREFIX + report.hostId(), RecordCodec.encode(new FeatureReportRecord(report)));
    }

    private boolean isNewer(PeerFeatures report) {
        PeerFeatures known = byHost.get(report.hostId());
        return known == null
                || ((known.store() == 0 || known.store() == report.store()) && report.opening() > known.opening());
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
