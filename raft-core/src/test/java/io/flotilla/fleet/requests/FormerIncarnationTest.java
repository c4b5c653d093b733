package io.flotilla.fleet.requests;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProposalResult;
import io.flotilla.fleet.Fleet;
import io.flotilla.testkit.CounterMachine;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A response to a request from before a crash must not match any request after it. */
class FormerIncarnationTest {
    private static final long SLOW_MS = 50;

    @Test
    void responseToAFormerIncarnationIsIgnored() {
        Fleet sim = Fleet.ready(41, 1);
        long leader = sim.leaderOf(1, 1);
        long asker = leader % 3 + 1;
        long third = asker % 3 + 1;
        sim.stage.setCut("h" + leader, "h" + third, true);
        sim.stage.setCut("h" + third, "h" + leader, true);
        sim.stage.setDelay("h" + leader, "h" + asker, SLOW_MS);
        CompletableFuture<ProposalResult> former = sim.propose(asker, 1, "asked by the former incarnation");
        sim.stage.runFor(10);
        assertThat(sim.host(leader).info(1).lastIndex())
                .isGreaterThan(sim.host(leader).info(1).commitIndex());
        sim.stage.crash("h" + asker);
        sim.startHost(asker, CounterMachine.factory());
        assertThat(sim.stage.runUntil(() -> sim.leaderOf(1, asker) == leader, 900))
                .as("the asker is back before the leader gives up")
                .isTrue();
        ProposalResult result = sim.await(sim.propose(asker, 1, "asked by this incarnation"));
        assertThat(former).isNotDone();
        assertThat(result.value()).as("the second command").isEqualTo(2);
    }
}
