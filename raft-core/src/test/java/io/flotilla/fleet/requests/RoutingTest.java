package io.flotilla.fleet.requests;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Calls on h4, which has no replica. */
class RoutingTest {
    private final Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);
    private final NodeHost outsider = fleet.host(4);

    private CompletableFuture<?> query(int answerBytes) {
        return outsider.read(1, ByteBuffer.allocate(4).putInt(answerBytes).array(), TIMEOUT);
    }

    @Test
    void queryFollowsTheLeaderWhenTheCachedOneGoesSilent() {
        fleet.write(4);
        IntStream.rangeClosed(2, 4).forEach(other -> fleet.mute(1, other));

        assertThat(fleet.await(query(8))).isEqualTo(new byte[] {0, 0, 0, 0, 0, 0, 0, 1});
        assertThat(fleet.await(outsider.groups().findLeader(1, TIMEOUT)).hostId())
                .isIn("h2", "h3");
    }

    @Test
    void newHostReachesALeaderWhoseFirstFramesToItWereLost() {
        fleet.stage.setLoss("h1", "h5", 100);
        fleet.start(5);
        fleet.stage.runFor(2_000);
        fleet.stage.heal();

        assertThat(fleet.write(5).value()).isEqualTo(1);
    }

    @Test
    void membershipCallsAndTransfersReachTheLeader() {
        long index = fleet.await(outsider.membership(1, TIMEOUT)).index();
        fleet.await(outsider.transferLeadership(1, "h3", TIMEOUT));
        assertThat(fleet.host(3).info(1).replicaRole()).isEqualTo(ReplicaRole.LEADER);

        assertThat(fleet.await(outsider.groups().removeMember(1, "h3", TIMEOUT)).voters())
                .containsOnlyKeys(1L, 2L);
        fleet.assertFails(
                outsider.reconfigure(1, Map.of("h1", MemberSpec.voter("")), index, TIMEOUT),
                FlotillaException.MembershipChanged.class,
                Outcome.NOT_APPLIED);
    }

    @Test
    void groupThatIsCreatedDuringALookupIsFoundWhileAPeerIsSilent() {
        fleet.start(5);
        fleet.stage.runFor(2_000);
        fleet.mute(4, 5);
        var unused = outsider.propose(3, Fleet.COMMAND, TIMEOUT, Routing.FORWARD);
        fleet.stage.runFor(50);
        fleet.create(3, 3);

        assertThat(fleet.await(outsider.propose(3, Fleet.COMMAND, TIMEOUT, Routing.FORWARD))
                        .value())
                .isPositive();
    }

    @Test
    void transferThatTimesOutAfterTimeoutNowHasAnUnknownOutcome() {
        fleet.write(4);
        fleet.stage.runFor(500);
        fleet.stage.setLoss("h3", "h1", 100);

        CompletableFuture<?> transfer = outsider.transferLeadership(1, "h3", TIMEOUT);
        fleet.until(transfer::isDone);

        assertThat(fleet.host(3).info(1).replicaRole()).isEqualTo(ReplicaRole.LEADER);
        fleet.assertFails(transfer, FlotillaException.class, Outcome.UNKNOWN);
    }

    @Test
    void badCallsGetTypedErrors() {
        fleet.assertFails(query(2 << 20), FlotillaException.PayloadTooBig.class, Outcome.NOT_APPLIED);
        fleet.assertFails(query(-1), FlotillaException.LookupFailed.class, Outcome.NOT_APPLIED);
        fleet.assertFails(
                outsider.read(1, new byte[2 << 20], TIMEOUT),
                FlotillaException.PayloadTooBig.class,
                Outcome.NOT_APPLIED);
        fleet.assertFails(outsider.membership(9, TIMEOUT), FlotillaException.UnknownGroup.class, Outcome.NOT_APPLIED);
        fleet.assertFails(
                outsider.transferLeadership(1, "h4", TIMEOUT),
                FlotillaException.InvalidRequest.class,
                Outcome.NOT_APPLIED);
        fleet.assertFails(
                outsider.groups().removeMember(1, "x".repeat(300), TIMEOUT),
                FlotillaException.InvalidRequest.class,
                Outcome.NOT_APPLIED);
        assertThat(fleet.write(4).value()).isEqualTo(1);
    }

    @Test
    void requestThatJoinsALookupJustBeforeItsEndFindsANewGroup() {
        fleet.start(5);
        fleet.stage.runFor(2_000);
        fleet.mute(4, 5);
        long startMs = fleet.stage.nowMs();
        var unused = outsider.propose(3, Fleet.COMMAND, TIMEOUT, Routing.FORWARD);
        fleet.stage.runFor(50);
        fleet.create(3, 1);
        fleet.stage.runFor(startMs + 995 - fleet.stage.nowMs());

        assertThat(fleet.await(outsider.propose(3, Fleet.COMMAND, TIMEOUT, Routing.FORWARD))
                        .value())
                .isPositive();
    }
}
