package io.flotilla.fleet.bootstrap;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.MEMBERS;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import io.flotilla.sim.Stage;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hosts without a resolver bootstrap a group id with different initial members. */
@Tag("slow")
class EditedMembersTest {
    private static final Map<Long, String> ALONE = Map.of(1L, "h1");

    private final Stage stage = new Stage(5, 7, EngineConfig.forProcessors(16));
    private final Fleet fleet = Fleet.on(stage, 1);

    private void open(int... hosts) {
        for (int host : hosts) {
            stage.start("h" + host);
        }
    }

    private void bootstrap(long group, Map<Long, String> members, int... hosts) {
        for (int host : hosts) {
            fleet.host(host).startReplica(GroupConfig.founding(group, host, members), fleet.factory("h" + host, group));
        }
    }

    private void runAlone() {
        open(1);
        fleet.bootstrapAlone("h1", 1, () -> bootstrap(1, ALONE, 1));
        fleet.write(1);
    }

    private void awaitDeleted(int... hosts) {
        for (int host : hosts) {
            fleet.until(() -> fleet.host(host).groups().recorded().isEmpty());
        }
    }

    private void assertWaits(int host, String reason) {
        assertThat(fleet.failure(fleet.host(host).propose(1, COMMAND, Fleet.MEDIUM, Routing.FORWARD)))
                .hasMessageContaining(reason)
                .hasMessageContaining("addMember");
        assertThat(fleet.host(host).info(1).replicaRole()).isEqualTo(ReplicaRole.WAITING);
        assertThat(fleet.host(host).health().ready()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 80})
    void newHostsAreRefusedAndTheAdviceAddsThem(int delayMs) {
        runAlone();
        stage.setDelays(delayMs);
        fleet.crash(1);
        open(2, 3, 1);
        bootstrap(1, MEMBERS, 2, 3);
        assertThatThrownBy(() -> bootstrap(1, MEMBERS, 1)).hasMessageContaining("addMember");

        awaitDeleted(2, 3);
        assertThat(fleet.failure(fleet.host(2).propose(1, COMMAND, Fleet.MEDIUM, Routing.FORWARD)))
                .hasMessageContaining("{1=h1}")
                .hasMessageContaining("{1=h1, 2=h2, 3=h3}")
                .hasMessageContaining("addMember");
        assertThat(fleet.host(2).health().problemsOf(ProblemKind.JOIN_PENDING).toString())
                .contains("addMember");
        fleet.restart(3);
        assertThatThrownBy(() -> bootstrap(1, MEMBERS, 3)).hasMessageContaining("addMember");

        bootstrap(1, ALONE, 1);
        for (int host = 2; host <= 3; host++) {
            fleet.host(host).startReplica(GroupConfig.joining(1), fleet.factory("h" + host, 1));
            fleet.await(fleet.host(1).addMember(1, "h" + host, "", TIMEOUT));
        }
        assertThat(fleet.write(3).value()).isEqualTo(2);
    }

    @Test
    void bootstrapWaitsForEachSparseIdOfAHostThatIsDown() {
        open(1);
        fleet.bootstrapAlone(
                "h1", 10, () -> LongStream.rangeClosed(1, 1_100).forEach(i -> bootstrap(10 * i, ALONE, 1)));
        fleet.await(fleet.host(1).propose(11_000, COMMAND, TIMEOUT, Routing.FORWARD));
        open(2, 3);
        stage.runFor(2_000);
        fleet.crash(1);
        bootstrap(11_000, MEMBERS, 2, 3);
        bootstrap(10_995, MEMBERS, 2, 3);

        assertThat(fleet.failure(fleet.host(2).propose(11_000, COMMAND, Fleet.MEDIUM, Routing.FORWARD)))
                .hasMessageContaining("host h1 had another group 11000");
        assertThat(fleet.await(fleet.host(2).propose(10_995, COMMAND, TIMEOUT, Routing.FORWARD))
                        .value())
                .isEqualTo(1);
    }

