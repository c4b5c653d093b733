package io.flotilla.fleet.failures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.RecordedReplica;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code rebuild} replaces a local replica by a fresh copy, and never endangers the group's data. */
@Tag("slow")
class RebuildTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(25);

    private enum Condition {
        FOLLOWER,
        LEADER,
        STOPPED,
        QUARANTINED,
        QUARANTINED_BEFORE_START,
        UNABLE_TO_OPEN
    }

    @ParameterizedTest
    @EnumSource
    void replicaIsReplacedByAFreshCopy(Condition condition) {
        Fleet fleet = new Fleet(StateMachineKind.ON_DISK).create(1, 3);
        fleet.stage.setDelays(40);
        fleet.write(1);
        fleet.compact(1, 2, 3);
        switch (condition) {
            case FOLLOWER -> {}
            case LEADER -> fleet.await(fleet.host(1).transferLeadership(1, "h3", TIMEOUT));
            case STOPPED -> fleet.await(fleet.host(3).groups().stopReplica(1));
            case QUARANTINED -> Failures.quarantine(fleet, 3);
            case QUARANTINED_BEFORE_START -> {
                Failures.quarantine(fleet, 3);
                assertThat(Failures.restart(fleet, 3)).containsOnlyKeys(1L);
            }
            case UNABLE_TO_OPEN -> Failures.tearAndRestart(fleet, 3);
        }
        long count = fleet.write(1).value();
        HostCounter before = fleet.disk("h3", 1);

        fleet.await(fleet.host(3).groups().rebuild(1, TIMEOUT));

        assertThat(fleet.disk("h3", 1)).isNotSameAs(before);
        assertThat(fleet.host(3).info(1).membership().voters()).isEqualTo(Map.of(1L, "h1", 2L, "h2", 4L, "h3"));
        assertThat(fleet.count(3)).isEqualTo(count);
        fleet.until(
                () -> fleet.host(3).health().ready() && !fleet.host(3).health().has(ProblemKind.REBUILDING));
    }

    @ParameterizedTest
    @EnumSource(names = {"LEARNER", "WITNESS"})
    void newReplicaKeepsTheRole(MemberRole role) {
        Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 2);
        fleet.await(fleet.host(1).groups().setMember(1, "h3", new MemberSpec(role, ""), TIMEOUT));
        fleet.until(() -> !fleet.host(3).groups().recorded().isEmpty());

        fleet.await(fleet.host(3).groups().rebuild(1, TIMEOUT));

        assertThat(fleet.host(3).info(1).replicaId()).isEqualTo(4);
        assertThat(fleet.host(3).info(1).membership().members())
                .hasEntrySatisfying(4L, member -> assertThat(member.role()).isEqualTo(role));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 60, 120, 200, 300, 450, 600, 800, 1100, 1500})
    void startAllFinishesARebuildAfterACrash(int crashAfterMs) {
        Fleet fleet = new Fleet(StateMachineKind.ON_DISK).create(1, 3);
        fleet.stage.setDelays(40);
        fleet.write(1);
        var unused = fleet.host(3).groups().rebuild(1, TIMEOUT);
        fleet.until(() -> fleet.host(1).info(1).membership().isChanging());
        fleet.stage.runFor(crashAfterMs);

        fleet.restart(3);

        fleet.until(() -> fleet.host(1).info(1).membership().voters().containsKey(4L)
                && fleet.host(3).health().ready());
        assertThat(fleet.count(3)).isEqualTo(1L);
        fleet.await(fleet.host(1).groups().removeMember(1, "h3", TIMEOUT));
        fleet.restart(3);
        fleet.stage.runFor(10_000);
        assertThat(fleet.host(1).info(1).membership().hasHost("h3"))
                .as("a finished rebuild is repeated")
                .isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void originalConfigurationStartsTheSuccessor(int rebuilds) {
        Fleet fleet = new Fleet(StateMachineKind.ON_DISK).create(1, 3);
        fleet.write(1);
        for (int i = 0; i < rebuilds; i++) {
            fleet.await(fleet.host(3).groups().rebuild(1, TIMEOUT));
        }
        fleet.stage.runFor(2000);
        fleet.crash(3);
        NodeHost host = fleet.stage.start("h3");
        Map<Long, String> members = Map.of(1L, "h1", 2L, "h2", 3L, "h3");

        assertThatThrownBy(() -> host.startReplica(GroupConfig.founding(1, 2, members), fleet.factory("h3", 1)))
                .isInstanceOf(FlotillaException.InvalidRequest.class);
        host.startReplica(GroupConfig.founding(1, 3, members), fleet.factory("h3", 1));

        assertThat(fleet.count(3)).isEqualTo(1L);
    }

    @Test
    void originalRestartConfigurationStartsTheSuccessorAfterTwoRebuilds() {
        Fleet fleet = new Fleet(StateMachineKind.ON_DISK).create(1, 3);
        fleet.write(1);
        fleet.await(fleet.host(3).groups().rebuild(1, TIMEOUT));
        fleet.await(fleet.host(3).groups().rebuild(1, TIMEOUT));
        fleet.stage.runFor(2000);
        fleet.crash(3);
        NodeHost host = fleet.stage.start("h3");

        assertThatThrownBy(() -> host.startReplica(GroupConfig.restart(1, 6), fleet.factory("h3", 1)))
                .isInstanceOf(FlotillaException.InvalidRequest.class);
        host.startReplica(GroupConfig.restart(1, 3), fleet.factory("h3", 1));

        assertThat(fleet.count(3)).isEqualTo(1L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void removalEndsARebuildWhoseSuccessorCannotOpen(boolean hostIsDown) {
        Fleet fleet = withSuccessorThatCannotOpen();
        if (hostIsDown) {
            fleet.crash(3);
        }

        fleet.await(fleet.host(1).groups().removeMember(1, "h3", TIMEOUT));
        if (hostIsDown) {
            fleet.start(3);
        }

        assertStaysOut(fleet);
    }

    @Test
    void replicaWhoseStateMachineHangsIsNotRemoved() {
        Fleet fleet =
                Fleet.blocking(StateMachineKind.ON_DISK, (host, config) -> {}).create(1, 3);
        AtomicBoolean hangs = new AtomicBoolean(true);
        fleet.disk("h3", 1).duringNextUpdate(() -> {
            while (hangs.get()) {
                fleet.stage.block("h3", 500);
            }
        });
        fleet.write(1);
        fleet.stage.runUntil(() -> fleet.host(3).info(1).has(ProblemKind.STUCK), 120_000);

        var refused = fleet.host(3).groups().rebuild(1, TIMEOUT);

        fleet.assertFails(refused, FlotillaException.InvalidRequest.class, Outcome.NOT_APPLIED);
        assertThat(fleet.host(1).info(1).membership().voters()).containsEntry(3L, "h3");
        hangs.set(false);
        fleet.until(() -> !fleet.host(3).info(1).has(ProblemKind.STUCK));
        fleet.await(fleet.host(3).groups().rebuild(1, TIMEOUT));
    }

    @Test
    void deleteReplicaCancelsARebuild() {
        Fleet fleet = withSuccessorThatCannotOpen();
        var waiting = fleet.host(3).groups().rebuild(1, TIMEOUT);

        fleet.await(fleet.host(3).groups().deleteReplica(1));

        fleet.assertFails(waiting, FlotillaException.Stopped.class, Outcome.UNKNOWN);
        fleet.restart(3);
        assertThat(fleet.host(3).health().problemsOf(ProblemKind.REBUILDING)).isEmpty();
        fleet.await(fleet.host(1).groups().removeMember(1, "h3", TIMEOUT));
        assertStaysOut(fleet);
    }

    @Test
    void adviceDuringAPendingRemovalKeepsTheVoter() {
        Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);
        fleet.write(1);
        fleet.crash(2);
        fleet.write(1);
        fleet.stage.runFor(5_000);
        assertThat(fleet.failure(fleet.host(1).groups().removeMember(1, "h3", Duration.ofSeconds(2))))
                .isInstanceOf(FlotillaException.DeadlineExceeded.class);

        assertThat(fleet.failure(fleet.host(3).groups().rebuild(1, TIMEOUT)))
                .hasMessageContainingAll("is leaving", "add this host with Groups.addMember");
        fleet.await(fleet.host(1).addMember(1, "h3", "", TIMEOUT));
        fleet.start(2);
        fleet.stage.runFor(5_000);
        fleet.crash(2);

        fleet.write(1);
        assertThat(fleet.host(1).info(1).membership().voters()).containsEntry(3L, "h3");
    }

    private static Fleet withSuccessorThatCannotOpen() {
        Fleet fleet = new Fleet(StateMachineKind.ON_DISK).create(1, 3);
        fleet.write(1);
        fleet.failingToOpen.add("h3");
        fleet.assertFails(
                fleet.host(3).groups().rebuild(1, Duration.ofSeconds(15)),
                FlotillaException.DeadlineExceeded.class,
                Outcome.UNKNOWN);
        assertThat(fleet.host(1).info(1).membership().hasHost("h3")).isTrue();
        return fleet;
    }

    private static void assertStaysOut(Fleet fleet) {
        fleet.stage.runFor(30_000);
        assertThat(fleet.host(1).info(1).membership().hasHost("h3")).isFalse();
        assertThat(fleet.host(3).health().problemsOf(ProblemKind.REBUILDING)).isEmpty();
        assertThat(fleet.host(3).health().ready()).isTrue();
    }

    @Test
    void hostWithoutAResolverUsesTheFactoryOfItsStart() {
        Fleet sim = Fleet.ready(7, 1);
        sim.await(sim.propose(1, 1, "one"));

        sim.await(sim.host(3).groups().rebuild(1, TIMEOUT));

        assertThat(sim.host(3).info(1).replicaId()).isEqualTo(4);
        assertThat(sim.await(sim.host(3).read(1, "count", TIMEOUT))).isEqualTo(1L);
        sim.await(sim.host(3).groups().stopReplica(1));
        assertThat(sim.await(failureOf(sim.host(3).groups().rebuild(1, TIMEOUT))))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("factory");
    }

    @Test
    void stateOnDiskNeedsDeleteState() {
        Fleet fleet = new Fleet(StateMachineKind.ON_DISK).create(1, 3);
        fleet.stage.configure((host, config) -> config.resolver(group -> fleet.factory(host, group)));
        fleet.restart(3);

        assertRefused(fleet, 3, FlotillaException.InvalidRequest.class, "deleteState");
    }

    @Test
    void workingReplicaNeedsTwoOtherFullVoters() {
        Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 2);
        fleet.await(fleet.host(1).groups().setMember(1, "h3", MemberSpec.witness(""), TIMEOUT));
        assertRefused(fleet, 2, FlotillaException.InvalidRequest.class, "two other full voters");

        // A failed replica is no copy any more.
        Failures.quarantine(fleet, 2);
        fleet.await(fleet.host(2).groups().rebuild(1, TIMEOUT));
        assertThat(fleet.count(2)).isEqualTo(1L);
    }

    @Test
    void workingReplicaIsKeptWhileAPeerIsDown() {
        Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);
        fleet.crash(2);

        assertRefused(fleet, 3, FlotillaException.DeadlineExceeded.class, "cannot serve: [h2");

        fleet.start(2);
        fleet.stage.runFor(10_000);
        assertThat(fleet.host(3).info(1).replicaId())
                .as("a refused rebuild runs later")
                .isEqualTo(3);
    }

    @Test
    void failedReplicaIsKeptWithoutAServingQuorum() {
        Fleet fleet = new Fleet(StateMachineKind.ON_DISK).create(1, 3);
        Failures.quarantine(fleet, 3);
        fleet.crash(2);

        assertRefused(fleet, 3, FlotillaException.DeadlineExceeded.class, "Groups.resume");
    }

    @Test
    void concurrentRebuildsOfAllReplicasKeepTwoCopies() {
        Fleet fleet = new Fleet(StateMachineKind.ON_DISK).create(1, 3);
        fleet.write(1);
        IntStream.rangeClosed(1, 3).forEach(fleet::count);
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (int host = 1; host <= 3; host++) {
            calls.add(fleet.host(host).groups().rebuild(1, TIMEOUT));
        }

        fleet.until(() -> {
            assertThat(IntStream.rangeClosed(1, 3)
                            .filter(host -> hasCount(fleet.host(host), 1))
                            .count())
                    .isGreaterThan(1);
            return calls.stream().allMatch(CompletableFuture::isDone);
        });

        assertThat(calls.stream().filter(call -> !call.isCompletedExceptionally()))
                .isNotEmpty();
        calls.stream()
                .filter(CompletableFuture::isCompletedExceptionally)
                .forEach(call -> assertThat(failureOf(call).join()).hasMessageContaining("two other full voters"));
        assertThat(fleet.host(1).info(1).membership().voters()).hasSize(3);
    }

    private static boolean hasCount(NodeHost host, long count) {
        try {
            return Objects.equals(host.staleRead(1, "count"), count);
        } catch (FlotillaException e) {
            return false;
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replicaWhoseReceivedSnapshotIsLostIsRebuilt(boolean joining) {
        Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY, Failures::smallLogBudget).create(1, joining ? 2 : 3);
        fleet.crash(3);
        fleet.write(1);
        if (joining) {
            fleet.compact(1, 2);
        } else {
            Failures.compactPast(fleet);
        }
        fleet.disk("h3", 1).failRestores(true);
        fleet.start(3);
        var unused = fleet.host(1).addMember(1, "h3", "", TIMEOUT);
        fleet.until(() -> fleet.host(3).health().has(ProblemKind.RESTORE_FAILED));
        if (joining) {
            fleet.stage.snapshots("h3").lose("");
        } else {
            fleet.stage.snapshots("h3").damageAll();
        }
        fleet.until(() -> fleet.host(3)
                .health()
                .problemsOf(ProblemKind.RESTORE_FAILED)
                .toString()
                .contains("Groups.rebuild"));

        fleet.await(fleet.host(3).groups().rebuild(1, TIMEOUT));

        assertThat(fleet.count(3)).isEqualTo(fleet.count(1));
        assertThat(fleet.host(3).info(1).membership().voters()).containsEntry(4L, "h3");
    }

    @Test
    void closeAnswersAWaitingCall() {
        Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);
        fleet.crash(2);
        var call = fleet.host(3).groups().rebuild(1, TIMEOUT);
        fleet.stage.runFor(500);

        fleet.host(3).close();

        fleet.assertFails(call, FlotillaException.Stopped.class, Outcome.NOT_APPLIED);
        fleet.assertFails(
                fleet.host(1).groups().rebuild(9, TIMEOUT), FlotillaException.UnknownGroup.class, Outcome.NOT_APPLIED);
    }

    private static void assertRefused(Fleet fleet, int host, Class<? extends FlotillaException> type, String text) {
        List<RecordedReplica> before = fleet.host(host).groups().recorded();
        var call = fleet.host(host).groups().rebuild(1, Fleet.TIMEOUT);
        fleet.assertFails(call, type, Outcome.NOT_APPLIED);
        assertThat(failureOf(call).join()).hasMessageContaining(text);
        assertThat(fleet.host(host).groups().recorded()).isEqualTo(before);
        assertThat(fleet.host(1).info(1).membership().isChanging()).isFalse();
    }

    private static CompletableFuture<Throwable> failureOf(CompletableFuture<?> call) {
        return call.handle((value, cause) -> cause);
    }
}
