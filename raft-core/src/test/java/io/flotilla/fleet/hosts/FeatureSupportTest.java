package io.flotilla.fleet.hosts;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.SHORT;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.client.Session;
import io.flotilla.config.Limits;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.ScriptedPeer;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Member;
import io.flotilla.model.MemberSpec;
import io.flotilla.spi.TransportException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Features wait for the upgrade of every member, but not for members that are merely down. */
class FeatureSupportTest {
    private final Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);

    @Test
    void olderMemberBlocksFeaturesAndCannotJoinOnceTheyAreUsed() throws TransportException {
        var unused = new ScriptedPeer(fleet.stage, "h5");
        NodeHost host = fleet.host(2);
        fleet.await(host.groups().setMember(1, "h5", MemberSpec.learner(""), TIMEOUT));

        for (CompletableFuture<?> call : List.of(
                host.openSession(1, TIMEOUT),
                host.groups().destroy(1, TIMEOUT),
                host.groups().setLease(1, SHORT, TIMEOUT),
                host.groups().setMember(1, "h4", MemberSpec.witness(""), TIMEOUT))) {
            fleet.assertFails(call, FlotillaException.Unsupported.class, Outcome.NOT_APPLIED);
        }
        assertThat(host.info(1).membership().features()).isEqualTo(GroupFeatures.NONE);

        fleet.await(host.groups().removeMember(1, "h5", TIMEOUT));
        fleet.await(host.openSession(1, TIMEOUT));
        fleet.assertFails(
                host.addMember(1, "h5", "", TIMEOUT), FlotillaException.Unsupported.class, Outcome.NOT_APPLIED);
    }

    @Test
    void olderHostThatWasAddedBeforeItConnectedIsNotInvited() throws TransportException {
        fleet.await(fleet.host(1).groups().setMember(1, "h5", MemberSpec.learner(""), TIMEOUT));
        fleet.await(fleet.host(1).openSession(1, TIMEOUT));

        var unused = new ScriptedPeer(fleet.stage, "h5");
        fleet.stage.runFor(6_000);

        assertThat(fleet.host(1).info(1).membership().members())
                .extractingByKey(4L)
                .returns(0L, Member::storeIncarnation);
    }

    @Test
    void longestSessionCommandIsNotForwardedToAnOlderLeader() {
        fleet.stage.setOlderLiveness("h3", true);
        fleet.restart(3);
        fleet.await(fleet.host(3).ready(1, TIMEOUT));
        fleet.await(fleet.host(1).transferLeadership(1, 3, TIMEOUT));
        byte[] longest = new byte[Limits.MAX_SESSION_PAYLOAD_BYTES];
        Session onFollower = fleet.await(fleet.host(2).openSession(1, TIMEOUT));
        Session withoutReplica = fleet.await(fleet.host(4).openSession(1, TIMEOUT));

        for (Session session : List.of(onFollower, withoutReplica)) {
            fleet.await(session.propose(new byte[Limits.MAX_PAYLOAD_BYTES], TIMEOUT));
            fleet.assertFails(
                    session.propose(longest, TIMEOUT), FlotillaException.Unsupported.class, Outcome.NOT_APPLIED);
        }

        fleet.await(fleet.host(3).transferLeadership(1, 1, TIMEOUT));
        fleet.await(onFollower.propose(onFollower.prepare(longest), TIMEOUT));
        assertThat(fleet.count(3)).isEqualTo(3L);
    }

    @Test
    void supportIsRememberedWhileAMemberIsDown() {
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
    void leaderThatNeverMetAMemberKnowsItsSupportFromPeersEvenAfterTheyAreGone() {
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
