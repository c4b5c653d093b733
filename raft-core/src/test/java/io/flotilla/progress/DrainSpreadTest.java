package io.flotilla.progress;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.EngineConfig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class DrainSpreadTest {
    @ParameterizedTest(name = "{0} step workers")
    @ValueSource(ints = {1, 5, 16})
    void drainSpreadsLeadersEvenly(int workers) {
        try (Deployment hosts = new Deployment(Deployment.FAST, 16, EngineConfig.DEFAULT.withWorkers(workers, 2))) {
            assertThat(hosts.await(hosts.host(1).drain(Deployment.TIMEOUT))).isEmpty();
            assertThat(hosts.groupIds()
                            .filter(group ->
                                    hosts.host(1).leader(group).hostId().equals("h2")))
                    .hasSize(8);
        }
    }
}
