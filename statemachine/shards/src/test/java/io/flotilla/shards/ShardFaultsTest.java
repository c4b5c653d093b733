package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.RepairPlan;
import io.flotilla.ReplicaRole;
import io.flotilla.StoppedHost;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Resizes that meet slow links, disabled replicas, groups that are gone, and repairs. */
class ShardFaultsTest {
    private static final long FIRST = Shards.MAP_GROUP + 1;

    private ShardStage cluster = new ShardStage(1, 2);

    @Test
    void waitingBackupDoesNotStarveAReconciliation() {
        cluster.bootstrap().stage.setDelays(80);
        for (String id : HOSTS) {
            ShardCalls calls = new ShardCalls(cluster.stage.host(id), TIMEOUT);
            cluster.await(calls.map().thenCompose(map -> calls.change(map, next -> next.reconciling = true)));

            long token = cluster.await(cluster.service(id).beginBackup(Duration.ofSeconds(30)));

            cluster.await(cluster.service(id).finishBackup(token, TIMEOUT));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void oneQuarantinedReplicaStopsNoResize(int replica) {
        List<WriteView> stores = new ArrayList<>();
        List<WriteView> broken = new ArrayList<>();
        cluster.around = (group, command, store, update) -> {
            if (broken.contains(store)) {
                throw new IllegalStateException("planted");
            } else if (group == FIRST && !stores.contains(store)) {
                stores.add(store);
            }
            return update.call();
        };
        Shards shards = Shards.of(cluster.bootstrap().client("ops"), cluster.scheduler);
        cluster.stage.runFor(5_000);
        broken.add(stores.get(replica));

        for (int groups : List.of(3, 1)) {
            assertThat(cluster.await(shards.resize(groups, TIMEOUT)).groups()).hasSize(groups);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1", "h2", "h3", "h4"})
    void oneHungReplicaStopsNoResize(String hung) {
        cluster = new ShardStage(1, 2, true);
        Shards shards = Shards.of(cluster.bootstrap().client("ops"), cluster.scheduler);
        Workload.KEYS.forEach(key -> cluster.await(shards.propose(bytes(key), new byte[500], TIMEOUT)));
        cluster.around = (group, command, store, update) -> {
            if (group == FIRST) {
                cluster.stage.block(hung, 3_600_000);
            }
            return update.call();
        };

        for (int groups : List.of(1, 2, 1)) {
            assertThat(cluster.await(shards.resize(groups, TIMEOUT)).groups()).hasSize(groups);
        }
        assertThat(cluster.await(shards.reconcile(TIMEOUT)).settled()).isTrue();
        cluster.stage.world().end();
    }

    @Test
    void everyHostSaysWhatAMoveWaitsFor() {
        cluster.bootstrap();
        hostsOf(FIRST).forEach(id -> cluster.await(host(id).groups().stopReplica(FIRST)));
        cluster.await(cluster.on("h1").startResize(1, TIMEOUT));
        cluster.stage.runFor(10_000);

        for (String id : HOSTS) {
            assertThat(cluster.await(cluster.on(id).status(TIMEOUT)).problems())
                    .anyMatch(line -> line.startsWith("the map's leader waits"));
        }
    }

    @Test
    void statusIsNotSettledWhileARepairedGroupIsSilent() {
        cluster.bootstrap();
        String survivor = hostsOf(FIRST).get(0);
        repair(survivor, group -> group == FIRST);
        HOSTS.stream().filter(id -> !id.equals(survivor)).forEach(cluster::start);
        cluster.stage.runFor(10_000);

        assertThat(cluster.await(cluster.on(cluster.up().get(0)).status(TIMEOUT))
                        .settled())
                .isFalse();
    }

    @Test
    void recordedResizeNeverFailsAsNotApplied() {
        ClusterClient client = cluster.bootstrap().client("ops");
        cluster.await(cluster.service("h1").beginBackup(TIMEOUT));
        CompletableFuture<ShardStatus> resize =
                Shards.of(client, cluster.scheduler).resize(3, TIMEOUT);
        cluster.stage.runFor(1_000);

        client.close();

        assertThatThrownBy(() -> cluster.await(resize))
                .cause()
                .isInstanceOfSatisfying(
                        FlotillaException.Stopped.class,
                        e -> assertThat(e.outcome()).isEqualTo(Outcome.APPLIED));
    }

    @Test
    void resizeReplacesATargetThatIsGone() {
        Shards shards = cluster.bootstrap().on("h1");
        cluster.await(host("h1").groups().create(FIRST + 2, TIMEOUT));
        cluster.await(host("h1").groups().destroy(FIRST + 2, TIMEOUT));

        assertThat(cluster.await(shards.resize(3, TIMEOUT)).groups())
                .extracting(ShardStatus.Group::id)
                .containsExactly(FIRST, FIRST + 1, FIRST + 3);
    }

    @Test
    void repairedGroupIgnoresAnOldReconciliation() {
        Map<Long, byte[]> steps = new LinkedHashMap<>();
        cluster.bootstrap();
        String survivor = hostsOf(FIRST + 1).get(0);
        cluster.around = (group, command, store, update) -> {
            byte[] step = command.copyBytes();
            if (group == FIRST + 1 && (step[0] == Step.Fence.KIND || step[0] == Step.Resolve.KIND)) {
                steps.putIfAbsent((long) step[0], step);
            }
            return update.call();
        };
        String other = stop(survivor);
        ShardCalls calls = new ShardCalls(host(other), TIMEOUT);
        cluster.await(calls.map().thenCompose(map -> calls.change(map, next -> next.reconciling = true)));
        cluster.await(cluster.on(other).resize(1, TIMEOUT));
        repair(survivor, group -> group == FIRST + 1);
        HOSTS.forEach(cluster::start);
        cluster.stage.runFor(100);
        hostsOf(Shards.MAP_GROUP).forEach(id -> cluster.await(host(id).groups().stopReplica(Shards.MAP_GROUP)));
        ShardCalls late = new ShardCalls(host(survivor), TIMEOUT);
        assertThat(cluster.await(late.state(FIRST + 1)).isReconciled()).isFalse();

        assertThat(steps.values()).hasSize(2).allSatisfy(step -> cluster.await(late.step(FIRST + 1, step)));

        assertThat(cluster.await(late.state(FIRST + 1)).isReconciled()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void groupThatARepairHasForgottenIsReconciled(boolean returnsLater) {
        cluster.bootstrap();
        cluster.await(cluster.on("h1").resize(1, TIMEOUT));
        cluster.stage.runFor(2 * ShardStage.LIMITS.destroyAfterMs());
        String survivor = hostsOf(FIRST).stream()
                .filter(hostsOf(Shards.MAP_GROUP)::contains)
                .findFirst()
                .orElseThrow();
        Shards before = cluster.on(stop(survivor));
        cluster.await(before.resize(2, TIMEOUT));
        Workload.KEYS.forEach(key -> cluster.await(before.propose(bytes(key), bytes("1,"), TIMEOUT)));
        repair(survivor, group -> true);
        (returnsLater ? List.of(survivor) : HOSTS).forEach(cluster::start);
        cluster.stage.runFor(30_000);
        HOSTS.stream().filter(id -> !cluster.up().contains(id)).forEach(cluster::start);
        cluster.stage.runFor(60_000);

        ShardCalls calls = new ShardCalls(host(survivor), TIMEOUT);
        long served = 0;
        for (long group : cluster.await(host(survivor).groups().list(TIMEOUT)).keySet()) {
            served += Shards.isShard(group)
                    ? cluster.await(calls.state(group)).owned.sizeOf(Ranges.IN)
                    : 0;
        }
        assertThat(served).isEqualTo(Ranges.END);
        Shards after = cluster.on(survivor);
        assertThat(Workload.KEYS).anyMatch(key -> cluster.read(after, key).equals("1,"));
        assertThat(cluster.await(after.resize(3, TIMEOUT)).groups()).hasSize(3);
    }

    @Test
    void repairedMapWaitsUntilLostHostsAreRemoved() {
        cluster.await(cluster.bootstrap().on("h1").resize(1, TIMEOUT));
        cluster.stage.runFor(2 * ShardStage.LIMITS.destroyAfterMs());
        String survivor = hostsOf(FIRST).stream()
                .filter(hostsOf(Shards.MAP_GROUP)::contains)
                .findFirst()
                .orElseThrow();
        repair(survivor, group -> true);
        cluster.start(survivor);
        cluster.stage.runFor(60_000);
        Shards shards = cluster.on(survivor);
        assertThat(cluster.await(shards.status(TIMEOUT)).problems())
                .anyMatch(line -> line.contains("remove it if it is lost"));

        keepOnly(List.of(survivor));

        cluster.await(shards.propose(bytes("a"), bytes("1,"), TIMEOUT));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void groupWithoutReplicasIsGivenUp(boolean removed) {
        loseAllReplicas(FIRST + 1, removed);
        Shards shards = cluster.on("h1");

        ShardStatus status = cluster.awaitSettled();
        assertThat(status.lost()).isNotEmpty();
        cluster.await(shards.acceptLoss(status.lost(), TIMEOUT));

        assertThat(Workload.KEYS).allMatch(key -> cluster.read(shards, key).isEmpty());
        assertThat(cluster.awaitSettled().groups()).hasSize(2);
        assertThat(cluster.await(host("h1").groups().list(TIMEOUT))).doesNotContainKey(FIRST + 1);
    }

    @Test
    void groupWithoutReplicasIsGivenUpOnlyOnceItsHostHasAnswered() {
        Shards shards = Shards.of(cluster.bootstrap().client("ops"), cluster.scheduler);
        pin(Map.of(FIRST + 1, List.of("h4")));
        Workload.KEYS.forEach(key -> cluster.await(shards.propose(bytes(key), bytes("1,"), TIMEOUT)));
        List<ShardStatus.Range> ranges = cluster.awaitSettled().groups().get(1).ranges();
        stop("h4");
        assertThatThrownBy(() -> cluster.await(shards.reconcile(Duration.ofSeconds(20))))
                .hasMessageContaining("host h4 may have the last replica of group " + (FIRST + 1));
        cluster.start("h4");
        assertThat(cluster.awaitSettled().lost()).isEmpty();

        stop("h4");
        cluster.stage.wipe("h4");
        cluster.start("h4");
        assertThat(cluster.await(shards.reconcile(TIMEOUT)).lost()).isEqualTo(ranges);
        cluster.await(shards.acceptLoss(ranges, TIMEOUT));

        assertThat(Workload.KEYS)
                .allMatch(key -> cluster.read(shards, key).equals(ranges.get(0).contains(bytes(key)) ? "" : "1,"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"source", "target", "both"})
    void groupsThatAreLostDuringAMoveAreGivenUp(String lost) {
        Shards shards = cluster.bootstrap().on("h1");
        List<String> doomed = List.of("h4");
        List<String> safe = HOSTS.subList(0, 3);
        pin(Map.of(FIRST, lost.equals("source") ? safe : doomed, FIRST + 1, lost.equals("target") ? safe : doomed));
        String value = "x".repeat(500);
        Workload.KEYS.forEach(key -> cluster.await(shards.propose(bytes(key), bytes(value), TIMEOUT)));
        cluster.stage.setDelays(80);
        cluster.await(shards.startResize(1, TIMEOUT));
        cluster.stage.runFor(5_000);
        // Within one host, the move is not delayed, and has ended.
        assertThat(cluster.await(shards.status(TIMEOUT)).move() == null).isEqualTo(lost.equals("both"));
        cluster.crash("h4");
        cluster.stage.wipe("h4");
        cluster.start("h4");

        List<ShardStatus.Range> ranges =
                cluster.await(shards.reconcile(TIMEOUT)).lost();
        cluster.await(shards.acceptLoss(ranges, TIMEOUT));

        assertThat(cluster.awaitSettled().groups()).hasSize(1);
        for (String key : Workload.KEYS) {
            boolean reported = ranges.stream().anyMatch(range -> range.contains(bytes(key)));
            assertThat(cluster.read(shards, key)).isEqualTo(reported ? "" : value);
        }
    }

    @Test
    void groupOnAHostThatWasThoughtLostReturnsWithItsKeys() {
        Shards shards = cluster.bootstrap().on("h1");
        pin(Map.of(FIRST + 1, List.of("h4")));
        Workload.KEYS.forEach(key -> cluster.await(shards.propose(bytes(key), bytes("1,"), TIMEOUT)));
        stop("h4");
        keepOnly(HOSTS.subList(0, 3));
        assertThat(cluster.await(shards.reconcile(TIMEOUT)).lost()).isNotEmpty();

        cluster.start("h4");
        cluster.stage.runFor(10_000);

        assertThat(cluster.awaitSettled().lost()).isEmpty();
        assertThat(Workload.KEYS).allMatch(key -> cluster.read(shards, key).equals("1,"));
    }

    @Test
    void statusIsNotSettledIfTheGroupsAreAheadOfItsMap() {
        Shards shards = cluster.bootstrap().on("h1");
        ShardCalls calls = new ShardCalls(host("h1"), TIMEOUT);
        Report map = cluster.await(calls.report(Shards.MAP_GROUP));

        cluster.await(shards.resize(3, TIMEOUT));

        assertThat(cluster.await(StatusReader.read(calls, map)).settled()).isFalse();
    }

    @Test
    void destroyedGroupThatARepairHasRevivedNeverServes() {
        cluster.bootstrap();
        Shards before = cluster.on(stop("h1"));
        cluster.await(before.resize(1, TIMEOUT));
        cluster.stage.runFor(2 * ShardStage.LIMITS.destroyAfterMs());
        repair("h1", group -> true);
        HOSTS.forEach(cluster::start);
        Set<Long> resolved = new TreeSet<>();
        cluster.around = (group, command, store, update) -> {
            Result result = update.call();
            if (Shards.isShard(group)
                    && ShardState.decode(store.get(RowKeys.state())).isReconciled()
                    && Envelope.repairsOf(command.term()) > 0) {
                resolved.add(group);
            }
            return result;
        };
        cluster.stage.runFor(30_000);

        Shards after = cluster.on("h1");
        ShardStatus status = cluster.await(after.status(TIMEOUT));
        assertThat(resolved).hasSize(1);
        assertThat(status.groups()).extracting(ShardStatus.Group::id).containsExactlyElementsOf(resolved);
        List<ShardStatus.Range> lost = status.lost();
        assertThat(lost).isNotEmpty();
        cluster.await(after.acceptLoss(lost, TIMEOUT));

        assertThat(cluster.await(after.resize(3, TIMEOUT)).groups()).hasSize(3);
    }

    @Test
    void revivedGroupNeverServesBesideAMapThatNeededNoRepair() {
        cluster.bootstrap();
        pin(Map.of(FIRST, HOSTS.subList(1, 4), FIRST + 1, HOSTS.subList(0, 3), Shards.MAP_GROUP, HOSTS.subList(1, 4)));
        cluster.await(cluster.on(stop("h1")).resize(1, TIMEOUT));
        cluster.stage.runFor(2 * ShardStage.LIMITS.destroyAfterMs());
        repair("h1", group -> true);
        Set<Long> resolved = new TreeSet<>();
        cluster.around = (group, command, store, update) -> {
            Result result = update.call();
            if (Shards.isShard(group)
                    && Envelope.repairsOf(command.term()) > 0
                    && ShardState.decode(store.get(RowKeys.state())).isReconciled()) {
                resolved.add(group);
            }
            return result;
        };
        cluster.start("h1");
        cluster.stage.runFor(5_000);
        pin(Map.of(FIRST + 1, List.of("h1"))); // or the engine meets a tombstone first
        HOSTS.subList(1, 4).forEach(cluster::start);
        cluster.stage.runFor(30_000);

        assertThat(resolved).isEmpty();
        assertThat(cluster.await(cluster.on("h1").resize(3, TIMEOUT)).groups()).hasSize(3);
    }

    @Test
    void tombstoneOfAForgottenGroupDestroysNoLaterGroup() {
        cluster.bootstrap();
        pin(Map.of(FIRST, HOSTS.subList(0, 3), FIRST + 1, HOSTS.subList(0, 3), Shards.MAP_GROUP, HOSTS.subList(0, 3)));
        Shards before = cluster.on(stop("h1"));
        cluster.await(before.resize(3, TIMEOUT));
        cluster.await(before.resize(2, TIMEOUT));
        cluster.stage.runFor(2 * ShardStage.LIMITS.destroyAfterMs());
        repair("h1", group -> true);
        cluster.stage.wipe("h2");
        cluster.stage.wipe("h3");
        HOSTS.forEach(cluster::start);
        cluster.stage.runFor(30_000);
        List<Long> groups = cluster.await(cluster.on("h1").resize(3, TIMEOUT)).groups().stream()
                .map(ShardStatus.Group::id)
                .toList();
        cluster.stage.runFor(30_000);

        repair("h1", group -> group == Shards.MAP_GROUP);
        HOSTS.forEach(cluster::start);
        cluster.stage.runFor(30_000);

        ShardStatus status = cluster.await(cluster.on("h1").status(TIMEOUT));
        assertThat(status.lost()).isEmpty();
        assertThat(status.groups()).extracting(ShardStatus.Group::id).isEqualTo(groups);
    }

    @Test
    void destroyedGroupThatOnlyTheRepairedMapListsIsNotCreatedAgain() {
        long third = FIRST + 2;
        List<String> others = HOSTS.subList(0, 3);
        cluster.bootstrap();
        pin(Map.of(FIRST, others, FIRST + 1, others, Shards.MAP_GROUP, others));
        PlacementConfig config = Objects.requireNonNull(host("h1").placement().cached());
        // Away from the tombstone on h4, or the engine would refuse the second creation.
        cluster.await(host("h1")
                .placement()
                .update(
                        config.withPins(
                                Map.of(FIRST, others, FIRST + 1, others, Shards.MAP_GROUP, others, third, others)),
                        TIMEOUT));
        cluster.stage.setDelays(80);
        cluster.stage.runFor(3_000);
        boolean[] listed = {false};
        cluster.around = (group, command, store, update) -> {
            Result result = update.call();
            listed[0] |= group == Shards.MAP_GROUP
                    && ShardMap.decode(store.get(RowKeys.state())).groups.contains(third);
            return result;
        };
        var unused = cluster.on("h2").startResize(3, TIMEOUT);
        assertThat(cluster.stage.runUntil(() -> listed[0], 20_000)).isTrue();
        cluster.stage.runFor(20);
        cluster.crash("h1");
        cluster.stage.heal();
        cluster.stage.runFor(10_000);
        config = Objects.requireNonNull(host("h2").placement().cached());
        cluster.await(host("h2").placement().update(config.withPins(Map.of(third, HOSTS.subList(1, 4))), TIMEOUT));
        cluster.stage.runFor(60_000);
        cluster.await(cluster.on("h2").resize(3, TIMEOUT));
        cluster.await(cluster.on("h2").resize(2, TIMEOUT));
        cluster.stage.runFor(2 * ShardStage.LIMITS.destroyAfterMs());
        repair("h1", group -> true);
        cluster.stage.wipe("h2");
        cluster.stage.wipe("h3");
        HOSTS.forEach(cluster::start);
        cluster.stage.runFor(60_000);

        Shards after = cluster.on("h1");
        cluster.await(after.resize(3, TIMEOUT));
        Workload.KEYS.forEach(key -> cluster.await(after.propose(bytes(key), bytes("1,"), TIMEOUT)));
        assertThat(cluster.await(after.reconcile(TIMEOUT)).lost()).isEmpty();
        assertThat(Workload.KEYS).allMatch(key -> cluster.read(after, key).equals("1,"));
        assertThat(cluster.await(host("h1").groups().listAll(TIMEOUT))).doesNotContainKey(third);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void targetThatOnlyTheRegistryForgotKeepsItsWrites(boolean startsLate) {
        long third = FIRST + 2;
        List<String> safe = List.of("h2", "h3");
        Map<Long, List<String>> pins =
                new TreeMap<>(Map.of(FIRST, safe, FIRST + 1, HOSTS.subList(0, 3), Shards.MAP_GROUP, safe));
        cluster.bootstrap();
        pin(pins);
        pins.put(third, List.of("h4"));
        PlacementConfig config = Objects.requireNonNull(host("h1").placement().cached());
        cluster.await(host("h1").placement().update(config.withPins(pins), TIMEOUT));
        Shards before = cluster.on(stop("h1"));
        cluster.stage.setDelays(80);
        Ranges[] taken = {Ranges.EMPTY};
        cluster.around = (group, command, store, update) -> {
            Result result = update.call();
            if (group == third) {
                taken[0] = ShardState.decode(store.get(RowKeys.state())).owned;
            }
            return result;
        };
        var unused = before.startResize(3, TIMEOUT);
        assertThat(cluster.stage.runUntil(() -> taken[0].sizeOf(Ranges.IN) > 0, 60_000))
                .isTrue();
        // The source stops between TAKE and DROP.
        safe.forEach(id -> {
            var ignored = host(id).groups().stopReplica(FIRST);
        });
        String key = IntStream.range(0, 1000)
                .mapToObj(i -> "k" + i)
                .filter(each -> taken[0].at(RowKeys.hash(bytes(each))) == Ranges.IN)
                .findFirst()
                .orElseThrow();
        cluster.await(before.propose(bytes(key), bytes("1,"), TIMEOUT));
        assertThat(hostsOf(third)).containsExactly("h4");
        cluster.stage.heal();

        repair("h1", group -> group == FIRST + 1 || group == Placement.METADATA_GROUP);
        (startsLate ? HOSTS.subList(0, 3) : HOSTS).forEach(cluster::start);
        cluster.stage.runFor(60_000);
        if (startsLate) {
            cluster.start("h4");
        }
        cluster.stage.runFor(30_000);

        assertThat(cluster.awaitSettled().lost()).isEmpty();
        assertThat(cluster.read(cluster.on("h1"), key)).isEqualTo("1,");
    }

    /** Loses all hosts but h1, which has all groups but this one, and repairs them there. */
    private void loseAllReplicas(long group, boolean removed) {
        cluster.bootstrap();
        pin(Map.of(
                group, List.of("h2", "h3", "h4"), FIRST, HOSTS.subList(0, 3), Shards.MAP_GROUP, HOSTS.subList(0, 3)));
        repair("h1", any -> true);
        cluster.start("h1");
        if (removed) {
            cluster.stage.runFor(10_000);
            keepOnly(List.of("h1"));
        } else {
            for (String id : HOSTS.subList(1, 4)) {
                cluster.stage.wipe(id);
                cluster.start(id);
            }
        }
    }

    private void pin(Map<Long, List<String>> pins) {
        PlacementConfig config = Objects.requireNonNull(host("h1").placement().cached());
        cluster.await(host("h1").placement().update(config.withPins(pins), TIMEOUT));
        cluster.stage.runFor(30_000);
        pins.forEach((group, hosts) -> assertThat(hostsOf(group)).isEqualTo(hosts));
    }

    private void keepOnly(List<String> survivors) {
        String survivor = survivors.get(0);
        PlacementConfig config =
                Objects.requireNonNull(host(survivor).placement().cached());
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>(config.hosts());
        hosts.replaceAll((id, each) -> each.withLeaving(!survivors.contains(id)));
        cluster.await(host(survivor)
                .placement()
                .update(config.withPins(Map.of()).withReplicas(survivors.size()).withHosts(hosts), TIMEOUT));
    }

    /** Crashes a host that has caught up, and returns another. */
    private String stop(String id) {
        cluster.stage.runFor(3_000);
        cluster.crash(id);
        cluster.stage.runFor(10_000);
        return cluster.up().get(0);
    }

    /** Stops all hosts, and repairs groups from their replicas on one. */
    private void repair(String survivor, LongPredicate wanted) {
        cluster.up().forEach(cluster::crash);
        List<Long> repaired = new ArrayList<>();
        try (StoppedHost host = cluster.stage.stopped(survivor)) {
            for (RepairPlan plan : host.plans()) {
                if (wanted.test(plan.groupId())) {
                    host.repair(plan);
                    repaired.add(plan.groupId());
                }
            }
        }
        for (String id : HOSTS.stream().filter(each -> !each.equals(survivor)).toList()) {
            try (StoppedHost host = cluster.stage.stopped(id)) {
                host.plans().stream()
                        .map(RepairPlan::groupId)
                        .filter(repaired::contains)
                        .forEach(host::discard);
            }
        }
    }

    private List<String> hostsOf(long group) {
        return cluster.up().stream()
                .filter(id -> host(id).info().groups().stream()
                        .anyMatch(each -> each.groupId() == group && each.replicaRole() != ReplicaRole.REMOVED))
                .toList();
    }

    private NodeHost host(String id) {
        return cluster.stage.host(id);
    }
}
