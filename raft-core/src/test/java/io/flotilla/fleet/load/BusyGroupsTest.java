package io.flotilla.fleet.load;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.fleet.Fleet.limits;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The cost and the limits of many groups that are busy at once. */
@Tag("long")
@Tag("virtual")
class BusyGroupsTest {
    /** An append and an acknowledgement for each follower. */
    private static final int MESSAGES_PER_WRITE = 4;

    /** Each write takes 600 ms, which is six heartbeat intervals. */
    private long backgroundMessages(int count) {
        Fleet groups = Fleet.manyGroups(count, PRODUCTION);
        groups.stage.setDelays(300);
        groups.ids().forEach(group -> groups.keepWriting(groups.leaderHost(group), group));
        groups.stage.runFor(3_150);
        long campaigns = groups.counter("campaigns");
        long before = groups.counter("messages_sent") - MESSAGES_PER_WRITE * groups.writes();
        groups.stage.runFor(12_000);
        assertThat(groups.counter("campaigns")).isEqualTo(campaigns);
        return groups.counter("messages_sent") - MESSAGES_PER_WRITE * groups.writes() - before;
    }

    @Test
    void backgroundMessagesDoNotGrowWithTheNumberOfBusyGroups() {
        long few = backgroundMessages(6);

        assertThat(backgroundMessages(300)).isLessThan(few * 3 / 2);
    }

    /** The first call records the feature of sessions, which must not end the groups' support agreements. */
    @Test
    void firstCallsOfManyGroupsStartNoHeartbeats() {
        Fleet groups = Fleet.manyGroups(300, PRODUCTION);
        groups.stage.setDelays(300);
        groups.ids().forEach(group -> groups.keepWriting(groups.leaderHost(group), group));
        groups.stage.runFor(3_150);
        long before = groups.counter("messages_sent") - MESSAGES_PER_WRITE * groups.writes();

        var calls = groups.ids()
                .mapToObj(group -> groups.leaderHost(group).propose(group, Fleet.COMMAND, Fleet.TIMEOUT))
                .toList();
        groups.stage.runFor(3_000);

        assertThat(calls).allSatisfy(call -> assertThat(call).isCompleted());
        long messages = groups.counter("messages_sent") - MESSAGES_PER_WRITE * groups.writes() - before;
        assertThat(messages / 300).as("messages of a group").isLessThan(5 * MESSAGES_PER_WRITE);
    }

    /** Each leader opens about 150 sessions a second, so its 270 groups need two seconds for either step. */
    @Test
    void firstCallWaitsForItsAdmissionOnlyOnce() {
        Fleet groups = Fleet.manyGroups(810, limits(256, 3, 1 << 20));
        groups.stage.setDelays(10);

        var calls = groups.ids()
                .mapToObj(group -> groups.leaderHost(group).propose(group, COMMAND, TIMEOUT))
                .toList();
        groups.stage.runFor(1_000);

        assertThat(calls).filteredOn(CompletableFuture::isDone).hasSizeGreaterThan(100);
        calls.forEach(groups::await);
    }

