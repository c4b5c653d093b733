package io.flotilla.sim.fleet;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.check.Invariant;
import io.flotilla.spi.LogDb;
import io.flotilla.statemachine.StateMachineFactory;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One host across its restarts, and the operator that starts its processes and replicas. */
final class FleetHost implements Caller {
    private static final long MAINTENANCE_MS = 500;

    final int number;
    final String id;
    final Application application;
    final MemoryBound memory;
    /** The calls to the current process that have not completed. */
    final IdentityHashMap<CompletableFuture<?>, String> pending = new IdentityHashMap<>();
    /** By group: the time before which the operator leaves its replica stopped. */
    final Map<Long, Long> stoppedUntilMs = new TreeMap<>();

    /** Increases when a process ends. */
    long process;

    long pausedUntilMs;
    boolean wasWiped;
    /** False from a wipe until a group has accepted the new store. */
    boolean isKnownToPeers = true;

    private final Cluster cluster;
    /** The stopped replicas whose last start failed because of a quarantine. */
    private final Set<Long> refusedAsQuarantined = new TreeSet<>();

    private @Nullable NodeHost node;
    private boolean closing;
    private long stalledUntilMs;
    private long fullUntilMs;
    /** The role of the step worker that hangs; empty for none. */
    private String hangingWorker = "";

    /** The log store that was opened last. */
    @Nullable
    LogDb store;

    FleetHost(Cluster cluster, int number) {
        this.cluster = cluster;
        this.number = number;
        this.id = "h" + number;
        this.application = new Application(cluster, this);
        this.memory = new MemoryBound(cluster, this);
    }

    @Override
    public @Nullable NodeHost node() {
        return node;
    }

    @Override
    public long process() {
        return process;
    }

    @Override
    public long pausedUntilMs() {
        return pausedUntilMs;
    }

    @Override
    public IdentityHashMap<CompletableFuture<?>, String> pending() {
        return pending;
    }

    @Override
    public int number() {
        return number;
    }

    NodeHost runningNode() {
        return Objects.requireNonNull(node, id);
    }

    @Override
    public boolean isUp() {
        return node != null && !closing;
    }

    @Nullable
    GroupInfo info(long groupId) {
        if (node == null) {
            return null;
        }
        try {
            return node.info(groupId);
        } catch (FlotillaException.UnknownGroup e) {
            return null;
        }
    }

    boolean isQuarantined(long groupId) {
        GroupInfo info = info(groupId);
        return info != null && info.replicaRole() == ReplicaRole.QUARANTINED;
    }

    @Nullable
    PlacementConfig cachedConfig() {
        return node == null || !cluster.settings.placement()
                ? null
                : node.placement().cached();
    }

    /** Opens the host unless it is open, and starts its replicas after the delay. */
    void open(long startDelayMs) {
        if (node != null) {
            return;
        }
        cluster.log("open " + id + ", replicas start after " + startDelayMs + " ms");
        application.build = application.nextBuild;
        cluster.upgrades.onOpen(this);
        node = cluster.stage.start(id);
        cluster.upgrades.check(this);
        maintainAfter(startDelayMs, process);
    }

    private void maintainAfter(long delayMs, long expectedProcess) {
        cluster.after(delayMs, () -> {
            if (process == expectedProcess) {
                memory.check();
                cluster.upgrades.check(this);
                resumeQuarantined();
                startReplicas();
                cluster.groups.values().forEach(this::checkRepairCount);
                maintainAfter(MAINTENANCE_MS, expectedProcess);
            }
        });
    }

    /** A new replica knows no term at first, but has no index to compare either. */
    void checkRepairCount(GroupModel group) {
        GroupInfo info = info(group.id);
        if (info != null && info.appliedIndex() > 0 && info.replicaRole() != ReplicaRole.REMOVED) {
            cluster.require(
                    info.leader().repairCount() == group.repairCount,
                    Invariant.REPAIR_COUNT,
                    () -> group + " was repaired " + group.repairCount + " times, but " + id + " reports " + info);
        }
    }

    /** The operator takes a few seconds to notice a quarantine, so that placement or a rebuild may come first. */
    private void resumeQuarantined() {
        for (long groupId : List.copyOf(application.threw)) {
            boolean reported = isQuarantined(groupId) || refusedAsQuarantined.contains(groupId);
            if (isUp() && reported && cluster.numbers.chance(15)) {
                cluster.log(id + " resumes group " + groupId);
                cluster.reach("quarantine resumed");
                var unused = runningNode().groups().resume(groupId);
            }
        }
        if (application.build < cluster.highestRequestedVersion
                && runningNode().info().groups().stream()
                        .anyMatch(info ->
                                info.replicaRole() == ReplicaRole.WAITING && info.has(ProblemKind.NEEDS_UPGRADE))) {
            cluster.reach("replica waits for an upgrade");
        }
    }

    /** Starts recorded replicas and new initial members. Those that fail are tried again in the next round. */
    private void startReplicas() {
        NodeHost running = runningNode();
        refusedAsQuarantined.clear();
        try {
            running.groups().startAll(this::factoryUnlessStopped).forEach(this::onStartFailed);

        } catch (FlotillaException.Stopped e) {
            return;
        }
        for (GroupModel group : cluster.liveGroups()) {
            if (node == running && group.creation.isDue(this)) {
                group.creation.start(this, running);
            }
        }
    }

    private void onStartFailed(long groupId, FlotillaException failure) {
        cluster.log(id + " cannot start group " + groupId + ": " + failure.getMessage());
        if (info(groupId) == null && String.valueOf(failure.getMessage()).contains("is quarantined")) {
            refusedAsQuarantined.add(groupId);
        }
    }

