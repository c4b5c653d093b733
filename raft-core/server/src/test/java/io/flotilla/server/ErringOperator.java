package io.flotilla.server;

import static io.flotilla.server.ServerStartTest.awaitProblem;
import static io.flotilla.server.TestCluster.GROUPS;
import static io.flotilla.server.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.ClusterClient;
import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.Groups;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.server.ServerSettings.BootstrapMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Makes mistakes on a cluster of five real servers under load, and then corrects each as the manual says. */
final class ErringOperator implements AutoCloseable {
    private static final List<String> INITIAL = List.of("a", "b", "c");
    private static final List<String> ALL = List.of("a", "b", "c", "d", "e");
    private static final Duration SHORT = Duration.ofSeconds(2);

    private final Path root;
    private final Random random;
    private final TestCluster cluster;
    private final AcknowledgedCounts counts = new AcknowledgedCounts();
    private final ObedientOperator obedient;
    private final ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();

    ErringOperator(Path root, Random random) {
        this.root = root;
        this.random = random;
        this.cluster = new TestCluster(root, "orders", "a", "b", "c");
        this.obedient = new ObedientOperator(cluster, counts);
        cluster.checkInterval = Duration.ofSeconds(2);
        ALL.forEach(cluster::address);
    }

    /** Each begins and ends with a settled cluster. */
    Map<String, Runnable> mistakes() {
        return new TreeMap<>(Map.of(
                "initial members start unmounted", () -> startUnmounted(BootstrapMode.MANUAL),
                "one server runs unmounted", this::runUnmounted,
                "leftover disk", this::mountLeftover,
                "removed name", this::removeAndReadmit,
                "drill on copies", this::drillOnCopies,
                "majority returns before the first start", this::returnBeforeFirstStart,
                "quorum loss", this::loseQuorum));
    }

    /** As {@link #mistakes}, for events after which the operator does whatever the messages say. */
    Map<String, Runnable> disasters() {
        return new TreeMap<>(Map.of(
                "majority returns",
                () -> returnMajority(survivorsWithAllGroups()),
                "last copy returns",
                () -> returnMajority(survivorsWithoutAGroup()),
                "split with new and destroyed groups",
                this::changeGroupsOnBothSides,
                "volume snapshots",
                this::restoreVolumes,
                "copy cannot open",
                this::loseQuorumToAnUnopenableCopy));
    }

    /** Takes the advice of release 0.8, which the invariant must catch. */
    void wipeReturningMajority() {
        List<String> survivors = survivorsWithoutAGroup();
        recoverWithoutTheOthers(survivors, awaitReplicated());
        start(survivors);
        for (String id : othersThan(survivors)) {
            awaitProblem(cluster.start(id), ProblemKind.OUTDATED_DATA);
            obedient.giveUp(id, "give it an empty directory");
        }
    }

    /** Bootstraps with a differing setting, an interruption and a repeated request. */
    void bootstrap() {
        cluster.bootstrap = BootstrapMode.MANUAL;
        List<String> order = shuffled(INITIAL);
        String odd = order.get(0);
        cluster.start(cluster.settings(odd).replicas(1).build());
        start(order.subList(1, 3));
        awaitProblem(cluster.server(odd), "replicas is 1 here");
        assertThatThrownBy(() -> cluster.admin().init(Duration.ofMillis(1))).isInstanceOf(FlotillaException.class);
        restart(List.of(odd));
        awaitProblem(cluster.server("a"), ProblemKind.AWAITING_INIT);
        cluster.admin().init(TIMEOUT);
        restart(shuffled(INITIAL).subList(0, 1 + random.nextInt(3)));
        start(List.of("d", "e"));
        assertThat(cluster.admin().init(TIMEOUT)).isFalse();
        settle();
        var unused =
                load.scheduleWithFixedDelay(() -> incrementAll(cluster.client(), SHORT), 0, 50, TimeUnit.MILLISECONDS);
    }

