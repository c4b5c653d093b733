package io.flotilla.fleet.load;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.LONG;
import static io.flotilla.fleet.Fleet.SHORT;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.flotilla.FlotillaException;
import io.flotilla.Groups;
import io.flotilla.Outcome;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.report.ProblemSummary;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Plain loops over 24 groups on h1 to h3, of which four calls run at once. h4 is down. */
@Tag("slow")
class LoopsTest {
    private static final int GROUPS = 24;
    private static final int SLOTS = 4;

    private final Fleet fleet = Fleet.on(
            new Stage(
                    Shape.plain().with(Setting.HOSTS, 4),
                    7,
                    EngineConfig.DEFAULT.withMaxBytesInMemory(4 << 20),
                    Fleet.limits(4 * SLOTS, InternalLimits.PRODUCTION.groupsInProgress())),
            GROUPS);
    private final Groups groups;

    LoopsTest() {
        fleet.startAll();
        fleet.awaitReady();
        groups = fleet.host(1).groups();
    }

    private <T> List<CompletableFuture<T>> loop(LongFunction<CompletableFuture<T>> call) {
        return fleet.ids().mapToObj(call).toList();
    }

    private List<CompletableFuture<Membership>> addToAll(Duration timeout) {
        return loop(group -> groups.addMember(group, "h4", "", timeout));
    }

    private long groupsWithLearner() {
        return fleet.ids()
                .filter(group -> !groups.info(group).membership().learners().isEmpty())
                .count();
    }

    @Test
    void changesThatWaitForAHostGiveUpTheirSlots() {
        List<CompletableFuture<Membership>> added = addToAll(LONG);

        fleet.stage.runFor(200);
        assertThat(groupsWithLearner()).isEqualTo(SLOTS);
        fleet.until(() -> groupsWithLearner() == GROUPS);

        fleet.stage.start("h4");
        fleet.ids()
                .forEach(group -> fleet.host(4).startReplica(GroupConfig.joining(group), fleet.factory("h4", group)));
        added.forEach(call -> assertThat(fleet.await(call).voters()).containsValue("h4"));
    }

    /** The new host runs, but its replicas do not catch up, as in a long queue of snapshots. */
    @Test
    void changesForAConnectedHostKeepTheirSlots() {
        fleet.stage.start("h4");
        addToAll(LONG);
        fleet.stage.runFor(20_000);

        assertThat(groupsWithLearner()).isEqualTo(SLOTS);
        fleet.stage.runFor(15_000);
        assertThat(groupsWithLearner()).isEqualTo(2L * SLOTS);

        fleet.stage.crash("h4");
        fleet.stage.runFor(5_000);
        assertThat(groupsWithLearner()).isEqualTo(GROUPS);
    }

    @Test
    void changesThatHaveWaitedForAHostContinueInTurn() {
        Fleet many = Fleet.on(
                new Stage(
                        Shape.plain().with(Setting.HOSTS, 4),
                        7,
                        EngineConfig.DEFAULT.withWorkers(1, 1),
                        Fleet.limits(4 * SLOTS, InternalLimits.PRODUCTION.groupsInProgress())),
                300);
        many.startAll();
        many.awaitReady();
        var added = many.ids()
                .mapToObj(group -> many.host(1).groups().addMember(group, "h4", "", LONG))
                .toList();
        many.stage.runFor(30_000);
        many.stage.setDelays(40);
        many.stage.start("h4");
        many.ids().forEach(group -> many.host(4).startReplica(GroupConfig.joining(group), many.factory("h4", group)));

        long most = 0;
        while (!added.stream().allMatch(CompletableFuture::isDone)) {
            many.stage.runFor(50);
            most = Math.max(
                    most,
                    many.ids()
                            .filter(group -> many.host(1).info(group).membership().members().values().stream()
                                    .anyMatch(member ->
                                            member.role() != member.target() && member.storeIncarnation() != 0))
                            .count());
        }

        assertThat(most).as("the changes that continue at once").isBetween(1L, 100L);
        added.forEach(many::await);
    }

    @Test
    void otherKindsOfCallsPassALoop() {
        addToAll(LONG);

        List<CompletableFuture<?>> others =
                List.of(fleet.host(1).sessions().propose(GROUPS, COMMAND, SHORT), groups.snapshot(GROUPS, SHORT));

        others.forEach(fleet::await);
    }

    @Test
    void additionsDelayNoOtherChangeOfAnotherGroup() {
        fleet.stage.start("h4");
        for (long group = 1; group <= GROUPS - 4; group++) {
            var unused = groups.addMember(group, "h4", "", LONG);
        }
        // This call waits for its group's addition, and must hold up no other group meanwhile.
        CompletableFuture<?> behindItsGroup = groups.removeMember(GROUPS - 4, "h3", LONG);

        List.<CompletableFuture<?>>of(
                        groups.destroy(GROUPS, SHORT),
                        groups.removeMember(GROUPS - 1, "h3", SHORT),
                        groups.setLease(GROUPS - 2, Duration.ofMillis(500), SHORT),
                        groups.reconfigure(
                                GROUPS - 3, Map.of("h1", MemberSpec.voter(""), "h2", MemberSpec.voter("")), SHORT))
                .forEach(fleet::await);

        assertThat(behindItsGroup).isNotDone();
    }

