package io.flotilla.fleet.membership;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Membership calls for a member whose replica is gone. No host has a resolver. */
class LostMemberTest {
    private final Stage stage = new Stage(4, 7, EngineConfig.DEFAULT);
    private final Fleet fleet = Fleet.on(stage, 1);

    @BeforeEach
    void start() {
        fleet.startAll();
        fleet.awaitReady();
        fleet.await(fleet.host(1).transferLeadership(1, 1, TIMEOUT));
        stage.start("h4");
        stage.runFor(1_000);
    }

    private void wipeAndBootstrapAgain() {
        fleet.crash(3);
        stage.wipe("h3");
        fleet.startHost(3, CounterMachine.factory());
    }

    private CompletableFuture<Membership> addThird(int caller) {
        return fleet.host(caller).addMember(1, "h3", "", TIMEOUT);
    }

    private void join(int host) {
        fleet.host(host).startReplica(GroupConfig.joining(1), CounterMachine.factory());
    }

    private void delete(int host) {
        fleet.await(fleet.host(host).groups().stopReplica(1));
        fleet.await(fleet.host(host).groups().deleteReplica(1));
    }

    private static Map<String, MemberSpec> voters(String... hosts) {
        return Stream.of(hosts).collect(Collectors.toMap(host -> host, host -> MemberSpec.voter("")));
    }

    private void assertReplaced(CompletableFuture<Membership> call) {
        assertThat(fleet.await(call).voters()).containsValue("h3").doesNotContainKey(3L);
        fleet.await(fleet.host(3).ready(1, TIMEOUT));
    }

    /** The caller is the leader, a follower, or a host without a replica. */
    @ParameterizedTest
    @CsvSource({"1, 3000", "2, 3000", "4, 3000", "1, 0", "2, 0", "4, 0"})
    void addingARefusedHostFailsWithARemedyThatWorks(int caller, int pauseMs) {
        wipeAndBootstrapAgain();
        stage.runFor(pauseMs);

        CompletableFuture<Membership> call = addThird(caller);
        fleet.assertFails(call, FlotillaException.Unavailable.class, Outcome.NOT_APPLIED);
        assertThat(fleet.failure(call)).hasMessageContaining("joining(true)");

        fleet.crash(3);
        stage.configure((host, config) -> config.joining(true));
        stage.start("h3");
        join(3);
        assertReplaced(addThird(caller));
    }

