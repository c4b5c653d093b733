package io.flotilla.fleet.requests;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Groups;
import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.StateMachineKind;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * The differences between {@link Groups} and {@link NodeHost}. For all other calls, the host delegates to its facades.
 */
class FacadesTest {
    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY, (host, config) -> {});

    FacadesTest() {
        fleet.create(1, 3);
        fleet.await(fleet.host(1).groups().transferLeadership(1, "h1", TIMEOUT));
    }

    private Throwable failureOf(CompletableFuture<?> call) {
        return fleet.await(call.handle((value, failure) -> failure));
    }

    @Test
    void groupsFailsTheFutureInsteadOfThrowing() {
        NodeHost host = fleet.host(1);
        assertThat(failureOf(host.groups().resume(2))).isInstanceOf(FlotillaException.UnknownGroup.class);
        assertThat(failureOf(host.groups().removeMember(1, "h9", TIMEOUT)))
                .isInstanceOf(FlotillaException.InvalidRequest.class);
    }

    @Test
    void groupsRemovesAndStopsReplicas() {
        Groups groups = fleet.host(1).groups();
        assertThat(fleet.await(groups.removeMember(1, "h3", TIMEOUT)).voters().values())
                .containsExactly("h1", "h2");
        assertThat(fleet.host(1).reads().hasActiveVoter(1)).isTrue();
        fleet.await(groups.stopReplica(1));
        assertThat(fleet.host(1).reads().hasActiveVoter(1)).isFalse();
    }

    @Test
    void byteArrayProposalTakesARouting() {
        fleet.await(fleet.host(2).groups().membership(1, TIMEOUT));
        assertThat(failureOf(fleet.host(2).propose(1, new byte[1], TIMEOUT, Routing.LOCAL_ONLY)))
                .isInstanceOf(FlotillaException.NotLeader.class);
    }
}
