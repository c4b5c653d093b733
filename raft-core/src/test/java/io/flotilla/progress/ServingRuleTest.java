package io.flotilla.progress;

import static io.flotilla.progress.Deployment.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.internal.Message;
import io.flotilla.sim.run.FaultyTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Readiness and leadership of one group whose state machines are slow, hung or replaying. */
@Tag("slow")
class ServingRuleTest {
    private final CostlyHosts hosts = new CostlyHosts();

    @AfterEach
    void close() {
        hosts.close();
    }

    @ParameterizedTest(name = "{0} ms per batch")
    @ValueSource(longs = {100, 300})
    void hungLeaderHandsOverToABusyFollower(long batchMs) {
        startUnderLoad(batchMs, batchMs);
        assertHungLeaderHandsOver();
    }

    /** The documented limit here and in the next two tests is 250 + 2 * 110 ms. */
    @Test
    void followerWithinTheLagLimitTakesOverInADrain() {
        startUnderLoad(110, 270);
        assertThat(hosts.await(hosts.host(1).drain(Duration.ofSeconds(50)))).isEmpty();
    }

    @Test
    void learnerWithinTheLagLimitIsPromoted() {
        startUnderLoad(110, 270);
        hosts.await(hosts.host(1).addMember(1, "h4", "", TIMEOUT));
    }

    @Test
    void followerWithinTheLagLimitBecomesReady() {
        startUnderLoad(110, 270);
        hosts.stage.crash("h3");
        hosts.start(3);
        hosts.until("h3 is ready", () -> hosts.host(3).health().ready(), 60_000);
    }

    /** As above, but the leader's state machine is idle for 30 ms between two batches. */
    @Test
    void followerWithinTheLagLimitStaysReady() {
        hosts.create(1, "h1", "h2", "h3");
        List.of("h1", "h2").forEach(host -> hosts.batchMs.put(host, 110L));
        hosts.batchMs.put("h3", 270L);
        hosts.load(1, 7);
        for (int i = 0; i < 600; i++) {
            hosts.stage.runFor(100);
            assertThat(hosts.host(3).health().ready())
                    .as("h3 is ready after %d ms", 100 * i)
                    .isTrue();
        }
    }

    @ParameterizedTest(name = "{0} voters")
    @ValueSource(ints = {1, 3})
    void hostIsReadyOnlyAfterReplayWhenAllVotersRestart(int voters) {
        hosts.create(
                1, IntStream.rangeClosed(1, voters).mapToObj(host -> "h" + host).toArray(String[]::new));
        hosts.callMs.put(1L, 25L);
        IntStream.range(0, 400)
                .mapToObj(i -> hosts.writes.send(hosts.host(1), 1, 10))
                .toList()
                .forEach(hosts::await);
        hosts.stage.runFor(20_000);
        long applied = hosts.host(1).info(1).appliedIndex();
        IntStream.rangeClosed(1, voters).forEach(host -> hosts.stage.crash("h" + host));
        IntStream.rangeClosed(1, voters).forEach(hosts::start);
        hosts.until("h1 is ready", () -> hosts.host(1).health().ready(), 60_000);
        assertThat(hosts.host(1).info(1).appliedIndex()).isGreaterThanOrEqualTo(applied);
    }

    @Test
    void removedLeaderDoesNotChooseADrainingHost() {
        hosts.create(1, "h1", "h2", "h3");
        hosts.await(hosts.host(2).drain(TIMEOUT));
        hosts.stage.runFor(100);
        var removal = hosts.host(1).groups().removeMember(1, "h1", TIMEOUT);
        assertThat(hosts.stage.runUntil(() -> hosts.host(3).leader(1).hostId().equals("h2"), 5_000))
                .as("the draining host leads")
                .isFalse();
        hosts.await(removal);
    }

    @Test
    void cleanStopOfAFollowerDoesNotPauseAGroupWithAWitness() {
        hosts.stage.setDelays(40);
        hosts.create(1, "h1", "h2");
        hosts.await(hosts.host(1).groups().setMember(1, "h3", MemberSpec.witness(""), TIMEOUT));
        hosts.load(1, 30);
        hosts.stage.runFor(5_000);
        hosts.writes.resetFigures();
        hosts.await(hosts.host(2).drain(TIMEOUT));
        hosts.host(2).close();
        hosts.stage.crash("h2");
        hosts.stage.runFor(5_000);
        assertThat(hosts.writes.longestGapMs()).isLessThan(Scenarios.ELECTION_MS);
    }

