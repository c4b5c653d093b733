package io.flotilla.fleet.bootstrap;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.InitialData;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.statemachine.StateMachineKind;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Membership changes while the group has not recorded an initial member's store. Group 1 runs, and 2 is new. */
@Tag("slow")
class UnrecordedMemberTest {
    private static final Map<Long, String> MEMBERS = Map.of(1L, "h1", 2L, "h2", 3L, "h3");

    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);

    private void bootstrap(int... hosts) {
        for (int host : hosts) {
            fleet.host(host).startReplica(GroupConfig.founding(2, host, MEMBERS), fleet.factory("h" + host, 2));
        }
    }

    private void importOn(long group, int... hosts) {
        byte[] state = ByteBuffer.allocate(16).putLong(1000).putLong(50).array();
        for (int host : hosts) {
            fleet.crash(host);
            try (StoppedHost stopped = fleet.stage.stopped("h" + host)) {
                stopped.importState(
                        GroupConfig.founding(group, host, MEMBERS),
                        new InitialData(StateMachineKind.IN_MEMORY, 50, 7, out -> out.write(state)));
            }
            fleet.start(host);
        }
    }

    private Membership members(long group) {
        return fleet.await(fleet.host(1).membership(group, TIMEOUT)).membership();
    }

    private @Nullable Throwable failureOf(CompletableFuture<?> call) {
        return fleet.await(call.<Throwable>handle((value, cause) -> cause));
    }

    /** The second store of h3 votes as replica 3. Then h3 goes down, and a new leader adds a host, which takes over. */
    private void joinAndLeadWhileH3IsDown(int host) {
        fleet.rebuild(3);
        bootstrap(1, 2, 3);
        fleet.await(fleet.host(1).transferLeadership(2, 1, TIMEOUT));
        fleet.await(fleet.host(3).propose(2, COMMAND, TIMEOUT, Routing.FORWARD));
        fleet.crash(3);
        fleet.await(fleet.host(1).transferLeadership(2, 2, TIMEOUT));
        if (host == 5) {
            fleet.start(5);
        }
        fleet.await(fleet.host(2).addMember(2, "h" + host, "", TIMEOUT));
        fleet.await(fleet.host(2).transferLeadership(2, 4, TIMEOUT));
    }

    /** h4 has met both stores of h3, and cannot know that the group counts the second. */
    @Test
    void leaderThatJoinedKeepsAHealthyMemberOnARebuiltHost() {
        fleet.await(fleet.host(3).addMember(1, "h4", "", TIMEOUT));
        joinAndLeadWhileH3IsDown(4);
        fleet.start(3);
        fleet.start(5);
        fleet.await(fleet.host(3).propose(2, COMMAND, TIMEOUT, Routing.FORWARD));
        fleet.stage.runFor(5_000);

        Throwable failure = failureOf(fleet.host(4).addMember(2, "h5", "", TIMEOUT));
        fleet.stage.runFor(60_000);

        assertThat(members(2).isChanging()).as("%s %s", failure, members(2)).isFalse();
        assertThat(members(2).voters()).containsEntry(3L, "h3");
    }

    @Test
    void wipedHostDoesNotReturnUnderItsOldReplicaIdAsALearner() {
        joinAndLeadWhileH3IsDown(5);
        fleet.stage.wipe("h3");
        fleet.start(3);
        fleet.stage.runFor(2_000);

        fleet.await(fleet.host(5).groups().setMember(2, "h3", MemberSpec.learner(""), TIMEOUT));
        fleet.stage.runFor(5_000);
        fleet.await(fleet.host(5).addMember(2, "h3", "", TIMEOUT));

        assertThat(fleet.host(3).info(2).replicaId()).isGreaterThan(3);
    }

    /** The caller has met the new store of h4, and the leader has not. h3 is only down. */
    @Test
    void replacingAWipedMemberKeepsAnotherThatIsDown() {
        fleet.rebuild(3);
        fleet.start(5);
        fleet.stage.runFor(2_000);
        fleet.create(2, 5);
        fleet.crash(3);
        fleet.await(fleet.host(1).transferLeadership(2, 2, TIMEOUT));
        fleet.stage.partition(List.of("h2"), List.of("h4"));
        fleet.wipe(4);

        CompletableFuture<Membership> added = fleet.host(1).addMember(2, "h4", "", TIMEOUT);
        fleet.stage.runFor(500);
        fleet.stage.heal();
        fleet.stage.runFor(15_000);
        fleet.start(3);
        fleet.stage.runFor(60_000);

        assertThat(failureOf(added)).isNull();
        assertThat(members(2).isChanging()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {150, 200, 250, 300, 400})
    void addMemberThatTimesOutDoesNotRemoveTheHost(int timeoutMs) {
        fleet.rebuild(3);
        importOn(2, 1, 2);
        fleet.stage.runFor(2_000);
        fleet.await(fleet.host(1).transferLeadership(2, 1, TIMEOUT));
        fleet.stage.runFor(100);
        fleet.stage.setDelays(20);

        Throwable failure = failureOf(fleet.host(1).addMember(2, "h3", "", Duration.ofMillis(timeoutMs)));
        fleet.stage.runFor(20_000);

        assertThat(members(2).voters())
                .as("%s %s", failure, failure instanceof FlotillaException known ? known.outcome() : Outcome.UNKNOWN)
                .containsValue("h3");
    }

    @Test
    void addMemberKeepsAnInitialMemberThatTheResolverDeclines() {
        fleet.stage.configure((host, config) -> config.resolver(group -> null));
        fleet.restart(3);
        bootstrap(1, 2);
        fleet.await(fleet.host(1).propose(2, COMMAND, TIMEOUT, Routing.FORWARD));

        Throwable failure = failureOf(fleet.host(1).addMember(2, "h3", "", TIMEOUT));
        bootstrap(3);
        fleet.stage.runFor(30_000);

        assertThat(members(2).voters())
                .as("%s %s", failure, fleet.host(3).status())
                .containsValue("h3");
    }

    @Test
    void startUpCodeStillWorksAfterAnEarlyAddMember() {
        bootstrap(1, 2);
        fleet.await(fleet.host(1).addMember(2, "h3", "", TIMEOUT));
        bootstrap(3);
        fleet.stage.runFor(2_000);
        fleet.crash(3);
        fleet.stage.start("h3");

        bootstrap(3);

        fleet.await(fleet.host(3).ready(2, TIMEOUT));
    }
}