    @Test
    void heartbeatsToAHostThatIsDownAreBounded() {
        Fleet groups = Fleet.manyGroups(300, limits(8, 1024, 1 << 20));
        groups.stage.crash("h3");
        groups.poll(
                () -> groups.ids()
                        .allMatch(group -> groups.stage.host("h1").leader(group).replicaId() % 3 != 0),
                20_000);
        groups.stage.setDelays(300);
        groups.ids().forEach(group -> groups.keepWriting(groups.leaderHost(group), group));
        groups.stage.runFor(6_150);
        long before = groups.counter("messages_sent") - 2 * groups.writes();

        groups.stage.runFor(12_000);

        // Two hosts, 120 intervals, and in each 8 rounds and a few messages per host.
        assertThat(groups.counter("messages_sent") - 2 * groups.writes() - before)
                .isLessThan(2L * 120 * (8 + 6));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void overloadIsRefusedAndEndsWithoutElections(boolean forwarded) {
        Fleet groups = Fleet.manyGroups(810, limits(256, 3, 1 << 20));
        groups.stage.setDelays(10); // so each leader serves about 150 of its 270 groups a second
        long campaigns = groups.counter("campaigns");
        List<Throwable> failures = new ArrayList<>();
        List<Long> latencies = new ArrayList<>();
        for (int i = 0; i < 30_000; i++) {
            long group = 1L + i % groups.groupCount;
            long beginMs = groups.stage.nowMs();
            NodeHost host = forwarded ? groups.stage.host("h1") : groups.leaderHost(group);
            var unused = host.propose(group, COMMAND, TIMEOUT, Routing.FORWARD)
                    .handle((result, cause) ->
                            cause == null ? latencies.add(groups.stage.nowMs() - beginMs) : failures.add(cause));
            groups.stage.runFor(i % 7 == 0 ? 1 : 0);
        }
        CompletableFuture<?> lease = groups.stage.host("h1").groups().setLease(1, Duration.ofMillis(500), TIMEOUT);
        groups.stage.runFor(4_000);

        groups.poll(lease::isDone, 1_000);
        assertThat(lease).as("an administrative call").isCompleted();
        assertThat(failures).hasSizeGreaterThan(5_000).hasOnlyElementsOfType(FlotillaException.Busy.class);
        assertThat(latencies)
                .hasSize(30_000 - failures.size())
                .hasSizeGreaterThan(8_000)
                .allMatch(ms -> ms < 3_000);
        assertThat(groups.counter("campaigns")).isEqualTo(campaigns);
        assertThat(groups.stage.runUntil(
                        groups.leaderHost(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD)::isDone, 30))
                .isTrue();
    }

    @Test
    void groupsThatAreStuckGiveUpTheirSlots() {
        Fleet groups = Fleet.manyGroups(60, limits(256, 4, 1 << 20));
        NodeHost host = groups.stage.host("h1");
        List<Long> led = groups.ids()
                .filter(group -> host.leader(group).replicaId() == 1)
                .boxed()
                .toList();
        for (long group : led.subList(0, 4)) {
            var unused = groups.stage.host("h2").groups().stopReplica(group);
            unused = groups.stage.host("h3").groups().stopReplica(group);
        }
        groups.stage.runFor(20);
        led.subList(0, 4).forEach(group -> groups.keepWriting(host, group));

        CompletableFuture<?> healthy = host.propose(led.get(4), COMMAND, TIMEOUT, Routing.FORWARD);

        assertThat(groups.stage.runUntil(healthy::isDone, 100)).isTrue();
        assertThat(healthy).isCompleted();
    }

    @Test
    void requestBehindStuckGroupsFailsAtItsDeadline() {
        Fleet groups = Fleet.manyGroups(120, limits(256, 2, 1 << 20));
        NodeHost host = groups.stage.host("h1");
        groups.stage.hangStore("h1", true);
        groups.ids().forEach(group -> groups.keepWriting(host, group));

        CompletableFuture<?> read = host.read(1, "count", Duration.ofMillis(100));

        assertThat(groups.stage.runUntil(read::isDone, 130)).isTrue();
        assertThat(read.handle((value, cause) -> cause).join()).hasMessageContaining("timed out in the queue");
    }

    /**
     * One iteration reads a proposal while all slots are taken, then answers that free a slot, then a second proposal.
     */
    @Test
    void forwardedProposalsKeepTheirOrder() {
        Fleet groups = Fleet.manyGroups(3_300, PRODUCTION);
        NodeHost caller = groups.stage.host("h1");
        NodeHost leader = groups.stage.host("h2");
        groups.ids().forEach(group -> {
            var unused = caller.propose(group, COMMAND, TIMEOUT, Routing.FORWARD);
        });
        groups.stage.runFor(500);
        groups.stage.setDelays(10);
        long[] led = groups.ids()
                .filter(group -> caller.leader(group).replicaId() == 2)
                .toArray();
        CompletableFuture<?> early = leader.read(led[1], "count", TIMEOUT);
        groups.stage.runFor(12);
        for (int i = 2; i <= PRODUCTION.groupsInProgress(); i++) {
            var unused = leader.read(led[i], "count", TIMEOUT);
        }
        groups.stage.runFor(3);
        var first = caller.propose(led[0], COMMAND, TIMEOUT, Routing.FORWARD);
        groups.stage.runUntil(early::isDone, 100);
        groups.stage.hang("h2", "step-0");
        groups.stage.runFor(50);
        var second = caller.propose(led[0], COMMAND, TIMEOUT, Routing.FORWARD);
        groups.stage.runFor(25);
        groups.stage.hang("h2");
        groups.stage.runFor(1_000);

        assertThat(first.join().index()).isLessThan(second.join().index());
    }

    @Test
    void snapshotNeedsNoTurnInTheElectionQueue() {
        Fleet groups = Fleet.manyGroups(600, limits(4, 1024, 1 << 20));
        groups.stage.crash("h2");
        groups.stage.crash("h3");
        groups.stage.runFor(15_000);

        List<? extends CompletableFuture<?>> snapshots = groups.ids()
                .mapToObj(group -> groups.stage.host("h1").snapshot(group, TIMEOUT))
                .toList();

        groups.poll(() -> snapshots.stream().allMatch(CompletableFuture::isDone), 11_000);
        assertThat(snapshots).noneMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void manyTransfersWaitForTheirTurnAndSucceed() {
        Fleet groups = Fleet.manyGroups(90, limits(4, 1024, 1 << 20));
        groups.stage.setDelays(20);
        long campaigns = groups.counter("campaigns");
        List<? extends CompletableFuture<?>> transfers = groups.ids()
                .mapToObj(group -> groups.stage.host("h2").transferLeadership(group, 1, TIMEOUT))
                .toList();
        groups.stage.runFor(70);
        assertThat(groups.counter("campaigns") - campaigns).isBetween(1L, 8L);

        groups.poll(() -> transfers.stream().allMatch(CompletableFuture::isDone), 10_000);

        assertThat(transfers).noneMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(groups.ids())
                .allMatch(group -> groups.stage.host("h1").leader(group).replicaId() == 1);
    }

    @Test
    void drainMovesLeadersThatFallAsleepWhileTheyWait() {
        Fleet groups = Fleet.manyGroups(2_100, PRODUCTION);
        NodeHost host = groups.stage.host("h1");
        groups.ids().forEach(group -> {
            var unused = host.propose(group, COMMAND, TIMEOUT, Routing.FORWARD);
        });
        groups.stage.runFor(2_900);
        groups.stage.setDelays(100);

        CompletableFuture<List<Long>> left = host.drain(Duration.ofSeconds(60));

        groups.poll(left::isDone, 60_000);
        assertThat(left.join()).isEmpty();
    }

    /** The leader commits nothing for almost five seconds, and its follower's messages are increasingly delayed. */
    @Test
    void followerThatWaitsForTheCommitOfAnOverloadedLeaderStartsNoElection() {
        Fleet groups = Fleet.manyGroups(30, PRODUCTION);
        NodeHost leader = groups.stage.host("h1");
        groups.ids().forEach(group -> groups.poll(leader.groups().removeMember(group, "h3", TIMEOUT)::isDone, 11_000));
        groups.poll(groups.stage.host("h2").drain(TIMEOUT)::isDone, 11_000);
        groups.stage.runFor(1_500);
        long campaigns = groups.counter("campaigns");

        groups.stage.hangStore("h1", true);
        groups.ids().forEach(group -> groups.keepWriting(leader, group));
        for (int delayMs = 0; delayMs < 2_475; delayMs += 25) {
            groups.stage.setDelay("h2", "h1", delayMs);
            groups.stage.runFor(50);
        }

        assertThat(groups.counter("campaigns")).isEqualTo(campaigns);
    }

    @Test
    void busyGroupsShareABoundOnTheirLogs() {
        Fleet groups = Fleet.manyGroups(10, limits(256, 1024, 4_000));
        groups.ids().forEach(group -> groups.keepWriting(groups.leaderHost(group), group));

        groups.poll(() -> groups.writes() >= 10 * 1_000, 60_000);

        assertThat(groups.ids())
                .allMatch(group -> groups.leaderHost(group).info(group).firstIndex() > 400);
    }
}
