package io.flotilla.sim.fleet.episode;

import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.fleet.episode.FragileMachine.Fault;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;

/**
 * The snapshots of some groups or of one host fail for as long as the checks take, under load and with a small log
 * budget. The groups that do not depend on the fault must keep serving, gain members, compact their logs, and regain a
 * quorum through a snapshot. When the fault ends, the other groups must catch up, and nothing may be left over.
 */
final class SnapshotFaults {
    /** Host h1 leads all groups at first, and the affected groups are adding h4. */
    enum Kind {
        SAVES_THROW_IN_GROUPS(Fault.SAVE_THROWS, ""),
        SAVES_HANG_IN_GROUPS(Fault.SAVE_HANGS, ""),
        SLOW_SAVES_IN_GROUPS(Fault.SAVE_TRICKLES, ""),
        SLOW_RESTORES_IN_GROUPS(Fault.RESTORE_TRICKLES, ""),
        RESTORES_HANG_IN_GROUPS(Fault.RESTORE_HANGS, ""),
        SAVES_THROW_ON_SENDER(Fault.SAVE_THROWS, "h1"),
        SAVES_HANG_ON_SENDER(Fault.SAVE_HANGS, "h1"),
        FULL_STORAGE_ON_SENDER(Fault.NONE, "h1"),
        MISSING_FILES_ON_SENDER(Fault.NONE, "h1"),
        DAMAGED_FILES_ON_SENDER(Fault.NONE, "h1"),
        FULL_STORAGE_ON_RECEIVER(Fault.NONE, "h4"),
        RESTORES_HANG_ON_RECEIVER(Fault.RESTORE_HANGS, "h4");

        final Fault fault;
        /** The host on which every group has the fault; empty if some groups have it on every host. */
        final String host;

        Kind(Fault fault, String host) {
            this.fault = fault;
            this.host = host;
        }
    }

    private static final List<Long> HEALTHY = List.of(100L, 101L);
    private static final long NEW_GROUP = 200;
    private static final long LOG_BUDGET_BYTES = 1 << 20;
    private static final byte[] COMMAND = new byte[16 << 10];
    private static final long WRITE_PAUSE_MS = 500;
    /** A leader whose updates wait for a hung save hands over after a few seconds. */
    private static final long MAX_WRITE_GAP_MS = 15_000;
    /** A leader waits 30 s for a save that hangs. */
    private static final long STEP_MS = 90_000;

    private static final long QUORUM_MS = 30_000;
    /** The pause after a failed snapshot grows to five minutes. */
    private static final long RECOVERY_MS = 400_000;

    private final Episode episode;
    private final Kind kind;
    private final StateMachineKind machineKind;
    private final List<Long> affected;
    private final FragileMachine.Shared machines;
    /** By group: when a write last succeeded. */
    private final Map<Long, Long> writtenMs = new TreeMap<>();

    private boolean lasts;
    private boolean loaded = true;

    private SnapshotFaults(Episode episode, Kind kind) {
        this.episode = episode;
        this.kind = kind;
        this.machineKind =
                List.of(StateMachineKind.values()).get((int) episode.numbers.below(StateMachineKind.values().length));
        this.affected =
                LongStream.range(0, episode.numbers.pick(2, 4, 6)).boxed().toList();
        this.machines = new FragileMachine.Shared(episode, this::faultOf);
        episode.machines = hostId -> FragileMachine.factory(machineKind, machines, hostId);
    }

    static void run(long seed, Kind kind) {
        // With the lower limit, the files that wait for a host count against its quota.
        InternalLimits limits = InternalLimits.PRODUCTION.withLaggingLogBytes(
                new SeededNumbers(seed).pick(LOG_BUDGET_BYTES, InternalLimits.PRODUCTION.laggingLogBytes()));
        try (Episode episode = new Episode(seed, Invariant.SNAPSHOTS_CONTAINED, false, LOG_BUDGET_BYTES, limits)) {
            new SnapshotFaults(episode, kind).run();
        }
    }

    private Fault faultOf(String hostId, long group) {
        return lasts && (kind.host.isEmpty() ? affected.contains(group) : kind.host.equals(hostId))
                ? kind.fault
                : Fault.NONE;
    }

    private void run() {
        Episode.HOSTS.forEach(episode::open);
        affected.forEach(this::createAndCompact);
        HEALTHY.forEach(this::createAndCompact);
        episode.stage.setDelays(episode.numbers.pick(0, 0, 40));
        setFault(true);
        affected.forEach(group -> {
            var unused = host("h1").addMember(group, "h4", "", Episode.TIMEOUT);
        });
        episode.stage.runFor(episode.numbers.pick(1_000, 15_000, 45_000));

        requireNewMembers();
        requireCompaction();
        requireFaultReported();
        if (!kind.host.equals("h1")) {
            requireQuorumThroughASnapshot();
        }

        if (kind.host.isEmpty() && (kind.fault == Fault.RESTORE_HANGS || kind.fault == Fault.RESTORE_TRICKLES)) {
            requireStartBesideSlowRestores();
        }
        setFault(false);
        requireRecovery();
    }

