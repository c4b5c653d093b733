package io.flotilla.fleet.placement;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.fleet.Fleet.limits;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A host that leads many groups transfers their leadership a few at a time. */
class TransferPacingTest {
    private static final int COUNT = 100;
    private static final int PACED_ROUNDS = 4;

    private final Fleet groups = Fleet.manyGroups(COUNT, limits(PACED_ROUNDS, PRODUCTION.groupsInProgress()));
    private final NodeHost leader = groups.stage.host("h1");

    TransferPacingTest() {
        awaitAll(transferAllTo(1));
    }

    private List<? extends CompletableFuture<?>> transferAllTo(long replicaId) {
        return groups.ids()
                .mapToObj(group -> leader.transferLeadership(group, replicaId, TIMEOUT))
                .toList();
    }

    private void awaitAll(List<? extends CompletableFuture<?>> results) {
        groups.poll(() -> results.stream().allMatch(CompletableFuture::isDone), 11_000);
        assertThat(results).noneMatch(CompletableFuture::isCompletedExceptionally);
    }

    private long ledByOtherHosts() {
        return groups.ids()
                .filter(group -> groups.stage.host("h2").leader(group).replicaId() > 1)
                .count();
    }

    private long asleepOnLeader() {
        return leader.info().counters().getOrDefault("replicas_asleep", 0L);
    }

    /** Transfers start after a stall of 5 s. The leaders that remain after 9 s step down. */
    @Test
    void stalledLogStoreStartsALimitedNumberOfTransfersEachSecond() {
        groups.stage.hangStore("h1", true);
        groups.ids().forEach(group -> {
            var unused = leader.propose(group, COMMAND, TIMEOUT, Routing.FORWARD);
        });

        for (int second = 1; second <= 9; second++) {
            long before = ledByOtherHosts();
            groups.stage.runFor(1_000);
            assertThat(ledByOtherHosts() - before).as("second %d", second).isLessThanOrEqualTo(4 * PACED_ROUNDS);
        }
        assertThat(ledByOtherHosts()).isGreaterThanOrEqualTo(3 * 4 * PACED_ROUNDS);

        groups.poll(() -> ledByOtherHosts() == COUNT, 5_000);
        awaitAll(groups.ids()
                .mapToObj(group -> groups.stage.host("h2").propose(group, COMMAND, TIMEOUT, Routing.FORWARD))
                .toList());
    }

    @Test
    void queuedTransferDoesNotWakeItsLeader() {
        groups.poll(() -> asleepOnLeader() == COUNT, 10_000);
        groups.stage.setDelays(100);

        List<? extends CompletableFuture<?>> transfers = transferAllTo(2);
        groups.stage.runFor(1_100); // the counter is updated once a second

        long queued = transfers.stream().filter(each -> !each.isDone()).count() - PACED_ROUNDS;
        assertThat(queued).isGreaterThan(COUNT / 2);
        assertThat(asleepOnLeader()).isGreaterThanOrEqualTo(queued - PACED_ROUNDS);
        groups.stage.setDelays(1);
        awaitAll(transfers);
    }
}
