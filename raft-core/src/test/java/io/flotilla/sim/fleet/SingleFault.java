package io.flotilla.sim.fleet;

import io.flotilla.HostHealth;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One host of a converged fleet has one lasting fault. Groups with a healthy quorum must stay available, placement must
 * go on with its other work, and health must report the fault.
 */
final class SingleFault {
    private enum Kind {
        CRASH,
        ISOLATED,
        CUT_LINK,
        STALLED_DISK,
        FULL_DISK,
        FULL_SNAPSHOT_DISK,
        DECLINES,
        FAILS_TO_OPEN,
        FAILS_TO_RESTORE,
        HUNG_APPLY,
        DISTANT
    }

    private static final long HOUR_MS = 3_600_000;
    /** A leader gives up on a stalled or full store after 5 s, and steps down after 7 s and two election timeouts. */
    private static final long STALL_DETECTION_MS = 8000;

    /** A leader hands over after 2 s or two election timeouts, and a busy host looks only every 5 s. */
    private static final long LAG_DETECTION_MS = 7000;

    private static final long DISTANT_ROUND_TRIP_MS = 120;
    private static final long MEASURED_MS = 20_000;
    private static final long EVACUATE_MS = 180_000;
    private static final long THINK_MS = 100;
    /** Election timeouts for the failover, and again for all later interruptions together. */
    private static final int FEW_TIMEOUTS = 4;

    private final Cluster cluster;
    private final Clients clients;
    private final PlacementOperations placement;
    private final Kind kind;
    private final FleetHost victim;
    /** The other end of a cut link. */
    private final FleetHost peer;
    /** A healthy host, through which all requests go. */
    private final FleetHost gateway;

    private final List<Probe> probes = new ArrayList<>();
    private long measureFromMs;
    private boolean over;
    private boolean refusalReported;

    SingleFault(Cluster cluster, Clients clients, PlacementOperations placement) {
        this.cluster = cluster;
        this.clients = clients;
        this.placement = placement;
        this.kind = cluster.numbers.chance(25)
                ? Kind.STALLED_DISK
                : cluster.pick(Stream.of(Kind.values())
                        .filter(this::isPossible)
                        .flatMap(each -> Collections.nCopies(weightOf(each), each).stream())
                        .toList());
        List<FleetHost> chosen = cluster.sample(cluster.hosts, 3);
        this.victim = chosen.get(0);
        this.peer = chosen.get(1);
        this.gateway = chosen.get(2);
    }

    /** Few settings allow these faults, and few fleets show their effect. */
    private static int weightOf(Kind fault) {
        return fault == Kind.DISTANT ? 8 : fault == Kind.HUNG_APPLY ? 3 : 1;
    }

    private boolean isPossible(Kind fault) {
        FleetSettings settings = cluster.settings;
        return switch (fault) {
            case HUNG_APPLY -> !settings.engine().applyWithStep();
            case DISTANT -> !settings.isFinite() && settings.electionMs() >= 8 * DISTANT_ROUND_TRIP_MS;
            default -> true;
        };
    }

    /** Blocks. The fault lasts until the next recovery phase. */
    void run() {
        cluster.log("single fault: " + kind + " of " + victim + ", requests through " + gateway);
        cluster.reach("single fault " + kind);
        List<GroupModel> healthy = cluster.liveGroups().stream()
                .filter(group -> group.copies.canLose(victim.id))
                .toList();
        long leaseMs =
                healthy.stream().mapToLong(group -> group.longestLeaseMs).max().orElse(0);
        long fewTimeoutsMs = (long) FEW_TIMEOUTS * cluster.settings.longestElectionMs() + leaseMs;
        long failoverMs = fewTimeoutsMs
                + (kind == Kind.STALLED_DISK || kind == Kind.FULL_DISK
                        ? STALL_DETECTION_MS
                        : kind == Kind.HUNG_APPLY ? LAG_DETECTION_MS : 0);
        List<GroupModel> probed = cluster.sample(healthy, 6);
        RunningClient running = new RunningClient(cluster, clients, gateway, probed);
        measureFromMs = cluster.nowMs() + failoverMs;
        inject();
        probed.forEach(group -> probes.add(new Probe(group)));
        probes.forEach(Probe::write);
        boolean isImpaired = kind == Kind.HUNG_APPLY || kind == Kind.DISTANT;
        boolean evacuates = cluster.settings.placement() && !isImpaired && cluster.numbers.chance(60);
        if (isImpaired) {
            checkImpairedHost();
        }
        while (cluster.nowMs() < measureFromMs + MEASURED_MS) {
            poll(evacuates);
        }
        over = true;
        for (Probe probe : probes) {
            probe.onProgress();
            cluster.require(
                    probe.blockedMs <= fewTimeoutsMs,
                    Invariant.FAULT_CONTAINED,
                    () -> probe.group + " was blocked for " + probe.blockedMs + " of " + MEASURED_MS + " ms by " + kind
                            + " of " + victim);
        }
        requireVictimReported();
        running.compareWithNewClient();
        if (kind == Kind.HUNG_APPLY) {
            cluster.stage.hang(victim.id);
        }
        if (evacuates) {
            awaitEvacuation(healthy);
        }
    }

    private void checkImpairedHost() {
        ImpairedHost impaired = new ImpairedHost(
                cluster, victim, probes.stream().map(probe -> probe.group).toList());
        if (kind == Kind.DISTANT) {
            impaired.awaitDemotion();
            return;
        }
        cluster.stage.runFor(measureFromMs - cluster.nowMs());
        var unused = peer.runningNode().drain(Duration.ofSeconds(5));
        while (cluster.nowMs() < measureFromMs + MEASURED_MS) {
            impaired.offerLeaderships(gateway);
            cluster.stage.runFor(1000);
        }
        impaired.requireUnready();
    }

