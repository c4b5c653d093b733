package io.flotilla.fleet;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.Compression;
import io.flotilla.statemachine.StateMachineKind;
import org.junit.jupiter.api.Test;

/** Compression of log entries, through the public API. */
class CompressionTest {
    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);

    @Test
    void compressedEntriesSurviveARestartAndReachALaggingHost() {
        byte[] command = new byte[100_000];
        fleet.crash(3);
        fleet.await(fleet.host(4).groups().setCompression(1, Compression.LZ4, TIMEOUT));
        long index = fleet.await(fleet.host(1).sessions().propose(1, command, TIMEOUT))
                .index();
        fleet.restart(1);
        fleet.restart(2);
        fleet.start(3);
        assertThat(fleet.count(3)).isEqualTo(1L);
        assertThat(fleet.host(3).reads().log(1, index, 1).get(0).command()).isEqualTo(command);
        fleet.await(fleet.host(3).propose(1, command, TIMEOUT));
        assertThat(fleet.count(3)).isEqualTo(2L);
        assertThat(fleet.host(3).info().counters().get("log_bytes")).isLessThan(5_000);

        fleet.await(fleet.host(3).groups().setCompression(1, Compression.NONE, TIMEOUT));
        fleet.await(fleet.host(3).propose(1, command, TIMEOUT));
        assertThat(fleet.count(3)).isEqualTo(3L);
        assertThat(fleet.host(3).info().counters().get("log_bytes")).isGreaterThan(100_000);
    }
}
