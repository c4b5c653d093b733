package io.flotilla.fleet.elections;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.fleet.Fleet.limits;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.Fleet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Recovery from a short cut must not wait for paced heartbeats. In each test h1 leads all groups, and h3 is down. */
class BriefPartitionTest {
    /** A 64th of the production value, so each group stands for 64. */
    private static final int PACED_ROUNDS = 4;

    private static final InternalLimits FEW_ROUNDS = limits(PACED_ROUNDS, PRODUCTION.groupsInProgress());

    private static Fleet ledByOneHost(int count, InternalLimits limits) {
        Fleet groups = Fleet.manyGroups(count, limits);
        groups.poll(groups.stage.host("h2").drain(TIMEOUT)::isDone, 11_000);
        groups.poll(groups.stage.host("h3").drain(TIMEOUT)::isDone, 11_000);
        groups.stage.crash("h3");
        return groups;
    }

    private static void cut(Fleet groups, String from, String to, long ms) {
        groups.stage.setCut(from, to, true);
        groups.stage.runFor(ms);
        groups.stage.setCut(from, to, false);
    }

    /** The followers never see the lost entries, so they do not ask for heartbeats. Uses the production limits. */
    @Test
    @Tag("long")
    @Tag("virtual")
    @Tag("release")
    void groupsCommitSoonAfterAConnectionReset() {
        Fleet groups = ledByOneHost(15_000, PRODUCTION);
        NodeHost host = groups.stage.host("h1");
        for (int i = 0; i < 2; i++) {
            groups.ids().forEach(group -> {
                var unused = host.propose(group, COMMAND, TIMEOUT, Routing.FORWARD);
            });
            groups.stage.runFor(2_000);
        }
        groups.stage.setDelays(20);
        List<? extends CompletableFuture<?>> writes = groups.ids()
                .filter(group -> group % 30 == 0)
                .mapToObj(group -> host.propose(group, COMMAND, TIMEOUT, Routing.FORWARD))
                .toList();
        groups.stage.runFor(5);

        cut(groups, "h1", "h2", 20);
        long healedMs = groups.stage.nowMs();
        groups.poll(() -> writes.stream().allMatch(CompletableFuture::isDone), 11_000);

        assertThat(groups.stage.nowMs() - healedMs)
                .as("ms until the last write")
                .isLessThan(3_000);
        assertThat(writes).noneMatch(CompletableFuture::isCompletedExceptionally);
    }

    /** The cut ends before the quorum check, but after the two rounds that are not paced. */
    @Test
    void leadersSurviveACutThatEndsBeforeTheirQuorumCheck() {
        Fleet groups = ledByOneHost(120, FEW_ROUNDS);
        groups.stage.setDelays(50);
        groups.ids().forEach(group -> groups.keepWriting(groups.stage.host("h1"), group));
        groups.stage.runFor(4_000);
        long campaigns = groups.counter("campaigns");

        cut(groups, "h2", "h1", 1_300);
        groups.stage.runFor(4_000);

        assertThat(groups.counter("campaigns") - campaigns).as("elections").isZero();
    }
}
