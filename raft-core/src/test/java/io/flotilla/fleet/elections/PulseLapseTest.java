package io.flotilla.fleet.elections;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The step worker of h3 pauses for longer than an election timeout. Limits are a 64th of those in production. */
@Tag("slow")
class PulseLapseTest {
    private static final int COUNT = 600;
    private static final int SLOTS = 4;
    private static final int MANY_AWAKE = 16;

    private final Fleet groups = Fleet.manyGroups(
            COUNT,
            EngineConfig.DEFAULT.withMaxElections(SLOTS),
            Fleet.limits(
                    SLOTS,
                    PRODUCTION.groupsInProgress(),
                    MANY_AWAKE,
                    PRODUCTION.logBlocks(),
                    PRODUCTION.maxLogBytes()));

    private void pauseWorker() {
        groups.stage.setDelays(20);
        groups.stage.hang("h3", "step-0");
        groups.stage.runFor(1_200);
        groups.stage.hang("h3");
    }

    @Test
    void awakeGroupsRenewTheirSupportInTurn() {
        groups.assertAllAcceptWrites();
        groups.stage.runFor(500);
        long before = groups.counter("messages_sent");

        pauseWorker();
        groups.stage.runFor(500);

        // Renewing everything at once takes four messages for each of the 800 agreements with h3.
        assertThat(groups.counter("messages_sent") - before).isLessThan(3 * COUNT);
        groups.assertAllAcceptWrites();
    }

    /** A leader that slept without a member that it had only just asked would make that member start an election. */
    @Test
    void sleepingGroupsStartNoElectionOnceTheHostIsBack() {
        groups.stage.runFor(5_000);
        pauseWorker();
        groups.stage.runFor(2_000);
        long campaigns = groups.counter("campaigns");

        groups.stage.runFor(200_000);

        assertThat(groups.counter("campaigns")).isEqualTo(campaigns);
        assertThat(groups.counter("replicas_asleep")).isEqualTo(3 * COUNT);
        groups.assertAllAcceptWrites();
    }
}