    @Test
    void groupCreatedAfterTheFirstConnectionIsAwaited() {
        open(1, 2, 3);
        stage.runFor(2_000);
        fleet.bootstrapAlone("h1", 1, () -> bootstrap(1, ALONE, 1));
        fleet.write(1);
        stage.runFor(3_000);
        fleet.crash(1);
        fleet.restart(2);
        bootstrap(1, MEMBERS, 2, 3);

        assertWaits(2, "host h1 had another group 1");
        assertWaits(3, "host h1 had another group 1");
    }

    @Test
    void hostThatMissedADeletionLearnsOfItWhenItConnects() {
        runAlone();
        open(2, 3);
        stage.runFor(2_000);
        fleet.crash(2);
        fleet.await(fleet.host(1).groups().stopReplica(1));
        fleet.await(fleet.host(1).groups().deleteReplica(1));
        stage.runFor(3_000);
        open(2);
        stage.runFor(5_000);
        fleet.crash(1);
        fleet.restart(2);
        bootstrap(1, MEMBERS, 2, 3);

        assertThat(fleet.write(2).value()).isEqualTo(1);
    }

    @Test
    void hostWithAHigherTombstoneJoinsAndRestarts() {
        runAlone();
        open(2, 3);
        bootstrap(1, MEMBERS, 2, 3);
        awaitDeleted(2, 3);
        for (int host : new int[] {3, 2}) {
            fleet.host(host).startReplica(GroupConfig.joining(1), fleet.factory("h" + host, 1));
            fleet.await(fleet.host(1).addMember(1, "h" + host, "", TIMEOUT));
        }
        var members = fleet.await(fleet.host(1).addMember(1, "h3", "", TIMEOUT)).voters();
        fleet.write(3);
        for (int host = 2; host <= 3; host++) {
            fleet.crash(host);
            open(host);
            fleet.host(host).startReplica(GroupConfig.joining(1), fleet.factory("h" + host, 1));
        }
        fleet.crash(1);
        stage.runFor(5_000);
        assertThat(fleet.write(3).value()).isEqualTo(3);
        assertThat(fleet.await(fleet.host(2).addMember(1, "h3", "", TIMEOUT)).voters())
                .isEqualTo(members);
    }

    @Test
    void reusedIdStartsWithAHostDown() {
        runAlone();
        open(2, 3);
        stage.runFor(2_000);
        fleet.await(fleet.host(1).groups().stopReplica(1));
        fleet.await(fleet.host(1).groups().deleteReplica(1));
        stage.runFor(3_000);
        fleet.crash(1);
        bootstrap(1, MEMBERS, 2, 3);

        assertThat(fleet.write(2).value()).isEqualTo(1);
    }

    @Test
    void runningGroupWithoutCommandsIsNotStopped() {
        open(1, 2, 3);
        stage.runFor(2_000);
        fleet.bootstrapAlone("h1", 1, () -> bootstrap(1, ALONE, 1));
        bootstrap(1, MEMBERS, 2, 3);

        awaitDeleted(2, 3);
        stage.runFor(10_000);
        assertThat(fleet.host(1).info(1).status()).isEqualTo("ok");
        assertThat(fleet.write(1).value()).isEqualTo(1);
    }

    @Test
    void hostThatHadTheGroupAtItsFirstConnectionIsAwaitedAcrossRestarts() {
        runAlone();
        open(2, 3);
        stage.runFor(2_000);
        fleet.crash(1);
        bootstrap(1, MEMBERS, 2, 3);
        assertWaits(2, "host h1 had another group 1");
        fleet.restart(2);
        fleet.restart(3);
        assertWaits(3, "host h1 had another group 1");

        bootstrap(2, MEMBERS, 2, 3);
        fleet.await(fleet.host(2).propose(2, COMMAND, TIMEOUT, Routing.FORWARD));

        fleet.start(1);
        fleet.until(() ->
                fleet.host(2).groups().uid(1) == 0 && fleet.host(3).groups().uid(1) == 0);
    }

