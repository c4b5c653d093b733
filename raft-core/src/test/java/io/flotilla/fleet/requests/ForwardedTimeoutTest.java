package io.flotilla.fleet.requests;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.SHORT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Forwarded proposals that get no response fail at their deadline, however many there are. */
class ForwardedTimeoutTest {
    @Test
    void manyForwardedProposalsTimeOutTogether() {
        // The simulated apply threads would take as long to complete the futures.
        Fleet groups = Fleet.manyGroups(1, EngineConfig.DEFAULT.withApplyWithStep(true), PRODUCTION);
        String leader = groups.stage.host("h1").leader(1).hostId();
        NodeHost follower = groups.stage.host(leader.equals("h1") ? "h2" : "h1");
        groups.stage.hang(leader, "step-0");
        List<CompletableFuture<?>> results = new ArrayList<>();
        for (int batch = 0; batch < 100; batch++) {
            for (int i = 0; i < 1_000; i++) {
                results.add(follower.propose(1, COMMAND, SHORT, Routing.FORWARD));
            }
            groups.stage.runFor(1);
        }

        groups.stage.runFor(SHORT.toMillis() + 100);

        assertThat(results.stream().filter(result -> !result.isDone()).count())
                .as("proposals that still wait 100 ms after the last deadline")
                .isZero();
    }
}
