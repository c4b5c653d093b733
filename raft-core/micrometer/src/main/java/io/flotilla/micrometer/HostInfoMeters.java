package io.flotilla.micrometer;

import io.flotilla.GroupInfo;
import io.flotilla.HostInfo;
import io.flotilla.PeerInfo;
import io.flotilla.ReplicaRole;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The meters that are computed from {@link HostInfo}. They may be read from any thread. */
final class HostInfoMeters {
    /** Micrometer does not announce a scrape, so reads within this time share one {@link HostInfo}. */
    private static final long CACHE_NS = 500_000_000L;

    /** Values of the {@code queue} tag, and their keys in {@link HostInfo#underWay}. */
    private static final Map<String, String> QUEUE_DEPTHS = Map.of(
            "reads", "reads_waiting",
            "forwarded", "forwarded_requests",
            "deferred", "early_requests",
            "log_writes", "write_batches",
            "replication", "replicates_in_flight",
            "apply", "user_work",
            "snapshots", "snapshots_waiting");

    private static final Map<String, String> QUEUE_BYTES = Map.of(
            "proposals", "proposal_bytes",
            "inbound", "inbound_bytes",
            "clients", "client_bytes",
            "replication", "replicate_bytes_in_flight");

    private final MeterRegistry registry;
    private final Tags tags;
    private final Supplier<HostInfo> source;
    private final List<Meter> meters = new ArrayList<>();
    private final Set<String> peers = new TreeSet<>();
    private boolean closed;
    private @Nullable HostInfo cached;
    private long cachedAtNs;

    HostInfoMeters(MeterRegistry registry, Tags tags, Supplier<HostInfo> source) {
        this.registry = registry;
        this.tags = tags;
        this.source = source;
    }

    /** Registers the meters. Call once. */
    synchronized void register() {
        counter("flotilla.elections", "Pre-votes and elections started locally", total("campaigns"));
        counter("flotilla.leader.changes", "Changes of leader, role or term", total("leader_changes"));
        counter("flotilla.read.rounds", "ReadIndex quorum confirmations", total("read_rounds"));
        counter("flotilla.log.written.bytes", "Entries written to the log", total("log_bytes"));
        counter("flotilla.snapshots", "Snapshots taken by local replicas", total("snapshots"));
        counter("flotilla.frames.dropped", "Inbound frames dropped", total("frames_dropped_inbound"));
        counter(
                "flotilla.log.fsyncs",
                "Device flushes of the log store",
                info -> info.store().syncs());
        gauge(
                "flotilla.clients.connected",
                "Connections of clients",
                info -> info.underWay().getOrDefault("client_connections", 0L));
        gauge(
                "flotilla.sessions",
                "Open sessions of the local replicas",
                info -> info.counters().getOrDefault("sessions", 0L));
        gauge(
                "flotilla.log.disk.bytes",
                "Size of the log store on disk",
                info -> info.store().fileBytes());
        gauge(
                "flotilla.log.live.bytes",
                "Log store data that is still needed",
                info -> info.store().liveBytes());
        gauge(
                "flotilla.log.budget.bytes",
                "Log budget of the host",
                info -> info.logBudget().budgetBytes());
        gauge(
                "flotilla.log.budget.used.bytes",
                "Log that counts against the budget",
                info -> info.logBudget().usedBytes());
        gauge(
                "flotilla.log.pinned.bytes",
                "Log that is kept for snapshot transfers",
                info -> info.logBudget().pinnedBytes());
        registerState();
        gauge("flotilla.groups.underreplicated", "Local groups with too few copies", HostInfo::underReplicatedGroups);
        QUEUE_DEPTHS.forEach(
                (queue, key) -> gauge("flotilla.queue.depth", "Pending items", pending(key), "queue", queue));
        QUEUE_BYTES.forEach(
                (queue, key) -> gauge("flotilla.queue.bytes", "Pending bytes", pending(key), "queue", queue));
        for (ReplicaRole role : ReplicaRole.values()) {
            String label = FlotillaMetrics.label(role);
            gauge(
                    "flotilla.replicas",
                    "Local replicas",
                    countGroups(group -> group.role().equals(label)),
                    "role",
                    label);
        }
        gauge(
                "flotilla.replicas.leaderless",
                "Local replicas that know no leader",
                countGroups(group -> !group.leader().isKnown() && isMember(group)));
        gauge(
                "flotilla.peers.disconnected",
                "Peers without an outbound connection",
                info -> info.connections().values().stream()
                        .filter(peer -> !peer.connected())
                        .count());
        registerLagGauge("commit", group -> group.lastIndex() - group.commitIndex());
        registerLagGauge("apply", group -> group.commitIndex() - group.appliedIndex());
        registerLagGauge("replication", HostInfoMeters::replicationLag);
    }