    private void inject() {
        long untilMs = cluster.nowMs() + HOUR_MS;
        switch (kind) {
            case CRASH -> victim.crash();
            case ISOLATED -> cluster.hosts.forEach(this::cutFrom);
            case CUT_LINK -> cutFrom(peer);
            case STALLED_DISK -> victim.stallDisk(HOUR_MS);
            case FULL_DISK -> victim.fillDisk(true, HOUR_MS);
            case FULL_SNAPSHOT_DISK -> victim.fillDisk(false, HOUR_MS);
            case HUNG_APPLY ->
                cluster.stage.hang(
                        victim.id,
                        IntStream.range(0, 100)
                                .mapToObj(number -> "apply-" + number)
                                .toArray(String[]::new));
            case DISTANT ->
                cluster.hosts.forEach(other -> {
                    cluster.stage.setDelay(victim.id, other.id, DISTANT_ROUND_TRIP_MS / 2);
                    cluster.stage.setDelay(other.id, victim.id, DISTANT_ROUND_TRIP_MS / 2);
                });
            case DECLINES -> victim.application.declineUntilMs = untilMs;
            case FAILS_TO_OPEN -> victim.application.failOpenUntilMs = untilMs;
            case FAILS_TO_RESTORE -> victim.application.failRestoreUntilMs = untilMs;
        }
    }

    private void cutFrom(FleetHost other) {
        cluster.stage.partition(List.of(victim.id), List.of(other.id));
    }

    private void poll(boolean evacuates) {
        PlacementConfig config = cluster.placementConfig();
        if (evacuates
                && config != null
                && canEvacuate()
                && PlacementOperations.staying(config).contains(peer.id)) {
            placement.update(gateway, this::withPeerLeaving);
        }
        cluster.stage.runFor(1000);
        long refusedAtMs = victim.application.firstRefusalMs;
        if (refusedAtMs >= 0 && !refusalReported) {
            refusalReported = cluster.hosts.stream().anyMatch(host -> reportsRefusal(host.runningNode()));
            cluster.require(
                    refusalReported || cluster.nowMs() < refusedAtMs + 30_000,
                    Invariant.HONEST_HEALTH,
                    () -> "no host reports that " + victim + " has refused a replica: " + kind);
        }
    }

    /** Three healthy hosts must remain. */
    private boolean canEvacuate() {
        return cluster.hosts.size() >= 5 && kind != Kind.CUT_LINK;
    }

    private PlacementConfig withPeerLeaving(PlacementConfig config) {
        PlacementConfig next = config;
        for (FleetHost host : cluster.hosts) {
            next = next.withHost(host.id, new PlacementConfig.Host("", "", false));
        }
        return PlacementOperations.withLeaver(next, peer.id);
    }

    private void awaitEvacuation(List<GroupModel> healthy) {
        long deadlineMs = cluster.nowMs() + EVACUATE_MS;
        for (GroupModel group : healthy) {
            while (canEvacuate() && cluster.isManaged(group) && group.copies.on(peer.id) != null) {
                cluster.require(
                        cluster.nowMs() < deadlineMs,
                        Invariant.FAULT_CONTAINED,
                        () -> group + " does not leave " + peer + " because of " + kind + " of " + victim);
                poll(true);
            }
        }
    }

    private boolean reportsRefusal(NodeHost host) {
        return switch (kind) {
            case FAILS_TO_OPEN -> host.status().contains(Application.OpenFailure.class.getName());
            case FAILS_TO_RESTORE -> host.status().contains(Application.RestoreFailure.class.getName());
            default -> host.health().has(ProblemKind.HOST_AVOIDED);
        };
    }

    private void requireVictimReported() {
        boolean serves = probes.stream().noneMatch(probe -> probe.group.copies.on(victim.id) != null);
        if ((kind == Kind.ISOLATED || kind == Kind.STALLED_DISK) && !serves) {
            HostHealth health = victim.runningNode().health();
            ProblemKind reason = kind == Kind.ISOLATED ? ProblemKind.PEER_DISCONNECTED : ProblemKind.LOG_STORE_STALLED;
            cluster.require(
                    !health.ready() && health.has(reason),
                    Invariant.HONEST_HEALTH,
                    () -> victim + " has " + kind + ", but reports " + health);
        }
    }

    /** The time that a write may take longer because its parts do not fit the replication window. */
    private long partsMs() {
        FleetSettings settings = cluster.settings;
        return settings.partsMs() + (kind == Kind.DISTANT ? settings.extraRoundTrips() * DISTANT_ROUND_TRIP_MS : 0);
    }

    /** Writes to one group, one request at a time, and adds up the long waits. */
    private final class Probe {
        final GroupModel group;
        long progressMs;
        long blockedMs;

        Probe(GroupModel group) {
            this.group = group;
        }

        void write() {
            if (!over) {
                clients.write(group, gateway, cluster.settings.electionMs() + partsMs(), failure -> {
                    if (failure == null) {
                        onProgress();
                    }
                    cluster.after(THINK_MS, this::write);
                });
            }
        }

        void onProgress() {
            long waitMs = cluster.nowMs() - Math.max(progressMs, measureFromMs) - THINK_MS;
            blockedMs += waitMs > cluster.settings.electionMs() / 2 + partsMs() ? waitMs : 0;
            progressMs = cluster.nowMs();
        }
    }
}
