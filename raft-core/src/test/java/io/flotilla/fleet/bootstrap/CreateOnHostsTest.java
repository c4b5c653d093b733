package io.flotilla.fleet.bootstrap;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Group creation without the registry. */
class CreateOnHostsTest {
    private static final List<String> HOSTS = List.of("h1", "h2", "h3");
    private final Fleet fleet = new Fleet(IN_MEMORY);

    /** A host that has met the others may be down. */
    @BeforeEach
    void startFifthHostOnce() {
        fleet.start(5);
        fleet.stage.runFor(2_000);
        fleet.crash(5);
        fleet.stage.runFor(2_000);
    }

    private CompletableFuture<?> create(int caller, List<String> hosts) {
        return fleet.host(caller).groups().create(1, hosts, TIMEOUT);
    }

    @Test
    void concurrentAndRepeatedCallsGetTheSameGroup() {
        fleet.await(CompletableFuture.allOf(create(4, HOSTS), create(1, List.of("h3", "h1", "h2"))));
        fleet.write(4);
        fleet.await(fleet.host(2).reconfigure(1, Map.of("h4", MemberSpec.voter("")), TIMEOUT));
        fleet.wipe(1);
        fleet.restart(2);

        fleet.await(create(2, HOSTS));

        assertThat(fleet.count(4)).isEqualTo(1L);
        assertThat(fleet.host(1).groups().recorded()).isEmpty();
    }

    @Test
    void creationFinishesAfterItsCallerDies() {
        var unused = create(4, HOSTS);
        fleet.until(() -> !fleet.host(1).groups().recorded().isEmpty());
        fleet.crash(4);
        assertThat(fleet.host(2).groups().recorded()).isEmpty();

        fleet.until(() -> fleet.host(2).reads().hasActiveVoter(1));
        fleet.write(2);
    }

    @Test
    void repeatedCallCompletesWhileAnInitialMemberIsDown() {
        var unused = create(4, HOSTS);
        fleet.until(() -> fleet.host(1).reads().hasActiveVoter(1));
        fleet.crash(4);
        fleet.crash(3);

        fleet.await(create(1, HOSTS));
        fleet.write(2);
    }

    @Test
    void wrongHostsAndDestroyedIdsStartNothing() {
        fleet.await(create(4, HOSTS));
        for (List<String> hosts : List.<List<String>>of(
                List.of("h4"), List.of("h3", "h4"), List.of(), List.of("h4", "h4"), List.of(""))) {
            fleet.assertFails(create(4, hosts), FlotillaException.InvalidRequest.class, Outcome.NOT_APPLIED);
        }
        fleet.await(fleet.host(1).groups().destroy(1, TIMEOUT));
        fleet.assertFails(create(4, HOSTS), FlotillaException.GroupDestroyed.class, Outcome.NOT_APPLIED);
        fleet.assertFails(create(4, List.of("h4")), FlotillaException.GroupDestroyed.class, Outcome.NOT_APPLIED);
        assertThat(fleet.host(4).groups().recorded()).isEmpty();
    }

    @Test
    void hostThatIsDownIsNamed() {
        assertThatThrownBy(() -> fleet.await(create(1, List.of("h1", "h2", "h5"))))
                .hasMessageContaining("h5 is not connected");
        assertThat(fleet.host(1).groups().recorded()).isEmpty();
        assertThatThrownBy(() -> fleet.await(fleet.host(1).groups().create(1, TIMEOUT)))
                .hasMessageContaining("needs placement");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void groupThatMovedAwayFromWipedHostsIsNotCreatedAgain(boolean hostIsDown) {
        fleet.start(5);
        fleet.await(create(4, HOSTS));
        fleet.write(4);
        fleet.await(fleet.host(2).reconfigure(1, Map.of("h4", MemberSpec.voter("")), TIMEOUT));
        fleet.await(fleet.host(4).groups().stopReplica(1));
        if (hostIsDown) {
            fleet.crash(4);
            fleet.crash(5);
        }
        HOSTS.forEach(fleet.stage::crash);
        HOSTS.forEach(fleet.stage::wipe);
        List.of(1, 2, 3).forEach(fleet::start);

        assertThatThrownBy(() -> fleet.await(create(1, HOSTS))).hasMessageContainingAll("h4", "a group with this id");
        assertThat(fleet.host(1).groups().recorded()).isEmpty();
    }

    @Test
    void groupIsNotCreatedAgainIfItsLastInitialHostIsWipedDuringTheCall() {
        fleet.start(5);
        fleet.await(create(4, HOSTS));
        fleet.write(4);
        fleet.await(fleet.host(2).reconfigure(1, Map.of("h4", MemberSpec.voter("")), TIMEOUT));
        fleet.stage.runFor(3_000);
        fleet.await(fleet.host(4).groups().stopReplica(1));
        fleet.wipe(1);
        fleet.wipe(2);
        fleet.stage.partition(List.of("h1", "h2"), List.of("h3"));

        CompletableFuture<?> repeated = create(5, HOSTS);
        fleet.stage.runFor(3_000);
        fleet.wipe(3);
        fleet.stage.heal();

        assertThatThrownBy(() -> fleet.await(repeated)).hasMessageContainingAll("h4", "a group with this id");
        assertThat(fleet.host(1).groups().recorded()).isEmpty();
    }
}