    @Test
    void restartedHostsWaitForAPeerThatConnectsLate() {
        open(1, 2, 3);
        stage.runFor(2_000);
        fleet.bootstrapAlone("h1", 1, () -> bootstrap(1, ALONE, 1));
        fleet.write(1);
        fleet.crash(1);
        fleet.restart(2);
        fleet.restart(3);
        bootstrap(1, MEMBERS, 2, 3);
        stage.runFor(1_000);
        open(1);

        awaitDeleted(2, 3);
    }

    @Test
    void hostThatIsLongDownDelaysNoGroup() {
        open(1, 2, 3);
        stage.runFor(2_000);
        fleet.crash(3);
        stage.runFor(20_000);
        bootstrap(3, MEMBERS, 1, 2); // h1 starts the first election of this id at once

        fleet.await(fleet.host(1).propose(3, COMMAND, Fleet.SHORT, Routing.FORWARD));
    }

    @Test
    void hostThatReceivesNoQueriesIsSkipped() {
        open(1, 2, 3);
        stage.runFor(2_000);
        stage.setLoss("h1", "h3", 100);
        stage.setLoss("h2", "h3", 100);
        bootstrap(1, MEMBERS, 1, 2);

        assertThat(fleet.write(1).value()).isEqualTo(1);
    }

    @Test
    void slowMemberStartsAfterTheMembershipHasChanged() {
        open(1, 2, 3, 4);
        bootstrap(1, MEMBERS, 1, 2);
        fleet.host(4).startReplica(GroupConfig.joining(1), fleet.factory("h4", 1));
        MemberSpec voter = MemberSpec.voter("");
        fleet.write(1);
        fleet.await(fleet.host(1).reconfigure(1, Map.of("h1", voter, "h3", voter, "h4", voter), TIMEOUT));

        bootstrap(1, MEMBERS, 3);

        fleet.await(fleet.host(3).ready(1, TIMEOUT));
        assertThat(fleet.host(3).info(1).replicaId()).isEqualTo(3);
    }

    @Test
    void misconfiguredHostDoesNotKeepASlowMemberFromARunningGroup() {
        Map<Long, String> five = Map.of(1L, "h1", 2L, "h2", 3L, "h3", 4L, "h4", 5L, "h5");
        open(1, 2, 3, 4, 5);
        bootstrap(1, five, 1, 2, 3);
        fleet.write(1);
        stage.partition(List.of("h4"), Fleet.HOSTS);
        fleet.bootstrapAlone("h4", 1, List.of(), () -> bootstrap(1, Map.of(4L, "h4"), 4));
        fleet.write(4);

        bootstrap(1, five, 5);

        fleet.await(fleet.host(5).ready(1, TIMEOUT));
        assertThat(fleet.count(5)).isEqualTo(1L);
    }

    @Test
    void importWaitsAndIsNotDeleted(@TempDir Path directory) {
        runAlone();
        Path file = directory.resolve("backup");
        fleet.host(1).exportSnapshot(1, file);
        open(2, 3);
        for (int host = 2; host <= 3; host++) {
            fleet.host(host)
                    .groups()
                    .importSnapshot(GroupConfig.founding(1, host, MEMBERS), file, fleet.factory("h" + host, 1));
        }
        assertWaits(2, "host h1 has a conflicting group 1");
        fleet.restart(2);
        fleet.restart(3);
        assertWaits(2, "host h1 has a conflicting group 1");

        fleet.await(fleet.host(1).groups().stopReplica(1));
        fleet.await(fleet.host(1).groups().deleteReplica(1));

        assertThat(fleet.write(2).value()).isEqualTo(2);
    }

    @Test
    void moreGroupsThanOneQueryHoldsAreAllChecked() {
        open(1);
        fleet.bootstrapAlone(
                "h1", 1, () -> LongStream.rangeClosed(1, 3_000).forEach(group -> bootstrap(group, ALONE, 1)));
        stage.runFor(5_000);
        NodeHost second = stage.start("h2");
        LongStream.rangeClosed(1, 3_001).forEach(group -> bootstrap(group, Map.of(1L, "h1", 2L, "h2"), 2));

        fleet.poll(() -> second.groups().recorded().size() == 1, 20_000);
        assertThat(second.groups().uid(3_001)).isNotZero();
    }
}
