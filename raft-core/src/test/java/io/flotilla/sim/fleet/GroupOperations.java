package io.flotilla.sim.fleet;

import io.flotilla.ConsistencyReport;
import io.flotilla.FlotillaException;
import io.flotilla.InitialData;
import io.flotilla.SnapshotInfo;
import io.flotilla.StoppedHost;
import io.flotilla.model.Compression;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.raft.Repair;
import io.flotilla.sim.check.Invariant;
import io.flotilla.snapshot.FileSnapshotStorage;
import io.flotilla.snapshot.SnapshotReader;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.statemachine.StateMachineKind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** An operator's calls that create, change and destroy groups. */
final class GroupOperations {
    private static final long TIMEOUT_MS = 5000;

    private final Cluster cluster;
    private final Calls calls;
    private final Path exports;
    private long lastManagedId;
    private long lastOtherId = Cluster.MANAGED_GROUPS;

    /** @param exports a directory for exported snapshots */
    GroupOperations(Cluster cluster, Calls calls, Path exports) {
        this.cluster = cluster;
        this.calls = calls;
        this.exports = exports;
    }

    GroupModel create() {
        return add(cluster.pick(List.of(StateMachineKind.values())), ChainState.EMPTY);
    }

    private GroupModel add(StateMachineKind kind, ChainState initial) {
        boolean managed =
                cluster.settings.placement() && lastManagedId < Cluster.MANAGED_GROUPS && cluster.numbers.chance(85);
        long voters = switch (cluster.settings.theme()) {
            case LEASES, IDLE -> 3;
            case MEMBERSHIP -> cluster.numbers.pick(2, 2, 3);
            case GENERAL, PLACEMENT, LIFE_CYCLE, APPLICATION -> cluster.numbers.pick(3, 3, 3, 3, 1, 2, 5);
        };
        List<FleetHost> hosts = cluster.sample(cluster.hosts, voters);
        if (hosts.stream().allMatch(host -> host.wasWiped) && hosts.stream().anyMatch(host -> !host.isKnownToPeers)) {
            hosts = cluster.hosts; // on these hosts alone, the group would count as a second cluster
        }
        return GroupModel.add(cluster, managed ? ++lastManagedId : ++lastOtherId, hosts, kind, initial);
    }

    /**
     * Creates a group whose initial members start at different times. One of them may be left to its resolver, or all
     * to {@code create}.
     */
    GroupModel createSlowly() {
        GroupModel group = create();
        if (cluster.hasRegistry
                || (cluster.hosts.stream().noneMatch(host -> host.wasWiped) && cluster.numbers.chance(30))) {
            group.creation.useCreateCalls(calls);
            return group;
        }
        Map<String, Long> due = group.creation.dueAtMs;
        due.replaceAll((host, ms) -> cluster.nowMs() + cluster.numbers.pick(0, 0, 3000));
        String skipped = cluster.pick(List.copyOf(due.keySet()));
        // A wiped host waits for all other initial members, so it cannot prompt the missing one to start.
        boolean prompted = due.keySet().stream().anyMatch(id -> !id.equals(skipped) && !cluster.host(id).wasWiped);
        if (due.size() >= 3 && prompted && cluster.numbers.chance(30)) {
            cluster.log("the operator of " + skipped + " never starts " + group);
            due.remove(skipped);
        }
        return group;
    }

    /** Exports a snapshot of a group, and creates another group from it. Blocks. */
    @Nullable
    GroupModel exportAndImport(GroupModel source) {
        FleetHost host = cluster.leaderOrAny(source);
        if (!host.isUp() || cluster.hasRegistry) {
            return null;
        }
        ChainState atLeast = source.history.latest();
        Path file = exports.resolve(cluster.trace.size() + ".snapshot");
        cluster.log(host + ": export " + source);
        try {
            SnapshotInfo exported = host.runningNode().exportSnapshot(source.id, file);
            ChainState state = readState(file);
            source.history.onRead("an export", atLeast, state);
            GroupModel group = add(source.kind, state);
            group.creation.snapshot = file;
            group.repairCount = Repair.count(exported.term());
            return group;
        } catch (FlotillaException e) {
            cluster.log(host + ": export " + source + ": " + e);
            return null;
        }
    }

