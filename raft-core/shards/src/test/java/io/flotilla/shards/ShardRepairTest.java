package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardMap;
import io.flotilla.shards.format.ShardState;
import io.flotilla.statemachine.Result;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Quorum repairs of the map, and of the groups with keys. */
@Tag("slow")
class ShardRepairTest extends ShardFaults {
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

    /** The command is only in the history that the repair loses, or only in the other. Its key then moves away. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void retryAcrossARepairHasAnUnknownOutcome(boolean committed) {
        long source = FIRST + 1;
        cluster.bootstrap();
        pin(Map.of(FIRST, HOSTS.subList(1, 4), source, HOSTS.subList(0, 3), Shards.MAP_GROUP, HOSTS.subList(1, 4)));
        ShardStatus.Range range =
                cluster.awaitSettled().groups().get(1).ranges().get(0);
        String key = Workload.KEYS.stream()
                .filter(each -> range.contains(bytes(each)))
                .findFirst()
                .orElseThrow();
        cluster.await(host("h1").groups().transferLeadership(source, committed ? "h2" : "h1", TIMEOUT));
        Shards client = Shards.of(cluster.client("web"), cluster.scheduler); // shares the links of h1
        cluster.await(client.propose(bytes(key), bytes("1,"), TIMEOUT));
        cluster.stage.runFor(100);
        if (committed) {
            cluster.await(host("h1").groups().stopReplica(source));
        }
        cluster.stage.setDelays(80);
        long last = host("h2").info(source).lastIndex();
        CompletableFuture<Result> retried = client.propose(bytes(key), bytes("2,"), TIMEOUT);
        if (committed) {
            cluster.stage.runUntil(() -> host("h2").info(source).lastIndex() > last, 5_000);
        }
        cluster.stage.partition(List.of("h1"), HOSTS.subList(1, 4));
        cluster.await(cluster.on("h2").resize(1, TIMEOUT));

        repair("h1", group -> group == source);
        cluster.stage.heal();
        HOSTS.forEach(cluster::start);
        cluster.stage.runFor(20_000);

        assertThat(cluster.read(client, key)).isEqualTo(committed ? "1,2," : "1,");
        assertThatThrownBy(() -> cluster.await(retried))
                .cause()
                .isInstanceOfSatisfying(
                        FlotillaException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
        cluster.await(client.propose(bytes(key), bytes("3,"), TIMEOUT));
    }

    @Test
    void commandFromBeforeARepairIsRefusedAfterIt() {
        cluster.await(cluster.bootstrap().on("h1").resize(1, TIMEOUT));
        repair(hostsOf(FIRST).get(0), group -> group == FIRST);
        HOSTS.forEach(cluster::start);
        Shards shards = cluster.on("h1");
        cluster.await(shards.propose(bytes("a"), bytes("1,"), TIMEOUT));

        cluster.await(host("h1").propose(FIRST, Envelope.user(bytes("a"), bytes("2,")), TIMEOUT, Routing.FORWARD));

        assertThat(cluster.read(shards, "a")).isEqualTo("1,");
    }

    @Test
    void repairedGroupIgnoresAnOldReconciliation() {
        Map<Long, byte[]> steps = new LinkedHashMap<>();
        cluster.bootstrap();
        String survivor = hostsOf(FIRST + 1).get(0);
        cluster.around = (group, command, store, update) -> {
            byte[] step = command.copyBytes();
            if (group == FIRST + 1 && (step[0] == Opcode.FENCE.code() || step[0] == Opcode.RESOLVE.code())) {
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
        assertThat(cluster.await(shards.status(TIMEOUT)).problemsOf(ProblemKind.SHARD_WORK_WAITS))
                .anyMatch(problem -> problem.text().matches(".*\\bh[0-9]\\b.*"));

        keepOnly(List.of(survivor));

        cluster.await(shards.propose(bytes("a"), bytes("1,"), TIMEOUT));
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
        assertThat(cluster.await(host("h1").hooks().listAll(TIMEOUT))).doesNotContainKey(third);
    }
}
