package io.flotilla.fleet.elections;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The step worker of h3 pauses for 1.2 s. Once it runs again, no group has a reason for an election. */
@Tag("slow")
class WakeAfterLapseTest {
    private static final int SLOTS = 4;
    private static final int MANY_AWAKE = 16;

    /** Returns groups that were awake and idle when h3 paused. */
    private static Fleet afterPause() {
        Fleet groups = Fleet.manyGroups(
                600,
                EngineConfig.DEFAULT.withMaxElections(SLOTS),
                Fleet.limits(
                        SLOTS,
                        PRODUCTION.groupsInProgress(),
                        MANY_AWAKE,
                        PRODUCTION.logBlocks(),
                        PRODUCTION.maxLogBytes()));
        groups.assertAllAcceptWrites();
        groups.stage.runFor(500);
        groups.stage.setDelays(20);
        groups.stage.hang("h3", "step-0");
        groups.stage.runFor(1_200);
        groups.stage.hang("h3");
        groups.stage.runFor(300);
        return groups;
    }

    /** The leader on h3 saw no lapse, so it sends no heartbeats unless its followers ask for them. */
    @Test
    void followerThatAnAppendWakesKeepsItsLeader() {
        Fleet groups = afterPause();
        long campaigns = groups.counter("campaigns");

        groups.assertAllAcceptWrites();
        groups.stage.runFor(8_000);

        assertThat(groups.counter("campaigns")).isEqualTo(campaigns);
    }
}
