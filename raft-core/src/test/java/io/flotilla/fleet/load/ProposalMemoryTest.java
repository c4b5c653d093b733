package io.flotilla.fleet.load;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.StateMachineKind;
import org.junit.jupiter.api.Test;

/** A proposal gives its memory back to the limit that admitted it. */
class ProposalMemoryTest {
    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);

    @Test
    void proposalThatIsQueuedWhileASnapshotInstallReplacesItsReplica() {
        fleet.write(1);
        fleet.write(1);
        fleet.compact(1, 2, 3);
        var added = fleet.host(1).addMember(1, "h4", "", TIMEOUT);
        fleet.until(() ->
                fleet.host(4).info().groups().stream().anyMatch(info -> info.replicaRole() == ReplicaRole.INSTALLING));
        fleet.stage.hang("h4", "recovery-0", "recovery-1");
        fleet.stage.runFor(500);

        fleet.stage.hang("h4", "step-0", "step-1", "step-2", "step-3");
        var queued = fleet.host(4).propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
        fleet.until(() -> fleet.host(4).info(1).replicaRole() == ReplicaRole.WAITING); // the successor is registered
        fleet.stage.hang("h4");

        assertThat(fleet.await(queued).value()).isEqualTo(3);
        fleet.await(added);
        fleet.stage.runFor(2000);
        assertThat(fleet.write(4).value()).isEqualTo(4);
        fleet.until(() -> fleet.host(4).info().underWay().isEmpty());
    }
}