    /** Waits until all five serve, and checks the invariant with the client that has run all along. */
    void settle() {
        for (String id : cluster.running()) {
            assertThat(cluster.server(id).health().problemsOf(ProblemKind.REPLICAS_DIFFER))
                    .as("the background check")
                    .isEmpty();
        }
        cluster.awaitStatus(status -> status.servers().size() == ALL.size()
                && status.isHealthy()
                && status.moving() + status.plannedMoves() == 0
                && status.systemGroups().stream()
                        .allMatch(each -> each.group().replicas().size() == ALL.size()));
        await().atMost(TIMEOUT).until(() -> incrementAll(cluster.client(), SHORT));
        counts.check();
        assertThat(ALL)
                .allSatisfy(id -> assertThat(cluster.server(id).clusterId())
                        .isPresent()
                        .isEqualTo(cluster.client().clusterId()));
    }

    /** After an outage, the initial members come up first, without their disks. */
    void startUnmounted(BootstrapMode mode) {
        cluster.stopAtOnce(ALL);
        INITIAL.forEach(this::unmount);
        cluster.bootstrap = mode;
        start(INITIAL);
        await().atMost(TIMEOUT)
                .until(
                        () -> cluster.server("a").health(),
                        health -> health.ready() || health.has(ProblemKind.AWAITING_INIT));
        tryNewClient(INITIAL);
        for (String id : shuffled(ALL)) {
            if (INITIAL.contains(id)) {
                mount(id);
            }
            cluster.start(id);
        }
    }

    /** The cluster replaces the server's replicas, and then the disk with the former ones returns. */
    private void runUnmounted() {
        String id = shuffled(ALL).get(0);
        cluster.stop(id);
        unmount(id);
        cluster.start(id);
        tryNewClient(List.of(id));
        if (random.nextBoolean()) {
            settle();
        }
        mount(id);
        cluster.start(id);
    }

    /** A server gets the disk of an earlier installation with the same names. */
    private void mountLeftover() {
        List<String> order = shuffled(ALL);
        String id = order.get(0);
        Path leftover;
        try (TestCluster earlier = new TestCluster(root.resolve("earlier"), "orders", id, order.get(1))) {
            earlier.startReady(id, order.get(1)).write(1);
            leftover = earlier.directory(id);
        }
        cluster.stop(id);
        unmount(id);
        move(leftover, cluster.directory(id));
        ClusterId foreign = cluster.start(id).clusterId().orElseThrow();
        cluster.awaitStatus(
                status -> status.warnings().toString().contains("server " + id + " belongs to cluster " + foreign));
        await().atMost(TIMEOUT).until(() -> incrementAll(cluster.client(), SHORT));
        assertThat(cluster.server(id).health().live()).isTrue();
        mount(id);
        cluster.start(id);
    }

    private void removeAndReadmit() {
        String id = shuffled(ALL).get(0);
        if (random.nextBoolean()) {
            cluster.wipe(id);
        }
        for (int i = 0; i < 2; i++) {
            assertThat(cluster.admin().remove(id, false, TIMEOUT, line -> {})).isEmpty();
        }
        cluster.wipe(id);
        awaitProblem(cluster.start(id), ProblemKind.SERVER_REMOVED);
        cluster.admin().readmit(id, TIMEOUT);
        assertThat(cluster.admin().readmit(id, TIMEOUT)).isFalse();
    }

    /** Three disks are given up, the recovery goes wrong once, and then one of those disks returns. */
    private void loseQuorum() {
        List<String> survivors = survivorsWithAllGroups();
        List<String> lost = othersThan(survivors);
        Map<Long, Long> replicated = awaitReplicated();
        cluster.stopAtOnce(lost);
        String returning = lost.get(0);
        List<String> wiped = lost.subList(1, lost.size());
        wiped.forEach(cluster::wipe);
        start(wiped); // as a supervisor does
        tryNewClient(wiped);
        cluster.stopAtOnce(survivors);

        String first = survivors.get(0);
        List<Inspection> files = cluster.inspect(survivors);
        List<Inspection> early = random.nextBoolean() ? files : files.subList(0, 1);
        recover(first, early, replicated);
        if (early.size() == 1) {
            assertThatThrownBy(() -> recover(first, files, replicated)).hasMessageContaining("has changed since");
        } else if (random.nextBoolean()) {
            survivors.forEach(cluster::start); // the second has no plan
            tryNewClient(survivors);
            cluster.stopAtOnce(wiped);
            cluster.stopAtOnce(survivors);

            recoverAll(Stream.concat(survivors.stream(), wiped.stream()).toList(), replicated);
            returnFenced(returning, first, replicated);
            return;
        }
        recoverAll(survivors, replicated);
        returnFenced(returning, first, replicated);
    }

