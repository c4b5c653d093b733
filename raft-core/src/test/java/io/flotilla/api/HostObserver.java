package io.flotilla.api;

import io.flotilla.FlotillaException;
import io.flotilla.HostListener;
import io.flotilla.HostMetrics;
import io.flotilla.LeaderInfo;
import io.flotilla.SnapshotInfo;
import io.flotilla.model.MembershipEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Records the latest events by group, and the metrics, of one run of a host. */
final class HostObserver implements HostListener, HostMetrics {
    final Map<Long, LeaderInfo> leaders = new TreeMap<>();
    final Map<Long, MembershipEntry> memberships = new TreeMap<>();
    final Map<Long, Long> snapshotIndexes = new TreeMap<>();
    final Map<Long, Long> firstIndexes = new TreeMap<>();
    final List<Long> destroyed = new ArrayList<>();
    final List<String> requests = new ArrayList<>();
    final Map<Sample, Long> lowestSamples = new TreeMap<>();

    @Override
    public void onLeaderChanged(LeaderInfo leader) {
        leaders.put(leader.groupId(), leader);
    }

    @Override
    public void onMembershipChanged(long groupId, MembershipEntry membership) {
        memberships.put(groupId, membership);
    }

    @Override
    public void onSnapshot(SnapshotInfo snapshot) {
        snapshotIndexes.put(snapshot.groupId(), snapshot.index());
    }

    @Override
    public void onLogCompacted(long groupId, long firstIndex) {
        firstIndexes.put(groupId, firstIndex);
    }

    @Override
    public void onGroupDestroyed(long groupId) {
        destroyed.add(groupId);
    }

    @Override
    public void onRequest(HostMetrics.Operation operation, @Nullable FlotillaException failure) {
        requests.add(
                operation + " " + (failure == null ? "ok" : failure.getClass().getSimpleName()));
    }

    @Override
    public void onSample(Sample sample, long value) {
        lowestSamples.merge(sample, value, Math::min);
    }
}
