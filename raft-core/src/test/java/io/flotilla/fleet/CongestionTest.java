package io.flotilla.fleet;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.engine.runtime.InternalLimits;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Long queues between hosts must not cause the traffic or the elections that would keep them long. */
class CongestionTest {
    private static final int PACED_ROUNDS = 4;

    private static final InternalLimits FEW_ROUNDS = new InternalLimits(
            PRODUCTION.maxMessageBytes(),
            PRODUCTION.maxSessions(),
            PACED_ROUNDS,
            PRODUCTION.groupsInProgress(),
            PRODUCTION.manyAwake(),
            PRODUCTION.logBlocks(),
            PRODUCTION.maxLogBytes(),
            true);

    private static void keepWriting(NodeHost host, long group) {
        var unused = host.propose(group, COMMAND, TIMEOUT).thenRun(() -> keepWriting(host, group));
    }

    /** Delays grow by 20 ms in every 50 ms, so pulses keep arriving. */
    private static void raiseDelays(ManyGroups groups, int untilMs) {
        for (int delayMs = 100; delayMs <= untilMs; delayMs += 20) {
            groups.stage.setDelays(delayMs);
            groups.stage.runFor(50);
        }
    }

    private static void assertAllServe(ManyGroups groups) {
        groups.stage.heal();
        groups.stage.setDelays(100);
        groups.stage.runFor(8_000);
        List<? extends CompletableFuture<?>> writes = groups.ids()
                .mapToObj(group -> groups.stage.host("h1").propose(group, COMMAND, TIMEOUT))
                .toList();
        groups.until(() -> writes.stream().allMatch(CompletableFuture::isDone), 11_000);
        assertThat(writes).noneMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void roundTripsThatGrowBeyondTheElectionTimeoutStartNoElection() {
        ManyGroups groups = new ManyGroups(90, PRODUCTION);
        long campaigns = groups.counter("campaigns");
        groups.stage.setDelays(100);
        groups.ids().forEach(group -> keepWriting(groups.leaderOf(group), group));

        raiseDelays(groups, 1_500);
        groups.stage.runFor(10_000);

        assertThat(groups.counter("campaigns")).isEqualTo(campaigns);
        assertThat(groups.ids()).allMatch(group -> groups.stage.host("h1").leader(group).isKnown());
        assertAllServe(groups);
    }

    /** No answer reaches the leaders, so they all want to repeat their heartbeats. */
    @Test
    void manyLeadersRepeatUnansweredHeartbeatsAtABoundedRate() {
        int count = 300;
        ManyGroups groups = new ManyGroups(count, FEW_ROUNDS);
        groups.until(groups.stage.host("h2").drain(TIMEOUT)::isDone, 11_000);
        groups.until(groups.stage.host("h3").drain(TIMEOUT)::isDone, 11_000);
        groups.stage.setDelays(100);
        groups.ids().forEach(group -> keepWriting(groups.stage.host("h1"), group));
        groups.stage.runFor(2_000);
        groups.stage.setCut("h2", "h1", true);
        groups.stage.setCut("h3", "h1", true);
        groups.stage.runFor(500);
        long before = sent(groups);

        groups.stage.runFor(2_000);

        // Two rounds per group, then paced ones; each is a heartbeat to two members. Stepping down sends two notices.
        assertThat(sent(groups) - before).isLessThan(count * (2 * 2 + 2) + 20 * (2 * PACED_ROUNDS * 2 + 10));
        assertAllServe(groups);
    }

    private static long sent(ManyGroups groups) {
        return groups.stage.host("h1").info().counters().getOrDefault("messages_sent", 0L);
    }
}
