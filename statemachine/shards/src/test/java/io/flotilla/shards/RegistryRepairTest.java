package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.placement.Placement;
import io.flotilla.statemachine.Result;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Repairs of the group registry, beside a map that needs none. */
class RegistryRepairTest extends ShardFaults {
    private static final long THIRD = FIRST + 2;
    private static final List<String> SAFE = List.of("h2", "h3");

    @Test
    void forgottenTargetIsNotCreatedTwice() {
        Shards before = forgetThirdGroupOnH4();
        cluster.stage.setDelays(80);
        boolean[] announced = {false};
        cluster.around = (group, command, store, update) -> {
            announced[0] |= group == THIRD;
            return update.call();
        };
        var unused = before.startResize(3, TIMEOUT);
        assertThat(cluster.stage.runUntil(() -> announced[0], 60_000)).isTrue();
        repair("h1", group -> group == Placement.METADATA_GROUP);
        cluster.stage.heal();
        HOSTS.subList(0, 3).forEach(cluster::start);
        cluster.stage.runFor(15_000);

        storePins(pinsWithThirdOn("h3"));
        cluster.stage.runFor(40_000);

        assertThat(hostsOf(THIRD)).isEmpty();
        Workload.KEYS.forEach(key -> cluster.await(cluster.on("h2").propose(bytes(key), bytes("1,"), TIMEOUT)));
        assertThat(cluster.await(cluster.on("h2").status(TIMEOUT)).problems())
                .anyMatch(line -> line.contains("host h4 may have groups"));
        cluster.start("h4");
        assertThat(cluster.awaitSettled().groups()).hasSize(3);
        HOSTS.forEach(id -> assertThat(Workload.KEYS)
                .allMatch(key -> cluster.read(cluster.on(id), key).equals("1,")));
    }

    @Test
    void backupWaitsForAGroupThatTheRegistryForgot() {
        cluster.await(forgetThirdGroupOnH4().resize(3, TIMEOUT));
        repair("h1", group -> group == Placement.METADATA_GROUP);
        HOSTS.subList(0, 3).forEach(cluster::start);

        assertThatThrownBy(() -> cluster.await(cluster.service("h2").beginBackup(Duration.ofSeconds(30))))
                .hasCauseInstanceOf(FlotillaException.DeadlineExceeded.class);

        cluster.start("h4");
        long token = cluster.await(cluster.service("h2").beginBackup(TIMEOUT));
        assertThat(cluster.await(host("h2").groups().list(TIMEOUT))).containsKeys(FIRST, FIRST + 1, THIRD);
        cluster.await(cluster.service("h2").finishBackup(token, TIMEOUT));
    }

    @Test
    void backupFailsIfTheRegistryIsRepairedMeanwhile() {
        cluster.await(forgetThirdGroupOnH4().resize(3, TIMEOUT));
        long token = cluster.await(cluster.service("h2").beginBackup(TIMEOUT));
        repair("h1", group -> group == Placement.METADATA_GROUP);
        HOSTS.subList(0, 3).forEach(cluster::start);

        assertThatThrownBy(() -> cluster.await(cluster.service("h2").finishBackup(token, TIMEOUT)))
                .hasCauseInstanceOf(FlotillaException.SnapshotFailed.class);
    }

    @Test
    void groupWhoseRepeatedCreationFailsKeepsItsKeys() {
        cluster.bootstrap();
        pin(Map.of(FIRST, SAFE, FIRST + 1, SAFE, Shards.MAP_GROUP, SAFE));
        storePins(pinsWithThirdOn("h3"));
        cluster.stage.runFor(3_000);
        cluster.stage.setDelays(80);
        var unused = cluster.on("h2").startResize(3, TIMEOUT);
        assertThat(cluster.stage.runUntil(() -> !hostsOf(THIRD).isEmpty(), 20_000))
                .isTrue();
        cluster.crash("h1"); // its registry says that the group is being created on h3
        cluster.stage.heal();
        cluster.awaitSettled();
        pin(pinsWithThirdOn("h4"));
        Workload.KEYS.forEach(key -> cluster.await(cluster.on("h2").propose(bytes(key), bytes("1,"), TIMEOUT)));
        repair("h1", group -> group == Placement.METADATA_GROUP);
        HOSTS.subList(0, 3).forEach(cluster::start);
        cluster.stage.runFor(30_000);
        assertThat(cluster.await(host("h2").groups().state(THIRD, TIMEOUT))).isEqualTo(GroupState.FAILED);

        cluster.start("h4");
        cluster.stage.runUntil(() -> !hostsOf(THIRD).isEmpty(), 10_000);
        cluster.await(host("h4").groups().stopReplica(THIRD));
        assertThatThrownBy(() -> cluster.await(cluster.on("h2").reconcile(Duration.ofSeconds(30))))
                .hasMessageContaining("the registry has not found group " + THIRD + " active yet");
        cluster.crash("h4");
        cluster.start("h4");

        assertThat(cluster.awaitSettled().lost()).isEmpty();
        assertThat(Workload.KEYS)
                .allMatch(key -> cluster.read(cluster.on("h2"), key).equals("1,"));
    }

    @Test
    void repairedRegistryNeedsAllHostsOnlyOnce() {
        cluster.bootstrap();
        repair("h1", group -> group == Placement.METADATA_GROUP);
        HOSTS.forEach(cluster::start);
        cluster.stage.runFor(60_000);

        Shards shards = cluster.on(stop("h4"));

        assertThat(cluster.await(shards.resize(3, TIMEOUT)).groups()).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void targetThatOnlyTheRegistryForgotKeepsItsWrites(boolean startsLate) {
        Map<Long, List<String>> pins =
                new TreeMap<>(Map.of(FIRST, SAFE, FIRST + 1, HOSTS.subList(0, 3), Shards.MAP_GROUP, SAFE));
        cluster.bootstrap();
        pin(pins);
        pins.put(THIRD, List.of("h4"));
        storePins(pins);
        Shards before = cluster.on(stop("h1"));
        cluster.stage.setDelays(80);
        Ranges[] taken = {Ranges.EMPTY};
        cluster.around = (group, command, store, update) -> {
            Result result = update.call();
            if (group == THIRD) {
                taken[0] = ShardState.decode(store.get(RowKeys.state())).owned;
            }
            return result;
        };
        var unused = before.startResize(3, TIMEOUT);
        assertThat(cluster.stage.runUntil(() -> taken[0].sizeOf(Ranges.IN) > 0, 60_000))
                .isTrue();
        // The source stops between TAKE and DROP.
        SAFE.forEach(id -> {
            var ignored = host(id).groups().stopReplica(FIRST);
        });
        String key = IntStream.range(0, 1000)
                .mapToObj(i -> "k" + i)
                .filter(each -> taken[0].at(RowKeys.hash(bytes(each))) == Ranges.IN)
                .findFirst()
                .orElseThrow();
        cluster.await(before.propose(bytes(key), bytes("1,"), TIMEOUT));
        assertThat(hostsOf(THIRD)).containsExactly("h4");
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

    /** Stops h1, whose registry then misses all that follows, and returns a router. */
    private Shards forgetThirdGroupOnH4() {
        cluster.bootstrap();
        pin(Map.of(FIRST, SAFE, FIRST + 1, SAFE, Shards.MAP_GROUP, SAFE));
        storePins(pinsWithThirdOn("h4"));
        return cluster.on(stop("h1"));
    }

    private static Map<Long, List<String>> pinsWithThirdOn(String id) {
        return Map.of(FIRST, SAFE, FIRST + 1, SAFE, Shards.MAP_GROUP, SAFE, THIRD, List.of(id));
    }
}