    private @Nullable StateMachineFactory factoryUnlessStopped(long groupId) {
        return groupId == Placement.METADATA_GROUP || cluster.nowMs() < stoppedUntilMs.getOrDefault(groupId, 0L)
                ? null
                : application.machines(groupId);
    }

    /** Cuts the power, unless the host is down or closing. */
    void crash() {
        if (isUp()) {
            cluster.log("crash " + id);
            requireNoFailure();
            cluster.groups.values().stream()
                    .map(group -> group.copies.on(id))
                    .filter(Objects::nonNull)
                    .forEach(copy -> copy.parts.onCrash(cluster));
            endProcess();
        }
    }

    /** Closes the host while other events continue. Every call to it must be answered by then. */
    void close() {
        NodeHost running = runningNode();
        cluster.log("close " + id);
        requireNoFailure();
        resumeWorker();
        closing = true;
        running.close();
        cluster.require(
                pending.isEmpty(),
                Invariant.CALLS_END,
                () -> id + " closed without answering " + new TreeSet<>(pending.values()));
        closing = false;
        endProcess();
    }

    /** No fault may disable a host, and only an update that throws may disable a replica. */
    void requireNoFailure() {
        NodeHost running = runningNode();
        boolean failed = running.info().groups().stream()
                .anyMatch(info -> info.replicaRole() == ReplicaRole.FAILED
                        || (info.replicaRole() == ReplicaRole.QUARANTINED
                                && !(application.threw.contains(info.groupId())
                                        && info.status().contains(Application.UpdateFailure.class.getName()))));
        cluster.require(running.health().live() && !failed, Invariant.STAYS_UP, () -> id + ": " + running.status());
    }

    private void endProcess() {
        if (cluster.numbers.chance(50)) {
            cluster.stage.kill(id);
        } else {
            cluster.stage.crash(id);
        }
        node = null;
        process++;
        pending.clear();
        memory.reset();
        freeDisk();
        stalledUntilMs = 0;
        hangingWorker = "";
    }

    /** Erases all disks of a host that is down. */
    void wipe() {
        cluster.log("wipe " + id);
        cluster.stage.wipe(id);
        application.disk.clear();
        wasWiped = true;
        cluster.upgrades.onWiped(this);
        isKnownToPeers = false;
        for (GroupModel group : cluster.groups.values()) {
            group.copies.onLost(id);
            group.anyTombstoneWiped |= group.tombstoneHosts.remove(id);
        }
    }

    void pause(long ms) {
        cluster.log("pause " + id + " for " + ms + " ms");
        pausedUntilMs = Math.max(pausedUntilMs, cluster.nowMs() + ms);
        cluster.world.host(number).pause(ms * 1_000_000);
    }

    /** The log store answers nothing for this long, or until the process ends. */
    void stallDisk(long ms) {
        if (isUp()) {
            cluster.log("stall the disk of " + id + " for " + ms + " ms");
            long untilMs = cluster.nowMs() + ms;
            stalledUntilMs = untilMs;
            updateHangs();
            cluster.after(ms, () -> {
                if (stalledUntilMs == untilMs) {
                    resumeDisk();
                }
            });
        }
    }

    /** Fills the disk of the snapshots, and if {@code withLog} is set that of the log store too. */
    void fillDisk(boolean withLog, long ms) {
        if (isUp()) {
            cluster.log("fill the " + (withLog ? "disks" : "snapshot disk") + " of " + id + " for " + ms + " ms");
            cluster.reach("disk filled");
            cluster.stage.disk(id).setFull(withLog);
            cluster.stage.snapshots(id).setFull(true);
            long untilMs = cluster.nowMs() + ms;
            fullUntilMs = untilMs;
            cluster.after(ms, () -> {
                if (fullUntilMs == untilMs) {
                    freeDisk();
                }
            });
        }
    }

    /** Also called when the process ends: the operator frees space before starting it again. */
    private void freeDisk() {
        cluster.stage.disk(id).setFull(false);
        cluster.stage.snapshots(id).setFull(false);
    }

    private void resumeDisk() {
        if (stalledUntilMs != 0) {
            stalledUntilMs = 0;
            updateHangs();
        }
    }

    /** Hangs one step worker for this long, while the rest of the host runs. */
    void hangWorker(long ms) {
        if (isUp() && hangingWorker.isEmpty()) {
            hangingWorker =
                    "step-" + cluster.numbers.below(cluster.settings.engine().stepWorkers());
            cluster.log("hang " + hangingWorker + " of " + id + " for " + ms + " ms");
            cluster.reach("step worker hung");
            pausedUntilMs = Math.max(pausedUntilMs, cluster.nowMs() + ms);
            updateHangs();
            long hungProcess = process;
            cluster.after(ms, () -> {
                if (process == hungProcess) {
                    resumeWorker();
                }
            });
        }
    }

    private void resumeWorker() {
        if (!hangingWorker.isEmpty()) {
            hangingWorker = "";
            updateHangs();
        }
    }

    private void updateHangs() {
        if (stalledUntilMs == 0) {
            cluster.stage.hang(id, hangingWorker);
        } else {
            cluster.stage.hang(id, hangingWorker, "log", "log-reader");
        }
    }

    /** Ends all faults of this host, and opens it if it is down. */
    void heal() {
        resumeWorker();
        resumeDisk();
        freeDisk();
        application.heal();
        stoppedUntilMs.clear();
        if (application.build < cluster.highestRequestedVersion) {
            crash();
        }
        open(0);
    }

    @Override
    public String toString() {
        return id;
    }
}
