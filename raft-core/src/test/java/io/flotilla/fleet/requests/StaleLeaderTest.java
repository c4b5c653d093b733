package io.flotilla.fleet.requests;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.fleet.Fleet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A leader that has not heard of the next one still reaches the member that confirms its reads, all the time. */
class StaleLeaderTest {
    private static final int READS = 20;

    @Test
    void deposedLeaderServesNoStaleRead() {
        Fleet sim = Fleet.ready(7, 1);
        NodeHost first = sim.host(1);
        sim.await(first.transferLeadership(1, 1, Fleet.MEDIUM));
        for (int i = 0; i < READS; i++) { // so that its host is asked for the member, and not the member itself
            sim.await(first.read(1, "count", Fleet.MEDIUM));
        }
        sim.stage.setCut("h3", "h1", true);
        var unused = first.transferLeadership(1, 3, Fleet.MEDIUM);
        assertThat(sim.stage.runUntil(() -> sim.host(3).info(1).role().equals("leader"), 40))
                .isTrue();
        long acknowledged = sim.await(sim.propose(3, 1, "a command")).value();
        assertThat(first.info(1).role()).isEqualTo("leader");

        CompletableFuture<?> read = first.read(1, "count", Fleet.MEDIUM);
        sim.stage.runFor(200);
        sim.stage.heal();
        assertThat(sim.await(read)).isEqualTo(acknowledged);
    }
}
