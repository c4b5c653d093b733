package io.flotilla.fleet;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;

import io.flotilla.model.MemberSpec;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StaleMemberTest {
    @Test
    void memberThatKnowsNoCurrentPeerWakesItsLeader() {
        Fleet fleet = new Fleet(IN_MEMORY).create(1, 3).create(2, 4);
        fleet.start(5);
        fleet.await(fleet.host(3).stopReplica(1));
        MemberSpec voter = MemberSpec.voter("");
        fleet.await(fleet.host(1).reconfigure(1, Map.of("h3", voter, "h4", voter, "h5", voter), TIMEOUT));
        fleet.stage.runFor(3_000);
        long index = fleet.write(4).index();
        fleet.stage.runFor(30_000);

        fleet.host(3).startReplica(1, fleet.factory("h3", 1));

        fleet.until(() -> fleet.host(3).info(1).appliedIndex() >= index);
    }
}
