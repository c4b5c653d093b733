package io.flotilla.fleet.requests;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.fleet.Fleet;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Linearizable reads must not make a stopped replica on a live host look alive. */
class ReadLivenessTest {
    private final Fleet sim = Fleet.ready(3, 1);

    @BeforeEach
    void stopSecondReplicaUnderReads() {
        sim.await(sim.host(1).transferLeadership(1, 1, Fleet.MEDIUM));
        readFor(1_000);
        var unused = sim.host(2).groups().stopReplica(1);
    }

    private void readFor(long ms) {
        for (long passed = 0; passed < ms; passed += 2) {
            var unused = sim.host(1).read(1, "count", Duration.ofMillis(100));
            sim.stage.runFor(2);
        }
    }

    @Test
    void leaderStepsDownWithoutAQuorumOfReplicas() {
        sim.stage.crash("h3");

        readFor(3_000);

        assertThat(sim.host(1).info(1).role()).isNotEqualTo("leader");
    }

    @Test
    void jointConsensusIsNotEnteredIfItNeedsTheStoppedReplica() {
        readFor(2_000);

        CompletableFuture<?> removal = sim.host(1).groups().removeMember(1, "h3", Duration.ofSeconds(2));
        readFor(3_000);

        assertThat(sim.failure(removal)).isInstanceOf(FlotillaException.DeadlineExceeded.class);
        assertThat(sim.host(1).info(1).membership().isJoint()).isFalse();
        assertThat(sim.await(sim.propose(1, 1, "write")).value()).isEqualTo(1);
    }
}