    private static ChainState readState(Path file) {
        try (SnapshotStorage.StoredFile stored = FileSnapshotStorage.openFile(file)) {
            return ChainState.decode(new SnapshotReader(stored).state().readAllBytes());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Restores the state of a group under a new id. Its hosts are stopped for that. */
    @Nullable
    GroupModel restore(GroupModel source) {
        ChainState state = source.history.latest();
        if (cluster.hasRegistry
                || state.index() == 0
                || cluster.hosts.stream().anyMatch(host -> !host.isUp() && host.node() != null)) {
            return null;
        }
        GroupModel group = add(source.kind, state);
        group.repairCount = 1; // the import of a state counts as a restore
        InitialData data = new InitialData(source.kind, state.index(), state.hash(), out -> out.write(state.encode()));
        for (String hostId : group.creation.members.values()) {
            FleetHost host = cluster.host(hostId);
            host.crash();
            try (StoppedHost stopped = cluster.stage.stopped(hostId)) {
                stopped.importState(group.creation.config(host), data);
            }
            cluster.after(cluster.numbers.below(1000), () -> host.open(0));
        }
        cluster.reach("group restored");
        return group;
    }

    void destroy(GroupModel group) {
        if (cluster.liveGroups().size() > 1 && group.creation.isComplete()) {
            group.destroyRequested = true;
            boolean force = cluster.hasRegistry && cluster.numbers.chance(50);
            group.destroyForced |= force;
            calls.<@Nullable Void>operate(
                    anyHost(),
                    (force ? "forceDestroy " : "destroy ") + group,
                    TIMEOUT_MS,
                    (node, timeout) -> force
                            ? node.groups().forceDestroy(group.id, timeout)
                            : node.groups().destroy(group.id, timeout),
                    done -> {
                        group.destroyed = true;
                        group.destroyAcknowledged = true;
                    });
        }
    }

    /** Stops a replica for a while, and deletes it if {@code delete} is set and the group can do without it. */
    void stopReplica(GroupModel group, boolean delete) {
        FleetHost host = anyHost();
        long process = host.process;
        host.stoppedUntilMs.put(group.id, cluster.nowMs() + cluster.numbers.skewed(500, 8000));
        calls.<@Nullable Void>operate(
                host,
                "stopReplica of " + group,
                Calls.NO_TIMEOUT,
                (node, timeout) -> node.groups().stopReplica(group.id),
                done -> cluster.after(0, () -> {
                    if (delete && host.process == process) {
                        deleteReplica(group, host);
                    }
                }));
    }

    private void deleteReplica(GroupModel group, FleetHost host) {
        Copies.Copy copy = group.copies.on(host.id);
        if (copy != null
                && host.info(group.id) == null
                && group.creation.isComplete()
                && group.copies.canLose(host.id)) {
            copy.lost = true;
            calls.operate(
                    host,
                    "deleteReplica of " + group,
                    Calls.NO_TIMEOUT,
                    (node, timeout) -> node.groups().deleteReplica(group.id));
        }
    }

    /** Sets a random membership. Groups under placement are left to it. */
    void changeMembers(GroupModel group) {
        if (cluster.isManaged(group)) {
            return;
        }
        MembershipEntry current = group.copies.committed();
        long voters = cluster.numbers.pick(1, 2, 2, 2, 3, 3);
        long others = cluster.numbers.pick(0, 1, 1, 1, 2);
        Map<String, MemberSpec> target = new TreeMap<>();
        for (FleetHost host : cluster.sample(cluster.hosts, cluster.hosts.size())) {
            Member member = current == null
                    ? null
                    : current.membership().members().values().stream()
                            .filter(each -> each.hostId().equals(host.id))
                            .findFirst()
                            .orElse(null);
            // A member cannot change between witness and full replica.
            if (voters > 0 && (member == null || !member.witness())) {
                voters--;
                target.put(host.id, MemberSpec.voter(""));
            } else if (others > 0 && (member == null || member.witness())) {
                others--;
                target.put(
                        host.id,
                        member != null || cluster.numbers.chance(80) ? MemberSpec.witness("") : MemberSpec.learner(""));
            }
        }
        Map<String, MemberRole> roles = new TreeMap<>();
        target.forEach((host, spec) -> roles.put(host, spec.role()));
        calls.operate(
                anyHost(),
                "reconfigure " + group + " to " + roles,
                TIMEOUT_MS,
                (node, timeout) -> node.reconfigure(group.id, target, timeout));
    }

    /** Adds a voter, or a witness to two voters. */
    void addMember(GroupModel group) {
        MembershipEntry current = group.copies.committed();
        if (cluster.isManaged(group) || current == null) {
            return;
        }
        Membership membership = current.membership();
        MemberSpec role =
                membership.voters().size() == 2 && membership.witnesses().isEmpty()
                        ? MemberSpec.witness("")
                        : MemberSpec.voter("");
        List<FleetHost> spare = cluster.hosts.stream()
                .filter(host -> !membership.hasHost(host.id))
                .toList();
        if (!spare.isEmpty() && (membership.members().size() < 3 || cluster.numbers.chance(20))) {
            FleetHost added = cluster.pick(spare);
            calls.operate(
                    anyHost(),
                    "setMember " + added + " of " + group + " as " + role.role(),
                    TIMEOUT_MS,
                    (node, timeout) -> node.groups().setMember(group.id, added.id, role, timeout));
        }
    }

    void removeLeader(GroupModel group) {
        FleetHost leader = cluster.leaderOrAny(group);
        if (!cluster.isManaged(group)) {
            calls.operate(
                    anyHost(),
                    "removeMember " + leader + " of " + group,
                    TIMEOUT_MS,
                    (node, timeout) -> node.groups().removeMember(group.id, leader.id, timeout));
        }
    }

    void transfer(GroupModel group) {
        FleetHost target = anyHost();
        calls.operate(
                cluster.leaderOrAny(group),
                "transferLeadership of " + group + " to " + target,
                TIMEOUT_MS,
                (node, timeout) -> node.transferLeadership(group.id, target.id, timeout));
    }

    void setLease(GroupModel group, long leaseMs) {
        group.longestLeaseMs = Math.max(group.longestLeaseMs, leaseMs);
        calls.operate(
                cluster.leaderOrAny(group),
                "setLease of " + group + " to " + leaseMs + " ms",
                cluster.numbers.pick(100, TIMEOUT_MS),
                (node, timeout) -> node.groups().setLease(group.id, Duration.ofMillis(leaseMs), timeout));
    }

    void setCompression(GroupModel group) {
        Compression compression = cluster.numbers.chance(80) ? Compression.LZ4 : Compression.NONE;
        calls.operate(
                anyHost(),
                "setCompression of " + group + " to " + compression,
                TIMEOUT_MS,
                (node, timeout) -> node.groups().setCompression(group.id, compression, timeout));
    }

    void enableTime(GroupModel group) {
        calls.<MembershipEntry>operate(
                anyHost(),
                "enableTime of " + group,
                2 * TIMEOUT_MS,
                (node, timeout) -> node.groups()
                        .enableTime(group.id, timeout.dividedBy(2))
                        .thenCompose(enabled -> node.membership(group.id, timeout.dividedBy(2))),
                entry -> cluster.require(
                        entry.membership().features().supports(GroupFeatures.TIME),
                        Invariant.GROUP_TIME,
                        () -> group + " has no group time after enableTime: " + entry));
    }

    /** Rebuilds a replica, whatever the state of its group. {@link ObservedStore} checks the deletion. */
    void rebuild(GroupModel group) {
        List<FleetHost> members = cluster.hosts.stream()
                .filter(host -> group.copies.on(host.id) != null)
                .toList();
        if (members.isEmpty()) {
            return;
        }
        List<FleetHost> failed =
                members.stream().filter(host -> host.isQuarantined(group.id)).toList();
        FleetHost host = cluster.pick(failed.isEmpty() ? members : failed);
        calls.<@Nullable Void>operate(
                host,
                "rebuild of " + group,
                2 * TIMEOUT_MS,
                (node, timeout) -> node.groups().rebuild(group.id, timeout),
                done -> {
                    cluster.require(
                            group.copies.wasRemovedFrom(host.id),
                            Invariant.FAILED_STATE,
                            () -> host + " has rebuilt " + group + ", but keeps its replica");
                    cluster.reach(failed.isEmpty() ? "working replica rebuilt" : "failed replica rebuilt");
                });
    }

    void requireVersion(GroupModel group) {
        int version = 1 + (int) cluster.numbers.below(Versions.NEWEST);
        cluster.highestRequestedVersion = Math.max(cluster.highestRequestedVersion, version);
        calls.<@Nullable Void>operate(
                anyHost(),
                "requireVersion " + version + " of " + group,
                TIMEOUT_MS,
                (node, timeout) -> node.groups().requireVersion(group.id, version, timeout),
                done -> group.versions.onRequired(version));
    }

    void checkConsistency(GroupModel group) {
        calls.<ConsistencyReport>operate(
                anyHost(),
                "checkConsistency of " + group,
                TIMEOUT_MS,
                (node, timeout) -> node.groups().checkConsistency(group.id, timeout),
                report -> cluster.require(report.divergent().isEmpty(), Invariant.DETERMINISM, report::toString));
    }

    /** Takes a snapshot on every host, which lets them compact their logs. */
    void snapshot(GroupModel group) {
        for (FleetHost host : cluster.hosts) {
            calls.make(
                    host,
                    "snapshot",
                    TIMEOUT_MS,
                    (node, timeout) -> node.snapshot(group.id, timeout),
                    taken -> {},
                    failure -> {});
        }
    }

    private FleetHost anyHost() {
        return cluster.pick(cluster.hosts);
    }
}