    private void createAndCompact(long group) {
        episode.create(group, group + 1, "h1", "h2", "h3");
        episode.await(host("h1").transferLeadership(group, 1, Episode.TIMEOUT));
        episode.await(host("h1").propose(group, COMMAND, Episode.TIMEOUT, Routing.FORWARD));
        for (String hostId : List.of("h1", "h2", "h3")) {
            episode.await(host(hostId).read(group, "count", Episode.TIMEOUT));
            if (machineKind != StateMachineKind.ON_DISK) {
                episode.await(host(hostId).snapshot(group, Episode.TIMEOUT));
            }
            episode.until(() -> host(hostId).info(group).firstIndex() > 2, "a log is not compacted");
        }
        writtenMs.put(group, episode.stage.nowMs());
        keepWriting(group);
    }

    /** Writes through h5, which is never faulty. */
    private void keepWriting(long group) {
        var unused = host("h5")
                .propose(group, COMMAND, Duration.ofSeconds(3), Routing.FORWARD)
                .whenComplete((result, failure) -> {
                    if (failure == null) {
                        writtenMs.put(group, episode.stage.nowMs());
                    }
                    if (loaded) {
                        episode.after(WRITE_PAUSE_MS, () -> keepWriting(group));
                    }
                });
    }

    private void setFault(boolean value) {
        lasts = value;
        switch (kind) {
            case FULL_STORAGE_ON_SENDER, FULL_STORAGE_ON_RECEIVER ->
                episode.stage.snapshots(kind.host).setFull(value);
            case MISSING_FILES_ON_SENDER, DAMAGED_FILES_ON_SENDER -> spoilFiles(0);
            default -> {}
        }
    }

    /** Spoils every file soon after it is saved. */
    private void spoilFiles(long seenCommits) {
        var disk = episode.stage.snapshots(kind.host);
        if (lasts) {
            if (kind == Kind.MISSING_FILES_ON_SENDER) {
                disk.lose("");
            } else if (disk.commits() != seenCommits) {
                disk.cutAll();
            }
            long commits = disk.commits();
            episode.after(20, () -> spoilFiles(commits));
        }
    }

    private void requireNewMembers() {
        String added = kind.host.isEmpty() ? "h4" : "h5";
        episode.await(host("h2").groups().create(NEW_GROUP, List.of("h2", "h4"), Duration.ofSeconds(10)));
        for (long group : HEALTHY) {
            var unused = host("h2").addMember(group, added, "", Duration.ofMillis(STEP_MS));
        }
        for (long group : HEALTHY) {
            whileServing(() -> hasVoter(group, added), "group " + group + " does not gain a member");
        }
    }

    private void requireCompaction() {
        for (long group : HEALTHY) {
            long written = host("h2").info(group).lastIndex();
            for (String hostId : List.of("h1", "h2", "h3")) {
                whileServing(
                        () -> hostId.equals(kind.host)
                                || host(hostId).info(group).firstIndex() > written,
                        hostId + " does not compact the log of group " + group);
            }
        }
    }

    private void whileServing(BooleanSupplier condition, String violation) {
        within(
                STEP_MS,
                () -> {
                    for (long group : HEALTHY) {
                        episode.require(
                                episode.stage.nowMs() - writtenMs.getOrDefault(group, 0L) < MAX_WRITE_GAP_MS,
                                () -> "group " + group + " accepts no writes" + describeHosts());
                    }
                    return condition.getAsBoolean();
                },
                violation);
    }

    private void requireFaultReported() {
        boolean restoreHangs = kind == Kind.RESTORES_HANG_IN_GROUPS || kind == Kind.RESTORES_HANG_ON_RECEIVER;
        boolean hangs = restoreHangs || kind == Kind.SAVES_HANG_IN_GROUPS || kind == Kind.SAVES_HANG_ON_SENDER;
        String cause = switch (kind) {
            case SAVES_THROW_IN_GROUPS, SAVES_THROW_ON_SENDER -> "cannot take a snapshot";

            case FULL_STORAGE_ON_SENDER, FULL_STORAGE_ON_RECEIVER -> "no space left";
            default -> "";
        };
        String hostId = restoreHangs || kind.host.equals("h4") ? "h4" : "h1";
        if (!hangs && hostId.equals("h1")) {
            // The failure of a snapshot that nothing needs any more is not reported for ever.
            episode.await(host("h5").propose(HEALTHY.get(0), COMMAND, Episode.TIMEOUT, Routing.FORWARD));
            var unused = host("h1").snapshot(kind.host.isEmpty() ? affected.get(0) : HEALTHY.get(0), Episode.TIMEOUT);
        }
        whileServing(
                () -> hangs
                        ? host(hostId).health().has(ProblemKind.NO_PROGRESS)
                        : host(hostId).status().contains(cause),
                hostId + " does not report " + kind);
    }

