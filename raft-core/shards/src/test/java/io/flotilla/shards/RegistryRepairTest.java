package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.ProblemKind;
import io.flotilla.RepairPlan;
import io.flotilla.ReplicaRole;
import io.flotilla.StoppedHost;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardState;
import io.flotilla.statemachine.Result;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Repairs of the group registry, beside a map that needs none. */
@Tag("slow")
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
        writeAllKeys();
        assertThat(cluster.await(cluster.on("h2").status(TIMEOUT)).problemsOf(ProblemKind.SHARD_WORK_WAITS))
                .anyMatch(problem -> problem.text().contains("h4"));
        cluster.start("h4");
        assertThat(cluster.awaitSettled().groups()).hasSize(3);
        checkAllKeys();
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
        writeAllKeys();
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

    @ParameterizedTest
    @CsvSource({"h1, h4, false", "h1, h4, true", "h1 h2 h3, h2 h3 h4, false", "h1 h2 h3, h2 h3 h4, true"})
    void creationThatWasNeverCommittedStartsNoSecondGroup(String first, String second, boolean startsLate) {
        cluster.bootstrap();
        pin(Map.of(FIRST, SAFE, FIRST + 1, SAFE, Shards.MAP_GROUP, SAFE));
        storePins(pinsWithThirdOn(first.split(" ", -1)));
        storeCreationOnlyOnH1();
        storePins(pinsWithThirdOn(second.split(" ", -1)));
        cluster.awaitSettled();
        writeAllKeys();

        repair("h1", group -> group == Placement.METADATA_GROUP);
        (startsLate ? HOSTS.subList(0, 3) : HOSTS).forEach(cluster::start);
        cluster.stage.runFor(30_000);
        HOSTS.stream().filter(id -> !cluster.up().contains(id)).forEach(cluster::start);

        assertThat(cluster.awaitSettled().groups())
                .extracting(ShardStatus.Group::id)
                .contains(THIRD);
        checkAllKeys();
        assertThat(cluster.await(cluster.on("h2").resize(2, TIMEOUT)).lost()).isEmpty();
        cluster.stage.runFor(2 * ShardStage.LIMITS.destroyAfterMs());
        assertThat(hostsOf(THIRD)).isEmpty();
        checkAllKeys();
    }

    @ParameterizedTest
    @CsvSource({"true, 0, false", "false, 0, false", "true, 800, false", "true, 800, true"})
    void failedCreationIsDestroyedAndBlocksNoRepair(boolean ofMap, int lostAfterMs, boolean repairedEarlier) {
        long repaired = ofMap ? Shards.MAP_GROUP : Placement.METADATA_GROUP;
        bootstrapOnThreeHosts();
        if (repairedEarlier) {
            repair("h1", group -> group == Placement.METADATA_GROUP);
            HOSTS.forEach(cluster::start);
            cluster.stage.runFor(60_000);
        }
        storePins(widePinsWithThirdOn("h3", "h4"));
        cluster.stage.runFor(3_000);
        writeAllKeys();
        cluster.stage.setDelays(80);
        var unused = cluster.on("h2").startResize(3, TIMEOUT);
        assertThat(cluster.stage.runUntil(() -> !hostsOf(THIRD).isEmpty(), 20_000))
                .isTrue();
        cluster.stage.runFor(lostAfterMs); // after 800 ms, the group has committed its first entry
        cluster.crash("h4");
        cluster.stage.wipe("h4");
        cluster.stage.heal();
        cluster.start("h4");
        cluster.awaitSettled();
        cluster.stage.runFor(10_000);
        assertThat(cluster.await(host("h2").groups().state(THIRD, TIMEOUT))).isEqualTo(GroupState.DESTROYED);
        assertThat(hostsOf(THIRD)).isEmpty();

        repair("h1", group -> group == repaired || group == FIRST);
        HOSTS.forEach(cluster::start);

        checkAllKeys();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void targetOnAForgottenHostIsGivenUpOnlyOnRequest(boolean returns) {
        cluster.bootstrap();
        pin(Map.of(FIRST, SAFE, FIRST + 1, SAFE, Shards.MAP_GROUP, SAFE));
        setH4(true);
        assertThat(Objects.requireNonNull(host("h1").placement().cached()).hosts())
                .doesNotContainKey("h4");
        Shards before = cluster.on(stop("h1"));
        setH4(false);
        storePins(pinsWithThirdOn("h4"));
        String key = writeToAKeyInTransit(before);

        cluster.crash("h4");
        assertThatThrownBy(() -> cluster.await(before.reconcile(Duration.ofSeconds(20))))
                .hasCauseInstanceOf(FlotillaException.DeadlineExceeded.class);
        assertThat(cluster.await(new ShardCalls(host("h2"), TIMEOUT).map()).requested)
                .isTrue();

        repair("h1", group -> group == Placement.METADATA_GROUP);
        HOSTS.subList(0, 3).forEach(cluster::start);
        cluster.stage.runFor(60_000);

        Shards after = cluster.on("h2");
        ShardStatus status = cluster.await(after.status(TIMEOUT));
        assertThat(status.problemsOf(ProblemKind.SHARD_WORK_WAITS))
                .anyMatch(problem -> problem.text().contains(String.valueOf(THIRD)));
        assertThat(status.groups()).anyMatch(group -> group.id() == THIRD && group.bytes() < 0);
        if (returns) {
            cluster.start("h4");
            cluster.stage.runFor(10_000); // no census knows this host until it has connected
        } else {
            cluster.await(after.reconcile(TIMEOUT));
        }
        assertThat(cluster.awaitSettled().lost()).isEmpty();
        assertThat(cluster.read(after, key)).isEqualTo(returns ? "1," : "");
        assertThat(cluster.await(new ShardCalls(host("h2"), TIMEOUT).map()).requested)
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({"h1, false", "h4, false", "h1, true", "h4, true"})
    void creationOnLostHostsDoesNotBlockTheOnlySurvivor(String member, boolean inSnapshot) {
        bootstrapOnThreeHosts();
        storePins(widePinsWithThirdOn(member, "h2", "h3"));
        writeAllKeys();
        cluster.stage.runFor(5_000);
        startCreation();
        if (inSnapshot) {
            long index = host("h1").info(Placement.METADATA_GROUP).lastIndex();
            cluster.stage.runUntil(
                    () -> host("h1").info(Placement.METADATA_GROUP).commitIndex() >= index, 5_000);
            cluster.stage.runFor(5);
            cluster.await(host("h1").snapshot(Placement.METADATA_GROUP, TIMEOUT));
        } else {
            cluster.stage.runFor(20);
        }

        repair("h1", group -> true);
        cluster.stage.heal();
        cluster.start("h1");
        cluster.stage.runFor(20_000);
        assertThat(cluster.await(host("h1").groups().state(THIRD, TIMEOUT)))
                .isEqualTo(inSnapshot ? GroupState.CREATING : GroupState.FAILED);
        keepOnly(List.of("h1"));

        checkAllKeys();
        assertThat(cluster.awaitSettled().groups()).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void destroyedGroupWithAnotherUidDoesNotReturn(boolean repairsAll) {
        bootstrapOnThreeHosts();
        setH4(true);
        storePins(widePinsWithThirdOn("h1"));
        storeCreationOnlyOnH1();
        PlacementConfig config = Objects.requireNonNull(host("h2").placement().cached());
        cluster.await(host("h2")
                .placement()
                .update(
                        config.withHost("h4", new PlacementConfig.Host("", "", false))
                                .withPins(widePinsWithThirdOn("h4")),
                        TIMEOUT));
        cluster.awaitSettled();
        Shards client = Shards.of(cluster.client("web"), cluster.scheduler);
        Workload.KEYS.forEach(key -> cluster.read(client, key)); // learns the routes to h4
        repair("h1", group -> repairsAll || group == Placement.METADATA_GROUP);
        HOSTS.subList(0, 3).forEach(cluster::start);
        cluster.stage.runFor(60_000);
        cluster.await(cluster.on("h2").acceptLoss(cluster.awaitSettled().lost(), TIMEOUT));
        assertThat(cluster.await(host("h2").groups().state(THIRD, TIMEOUT))).isEqualTo(GroupState.DESTROYED);

        cluster.start("h4");
        cluster.stage.runFor(10_000);

        assertThat(hostsOf(THIRD)).isEmpty();
        // The client learns of each group's repair from one failed command, which must have no effect.
        int failed = 0;
        for (String key : Workload.KEYS) {
            while (cluster.await(
                    client.propose(bytes(key), bytes("1,"), TIMEOUT).handle((done, failure) -> failure != null))) {
                assertThat(++failed).isLessThanOrEqualTo(repairsAll ? 2 : 0);
            }
        }
        checkAllKeys();
    }

    @Test
    void creationInASnapshotContinuesLongAfterARepair() {
        cluster.bootstrap();
        repair("h1", group -> group == Placement.METADATA_GROUP);
        HOSTS.forEach(cluster::start);
        cluster.stage.runFor(60_000);
        var unused = host("h1").groups().create(7, TIMEOUT); // every resolver declines it
        cluster.stage.runFor(10_000);
        hostsOf(Placement.METADATA_GROUP)
                .forEach(id -> cluster.await(host(id).snapshot(Placement.METADATA_GROUP, TIMEOUT)));

        HOSTS.forEach(cluster::crash);
        HOSTS.forEach(cluster::start);
        cluster.stage.runFor(20_000);

        assertThat(cluster.await(host("h1").groups().state(7, TIMEOUT))).isEqualTo(GroupState.CREATING);
    }

    @Test
    void quarantinedReplicaOfTheRegistryStopsNoResize() {
        cluster.bootstrap();
        pin(Map.of(Shards.MAP_GROUP, HOSTS.subList(1, 4)));
        cluster.up().forEach(cluster::crash);
        try (StoppedHost stopped = cluster.stage.stopped("h1")) {
            stopped.repair(stopped.plan(Placement.METADATA_GROUP));
        }
        for (String id : List.of("h3", "h4")) {
            try (StoppedHost stopped = cluster.stage.stopped(id)) {
                stopped.plans().stream()
                        .map(RepairPlan::groupId)
                        .filter(group -> group == Placement.METADATA_GROUP)
                        .forEach(stopped::discard);
            }
        }
        HOSTS.forEach(cluster::start);
        cluster.stage.runFor(30_000);
        assertThat(host("h2").info(Placement.METADATA_GROUP).replicaRole()).isEqualTo(ReplicaRole.QUARANTINED);
        cluster.await(host("h2").groups().transferLeadership(Shards.MAP_GROUP, "h2", TIMEOUT));

        cluster.await(cluster.on("h3").confirmSurvivors(HOSTS, TIMEOUT));
        assertThat(cluster.await(cluster.on("h3").resize(3, TIMEOUT)).groups()).hasSize(3);
    }

    @Test
    void repairedRegistryNeedsAllHostsOnlyOnce() {
        cluster.bootstrap();
        pin(Map.of(Shards.MAP_GROUP, List.of("h2")));
        repair("h1", group -> group == Placement.METADATA_GROUP);
        HOSTS.subList(1, 4).forEach(cluster::start);
        cluster.stage.runFor(30_000);
        cluster.start("h1");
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
        String key = writeToAKeyInTransit(before);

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

    /** Returns the key. The third group has taken it, and the first has not dropped it. */
    private String writeToAKeyInTransit(Shards before) {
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
        return key;
    }

    /** Runs until the registry on h1 has appended the creation of the third group. */
    private void startCreation() {
        cluster.stage.setDelays(80);
        long last = host("h1").info(Placement.METADATA_GROUP).lastIndex();
        var unused = cluster.on("h2").startResize(3, TIMEOUT);
        assertThat(cluster.stage.runUntil(
                        () -> host("h1").info(Placement.METADATA_GROUP).lastIndex() > last, 20_000))
                .isTrue();
    }

    /** Leaves h1 down, with a creation in its log that is not committed. */
    private void storeCreationOnlyOnH1() {
        cluster.stage.runFor(5_000);
        cluster.await(host("h1").groups().transferLeadership(Placement.METADATA_GROUP, "h1", TIMEOUT));
        cluster.stage.runFor(3_000);
        startCreation();
        cluster.stage.partition(List.of("h1"), HOSTS.subList(1, 4));
        HOSTS.subList(1, 4).forEach(cluster::crash);
        cluster.stage.runFor(200);
        cluster.crash("h1");
        cluster.stage.heal();
        HOSTS.subList(1, 4).forEach(cluster::start);
        cluster.stage.runFor(10_000);
    }

    /** Keeps the other groups on h1 to h3. */
    private static Map<Long, List<String>> widePinsWithThirdOn(String... hosts) {
        List<String> three = HOSTS.subList(0, 3);
        return Map.of(FIRST, three, FIRST + 1, three, Shards.MAP_GROUP, three, THIRD, List.of(hosts));
    }

    private void bootstrapOnThreeHosts() {
        List<String> three = HOSTS.subList(0, 3);
        cluster.bootstrap();
        pin(Map.of(FIRST, three, FIRST + 1, three, Shards.MAP_GROUP, three));
    }

    private void writeAllKeys() {
        Workload.KEYS.forEach(key -> cluster.await(cluster.on("h2").propose(bytes(key), bytes("1,"), TIMEOUT)));
    }

    private void checkAllKeys() {
        cluster.up()
                .forEach(id -> assertThat(Workload.KEYS)
                        .allMatch(key -> cluster.read(cluster.on(id), key).equals("1,")));
    }

    /** Stops h1, whose registry then misses all that follows, and returns a router. */
    private Shards forgetThirdGroupOnH4() {
        cluster.bootstrap();
        pin(Map.of(FIRST, SAFE, FIRST + 1, SAFE, Shards.MAP_GROUP, SAFE));
        storePins(pinsWithThirdOn("h4"));
        return cluster.on(stop("h1"));
    }

    private static Map<Long, List<String>> pinsWithThirdOn(String... hosts) {
        return Map.of(FIRST, SAFE, FIRST + 1, SAFE, Shards.MAP_GROUP, SAFE, THIRD, List.of(hosts));
    }
}