    @Test
    void membershipIsReadWhileTheLocalReplicaIsRemoved() {
        hosts.stage.setDelays(40);
        hosts.create(1, "h1", "h2", "h3");
        List<CompletableFuture<?>> calls = new ArrayList<>();
        calls.add(hosts.host(1).groups().removeMember(1, "h3", TIMEOUT));
        for (int i = 0; i < 200; i++) {
            calls.add(hosts.host(3).membership(1, TIMEOUT));
            hosts.stage.runFor(10);
        }
        hosts.stage.runFor(5_000);
        assertThat(calls).allSatisfy(call -> assertThat(call).isCompleted());
    }

    /** The leader needs two timeouts to notice. Its followers then wait only for the random part of theirs. */
    @ParameterizedTest(name = "after {0} ms")
    @ValueSource(longs = {0, 170, 340, 510, 680, 850})
    void leaderThatCannotReceiveIsReplacedWithinThreeElectionTimeouts(long offsetMs) {
        startUnderLoad(0, 0);
        hosts.stage.runFor(offsetMs);
        for (int host = 2; host <= 3; host++) {
            hosts.stage.world().network().link(host, 1).blackHole(Long.MAX_VALUE);
        }

        hosts.until(
                "another host leads",
                () -> Set.of("h2", "h3").contains(hosts.host(2).leader(1).hostId()),
                3 * Scenarios.ELECTION_MS);
    }

    @Test
    void drainWaitsForAVoterWhoseDiskRecovers() {
        hosts.create(1, "h1", "h2");
        hosts.create(2, "h2");
        hosts.stage.hangStore("h2", true);
        var unused = hosts.host(2).propose(2, CostlyHosts.COMMAND, TIMEOUT, Routing.FORWARD);
        hosts.stage.runFor(8_000);
        var drain = hosts.host(1).drain(TIMEOUT);
        hosts.stage.runFor(500);
        hosts.stage.hangStore("h2", false);
        assertThat(hosts.await(drain)).isEmpty();
    }

    @Test
    void drainWaitsForALaggingVoterWhileAnotherVoterDrains() {
        hosts.create(1, "h1", "h2", "h3");
        hosts.load(1, 20);
        hosts.await(hosts.host(2).drain(TIMEOUT));
        hosts.batchMs.put("h3", 2_000L);
        hosts.stage.runFor(5_000);
        var drain = hosts.host(1).drain(TIMEOUT);
        hosts.batchMs.clear();
        assertThat(hosts.await(drain)).isEmpty();
    }

    @Test
    void drainDoesNotWaitForLaggingVotersThatDrain() {
        hosts.create(1, "h1", "h2");
        hosts.await(hosts.host(2).drain(TIMEOUT));
        hosts.batchMs.put("h2", 2_000L);
        hosts.load(1, 20);
        hosts.stage.runFor(5_000);
        var drain = hosts.host(1).drain(TIMEOUT);
        hosts.stage.runFor(1_000);
        assertThat(drain).isCompletedWithValue(List.of(1L));
    }

    @Test
    void laggingLeaderDoesNotAskAMemberWithAnUncommittedId() {
        List<Message> received = new ArrayList<>();
        hosts.stage.crash("h4");
        hosts.stage.wrapTransports(FaultyTransport.changes(message -> {
            received.add(message);
            return message;
        }));
        hosts.start(4);
        startUnderLoad(600, 600);
        List.of("h2", "h3").forEach(host -> hosts.stage.hangStore(host, true));
        var added = hosts.host(1).addMember(1, "h4", "", TIMEOUT);
        hosts.stage.runFor(900);
        assertThat(hosts.host(1).info(1).membership().learners()).containsValue("h4");
        assertThat(received).isEmpty();

        List.of("h2", "h3").forEach(host -> hosts.stage.hangStore(host, false));
        hosts.await(added);
        assertThat(received).hasAtLeastOneElementOfType(Message.LagReport.class);
    }

    private void startUnderLoad(long leaderBatchMs, long otherBatchMs) {
        hosts.create(1, "h1", "h2", "h3");
        hosts.batchMs.put("h1", leaderBatchMs);
        List.of("h2", "h3", "h4").forEach(host -> hosts.batchMs.put(host, otherBatchMs));
        hosts.load(2, 20);
        hosts.stage.runFor(5_000);
    }

    private void assertHungLeaderHandsOver() {
        hosts.batchMs.put("h1", CostlyHosts.HOUR_MS);
        hosts.until(
                "another host leads",
                () -> Set.of("h2", "h3").contains(hosts.host(2).leader(1).hostId()),
                60_000);
    }
}
