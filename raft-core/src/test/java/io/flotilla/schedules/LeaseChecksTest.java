package io.flotilla.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LeaseChecksTest {
    /** Replica 2 confirms a round under the lease, and at the same instant again a round from before the lease. */
    @Test
    void repeatedAnswerToAnOlderRoundKeepsTheVoterBound() {
        Schedule schedule = Schedule.parse("vvv,pre-vote,start_joining:3:14,start_lease_missed:2:3,start_probed:3:1,"
                + "delay:3:2,start_elected:3,lease_read:2,deliver:3:2,deliver:2:3,deliver_delayed:3:2,lease_read:4");
        ScheduleRun run = new ScheduleRun(schedule, Guarantee.LINEARIZABLE_READS);

        schedule.actions().forEach(run::perform);

        assertThat(run.hasReached(Situation.LEASE_READ)).isTrue();
    }
}