    private void registerState() {
        gauge(
                "flotilla.state.free.bytes",
                "Free space on the disk of the state; -1 if unknown",
                info -> info.state().freeBytes());
        gauge(
                "flotilla.state.reserve.bytes",
                "Free space below which that disk is low; -1 if unknown",
                info -> info.state().reserveBytes());
        gauge(
                "flotilla.state.unowned.bytes",
                "Directories that no replica owns",
                info -> info.state().unownedBytes());
        gauge(
                "flotilla.replicas.damaged",
                "Local replicas with a damaged state",
                info -> info.state().damagedReplicas());
    }

    /** Registers the meters of the peers that have none yet, and removes those of forgotten peers. */
    synchronized void registerPeers(HostInfo info) {
        if (peers.retainAll(info.connections().keySet())) {
            meters.stream().filter(this::isOfForgottenPeer).forEach(registry::remove);
            meters.removeIf(this::isOfForgottenPeer);
        }
        for (String peer : info.connections().keySet()) {
            if (!closed && peers.add(peer)) {
                registerPeer(peer);
            }
        }
    }

    private boolean isOfForgottenPeer(Meter meter) {
        Meter.Id id = meter.getId();
        return id.getName().startsWith("flotilla.peer.") && !peers.contains(String.valueOf(id.getTag("peer")));
    }

    private void registerPeer(String peer) {
        meters.add(TimeGauge.builder(
                        "flotilla.peer.round.trip",
                        this,
                        TimeUnit.NANOSECONDS,
                        reader(ofPeer(peer, PeerInfo::roundTripNs)))
                .description("Shortest recent round trip")
                .tags(tags.and("peer", peer))
                .register(registry));
        gauge(
                "flotilla.peer.inflight.bytes",
                "Data without a receipt",
                ofPeer(peer, PeerInfo::inFlightBytes),
                "peer",
                peer);
        gauge(
                "flotilla.peer.waiting.groups",
                "Groups and requests that wait for the link",
                ofPeer(peer, PeerInfo::waitingGroups),
                "peer",
                peer);
        counter(
                "flotilla.peer.resent.bytes",
                "Entries sent a second time",
                ofPeer(peer, PeerInfo::resentBytes),
                "peer",
                peer);
    }

    private static ToLongFunction<HostInfo> ofPeer(String peer, ToLongFunction<PeerInfo> value) {
        return info -> {
            PeerInfo link = info.peers().get(peer);
            return link == null ? 0 : value.applyAsLong(link);
        };
    }

    /** Removes the meters from the registry. */
    synchronized void close() {
        closed = true;
        meters.forEach(registry::remove);
    }

    /**
     * Match indexes are up to a second old, so comparing them with the current last index would report lag that does
     * not exist.
     */
    private static long replicationLag(GroupInfo group) {
        Collection<Long> matched = group.matched().values();
        return matched.isEmpty() ? 0 : Collections.max(matched) - Collections.min(matched);
    }

    private static boolean isMember(GroupInfo group) {
        return group.replicaRole() != ReplicaRole.REMOVED;
    }

    private static ToLongFunction<HostInfo> total(String key) {
        return info -> info.counters().getOrDefault(key, 0L);
    }

    private static ToLongFunction<HostInfo> pending(String key) {
        return info -> info.underWay().getOrDefault(key, 0L);
    }

    private static ToLongFunction<HostInfo> countGroups(Predicate<GroupInfo> condition) {
        return info -> info.groups().stream().filter(condition).count();
    }

    private void registerLagGauge(String stage, ToLongFunction<GroupInfo> entries) {
        ToLongFunction<HostInfo> largest = info -> info.groups().stream()
                .filter(HostInfoMeters::isMember)
                .mapToLong(entries)
                .reduce(0, Math::max);
        gauge("flotilla.lag.entries", "Largest lag of any local group", largest, "stage", stage);
    }

    private void counter(String name, String description, ToLongFunction<HostInfo> value, String... labels) {
        meters.add(FunctionCounter.builder(name, this, reader(value))
                .description(description)
                .tags(tags.and(labels))
                .register(registry));
    }

    private void gauge(String name, String description, ToLongFunction<HostInfo> value, String... labels) {
        meters.add(Gauge.builder(name, this, reader(value))
                .description(description)
                .tags(tags.and(labels))
                .register(registry));
    }

    private static ToDoubleFunction<HostInfoMeters> reader(ToLongFunction<HostInfo> value) {
        return self -> (double) value.applyAsLong(self.info());
    }

    private synchronized HostInfo info() {
        if (cached == null || nowNs() - cachedAtNs >= CACHE_NS) {
            cached = source.get();
            registerPeers(cached);
            cachedAtNs = nowNs(); // timed after the call, so a slow call is not repeated for the next meter
        }
        return cached;
    }

    private long nowNs() {
        return registry.config().clock().monotonicTime();
    }
}
