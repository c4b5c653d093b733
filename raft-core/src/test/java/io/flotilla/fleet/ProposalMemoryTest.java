package io.flotilla.fleet;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProposalResult;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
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
        fleet.until(() -> fleet.host(4).status().contains("installing"));
        List<CompletableFuture<ProposalResult>> proposals = new ArrayList<>();
        fleet.until(() -> {
            if (proposals.size() < 200) {
                proposals.add(fleet.host(4).propose(1, COMMAND, TIMEOUT)); // one before every event
            }
            return added.isDone();
        });

        proposals.forEach(fleet::await);
        fleet.stage.runFor(2000);
        assertThat(fleet.write(4).value()).isEqualTo(proposals.size() + 3);
        fleet.until(() -> fleet.host(4).info().underWay().isEmpty());
    }
}
