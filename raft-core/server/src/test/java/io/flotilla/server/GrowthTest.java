package io.flotilla.server;

import static io.flotilla.server.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.placement.PlacementConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster with fewer servers than copies only gains copies as it grows. */
@Tag("slow")
class GrowthTest {
    @Test
    void secondServerIsAddedTogetherWithTheSecondCopy(@TempDir Path root) {
        try (TestCluster cluster = new TestCluster(root, "shop", "a")) {
            StoppedServer.bootstrap(cluster.settings("a").build());
            var placement = cluster.startReady("a").server("a").host().placement();

            cluster.start("b");

            PlacementConfig first = await().atMost(TIMEOUT)
                    .pollInterval(Duration.ofMillis(5))
                    .until(
                            () -> Objects.requireNonNull(placement.cached()),
                            config -> config.hosts().containsKey("b"));
            assertThat(first.replicas()).isEqualTo(2);
        }
    }
}
