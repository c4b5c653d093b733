package io.flotilla.fleet.load;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.LONG;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Groups;
import io.flotilla.client.ManagedSessions;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules for loops and managed sessions, with witnesses, short outages and callers without a replica. */
@Tag("slow")
class LoopCorrectionsTest {
    private final Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void removalDoesNotPassTheAdditionOfTheFirstWitness(int caller) {
        Groups groups = fleet.host(caller).groups();

        var added = groups.setMember(1, "h9", MemberSpec.witness(""), TIMEOUT);
        var removed = groups.removeMember(1, "h9", TIMEOUT);
        fleet.stage.runFor(12_000);

        assertThat(List.of(added, removed)).allMatch(CompletableFuture::isDone);
        assertThat(groups.info(1).membership().all()).doesNotContainValue("h9");
    }

    /** There is no fault, and the burst is far below the memory limit. */
    @ParameterizedTest
    @CsvSource({"1, 8000", "2, 1000"})
    void burstOfLargerCommandsKeepsItsOrderWhenItsSessionWasEvicted(int caller, int bytes) {
        ManagedSessions sessions = fleet.host(caller).sessions();
        fleet.await(sessions.open(1, TIMEOUT));
        IntStream.range(0, InternalLimits.PRODUCTION.maxSessions())
                .mapToObj(i -> fleet.host(3).openSession(1, LONG))
                .toList()
                .forEach(fleet::await);

        var results = IntStream.range(0, 1_700)
                .mapToObj(i -> sessions.propose(1, new byte[bytes], TIMEOUT))
                .toList();

        assertThat(IntStream.range(0, results.size())
                        .filter(i -> fleet.await(results.get(i)).value() != i + 1))
                .as("the calls that ran out of order")
                .isEmpty();
    }

    /** The calls have more than 4 s left when the network heals, and the group needs less than 1 s for all. */
    @Test
    void outageDoesNotFailTheWaitingCallsThatCanStillEndInTime() {
        ManagedSessions sessions = fleet.host(1).sessions();
        fleet.await(sessions.open(1, TIMEOUT));
        var results = IntStream.range(0, 5_000)
                .mapToObj(i -> sessions.propose(1, COMMAND, TIMEOUT))
                .toList();
        fleet.until(results.get(1_100)::isDone);

        fleet.mute(1, 2);
        fleet.mute(1, 3);
        fleet.mute(2, 3);
        fleet.stage.runFor(5_500);
        fleet.stage.heal();

        assertThat(results.stream()
                        .filter(result -> fleet.failure(result) != null)
                        .count())
                .isZero();
    }
}