    @Test
    void changeWaitsForTheStartOfItsGroupsAdditionAndNotForItsEnd() {
        CompletableFuture<Membership> added = addToAll(LONG).get(GROUPS - 1);
        CompletableFuture<?> expired = groups.removeMember(GROUPS, "h3", Duration.ofMillis(100));
        CompletableFuture<Membership> removed = groups.removeMember(GROUPS, "h4", LONG);

        assertThat(fleet.failure(expired)).hasMessageContaining("before its turn");
        assertThat(removed).isNotDone();
        assertThat(fleet.await(removed).all().values()).containsExactlyInAnyOrder("h1", "h2", "h3");
        assertThat(fleet.failure(added)).isInstanceOf(FlotillaException.Busy.class);
    }

    @Test
    void changeThatTimesOutIsPendingUnlessItWasNotApplied() {
        List<CompletableFuture<Membership>> added = addToAll(Duration.ofMillis(600));
        fleet.stage.runFor(5_000);

        assertThat(groupsWithLearner()).isBetween((long) SLOTS, GROUPS - 1L);
        fleet.ids()
                .forEach(group -> assertThat(fleet.failure(added.get((int) group - 1)))
                        .isInstanceOfSatisfying(
                                FlotillaException.DeadlineExceeded.class,
                                failure -> assertThat(
                                                groups.info(group).membership().hasHost("h4"))
                                        .isEqualTo(failure.outcome() != Outcome.NOT_APPLIED)));
    }

    @Test
    void callsForAGroupKeepTheirOrderInTheQueue() {
        addToAll(LONG);

        loop(group -> groups.removeMember(group, "h4", LONG)).forEach(call -> {
            fleet.until(call::isDone, LONG.toMillis());
            assertThat(call.join().hasHost("h4")).isFalse();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "h2:1", "nowhere:1"})
    void misspelledHostFailsEachCallByItsDeadlineAndCanBeRemoved(String address) {
        Duration timeout = Duration.ofMillis(900);
        List<CompletableFuture<Membership>> added = loop(group -> groups.addMember(group, "h4", address, timeout));

        fleet.stage.runFor(timeout.toMillis() + 50);

        assertThat(added).allMatch(CompletableFuture::isDone);
        added.forEach(call -> assertThat(fleet.failure(call))
                .isInstanceOf(FlotillaException.DeadlineExceeded.class)
                .hasMessageContainingAll("host h4 is not connected", "check its id and its address"));
        fleet.assertFails(added.get(0), FlotillaException.DeadlineExceeded.class, Outcome.UNKNOWN);
        fleet.assertFails(added.get(GROUPS - 1), FlotillaException.DeadlineExceeded.class, Outcome.NOT_APPLIED);
        fleet.stage.runFor(15_000);
        for (CompletableFuture<Membership> removed : loop(group -> groups.removeMember(group, "h4", TIMEOUT))) {
            Throwable failure = fleet.failure(removed);
            assertThat(failure == null || failure instanceof FlotillaException.InvalidRequest)
                    .isTrue();
        }
        fleet.stage.runFor(1_000);
        assertThat(groupsWithLearner()).isZero();
    }

    @Test
    void cancelledCallNeverStarts() {
        addToAll(LONG).subList(SLOTS, GROUPS).forEach(call -> call.cancel(false));

        fleet.stage.runFor(10_000);

        assertThat(groupsWithLearner()).isEqualTo(SLOTS);
    }

    @Test
    void waitingCallsAreBoundedAndEndWithTheHost() {
        List<CompletableFuture<Membership>> added = IntStream.range(0, 3_000)
                .mapToObj(i -> groups.addMember(1, "h4", "", LONG))
                .toList();

        fleet.assertFails(added.get(2_999), FlotillaException.Busy.class, Outcome.NOT_APPLIED);
        fleet.await(fleet.host(1).propose(2, COMMAND, TIMEOUT, Routing.FORWARD));
        fleet.host(1).close();
        assertThat(added).allMatch(CompletableFuture::isDone);
        fleet.assertFails(added.get(2_000), FlotillaException.Stopped.class, Outcome.NOT_APPLIED);
    }

    @Test
    void longSeriesOfInvalidCallsFailsInTurn() {
        addToAll(LONG);

        List<CompletableFuture<Membership>> removed = IntStream.range(0, 2_000)
                .mapToObj(i -> groups.removeMember(1, "h9", LONG))
                .toList();

        removed.forEach(call -> fleet.assertFails(call, FlotillaException.InvalidRequest.class, Outcome.NOT_APPLIED));
    }

    @Test
    void repeatedLoopRebuildsEachReplicaOnce() {
        List<CompletableFuture<?>> first = List.copyOf(loop(group -> groups.rebuild(group, LONG)));
        List<CompletableFuture<?>> second = List.copyOf(loop(group -> groups.rebuild(group, LONG)));

        first.forEach(fleet::await);
        second.forEach(fleet::await);

        assertThat(fleet.ids().map(group -> groups.info(group).replicaId())).containsOnly(4L);
    }

    @Test
    void deadPeerIsOneProblemForAllGroups() {
        loop(group -> groups.transferLeadership(group, "h1", TIMEOUT)).forEach(fleet::await);
        fleet.crash(3);
        fleet.stage.runFor(15_000);

        assertThat(ProblemSummary.of(fleet.host(1).health().problemValues()))
                .extracting(Problem::kind, Problem::host)
                .containsExactly(
                        tuple(ProblemKind.PEER_DISCONNECTED, "h3"),
                        tuple(ProblemKind.PEER_DISCONNECTED, "h4"),
                        tuple(ProblemKind.MEMBER_SILENT, "h3"));
        assertThat(fleet.host(1).health().problems()).hasSize(3);
        assertThat(fleet.host(1).info().groups()).allMatch(group -> group.has(ProblemKind.MEMBER_SILENT));
    }
}
