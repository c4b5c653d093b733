package io.flotilla.fleet.membership;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A membership change completes even if a member on a slow link never has the newest entry. */
@Tag("slow")
class SlowMemberTest {
    private final Fleet fleet = new Fleet(ON_DISK).create(1, 3);
    private final NodeHost leader = fleet.host(1);

    @Test
    void joinsWhileTheLeaseKeepsChanging() {
        assertJoinsDuring(i -> leader.groups().setLease(1, Duration.ofMillis(500 + i % 2), TIMEOUT));
    }

    @Test
    void joinsWhileALearnerIsAddedAndRemoved() {
        fleet.start(5);
        assertJoinsDuring(i -> i % 2 == 0
                ? leader.groups().setMember(1, "h5", MemberSpec.learner(""), TIMEOUT)
                : leader.groups().removeMember(1, "h5", TIMEOUT));
    }

    @ParameterizedTest
    @ValueSource(ints = {60, 150, 230})
    void joinsABusyGroup(int oneWayMs) {
        delayLinkTo("h4", oneWayMs);
        assertThat(writeDuring(leader.addMember(1, "h4", "", TIMEOUT))).isCompleted();
    }

    @Test
    void busyGroupOnSlowLinksRemovesAVoter() {
        fleet.stage.setDelays(150);
        writeDuring(leader.propose(1, Fleet.COMMAND, TIMEOUT, Routing.FORWARD)).join();
        assertThat(writeDuring(leader.groups().removeMember(1, "h3", TIMEOUT))).isCompleted();
    }

    @Test
    void staysALearnerWhileItLagsByMoreThanAnElectionTimeout() {
        delayLinkTo("h4", 600);
        assertThat(writeDuring(leader.addMember(1, "h4", "", Duration.ofSeconds(30))))
                .isCompletedExceptionally();
        assertThat(leader.info(1).membership().learners()).containsValue("h4");
        fleet.until(() -> leader.info(1).membership().voters().containsValue("h4"));
    }

    /** No new leader could keep a quorum that includes h4. */
    @ParameterizedTest
    @ValueSource(ints = {300, 700})
    void gapsBetweenWritesDoNotHideALagOfMoreThanAnElectionTimeout(int gapMs) {
        fleet.stage.runFor(2_000);
        for (int host = 1; host <= 3; host++) {
            fleet.stage.setDelay("h" + host, "h4", 550);
            fleet.stage.setDelay("h4", "h" + host, 550);
        }
        var unused = leader.reconfigure(1, Map.of("h2", MemberSpec.voter(""), "h4", MemberSpec.voter("")), TIMEOUT);
        for (int i = 0; i < 100; i++) {
            fleet.write(2);
            fleet.stage.runFor(gapMs);
        }
        assertThat(leader.info(1).membership().learners()).containsValue("h4");
    }

    @Test
    void witnessJoinsOverSlowLinksWithALongElectionTimeout() {
        Fleet slow = new Fleet(ON_DISK);
        slow.groupSettings = config -> config.withElectionTimeoutMs(5_000);
        slow.create(1, 2);
        slow.stage.setDelays(1_500);
        var added = slow.host(1).groups().setMember(1, "h4", MemberSpec.witness(""), Duration.ofMinutes(1));
        slow.stage.runUntil(added::isDone, 60_000);
        assertThat(added).isCompleted();
    }

    /** Each pause lets the member catch up, but can end before it can store another entry. */
    @ParameterizedTest
    @CsvSource({"350, WITNESS", "450, WITNESS", "350, VOTER", "450, VOTER"})
    void joinsAfterAShortPauseInTheWrites(int oneWayMs, MemberRole role) {
        fleet.stage.runFor(2_000);
        fleet.stage.setDelays(oneWayMs);
        var added = leader.groups().setMember(1, "h4", new MemberSpec(role, ""), Duration.ofSeconds(40));
        while (!added.isDone()) {
            for (int i = 0; i < 160; i++) {
                var unused = leader.propose(1, Fleet.COMMAND, TIMEOUT, Routing.FORWARD);
                fleet.stage.runFor(50);
            }
            fleet.stage.runFor(2_000);
        }
        assertThat(added).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(ints = {350, 450})
    void departingLeaderOfABusyGroupHandsOverInOneElection(int oneWayMs) {
        fleet.stage.runFor(2_000);
        fleet.stage.setDelays(200);
        long term = leader.info(1).leader().term();
        var changed = leader.reconfigure(
                1, Map.of("h2", MemberSpec.voter(""), "h4", MemberSpec.voter("")), Duration.ofSeconds(30));
        while (!changed.isDone() && !leader.info(1).membership().isJoint()) {
            var unused = leader.propose(1, Fleet.COMMAND, TIMEOUT, Routing.FORWARD);
            fleet.stage.runFor(10);
        }
        fleet.stage.setDelays(oneWayMs);
        var unused = writeDuring(changed);
        fleet.write(2);
        assertThat(fleet.host(2).info(1).membership().all().values()).containsExactly("h2", "h4");
        assertThat(fleet.host(2).info(1).leader().term()).isEqualTo(term + 1);
    }

    private CompletableFuture<?> writeDuring(CompletableFuture<?> call) {
        while (!call.isDone()) {
            var unused = leader.propose(1, Fleet.COMMAND, TIMEOUT, Routing.FORWARD);
            fleet.stage.runFor(10);
        }
        return call;
    }

    private void delayLinkTo(String host, int oneWayMs) {
        fleet.stage.runFor(2_000);
        fleet.stage.setDelay("h1", host, oneWayMs);
        fleet.stage.setDelay(host, "h1", oneWayMs);
    }

    private void assertJoinsDuring(IntFunction<CompletableFuture<?>> call) {
        delayLinkTo("h4", 30);
        CompletableFuture<?> added = leader.addMember(1, "h4", "", Duration.ofSeconds(3));
        for (int i = 0; !added.isDone(); i++) {
            fleet.await(call.apply(i));
            fleet.stage.runFor(20);
        }
        assertThat(added).isCompleted();
    }
}
