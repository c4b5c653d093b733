package io.flotilla.fleet.hosts;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProposalResult;
import io.flotilla.client.Session;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The first use of a feature waits for no member that is down. */
class FeatureSupportTest {
    private final Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);

    @Test
    void firstSessionOpensWhileAMemberIsDown() {
        fleet.crash(3);
        fleet.restart(1);
        fleet.restart(2);

        Session session = fleet.await(fleet.host(1).openSession(1, TIMEOUT));

        assertThat(fleet.await(session.propose(COMMAND, TIMEOUT)).value()).isEqualTo(1);
    }

    @Test
    void deposedLeaderThatMissedTheFirstSessionDoesNotReportItAsExpired() {
        fleet.stage.runFor(500);
        fleet.mute(1, 3);
        fleet.stage.setLoss("h2", "h1", 100);
        var unused = fleet.host(1).transferLeadership(1, 2, TIMEOUT);
        fleet.until(() -> fleet.host(3).leader(1).replicaId() == 2);
        Session session = fleet.await(fleet.host(2).openSession(1, TIMEOUT));
        assertThat(fleet.host(1).leader(1).replicaId()).isEqualTo(1);

        CompletableFuture<ProposalResult> result = fleet.host(1).propose(session.prepare(COMMAND), TIMEOUT);
        fleet.stage.runFor(100);
        fleet.stage.heal();

        assertThat(fleet.await(result).value()).isEqualTo(1);
    }

    @Test
    void firstSessionOpensUnderALeaderThatNeverMetAMember() {
        fleet.crash(3);
        fleet.start(5);
        fleet.crash(4);
        fleet.stage.wipe("h4");
        fleet.start(4);
        Map<String, MemberSpec> target =
                Map.of("h3", MemberSpec.voter(""), "h4", MemberSpec.voter(""), "h5", MemberSpec.voter(""));
        fleet.stage.runFor(2_000);
        fleet.await(fleet.host(1).reconfigure(1, target, TIMEOUT));
        fleet.stage.runFor(2_000);
        List.of(1, 2, 4, 5).forEach(fleet::crash);
        List.of(4, 5).forEach(fleet::start);

        Session session = fleet.await(fleet.host(5).openSession(1, TIMEOUT));
        assertThat(fleet.await(session.propose(COMMAND, TIMEOUT)).value()).isEqualTo(1);
    }
}
