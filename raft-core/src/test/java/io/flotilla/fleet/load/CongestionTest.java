package io.flotilla.fleet.load;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.fleet.Fleet.limits;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Long queues between hosts must not cause the traffic or the elections that would keep them long. */
@Tag("slow")
class CongestionTest {
    private static final int PACED_ROUNDS = 4;

    /** Makes h1 the leader of all groups, and returns it. */
    private static NodeHost leadAll(Fleet groups) {
        NodeHost host = groups.stage.host("h1");
        List<? extends CompletableFuture<?>> transfers = groups.ids()
                .mapToObj(group -> host.transferLeadership(group, 1, TIMEOUT))
                .toList();
        groups.poll(() -> transfers.stream().allMatch(CompletableFuture::isDone), 11_000);
        assertThat(groups.ids()).allMatch(group -> host.leader(group).replicaId() == 1);
        return host;
    }

    /** Delays grow by 20 ms in every 50 ms, so pulses keep arriving. */
    private static void raiseDelays(Fleet groups, int untilMs) {
        for (int delayMs = 100; delayMs <= untilMs; delayMs += 20) {
            groups.stage.setDelays(delayMs);
            groups.stage.runFor(50);
        }
    }

    private static void assertAllServe(Fleet groups) {
        groups.stage.heal();
        groups.stage.setDelays(100);
        groups.stage.runFor(8_000);
        groups.assertAllAcceptWrites();
    }

    @Test
    void roundTripsThatGrowBeyondTheElectionTimeoutStartNoElection() {
        Fleet groups = Fleet.manyGroups(90, PRODUCTION);
        long campaigns = groups.counter("campaigns");
        groups.stage.setDelays(100);
        groups.ids().forEach(group -> groups.keepWriting(groups.leaderHost(group), group));

        raiseDelays(groups, 1_500);
        groups.stage.runFor(10_000);

        assertThat(groups.counter("campaigns")).isEqualTo(campaigns);
        assertThat(groups.ids())
                .allMatch(group -> groups.stage.host("h1").leader(group).isKnown());
        assertAllServe(groups);
    }

    /** No answer reaches the leaders, so they all want to repeat their heartbeats. */
    @Test
    void manyLeadersRepeatUnansweredHeartbeatsAtABoundedRate() {
        int count = 300;
        Fleet groups = Fleet.manyGroups(count, limits(PACED_ROUNDS, PRODUCTION.groupsInProgress()));
        NodeHost leader = leadAll(groups);
        groups.stage.setDelays(100);
        groups.ids().forEach(group -> groups.keepWriting(leader, group));
        groups.stage.runFor(2_000);
        groups.stage.setCut("h2", "h1", true);
        groups.stage.setCut("h3", "h1", true);
        groups.stage.runFor(500);
        long before = sent(groups);

        groups.stage.runFor(2_000);

        // Each of two members gets two heartbeats, the matched index, and at the step-down a notice and a pre-vote.
        // Other rounds are paced.
        assertThat(sent(groups) - before).isLessThan(count * 2 * (2 + 1 + 2) + 20 * (2 * PACED_ROUNDS * 2 + 10));
        assertAllServe(groups);
    }

    /** A write takes 200 ms, so no group finishes for much longer than the least time after which slots expire. */
    @Test
    void slowGroupsKeepTheirAdmissionSlots() {
        int slots = 50; // a round trip of 200 ms multiplies the configured slots by 10
        Fleet groups = Fleet.manyGroups(200, limits(PRODUCTION.pacedRounds(), slots / 10));
        NodeHost leader = leadAll(groups);
        groups.stage.setDelays(100);
        groups.ids().forEach(group -> groups.keepWriting(leader, group));
        groups.stage.runFor(6_000);
        long before = groups.writes();

        groups.stage.runFor(4_000);

        assertThat(groups.writes() - before).as("20 round trips").isBetween(15L * slots, 21L * slots);
    }

    /** Each client waits for its answer, so the queue cannot grow, and there is nothing to refuse. */
    @Test
    void briefDiskStallRefusesNoWriteOfAClosedLoop() {
        Fleet groups = Fleet.manyGroups(900, limits(PRODUCTION.pacedRounds(), 20));
        NodeHost leader = leadAll(groups);
        groups.stage.setDelays(15);
        groups.ids().forEach(group -> groups.keepWriting(leader, group));
        groups.stage.runFor(4_000);

        Fleet.HOSTS.forEach(host -> groups.stage.hangStore(host, true));
        groups.stage.runFor(1_500);
        Fleet.HOSTS.forEach(host -> groups.stage.hangStore(host, false));
        groups.stage.runFor(3_000);

        assertThat(groups.failures).isEmpty();
    }

    /** Ten turns of 200 ms serve all groups. One request per turn would take twenty times as long. */
    @Test
    void waitingRequestsOfAGroupShareItsTurnAndKeepTheirOrder() {
        Fleet groups = Fleet.manyGroups(100, limits(PRODUCTION.pacedRounds(), 10));
        NodeHost leader = leadAll(groups);
        groups.stage.setDelays(100);
        List<CompletableFuture<ProposalResult>> results = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            groups.ids().forEach(group -> results.add(leader.propose(group, COMMAND, TIMEOUT, Routing.FORWARD)));
        }

        groups.poll(() -> results.stream().allMatch(CompletableFuture::isDone), 3_000);

        for (int i = groups.groupCount; i < results.size(); i++) {
            assertThat(results.get(i).join().index())
                    .isEqualTo(results.get(i - groups.groupCount).join().index() + 1);
        }
    }

    /** h1 and h2 commit without h3, which answers later and later, and misses the last append of each group. */
    @Test
    void idleLeadersDoNotSleepWithoutAMemberThatIsOnlyLate() {
        Fleet groups = Fleet.manyGroups(30, PRODUCTION);
        NodeHost leader = leadAll(groups);
        groups.stage.runFor(1_000);
        long campaigns = groups.counter("campaigns");
        for (int delayMs = 0; delayMs <= 3_000; delayMs += 150) {
            groups.stage.setDelay("h3", "h1", delayMs);
            writeToAll(groups, leader);
            groups.stage.runFor(500);
        }
        groups.stage.setCut("h1", "h3", true);
        writeToAll(groups, leader);
        groups.stage.runFor(50);
        groups.stage.setCut("h1", "h3", false);

        groups.stage.runFor(15_000);

        assertThat(groups.counter("campaigns")).isEqualTo(campaigns);
    }

    private static void writeToAll(Fleet groups, NodeHost host) {
        groups.ids().forEach(group -> {
            var unused = host.propose(group, COMMAND, TIMEOUT, Routing.FORWARD);
        });
    }

    private static long sent(Fleet groups) {
        return groups.stage.host("h1").info().counters().getOrDefault("messages_sent", 0L);
    }
}
