package io.flotilla.fleet.load;

import static io.flotilla.fleet.Fleet.HOSTS;
import static io.flotilla.fleet.Fleet.LONG;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Groups;
import io.flotilla.fleet.Fleet;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An operator starts a wrong loop on h1, and follows the manual to undo it. All five hosts run. */
@Tag("slow")
class LoopMistakesTest {
    private static final int SLOTS = 64;

    private final Fleet fleet = new Fleet(IN_MEMORY);
    private final Groups groups = fleet.host(1).groups();

    LoopMistakesTest() {
        fleet.start(5);
        fleet.stage.runFor(500);
    }

    private static <T> List<CompletableFuture<T>> loop(int count, LongFunction<CompletableFuture<T>> call) {
        return LongStream.rangeClosed(1, count).mapToObj(call).toList();
    }

    private void create(int count) {
        loop(count, group -> groups.create(group, HOSTS, LONG)).forEach(fleet::await);
        fleet.stage.runFor(1_000);
    }

    @Test
    void cancellingALoopStartsNoFurtherCall() {
        create(200);

        loop(200, group -> groups.destroy(group, LONG)).forEach(call -> call.cancel(false));
        fleet.stage.runFor(10_000);

        assertThat(groups.recorded().size()).isGreaterThanOrEqualTo(200 - SLOTS);
    }

    @Test
    void removalDoesNotPassAnAdditionThatHasJustStarted() {
        create(40);
        loop(40, group -> groups.addMember(group, "h9", "", LONG)).forEach(call -> call.cancel(false));

        loop(40, group -> groups.removeMember(group, "h9", LONG)).forEach(fleet::await);
        fleet.stage.runFor(5_000);

        assertThat(LongStream.rangeClosed(1, 40)
                        .filter(group -> groups.info(group).membership().hasHost("h9")))
                .isEmpty();
    }

    @Test
    void eachCreationNamesTheMisspelledHost() {
        loop(300, group -> groups.create(group, List.of("h1", "h2", "h9"), Duration.ofMillis(900)))
                .forEach(call -> assertThat(fleet.failure(call)).hasMessageContaining("h9 is not connected"));
    }
}
