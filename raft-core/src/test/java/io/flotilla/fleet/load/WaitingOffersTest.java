package io.flotilla.fleet.load;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.LONG;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.Membership;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** h4 joins 40 groups with compacted logs, and fetches two snapshots at once. The other offers wait for a slot. */
@Tag("slow")
class WaitingOffersTest {
    private final Fleet fleet = Fleet.on(new Stage(4, 7, EngineConfig.DEFAULT.withStepWorkers(1)), 40);
    private final List<CompletableFuture<Membership>> added;

    WaitingOffersTest() {
        for (long host = 1; host <= 3; host++) {
            fleet.startHost(host, CounterMachine.factory());
        }
        fleet.awaitReady();
        fleet.stage.start("h4");
        fleet.ids().forEach(group -> {
            fleet.await(fleet.host(1).propose(group, COMMAND, TIMEOUT, Routing.FORWARD));
            for (int host = 1; host <= 3; host++) {
                compact(host, group);
            }
            fleet.host(4).startReplica(GroupConfig.joining(group), CounterMachine.factory());
        });
        fleet.stage.runFor(2_000);
        added = fleet.ids()
                .mapToObj(group -> fleet.host(1).groups().addMember(group, "h4", "", LONG))
                .toList();
    }

    private void compact(int host, long group) {
        fleet.await(fleet.host(host).read(group, "count", TIMEOUT));
        fleet.await(fleet.host(host).snapshot(group, TIMEOUT));
        fleet.until(() -> fleet.host(host).info(group).firstIndex() > 2);
    }

    private long joined() {
        return added.stream().filter(CompletableFuture::isDone).count();
    }

    /** That takes about 0.3 s, and 2.2 s if each offer waits for its repetition. */
    @Test
    void nextTransferStartsBeforeItsOfferIsRepeated() {
        fleet.until(() -> joined() == fleet.groupCount, 1_000);

        added.forEach(fleet::await);
        fleet.ids().forEach(group -> assertThat(fleet.localCount(4, group)).isEqualTo(1L));
    }

    @Test
    void offersForStoppedReplicasDoNotBlockTheOthers() {
        fleet.until(() -> joined() > 0);

        fleet.ids()
                .filter(group -> group % 2 == 0)
                .mapToObj(group -> fleet.host(4).groups().stopReplica(group))
                .toList()
                .forEach(fleet::await);

        fleet.until(
                () -> fleet.ids()
                        .allMatch(group ->
                                group % 2 == 0 || added.get((int) group - 1).isDone()),
                1_000);
    }
}