    private void recoverAll(List<String> stopped, Map<Long, Long> replicated) {
        List<Inspection> files = cluster.inspect(stopped).stream()
                .filter(each -> !each.cluster().isEmpty())
                .toList();
        for (Inspection each : shuffled(files)) {
            recover(each.server(), shuffled(files), replicated);
            recover(each.server(), shuffled(files), replicated);
        }
        start(stopped);
        restart(shuffled(stopped).subList(0, 1));
    }

    private void returnFenced(String id, String survivor, Map<Long, Long> replicated) {
        await().atMost(TIMEOUT).until(() -> incrementAll(cluster.client(), SHORT));
        cluster.start(id);
        cluster.awaitStatus(
                status -> status.warnings().toString().contains("server " + id + " has data from before the recovery"));
        tryNewClient(ALL);
        obedient.resolve(List.of(id), survivor, replicated);
    }

    /** Three servers are given up, and then their site gets its power back. */
    private void returnMajority(List<String> survivors) {
        Map<Long, Long> replicated = awaitReplicated();
        List<String> lost = othersThan(survivors);
        recoverWithoutTheOthers(survivors, replicated);
        if (random.nextBoolean()) {
            // They reach no survivor yet, so they cannot know, and begin a history that the operator gives up.
            counts.giveUp(replicated, () -> {
                start(lost);
                tryNewClient(lost);
                cluster.stopAtOnce(lost); // stands for a link that is down during the survivors' first start
                start(survivors);
                start(lost);
                lost.forEach(id -> awaitProblem(cluster.server(id), ProblemKind.OUTDATED_DATA));
            });
        } else {
            start(survivors);
            start(lost);
        }
        lost.forEach(id -> awaitProblem(cluster.server(id), ProblemKind.OUTDATED_DATA));
        requireNoAcknowledgement(lost);
        restart(lost);
        requireNoAcknowledgement(lost);
        obedient.resolve(lost, survivors.get(0), replicated);
    }

    /** Copies of all directories are recovered beside the cluster. The invariant: the cluster keeps serving. */
    private void drillOnCopies() {
        ClusterId before = cluster.server("a").clusterId().orElseThrow();
        cluster.stopAtOnce(ALL);
        try (TestCluster drill = cluster.copy(root.resolve("drill"), ALL)) {
            List<String> order = shuffled(INITIAL);
            start(ALL);
            assertThatThrownBy(() -> drill.recover(shuffled(ALL))).hasMessageContaining("are running");
            List<Inspection> files = drill.inspect(ALL);
            ALL.forEach(id -> StoppedServer.recover(drill.settings(id).build(), files));
            assertThatThrownBy(() -> drill.start(shuffled(ALL).get(0))).hasMessageContaining("are running");

            cluster.stopAtOnce(ALL); // stands for a network without a route, which opens later
            shuffled(ALL).forEach(drill::start);
            drill.awaitSettled();
            drill.stopAtOnce(ALL);
            drill.startWithRouteTo(cluster, order.get(0));
            start(ALL);
            cluster.awaitWarning(order.get(1), "seems to run on a copy");
            await().atMost(TIMEOUT).until(() -> incrementAll(cluster.client(), SHORT));
        }
        requireCluster(before);
    }

