package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.client.StatusReader;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.Report;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Resizes that meet slow links, disabled replicas, and groups that are gone. */
@Tag("slow")
class ShardFaultsTest extends ShardFaults {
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
            assertThat(cluster.await(cluster.on(id).status(TIMEOUT)))
                    .matches(status -> status.problemsOf(ProblemKind.SHARD_WORK_WAITS).stream()
                            .anyMatch(problem -> Objects.equals(problem.group(), Shards.MAP_GROUP)));
        }
    }

    @Test
    void onlyTheKeysInTransitWaitForATargetThatIsDown() {
        Shards shards = cluster.bootstrap().on("h1");
        List<String> others = HOSTS.subList(0, 3);
        pin(Map.of(FIRST, List.of("h4"), FIRST + 1, others, Shards.MAP_GROUP, others));
        Workload.KEYS.forEach(key -> cluster.await(shards.propose(bytes(key), new byte[100], TIMEOUT)));
        ShardCalls calls = new ShardCalls(host("h1"), TIMEOUT);
        Ranges ownedBefore = cluster.await(calls.state(FIRST + 1)).owned;
        AtomicBoolean given = new AtomicBoolean();
        cluster.around = (group, command, store, update) -> {
            given.compareAndSet(false, command.copyBytes()[0] == Opcode.GIVE.code());
            return update.call();
        };
        cluster.await(shards.startResize(1, TIMEOUT));
        assertThat(cluster.stage.runUntil(given::get, TIMEOUT.toMillis())).isTrue();
        cluster.crash("h4");
        cluster.stage.runFor(10_000);

        ShardState source = cluster.await(calls.state(FIRST + 1));
        List<CompletableFuture<?>> kept = new ArrayList<>();
        List<CompletableFuture<?>> inTransit = new ArrayList<>();
        for (String key : Workload.KEYS) {
            long hash = RowKeys.hash(bytes(key));
            if (ownedBefore.at(hash) == Ranges.IN) {
                (source.owns(hash) ? kept : inTransit).add(shards.propose(bytes(key), new byte[1], TIMEOUT));
            }
        }
        cluster.stage.runFor(10_000);
        assertThat(kept).isNotEmpty().allSatisfy(call -> assertThat(call).isCompleted());
        assertThat(inTransit).isNotEmpty().noneMatch(CompletableFuture::isDone);

        cluster.start("h4");
        inTransit.forEach(cluster::await);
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
    void targetThatWasNotCreatedYetMakesNoReconciliationWaitForAHost() {
        Shards shards = cluster.bootstrap().on(stop("h4"));
        ShardCalls calls = new ShardCalls(host("h1"), TIMEOUT);
        cluster.await(calls.map()
                .thenCompose(map -> calls.change(map, next -> {
                    next.groups.add(++next.lastGroup);
                    next.wanted = 3;
                    next.reconciling = true;
                })));

        assertThat(cluster.await(shards.resize(3, TIMEOUT)).groups())
                .extracting(ShardStatus.Group::id)
                .containsExactly(FIRST, FIRST + 1, FIRST + 3);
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
}
