package io.flotilla.fleet.membership;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.Membership;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A membership change that waits for a host that is down lets its group sleep. h1 leads, and h5 has never run. */
@Tag("slow")
class WaitingChangesTest {
    private static final Duration LONG = Duration.ofMinutes(2);

    private final Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);

    private void assertGroupSleeps() {
        fleet.stage.runFor(15_000);
        long steps = fleet.counter("protocol_steps");
        fleet.stage.runFor(15_000);
        assertThat(fleet.counter("protocol_steps")).isEqualTo(steps);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 4})
    void additionTakesNoStepUntilTheNewHostStarts(int caller) {
        CompletableFuture<Membership> added = fleet.host(caller).groups().addMember(1, "h5", "", LONG);

        assertGroupSleeps();
        fleet.await(fleet.host(3).propose(1, COMMAND, TIMEOUT, Routing.FORWARD));
        assertGroupSleeps();
        fleet.start(5);

        fleet.until(added::isDone, 3_000);
        assertThat(added.join().voters()).containsValue("h5");
    }

    @Test
    void leaderStopsCallingTheHostBeforeTheUsualIdleTime() {
        fleet.stage.runFor(15_000);
        CompletableFuture<Membership> added = fleet.host(1).groups().addMember(1, "h5", "", LONG);
        fleet.stage.runFor(2_000);
        long steps = fleet.counter("protocol_steps");

        fleet.stage.runFor(900);

        assertThat(fleet.counter("protocol_steps")).isEqualTo(steps);
        assertThat(added).isNotDone();
    }

    @Test
    void additionContinuesAfterAPartitionThatBrokeNoConnection() {
        for (int member = 1; member <= 3; member++) {
            fleet.mute(member, 4);
        }
        CompletableFuture<Membership> added = fleet.host(1).groups().addMember(1, "h4", "", LONG);

        assertGroupSleeps();
        fleet.stage.heal();

        fleet.until(added::isDone, 5_000);
        assertThat(added.join().voters()).containsValue("h4");
    }

    @Test
    void removalTakesNoStepUntilTheNeededVoterReturns() {
        fleet.crash(3);
        CompletableFuture<Membership> removed = fleet.host(1).groups().removeMember(1, "h2", LONG);

        assertGroupSleeps();
        fleet.start(3);

        assertThat(fleet.await(removed).voters().values()).containsExactly("h1", "h3");
    }

    @Test
    void nextLeaderContinuesTheChangeOfASleepingGroup() {
        CompletableFuture<Membership> added = fleet.host(2).groups().addMember(1, "h5", "", LONG);
        assertGroupSleeps();

        fleet.crash(1);
        assertGroupSleeps();
        fleet.start(5);

        assertThat(fleet.await(added).voters()).containsValue("h5");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void callAtASleepingReplicaFailsAtItsDeadline(int caller) {
        CompletableFuture<Membership> added =
                fleet.host(caller).groups().addMember(1, "h5", "", Duration.ofSeconds(31));

        assertGroupSleeps();
        assertThat(added).isNotDone();
        fleet.stage.runFor(1_050);

        assertThat(added).isDone();
        fleet.assertFails(added, FlotillaException.DeadlineExceeded.class, Outcome.UNKNOWN);
        assertThat(fleet.await(fleet.host(caller).groups().removeMember(1, "h5", TIMEOUT))
                        .hasHost("h5"))
                .isFalse();
    }
}