    /** The invariant: a plan that has not started stops no server, and costs no write. */
    private void returnBeforeFirstStart() {
        ClusterId before = cluster.server("a").clusterId().orElseThrow();
        List<String> survivors = shuffled(ALL).subList(0, 2);
        cluster.stopAtOnce(ALL);
        cluster.recover(survivors);
        start(othersThan(survivors));
        tryNewClient(othersThan(survivors));
        for (String id : survivors) {
            assertThatThrownBy(() -> cluster.start(id)).hasMessageContaining("flotilla recover --withdraw");
            assertThat(StoppedServer.withdrawRecovery(cluster.settings(id).build()))
                    .isPresent();
            cluster.start(id);
        }
        requireCluster(before);
    }

    private void requireCluster(ClusterId expected) {
        for (String id : ALL) {
            cluster.server(id).ready(TIMEOUT).join();
            assertThat(cluster.server(id).clusterId()).contains(expected);
        }
    }

    /**
     * Both sides of a split create and destroy groups, as resizes do. The invariant: exactly the kept side's groups
     * exist afterwards, with its writes.
     */
    private void changeGroupsOnBothSides() {
        long old = GROUPS + 1;
        long ofMinority = GROUPS + 2;
        long ofMajority = GROUPS + 3;
        long reused = GROUPS + 4;
        cluster.server("a").createGroup(old, TIMEOUT).join();
        cluster.write(old);
        Map<Long, Long> replicated = awaitReplicated();
        List<String> minority = survivorsWithAllGroups();
        List<String> majority = othersThan(minority);
        counts.giveUp(replicated, () -> {
            recoverWithoutTheOthers(minority, replicated);
            start(minority);
            NodeHost apart = cluster.server(minority.get(0)).host();
            apart.groups().forceDestroy(old, TIMEOUT).join();
            apart.groups().create(ofMinority, TIMEOUT).join();
            apart.groups().create(reused, TIMEOUT).join();
            apart.groups().destroy(reused, TIMEOUT).join();
            await().atMost(TIMEOUT)
                    .until(() -> minority.stream()
                            .flatMap(id -> cluster.server(id).host().groups().recorded().stream())
                            .noneMatch(replica -> replica.groupId() == reused));
            cluster.stopAtOnce(minority);

            start(majority);
            NodeHost kept = cluster.server(majority.get(0)).host();
            kept.groups().create(ofMajority, TIMEOUT).join();
            kept.propose(ofMajority, new byte[1], TIMEOUT, Routing.FORWARD).join();
            cluster.stopAtOnce(majority);

            assertThat(cluster.recover(shuffled(ALL), majority.get(0)).groups())
                    .filteredOn(group -> group.step() == RecoveryPlan.Step.GIVE_UP)
                    .extracting(RecoveryPlan.Group::id)
                    .containsExactly(ofMinority);
        });
        start(ALL);
        settle();
        assertThat(List.of(cluster.count(old), cluster.count(ofMajority))).containsOnly(1L);
        Groups groups = cluster.server("a").host().groups();
        assertThat(groups.state(ofMinority, TIMEOUT).join()).isEqualTo(GroupState.DESTROYED);
        assertThatThrownBy(() -> groups.create(ofMinority, TIMEOUT).join())
                .hasCauseInstanceOf(FlotillaException.GroupDestroyed.class);
        groups.create(reused, TIMEOUT).join();
        assertThat(cluster.write(reused)).isEqualTo(1);
        List.of(old, ofMajority, reused)
                .forEach(id -> groups.destroy(id, TIMEOUT).join());
    }

    private void recoverWithoutTheOthers(List<String> survivors, Map<Long, Long> replicated) {
        cluster.stopAtOnce(ALL);
        counts.onForced(cluster.recover(survivors), replicated);
    }

    /** The invariant for servers that have met a later generation. */
    private void requireNoAcknowledgement(List<String> outdated) {
        for (String id : outdated) {
            assertThat(cluster.server(id).health().ready()).isFalse();
            for (long group = 1; group <= GROUPS; group++) {
                assertThat(cluster.server(id).host().propose(group, new byte[1], SHORT, Routing.FORWARD))
                        .as("a write to group %d on %s", group, id)
                        .failsWithin(TIMEOUT);
            }
        }
    }

