package io.flotilla.fleet;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.model.MemberSpec;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** A new member on a slow link becomes a voter even if it never has the newest membership entry. */
class SlowMemberTest {
    private final Fleet fleet = new Fleet(ON_DISK).create(1, 3);
    private final NodeHost leader = fleet.host(1);

    @Test
    void joinsWhileTheLeaseKeepsChanging() {
        assertJoinsDuring(i -> leader.groups().setLease(1, Duration.ofMillis(500 + i % 2), TIMEOUT));
    }

    @Test
    void joinsWhileALearnerIsAddedAndRemoved() {
        fleet.start(5);
        assertJoinsDuring(i -> i % 2 == 0
                ? leader.groups().setMember(1, "h5", MemberSpec.learner(""), TIMEOUT)
                : leader.removeMember(1, "h5", TIMEOUT));
    }

    private void assertJoinsDuring(IntFunction<CompletableFuture<?>> call) {
        fleet.stage.runFor(2_000);
        fleet.stage.setDelay("h1", "h4", 30);
        fleet.stage.setDelay("h4", "h1", 30);
        CompletableFuture<?> added = leader.addMember(1, "h4", "", Duration.ofSeconds(3));
        for (int i = 0; !added.isDone(); i++) {
            fleet.await(call.apply(i));
            fleet.stage.runFor(20);
        }
        assertThat(added).isCompleted();
    }
}
