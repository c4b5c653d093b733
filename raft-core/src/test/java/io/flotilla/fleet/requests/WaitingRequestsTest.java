package io.flotilla.fleet.requests;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** After the loss of a host, groups with a waiting request hold their elections before the sleeping ones. */
@Tag("slow")
class WaitingRequestsTest {
    /** One survivor notices the loss first. Until the other does, it refuses pre-votes. */
    @ParameterizedTest
    @ValueSource(strings = {"h1", "h2"})
    void waitingRequestsNeedOnlyOneElectionTimeout(String noticesFirst) {
        Fleet groups = Fleet.manyGroups(1_200, EngineConfig.DEFAULT.withMaxElections(2), PRODUCTION);
        groups.stage.setDelays(5);

        groups.stage.runFor(15_000);
        NodeHost host = groups.stage.host("h1");
        groups.stage.setLoss("h3", noticesFirst, 100);
        groups.stage.runFor(400);
        groups.stage.crash("h3");
        groups.stage.runFor(100);

        List<? extends CompletableFuture<?>> reads = groups.ids()
                .filter(group -> host.leader(group).replicaId() == 3)
                .limit(40)
                .mapToObj(group -> host.read(group, "count", TIMEOUT))
                .toList();
        groups.stage.runFor(1_200);

        assertThat(reads).hasSize(40).allMatch(read -> read.isDone() && !read.isCompletedExceptionally());
    }
}