    /** All disks return to snapshots that were taken one after another. */
    private void restoreVolumes() {
        Map<Long, Long> replicated = awaitReplicated();
        List<String> order = shuffled(ALL);
        for (String id : order) {
            cluster.stop(id);
            cluster.copyDirectory(id, root.resolve("volume-" + id));
            cluster.startReady(id);
        }
        cluster.stopAtOnce(ALL);
        ALL.forEach(this::mount);
        counts.onRollback(replicated);
        start(ALL);
        // The last snapshot has seen the later starts of all others.
        List<String> disabled = order.subList(0, order.size() - 1);
        disabled.forEach(id -> awaitProblem(cluster.server(id), ProblemKind.ROLLED_BACK));
        obedient.resolve(disabled, order.get(order.size() - 1), replicated);
    }

    /** One member of a group loses its disk, and the copy of a second no longer opens. */
    private void loseQuorumToAnUnopenableCopy() {
        Map<Long, Long> replicated = awaitReplicated();
        GroupStatus group = shuffled(cluster.admin().groups(TIMEOUT)).get(0);
        List<String> members = shuffled(
                group.replicas().stream().map(GroupStatus.Replica::server).toList());
        cluster.damage(members.get(1), group.id());
        cluster.stopAtOnce(members.subList(0, 2));
        cluster.wipe(members.get(0));
        awaitProblem(cluster.start(members.get(1)), "cannot create or open its state machine");
        List<String> survivors = cluster.running();
        cluster.stopAtOnce(survivors);
        counts.onForced(cluster.recover(survivors), replicated);
        start(ALL);
    }

    /** Returns counts that every replica has. */
    private Map<Long, Long> awaitReplicated() {
        Map<Long, Long> replicated = counts.highest();
        cluster.awaitReplicated();
        return replicated;
    }

    private List<String> othersThan(List<String> ids) {
        return shuffled(ALL).stream().filter(id -> !ids.contains(id)).toList();
    }

    private List<String> survivorsWithoutAGroup() {
        return othersThan(shuffled(cluster.admin().groups(TIMEOUT)).get(0).replicas().stream()
                .map(GroupStatus.Replica::server)
                .toList());
    }

    private void recover(String id, List<Inspection> files, Map<Long, Long> replicated) {
        counts.onForced(StoppedServer.recover(cluster.settings(id).build(), files), replicated);
    }

    /** Each group rules out one of the ten pairs. */
    private List<String> survivorsWithAllGroups() {
        List<GroupStatus> groups = cluster.admin().groups(TIMEOUT);
        return Stream.generate(() -> shuffled(ALL).subList(0, 2))
                .limit(1_000)
                .filter(pair -> groups.stream()
                        .allMatch(group -> group.replicas().stream().anyMatch(each -> pair.contains(each.server()))))
                .findFirst()
                .orElseThrow();
    }

    private void tryNewClient(List<String> seeds) {
        try (ClusterClient client = cluster.connect(seeds)) {
            incrementAll(client, SHORT);
        }
        counts.check();
    }

    private boolean incrementAll(ClusterClient client, Duration timeout) {
        List<CompletableFuture<Boolean>> calls = LongStream.rangeClosed(1, GROUPS)
                .mapToObj(group -> counts.increment(client, group, timeout))
                .toList();
        return calls.stream().filter(CompletableFuture::join).count() == GROUPS;
    }

    private void start(List<String> ids) {
        shuffled(ids).forEach(cluster::start);
    }

    private void restart(List<String> ids) {
        cluster.stopAtOnce(ids);
        start(ids);
    }

    private void unmount(String id) {
        move(cluster.directory(id), root.resolve("volume-" + id));
    }

    private void mount(String id) {
        cluster.wipe(id);
        move(root.resolve("volume-" + id), cluster.directory(id));
    }

    private static void move(Path from, Path to) {
        try {
            Files.move(from, to);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private <T> List<T> shuffled(List<T> items) {
        List<T> copy = new ArrayList<>(items);
        Collections.shuffle(copy, random);
        return copy;
    }

    @Override
    public void close() {
        load.shutdownNow();
        cluster.close();
    }
}
