package io.flotilla.host.monitor;

import io.flotilla.HostListener;
import io.flotilla.SnapshotInfo;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.engine.EngineHealth;
import io.flotilla.engine.identity.DestroyedGroups;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.model.MembershipEntry;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ReplicaStatus;
import io.flotilla.spi.Clock;
import io.flotilla.spi.EngineAgent;
import io.flotilla.spi.Transport;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls a host a few times a second and reports changes to the log and a {@link HostListener}. Polling does not delay
 * the engine; a slow listener just sees fewer intermediate states.
 */
public final class HostMonitor implements EngineAgent {
    private static final Logger LOG = LoggerFactory.getLogger(HostMonitor.class);
    private static final long LOOK_NS = TimeUnit.MILLISECONDS.toNanos(200);

    /** A peer that has never connected is reported after this long. Until then, the peer may still be starting. */
    private static final long GRACE_NS = TimeUnit.SECONDS.toNanos(3);

    private static final Long REPORTED = Long.MIN_VALUE;

    private final EngineHealth health;
    private final DestroyedGroups destroyedGroups;
    private final Transport transport;
    private final LocalReplicas replicas;
    private final Clock clock;
    private final HostLog log;
    private final @Nullable HostListener listener;

    /** The status of each replica at the last poll, by group. */
    private final Long2ObjectHashMap<ReplicaStatus> statuses = new Long2ObjectHashMap<>();

    /** The indexes that were last reported for a replica. */
    private record Reported(long membership, long snapshot, long first) {}

    private final Long2ObjectHashMap<Reported> reported = new Long2ObjectHashMap<>();
    private final Set<String> connected = new TreeSet<>();
    /** The disconnected hosts, each with the time of the disconnection, or {@link #REPORTED} once it is reported. */
    private final TreeMap<String, Long> disconnected = new TreeMap<>();

    private boolean isFull;
    private long nextLookNs;

    public HostMonitor(
            EngineHealth health,
            DestroyedGroups destroyedGroups,
            Transport transport,
            LocalReplicas replicas,
            Clock clock,
            HostLog log,
            @Nullable HostListener listener) {
        this.health = health;
        this.destroyedGroups = destroyedGroups;
        this.transport = transport;
        this.replicas = replicas;
        this.clock = clock;
        this.log = log;
        this.listener = listener;
        this.nextLookNs = clock.nanoTime();
    }

    @Override
    public String roleName() {
        return "monitor";
    }

    @Override
    public long nextDeadlineNs() {
        return nextLookNs;
    }

    @Override
    public int doWork() {
        long nowNs = clock.nanoTime();
        if (nowNs - nextLookNs < 0) {
            return 0;
        }
        poll();
        log.logChangesIfDue(nowNs, statuses);
        nextLookNs = clock.nanoTime() + LOOK_NS;
        return 0;
    }

    private void poll() {
        boolean full = health.isStoreFull();
        if (full != isFull) {
            isFull = full;
            notifyListeners(full ? HostListener::onStoreFull : HostListener::onStoreHasSpace);
        }
        Map<String, Transport.ConnectionInfo> connections = transport.connections();
        connected.retainAll(connections.keySet()); // the others were forgotten
        disconnected.keySet().retainAll(connections.keySet());
        connections.forEach(this::pollConnection);
        replicas.takeChanges().forEach(this::pollGroup);
        destroyedGroups.takeUnreported().forEach(group -> notifyListeners(each -> each.onGroupDestroyed(group)));
    }

    private void pollGroup(long group) {
        ReplicaHandle handle = replicas.get(group);
        if (handle == null) {
            reported.remove(group);
            log.onStopped(group);
            statuses.remove(group);
            return;
        }
        ReplicaStatus now = handle.status();
        @Nullable ReplicaStatus before = statuses.put(group, now);
        log.onStatus(group, now, nextLookNs);
        if (!handle.isDestroyed()) {
            reportStatusChanges(handle, before, now);
        }
        if (listener != null) {
            reportLogChanges(handle);
        }
    }

    private void pollConnection(String host, Transport.ConnectionInfo connection) {
        if (connection.connected()) {
            disconnected.remove(host);
            if (connected.add(host)) {
                notifyListeners(each -> each.onConnected(host));
            }
            return;
        }
        Long sinceNs = disconnected.putIfAbsent(host, nextLookNs);
        // A host dials all peers again when its cluster id changes. That is no loss unless it lasts.
        boolean isRedial = connection.lastProblem().equals(Transport.ConnectionInfo.NOT_DIALLED);
        boolean isLost = !isRedial && connected.contains(host);
        boolean lasts = sinceNs != null && !sinceNs.equals(REPORTED) && nextLookNs - sinceNs >= GRACE_NS;
        if (isLost || lasts) {
            connected.remove(host);
            disconnected.put(host, REPORTED);
            notifyListeners(each -> each.onDisconnected(host, connection.lastProblem()));
        }
    }

    private void reportStatusChanges(ReplicaHandle handle, @Nullable ReplicaStatus before, ReplicaStatus now) {
        long group = handle.config().groupId();
        long replica = handle.config().replicaId();
        if (before == null ? now.leader().isKnown() : !now.leader().equals(before.leader())) {
            notifyListeners(each -> each.onLeaderChanged(now.leader()));
        }
        if (now.isReady() && (before == null || !before.isReady())) {
            notifyListeners(each -> each.onReplicaReady(group, replica));
        }
        if (now.isRemoved() && (before == null || !before.isRemoved())) {
            notifyListeners(each -> each.onReplicaRemoved(group, replica));
        }
        if (now.hasFailed() && (before == null || !before.hasFailed())) {
            notifyListeners(each -> each.onReplicaFailed(group, replica, now.text()));
        }
    }

    private void reportLogChanges(ReplicaHandle handle) {
        long group = handle.config().groupId();
        MembershipEntry membership = handle.committedMembership();
        SnapshotRecord snapshot = handle.snapshot();
        if (membership == null) {
            return;
        }
        Reported now = new Reported(membership.index(), snapshot == null ? 0 : snapshot.index(), handle.firstIndex());
        Reported before = Objects.requireNonNullElse(reported.put(group, now), new Reported(0, 0, 1));
        if (now.membership > before.membership) {
            notifyListeners(each -> each.onMembershipChanged(group, membership));
        }
        if (snapshot != null && now.snapshot != before.snapshot) {
            notifyListeners(each ->
                    each.onSnapshot(new SnapshotInfo(group, snapshot.index(), snapshot.term(), snapshot.length())));
        }
        if (now.first > before.first) {
            notifyListeners(each -> each.onLogCompacted(group, now.first));
        }
    }

    private void notifyListeners(Consumer<HostListener> change) {
        change.accept(log);
        if (listener != null) {
            try {
                change.accept(listener);
            } catch (Throwable e) { // a listener that throws still gets the next change
                LOG.error("the host listener threw an exception", e);
            }
        }
    }
}