    @Test
    void reconfigureToTheSameMembersFailsButRemovalWorks() {
        wipeAndBootstrapAgain();
        stage.runFor(3_000);
        MemberSpec voter = MemberSpec.voter("");

        assertThat(fleet.failure(
                        fleet.host(2).reconfigure(1, Map.of("h1", voter, "h2", voter, "h3", voter), Fleet.SHORT)))
                .hasMessageContaining("joining(true)");
        fleet.await(fleet.host(2).addMember(1, "h1", "", TIMEOUT));
        assertThat(fleet.await(fleet.host(2).groups().removeMember(1, "h3", TIMEOUT))
                        .voters())
                .containsOnlyKeys(1L, 2L);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2_000})
    void wipedHostThatHasJustAskedToJoinIsReplaced(int refusedMs) {
        fleet.crash(3);
        stage.wipe("h3");
        stage.start("h3");
        stage.runFor(refusedMs);
        join(3);

        assertReplaced(addThird(1));
    }

    @Test
    void deletedVoterIsReplacedAfterItsStoreWasRecorded() {
        join(4);
        fleet.await(fleet.host(1).addMember(1, "h4", "", TIMEOUT));
        fleet.await(fleet.host(3).groups().stopReplica(1));
        fleet.await(fleet.host(3).groups().deleteReplica(1));
        join(3);

        assertReplaced(addThird(1));
    }

    @Test
    void reconfigureKeepsNoRefusedVoter() {
        wipeAndBootstrapAgain();
        stage.runFor(3_000);

        var call = fleet.host(1).reconfigure(1, voters("h1", "h2", "h3", "h4"), TIMEOUT);
        join(4);
        fleet.assertFails(call, FlotillaException.Unavailable.class, Outcome.UNKNOWN);
        assertThat(fleet.failure(call)).hasMessageContaining("host h3").hasMessageContaining("joining(true)");
    }

    @Test
    void reconfigureReplacesADeletedVoter() {
        delete(3);
        join(3);

        assertReplaced(fleet.host(1).reconfigure(1, voters("h1", "h2", "h3"), TIMEOUT));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lostMemberDoesNotBlockTheRemovalOfAnother(boolean wiped) {
        join(4);
        fleet.await(fleet.host(1).addMember(1, "h4", "", TIMEOUT));
        if (wiped) {
            wipeAndBootstrapAgain();
        } else {
            delete(3);
        }
        stage.runFor(3_000);

        assertThat(fleet.await(fleet.host(2).reconfigure(1, voters("h1", "h2", "h3"), TIMEOUT))
                        .voters())
                .isEqualTo(Fleet.MEMBERS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"LEARNER", "WITNESS"})
    void deletedMemberOfAnotherRoleIsReplaced(MemberRole role) {
        MemberSpec spec = new MemberSpec(role, "");
        join(4);
        fleet.await(fleet.host(1).groups().setMember(1, "h4", spec, TIMEOUT));
        fleet.await(fleet.host(4).ready(1, TIMEOUT));
        delete(4);
        join(4);

        Membership result = fleet.await(fleet.host(1).groups().setMember(1, "h4", spec, TIMEOUT));
        assertThat(result.all()).containsEntry(5L, "h4").doesNotContainKey(4L);
        fleet.await(fleet.host(4).ready(1, TIMEOUT));
    }

    @Test
    void learnerThatHasNotStartedIsKept() {
        delete(3);
        fleet.await(fleet.host(1).groups().removeMember(1, "h3", TIMEOUT));
        MemberSpec learner = MemberSpec.learner("");
        Membership added = fleet.await(fleet.host(1).groups().setMember(1, "h3", learner, TIMEOUT));

        assertThat(fleet.await(fleet.host(1).groups().setMember(1, "h3", learner, TIMEOUT)))
                .isEqualTo(added);
    }

    @Test
    void voterWhoseHostIsDownIsKept() {
        fleet.crash(3);

        assertThat(fleet.await(addThird(1)).voters()).isEqualTo(Fleet.MEMBERS);
        assertThat(fleet.await(fleet.host(1).reconfigure(1, voters("h1", "h2", "h3"), TIMEOUT))
                        .voters())
                .isEqualTo(Fleet.MEMBERS);
    }

    @Test
    void hostWithAnotherGroupIsAddedOnlyAfterItsDeletion() {
        for (long host = 1; host <= 2; host++) {
            fleet.host(host).startReplica(GroupConfig.founding(2, host, Fleet.MEMBERS), CounterMachine.factory());
        }
        fleet.await(fleet.propose(1, 2, "first"));
        stage.partition(List.of("h3"), List.of("h1", "h2")); // otherwise their answers would prevent the conflict
        fleet.host(3).startReplica(GroupConfig.founding(2, 1, Map.of(1L, "h3")), CounterMachine.factory());
        fleet.await(fleet.propose(3, 2, "other"));
        stage.heal();
        stage.runFor(3_000);

        assertThat(fleet.failure(fleet.host(1).addMember(2, "h3", "", TIMEOUT)))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("stop and delete its replica");

        fleet.await(fleet.host(3).groups().stopReplica(2));
        fleet.await(fleet.host(3).groups().deleteReplica(2));
        fleet.host(3).startReplica(GroupConfig.joining(2), CounterMachine.factory());
        fleet.await(fleet.host(1).addMember(2, "h3", "", TIMEOUT));
        assertThat(fleet.await(fleet.host(3).read(2, "count", TIMEOUT))).isEqualTo(1L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void removalEndsAReplacement(boolean reconfigures) {
        delete(3);
        var call = reconfigures ? fleet.host(1).reconfigure(1, voters("h1", "h2", "h3"), TIMEOUT) : addThird(1);
        stage.runFor(1_000);

        fleet.await(fleet.host(2).groups().removeMember(1, "h3", TIMEOUT));
        join(3);
        stage.runFor(10_000);

        assertThat(call).isCompletedExceptionally();
        assertThat(fleet.await(fleet.host(1).groups().membership(1, TIMEOUT))
                        .membership()
                        .hasHost("h3"))
                .isFalse();
    }
}