    /** Host h3 misses compacted entries, and returns when h2 fails. */
    private void requireQuorumThroughASnapshot() {
        long group = HEALTHY.get(0);
        String added = kind.host.isEmpty() ? "h4" : "h5";
        episode.await(host("h2").groups().removeMember(group, added, Episode.TIMEOUT));
        episode.await(host("h1").transferLeadership(group, 1, Episode.TIMEOUT));
        episode.stage.crash("h3");
        machines.onCrash("h3");
        long missed = host("h1").info(group).lastIndex() + 1;
        whileServing(() -> host("h1").info(group).firstIndex() > missed, "the log for h3 is not compacted");
        episode.stage.crash("h2");
        machines.onCrash("h2");
        long crashedMs = episode.stage.nowMs();
        reopen("h3");
        within(
                QUORUM_MS,
                () -> writtenMs.getOrDefault(group, 0L) > crashedMs + 1_000,
                "group " + group + " has a healthy majority, but accepts no writes");
        reopen("h2");
    }

    /** Host h3 restarts, and must restore the affected groups first. */
    private void requireStartBesideSlowRestores() {
        episode.stage.crash("h3");
        machines.onCrash("h3");
        NodeHost restarted = episode.stage.start("h3");
        var unused = restarted.groups().startAllAsync(group -> episode.machines.apply("h3"));
        whileServing(
                () -> restarted.info().groups().stream()
                                .filter(info -> HEALTHY.contains(info.groupId())
                                        && info.leader().isKnown())
                                .count()
                        == HEALTHY.size(),
                "the healthy groups do not start");
    }

    /** The fault pauses, so that {@code startAll} returns. */
    private void reopen(String hostId) {
        lasts = false;
        episode.open(hostId);
        lasts = true;
    }

    private void requireRecovery() {
        for (long group : affected) {
            within(RECOVERY_MS, () -> hasVoter(group, "h4"), "group " + group + " does not gain its member");
        }
        loaded = false;
        within(
                RECOVERY_MS,
                () -> machines.openViews() == 0 && Episode.HOSTS.stream().allMatch(this::hasOnlyNeededFiles),
                "views or files are left over");
        for (long group : writtenMs.keySet()) {
            within(
                    RECOVERY_MS,
                    () -> machines.agree(group, members(group)),
                    "the replicas of group " + group + " differ");
        }
    }

    private boolean hasOnlyNeededFiles(String hostId) {
        List<GroupInfo> replicas = host(hostId).info().groups();
        episode.require(
                replicas.stream().noneMatch(info -> info.replicaRole() == ReplicaRole.QUARANTINED),
                () -> "a replica is quarantined" + describeHosts());
        var disk = episode.stage.snapshots(hostId);
        // The snapshots that the checks asked of h1 stay.
        int allowed = machineKind != StateMachineKind.ON_DISK ? replicas.size() : hostId.equals("h1") ? 1 : 0;
        return disk.unfinished() == 0 && disk.names().size() <= allowed;
    }

    private List<String> members(long group) {
        return List.copyOf(host("h1").info(group).membership().voters().values());
    }

    private boolean hasVoter(long group, String hostId) {
        var membership = host("h2").info(group).membership();
        return membership.voters().containsValue(hostId) && !membership.isChanging();
    }

    private void within(long ms, BooleanSupplier condition, String violation) {
        long deadlineMs = episode.stage.nowMs() + ms;
        while (!condition.getAsBoolean()) {
            episode.require(episode.stage.nowMs() < deadlineMs, () -> violation + describeHosts());
            episode.stage.runFor(250);
        }
    }

    private String describeHosts() {
        StringBuilder text = new StringBuilder(" with " + kind + ", " + machineKind + " state machines");
        episode.stage
                .hosts()
                .forEach((hostId, host) -> text.append(
                        "\n" + hostId + " " + episode.stage.snapshots(hostId).names() + ": " + host.status()));
        return text.toString();
    }

    private NodeHost host(String hostId) {
        return episode.stage.host(hostId);
    }
}
