package io.flotilla.shards;

import static io.flotilla.shards.ShardRun.SHORT;
import static io.flotilla.shards.ShardRun.shardGroupsOf;
import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.Report;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.sim.Stage;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.function.UnaryOperator;

/** The quorum repairs of a {@link ShardRun}, and the operator's steps after them. */
record RepairEpisodes(
        ShardRun run,
        ShardStage cluster,
        Stage stage,
        SplittableRandom random,
        Workload workload,
        Owners owners,
        Bank bank) {
    /** Cuts a host off during a resize, and then repairs some of its groups there, which undoes all that it missed. */
    void repair(String survivor) {
        run.heal();
        stage.runFor(3_000);
        var unused = cluster.on(survivor).startResize(1 + random.nextInt(6), SHORT);
        stage.runFor(random.nextInt(500));
        long safeMs = stage.nowMs();
        owners.mark();
        TreeSet<Long> chosen = new TreeSet<>();
        for (long group : shardGroupsOf(stage.host(survivor))) {
            if (random.nextBoolean() && isCaughtUp(stage.host(survivor), group)) {
                chosen.add(group);
            }
        }
        if (chosen.contains(Shards.MAP_GROUP) && random.nextInt(3) > 0) {
            chosen.add(Placement.METADATA_GROUP);
        }
        run.isolate(survivor);
        stage.runFor(random.nextInt(6_000));
        stopAndRepair(survivor, chosen);
        workload.onRepair();
        bank.onRepair();
        allowLoss(chosen, safeMs, Ranges.EMPTY);
        run.heal();
        readFromRepaired(survivor, chosen);
        if (chosen.contains(Placement.METADATA_GROUP)) {
            confirmSurvivors(survivor);
        }
        acceptLoss(chosen);
    }

    /**
     * Repairs the registry and other groups from a host that has missed the arrival of another host, and of a new group
     * there. That group must keep all its writes, however late its host returns.
     */
    void forgetHost(String survivor) {
        run.heal();
        int groups = cluster.awaitSettled().groups().size() + 1;
        String late = run.pick(HOSTS.stream().filter(id -> !id.equals(survivor)).toList());
        NodeHost host = stage.host(survivor);
        awaitConfigured(survivor, config -> withHost(config.withPins(Map.of()), late, true));
        boolean forgotten = stage.runUntil(
                () -> !Objects.requireNonNull(host.placement().cached()).hosts().containsKey(late), 30_000);
        long next = cluster.await(new ShardCalls(host, TIMEOUT).map()).lastGroup + 1;
        long safeMs = stage.nowMs();
        owners.mark();
        Set<Long> chosen = new TreeSet<>(Set.of(Placement.METADATA_GROUP));
        shardGroupsOf(host).stream()
                .filter(group -> random.nextInt(4) > 0 && isCaughtUp(host, group))
                .forEach(chosen::add);
        run.isolate(survivor);
        awaitConfigured(late, config -> withHost(config, late, false).withPins(Map.of(next, List.of(late))));
        var unused = cluster.on(late).startResize(groups, SHORT);
        stage.runUntil(() -> owners.servedBy(next).sizeOf(Ranges.IN) > 0, 15_000);
        stage.runFor(random.nextInt(4_000));
        Ranges kept = owners.servedBy(next);
        stopAndRepair(survivor, chosen);
        workload.onRepair();
        bank.onRepair();
        allowLoss(chosen, safeMs, kept);
        stage.heal();
        HOSTS.stream().filter(id -> !id.equals(late)).forEach(run::start);
        readFromRepaired(survivor, chosen);
        if (random.nextBoolean()) {
            var unusedEarly = cluster.on(survivor).confirmSurvivors(HOSTS, SHORT);
        }
        stage.runFor(random.nextInt(10_000));
        run.heal();
        stage.runFor(random.nextInt(3_000));
        awaitConfigured(survivor, config -> withHost(config, late, false));
        confirmSurvivors(survivor);
        assertThat(kept.with(cluster.awaitSettled().lost(), Ranges.NONE).sizeOf(Ranges.IN))
                .as("the hashes of a healthy group")
                .isEqualTo(kept.sizeOf(Ranges.IN));
        acceptLoss(chosen);
        if (forgotten && kept.sizeOf(Ranges.IN) > 0) {
            run.count("forgotten host");
        }
    }

    /** Few routers would ask a repaired group for the keys that it has given away, before it is reconciled. */
    private void readFromRepaired(String survivor, Set<Long> repaired) {
        NodeHost host = stage.host(survivor);
        List<Long> groups = repaired.stream().filter(Shards::isShard).toList();
        stage.runUntil(() -> shardGroupsOf(host).containsAll(groups), 1_000);
        groups.forEach(group -> workload.readAllFrom(host, group));
    }

    /** A repair may lose later writes to what its groups held, unless a healthy group has {@code kept} them. */
    private void allowLoss(Set<Long> repaired, long safeMs, Ranges kept) {
        for (Workload.Append append : workload.appends) {
            long hash = RowKeys.hash(Lists.bytes(append.key));
            append.mayBeLost |= append.ackedMs >= safeMs
                    && kept.at(hash) != Ranges.IN
                    && repaired.stream().anyMatch(group -> owners.hasHeldSinceMark(group, hash));
        }
    }

    private void confirmSurvivors(String through) {
        cluster.await(cluster.on(through).confirmSurvivors(HOSTS, TIMEOUT));
    }

    private void awaitConfigured(String through, UnaryOperator<PlacementConfig> change) {
        for (int attempt = 0; !configure(through, change); attempt++) {
            assertThat(attempt).as("attempts to change the configuration").isLessThan(60);
            stage.runFor(1_000);
        }
    }

    /**
     * Repairs only the registry, from a replica that has missed the creation of a group. That group's only host starts
     * late. Before that, a backup is taken, or the host is thought to be lost. Nothing may be lost.
     */
    void repairRegistry(String survivor) {
        run.heal();
        ShardStatus before = cluster.awaitSettled();
        String late = run.pick(HOSTS.stream().filter(id -> !id.equals(survivor)).toList());
        long next = cluster.await(new ShardCalls(stage.host(late), TIMEOUT).map()).lastGroup + 1;
        int groups = before.groups().size() + 1;
        boolean interrupted = random.nextBoolean() && interruptCreation(survivor, next, groups);
        run.isolate(survivor);
        stage.runFor(3_000);
        configure(late, config -> config.withPins(Map.of(next, List.of(late))));
        var unused = cluster.on(late).startResize(groups, SHORT);
        stage.runUntil(() -> shardGroupsOf(stage.host(late)).contains(next), 10_000);
        boolean removed = random.nextBoolean();
        if (removed) {
            stage.runUntil(() -> run.hasJustTaken(next), 10_000);
        }
        stage.runFor(random.nextInt(1 << random.nextInt(removed ? 8 : 14)));
        Set<Long> chosen = new TreeSet<>(Set.of(Placement.METADATA_GROUP));
        boolean forgotten = HOSTS.stream()
                .filter(id -> shardGroupsOf(stage.host(id)).contains(next))
                .toList()
                .equals(List.of(late));
        stopAndRepair(survivor, chosen);
        stage.heal();
        HOSTS.stream().filter(id -> !id.equals(late)).forEach(run::start);
        configure(survivor, config -> withHost(config.withPins(Map.of()), late, removed));
        cluster.confirmSurvivorsSoon(List.of(survivor));
        stage.runFor(random.nextInt(8_000));
        if (!removed) {
            run.backUp();
        } else if (reconcileUnasked(survivor).contains("no known server has")) {
            run.count("missing target");
        }
        if (forgotten && !chosen.isEmpty()) {
            run.count(interrupted ? "uncommitted creation" : "forgotten group");
            assertThat(cluster.up())
                    .as("group %s is not created twice", next)
                    .noneMatch(id -> shardGroupsOf(stage.host(id)).contains(next));
        }
        run.heal();
        awaitConfigured(survivor, config -> withHost(config, late, false));
        stage.runFor(5_000); // a group that was thought to be lost registers itself
        assertThat(cluster.awaitSettled().lost()).isEmpty();
    }

    /** Starts a reconciliation as a repaired group would, and returns what it waits for. */
    private String reconcileUnasked(String id) {
        ShardCalls calls = new ShardCalls(stage.host(id), SHORT);
        var unused = calls.map().thenCompose(map -> calls.change(map, next -> next.reconciling = true));
        stage.runFor(8_000);
        return cluster.await(
                calls.report(Shards.MAP_GROUP).thenApply(Report::obstacle).exceptionally(failure -> ""));
    }

    /** Runs until this host, as the registry's leader, has appended the creation of a group on itself. */
    private boolean interruptCreation(String id, long group, int groups) {
        NodeHost host = stage.host(id);
        long registry = Placement.METADATA_GROUP;
        if (!configure(id, config -> config.withPins(Map.of(group, List.of(id))))
                || !cluster.await(host.groups()
                        .transferLeadership(registry, id, SHORT)
                        .handle((done, failure) -> failure == null))) {
            return false;
        }
        stage.runFor(2_000);
        if (!host.reads().hasActiveVoter(registry)) {
            return false;
        }
        long last = host.info(registry).lastIndex();
        var unused = cluster.on(id).startResize(groups, SHORT);
        return stage.runUntil(() -> host.info(registry).lastIndex() > last, 5_000);
    }

    private static PlacementConfig withHost(PlacementConfig config, String id, boolean leaving) {
        return config.withHost(id, new PlacementConfig.Host("", "", leaving));
    }

    /** Leaves in {@code chosen} the groups that could be repaired. */
    private void stopAndRepair(String survivor, Set<Long> chosen) {
        run.stopAll();
        try (StoppedHost host = stage.stopped(survivor)) {
            List<RepairPlan> plans = host.plans().stream()
                    .filter(plan -> chosen.contains(plan.groupId()) && plan.obstacle() == null)
                    .toList();
            chosen.retainAll(plans.stream().map(RepairPlan::groupId).toList());
            for (RepairPlan plan : plans) {
                host.repair(plan);
                if (plan.groupId() == Placement.METADATA_GROUP) {
                    run.count("repair of the registry");
                    continue;
                }
                owners.onRepair(plan.groupId(), Envelope.repairsOf(plan.lastTerm()) + 1);
                run.count(plan.groupId() == Shards.MAP_GROUP ? "repair of the map" : "repair");
            }
        }
        for (String other : HOSTS.stream().filter(id -> !id.equals(survivor)).toList()) {
            try (StoppedHost host = stage.stopped(other)) {
                host.plans().stream()
                        .map(RepairPlan::groupId)
                        .filter(chosen::contains)
                        .forEach(host::discard);
            }
        }
    }

    /** Returns whether the change is known to be stored. */
    private boolean configure(String through, UnaryOperator<PlacementConfig> change) {
        Placement placement = stage.host(through).placement();
        return cluster.await(placement
                .read(SHORT)
                .thenCompose(config -> placement.update(change.apply(Objects.requireNonNull(config)), SHORT))
                .handle((done, failure) -> failure == null));
    }

    private boolean isCaughtUp(NodeHost host, long group) {
        try {
            cluster.await(host.read(group, Opcode.STATE.toBytes(), SHORT));
            return true;
        } catch (CompletionException e) {
            return false;
        }
    }

    /** Only what a repaired group has held may be reported as lost. */
    private void acceptLoss(Set<Long> repaired) {
        boolean hadKeys = Workload.KEYS.stream()
                .map(key -> RowKeys.hash(Lists.bytes(key)))
                .anyMatch(hash -> repaired.stream().anyMatch(group -> owners.hasHeldSinceMark(group, hash)));
        ShardStatus status = cluster.awaitSettled();
        for (Workload.Append append : workload.appends) {
            byte[] key = Lists.bytes(append.key);
            if (status.lost().stream().anyMatch(range -> range.contains(key))) {
                assertThat(repaired)
                        .as("why %s is lost", append.key)
                        .anyMatch(group -> owners.hasHeldSinceMark(group, RowKeys.hash(key)));
                append.mayBeLost = true;
            }
        }
        if (!status.lost().isEmpty()) {
            run.count("lost range");
            cluster.await(cluster.on("h1").acceptLoss(status.lost(), TIMEOUT));
        }
        if (hadKeys) {
            bank.acknowledgeRepair(owners.hasRepairedAHolder
                    || status.groups().stream().anyMatch(group -> repaired.contains(group.id())));
        }
    }
}
