package io.flotilla.fleet.bootstrap;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.CounterMachine;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A group's only initial member asks its peers before it serves. */
@Tag("slow")
class SoleMemberTest {
    private static GroupConfig alone(long group) {
        return GroupConfig.founding(group, 1, Map.of(1L, "h1"));
    }

    @Test
    void wipedSoleMemberNeverServesAndJoinsItsGroup() {
        Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 1);
        fleet.await(fleet.host(1).addMember(1, "h2", "", TIMEOUT));
        fleet.await(fleet.host(1).addMember(1, "h3", "", TIMEOUT));
        fleet.write(1);
        fleet.crash(1);
        fleet.stage.wipe("h1");

        fleet.stage.start("h1").startReplica(alone(1), fleet.factory("h1", 1));
        var early = fleet.host(1)
                .propose(1, COMMAND, TIMEOUT, Routing.FORWARD)
                .handle((result, failure) -> result == null ? 0 : result.value());

        assertThat(fleet.await(early)).as("the count of an empty group").isNotEqualTo(1);
        fleet.stage.runFor(5_000);
        assertThat(fleet.host(1).groups().recorded()).isEmpty();
        fleet.await(fleet.host(2).addMember(1, "h1", "", TIMEOUT));
        long count = fleet.write(2).value();
        assertThat(fleet.count(1)).isEqualTo(count);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void wipedSoleMemberWithoutAResolverNeverServes(boolean joining) {
        Fleet fleet = Fleet.unstarted(1, 0, false);
        fleet.stage.configure((host, config) -> config.joining(joining));
        fleet.startAll();
        fleet.host(1).startReplica(alone(1), CounterMachine.factory());
        fleet.host(2).startReplica(GroupConfig.joining(1), CounterMachine.factory());
        fleet.await(fleet.host(1).addMember(1, "h2", "", TIMEOUT));
        fleet.write(1);
        fleet.crash(1);
        fleet.stage.wipe("h1");

        NodeHost wiped = fleet.stage.start("h1");
        wiped.startReplica(alone(1), CounterMachine.factory());

        assertThat(fleet.failure(wiped.propose(1, COMMAND, Fleet.MEDIUM, Routing.FORWARD)))
                .isInstanceOf(FlotillaException.class);
        assertThat(wiped.health().problemsOf(ProblemKind.SECOND_CLUSTER)).isEmpty();
        assertThat(wiped.groups().recorded()).as("it waits until it may ask").hasSize(joining ? 0 : 1);
    }

    @Test
    void newStoreWaitsUntilEachPeerHasAnsweredOnce() {
        Fleet fleet = Fleet.unstarted(1, 0, false);
        NodeHost host = fleet.stage.start("h1");

        host.startReplica(alone(1), CounterMachine.factory());
        fleet.assertFails(host.ready(1, Fleet.MEDIUM), FlotillaException.DeadlineExceeded.class, Outcome.NOT_APPLIED);
        assertThat(host.health().problemsOf(ProblemKind.AWAITING_MEMBERS))
                .singleElement()
                .asString()
                .contains("[h2, h3]", "mount its disk", "list them later");
        fleet.stage.start("h2");
        fleet.until(() -> host.status().contains("peers [h3]"));
        fleet.stage.crash("h2");
        fleet.stage.start("h3");
        fleet.await(host.ready(1, TIMEOUT));

        fleet.stage.crash("h3");
        fleet.stage.crash("h1");
        NodeHost again = fleet.stage.start("h1");
        again.startReplica(alone(2), CounterMachine.factory());
        fleet.await(again.ready(2, TIMEOUT));
    }

    @Test
    void deletingAWaitingReplicaLeavesTheStoreNew() {
        Fleet fleet = Fleet.unstarted(1, 0, false);
        NodeHost host = fleet.stage.start("h1");
        host.startReplica(alone(1), CounterMachine.factory());
        fleet.until(() -> host.status().contains("list them later"));
        fleet.await(host.groups().stopReplica(1));
        fleet.await(host.groups().deleteReplica(1));
        fleet.stage.crash("h1");

        NodeHost again = fleet.stage.start("h1");
        again.startReplica(alone(2), CounterMachine.factory());

        fleet.assertFails(again.ready(2, Fleet.MEDIUM), FlotillaException.DeadlineExceeded.class, Outcome.NOT_APPLIED);
        assertThat(again.status()).contains("list them later");
    }

    @Test
    void storeWhoseOnlyGroupWasDestroyedIsNotNew() {
        Fleet fleet = Fleet.unstarted(1, 0, false);
        NodeHost host = fleet.stage.start("h1");
        fleet.bootstrapAlone("h1", 1, () -> host.startReplica(alone(1), CounterMachine.factory()));
        fleet.await(host.groups().destroy(1, TIMEOUT));
        fleet.stage.runFor(2_000);
        fleet.stage.crash("h1");

        NodeHost again = fleet.stage.start("h1");
        again.startReplica(alone(2), CounterMachine.factory());

        fleet.await(again.ready(2, TIMEOUT));
    }

    @Test
    void newStoreStartsOnceItsPeersAreUnlistedAndThenWaitsNoMore() {
        Fleet fleet = Fleet.unstarted(1, 0, false);
        NodeHost host = fleet.stage.start("h1");
        Map<String, String> peers = host.addresses();
        host.startReplica(alone(1), CounterMachine.factory());
        fleet.until(() -> host.status().contains("list them later"));

        host.setAddresses(Map.of());
        fleet.await(host.ready(1, Fleet.MEDIUM));

        host.setAddresses(peers);
        host.startReplica(alone(2), CounterMachine.factory());
        fleet.await(host.ready(2, Fleet.MEDIUM));
    }
}
