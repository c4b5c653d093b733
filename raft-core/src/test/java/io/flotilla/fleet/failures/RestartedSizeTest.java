package io.flotilla.fleet.failures;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.fleet.Fleet;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Placement moves many small groups at a time, so a restart must not change what counts as small. */
class RestartedSizeTest {
    @Test
    void smallStateStaysSmallAfterARestart(@TempDir Path root) {
        Fleet fleet = new FileCounters(root, (host, config) -> config.placement(true)).fleet;
        for (int i = 0; i < 20; i++) {
            fleet.write(1);
        }
        fleet.stage.runFor(1_000);
        fleet.crash(3);
        fleet.start(3);
        fleet.stage.runFor(5_000);

        byte[] group = ByteBuffer.allocate(Long.BYTES).putLong(1).array();
        byte[] size = fleet.await(fleet.host(1).calls().call("h3", "flotilla.placement.sizes", group, Fleet.TIMEOUT));
        assertThat(ByteBuffer.wrap(size).getLong()).isBetween(1L, 4_096L);
    }
}
