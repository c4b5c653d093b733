package io.flotilla.fleet.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.codec.GroupUid;
import io.flotilla.codec.HostRequest;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.ScriptedPeer;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.MembershipEntry;
import io.flotilla.sim.Stage;
import io.flotilla.spi.TransportException;
import io.flotilla.testkit.CounterMachine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Membership calls from lagging hosts, concurrent calls, cancellation, learners and invalid arguments. */
class MembershipCallsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(8);
    private static final Duration SHORT = Duration.ofSeconds(2);

    private final Stage stage = new Stage(5, 3, EngineConfig.DEFAULT);
    private final Fleet sim = Fleet.on(stage, 1);

    @BeforeEach
    void startWithLeaderOnFirstHost() {
        sim.startAll();
        sim.awaitReady();
        sim.await(sim.host(1).transferLeadership(1, 1, TIMEOUT));
        sim.await(sim.propose(1, 1, "first"));
    }

    private void join(long host) {
        stage.start("h" + host).startReplica(GroupConfig.joining(1), CounterMachine.factory());
    }

    private static Map<String, MemberSpec> voters(String... hosts) {
        Map<String, MemberSpec> target = new TreeMap<>();
        List.of(hosts).forEach(host -> target.put(host, MemberSpec.voter("")));
        return target;
    }

    private MembershipEntry membership(long host) {
        return sim.await(sim.host(host).membership(1, TIMEOUT));
    }

    private NodeHost thirdMissesAdditionOfFourth() {
        stage.crash("h3");
        join(4);
        sim.await(sim.host(1).addMember(1, "h4", "", TIMEOUT));
        return sim.startHost(3, CounterMachine.factory());
    }

    @Test
    void addOnALaggingHostKeepsTheMemberThatItMissed() {
        join(5);
        assertThat(sim.await(thirdMissesAdditionOfFourth().addMember(1, "h5", "", TIMEOUT))
                        .voters()
                        .values())
                .containsExactly("h1", "h2", "h3", "h4", "h5");
    }

    @Test
    void laggingHostRemovesTheMemberThatItMissed() {
        sim.await(thirdMissesAdditionOfFourth().groups().removeMember(1, "h4", TIMEOUT));
        assertThat(membership(1).membership().hasHost("h4")).isFalse();
    }

    @Test
    void laggingHostReadsTheCurrentMembership() {
        thirdMissesAdditionOfFourth();
        assertThat(membership(3).membership().voters()).containsValue("h4");
    }

    @Test
    void concurrentCallsAllTakeEffect() {
        join(4);
        join(5);
        sim.await(CompletableFuture.allOf(
                sim.host(2).addMember(1, "h4", "", TIMEOUT),
                sim.host(3).addMember(1, "h5", "", TIMEOUT),
                sim.host(3).groups().removeMember(1, "h1", TIMEOUT)));
        assertThat(membership(2).membership().voters().values()).containsExactlyInAnyOrder("h2", "h3", "h4", "h5");
    }

    @Test
    void onlyOneOfTwoConditionalChangesSucceeds() {
        join(4);
        join(5);
        long index = membership(1).index();
        stage.setDelay("h3", "h1", 1);

        CompletableFuture<?> first = sim.host(2).reconfigure(1, voters("h1", "h2", "h3", "h4"), index, TIMEOUT);
        CompletableFuture<?> second = sim.host(3).reconfigure(1, voters("h1", "h2", "h3", "h5"), index, TIMEOUT);

        boolean firstWon = sim.await(first.handle((value, cause) -> cause == null));
        CompletableFuture<?> winner = firstWon ? first : second;
        sim.await(winner);
        assertThat(sim.failure(firstWon ? second : first)).isInstanceOf(FlotillaException.MembershipChanged.class);
        assertThat(membership(1).membership().all().values()).containsExactly("h1", "h2", "h3", firstWon ? "h4" : "h5");
    }

    @Test
    void stuckRemovalIsCancelledAndTheDeadHostRemoved() {
        stage.crash("h3");
        stage.runFor(2_000);
        CompletableFuture<?> stuck = sim.host(1).groups().removeMember(1, "h2", TIMEOUT);
        assertThat(sim.failure(sim.host(1).groups().removeMember(1, "h2", SHORT)))
                .hasMessageContaining("majority of [h1, h3]");

        sim.await(sim.host(1).addMember(1, "h2", "", TIMEOUT));

        assertThat(sim.failure(stuck)).isInstanceOf(FlotillaException.Busy.class);
        assertThat(sim.await(sim.host(1).groups().removeMember(1, "h3", TIMEOUT))
                        .voters()
                        .values())
                .containsExactly("h1", "h2");
    }

    @Test
    void jointConsensusNamesTheHostsThatItNeedsAndFinishes() {
        var unused = sim.host(1).groups().removeMember(1, "h3", SHORT);
        assertThat(stage.runUntil(() -> sim.host(1).info(1).membership().isJoint(), 2_000))
                .isTrue();
        stage.crash("h2");

        assertThat(sim.failure(sim.host(1).addMember(1, "h3", "", SHORT)))
                .hasMessageContaining("cannot be cancelled")
                .hasMessageContaining("majority of [h1, h2]");

        sim.startHost(2, CounterMachine.factory());
        stage.runFor(8_000);
        assertThat(membership(1).membership().members()).containsOnlyKeys(1L, 2L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void permanentLearnerServesReads(boolean startsFirst) {
        Map<String, MemberSpec> target = voters("h1", "h2", "h3");
        target.put("h4", MemberSpec.learner(""));
        if (startsFirst) {
            join(4);
            stage.runFor(1_000);
        }
        sim.await(sim.host(2).reconfigure(1, target, TIMEOUT));
        if (!startsFirst) {
            join(4);
        }

        assertThat(sim.await(sim.host(4).read(1, "count", TIMEOUT))).isEqualTo(1L);
        assertThat(sim.host(4).info(1).role()).isEqualTo("learner");
        assertThat(sim.host(4).health().ready()).isTrue();

        stage.partition(List.of("h4"), List.of("h1", "h2", "h3"));
        stage.runFor(3_000);
        assertThat(sim.host(4).health().ready()).isFalse();
    }

    @Test
    void demotedVoterBecomesALearnerAndCanRemoveItself() {
        Map<String, MemberSpec> target = voters("h1", "h2");
        target.put("h3", MemberSpec.learner(""));
        sim.await(sim.host(3).reconfigure(1, target, TIMEOUT));

        assertThat(sim.host(3).info(1).role()).isEqualTo("learner");
        assertThat(sim.await(sim.host(3).groups().removeMember(1, "h3", TIMEOUT))
                        .hasHost("h3"))
                .isFalse();
    }

    @Test
    void invalidTargetsAreRejectedWithoutEffect() {
        for (String host : List.of("", "no such", "x".repeat(300))) {
            assertThat(sim.failure(sim.host(1).addMember(1, host, "", TIMEOUT)))
                    .isInstanceOf(FlotillaException.InvalidRequest.class);
            assertThatThrownBy(() -> sim.host(1)
                            .startReplica(
                                    GroupConfig.founding(2, 1, Map.of(1L, "h1", 2L, host)), CounterMachine.factory()))
                    .isInstanceOf(FlotillaException.InvalidRequest.class);
        }
        assertThat(sim.failure(sim.host(2).reconfigure(1, manyVoters(), TIMEOUT)))
                .hasMessageContaining("together would be 66");
        assertThat(sim.await(sim.propose(1, 1, "second")).value()).isEqualTo(2);
    }

    private static SortedMap<String, MemberSpec> manyVoters() {
        return new TreeMap<>(voters(
                IntStream.range(0, Limits.MAX_MEMBERS).mapToObj(i -> "n" + i).toArray(String[]::new)));
    }

    @Test
    void leaderIgnoresInvalidAndStaleRequestsOfAPeer() throws TransportException {
        ScriptedPeer peer = new ScriptedPeer(stage, "h4");
        long uid = GroupUid.of("sim", 1, sim.host(1).info(1).membership());
        SortedMap<String, MemberSpec> valid = new TreeMap<>(voters("h1", "h2"));

        peer.send("h1", new HostRequest.Reconfigure(0, 1, uid, 0, manyVoters(), 1));
        peer.send("h1", new HostRequest.Reconfigure(0, 1, uid, 0, new TreeMap<>(voters("h1", "no such")), 1));
        peer.send("h1", new HostRequest.Reconfigure(0, 1, uid, 0, valid, 0));
        peer.send("h1", new HostRequest.Propose(1, 1, uid, 1_000, new byte[Limits.MAX_FRAME_BYTES - 64]));
        assertThat(membership(1).index()).isEqualTo(1);
        assertThat(sim.await(sim.propose(1, 1, "second")).value()).isEqualTo(2);

        peer.send("h1", new HostRequest.Reconfigure(0, 1, uid, 0, valid, 1));
        assertThat(membership(1).index()).isGreaterThan(1);
    }

    @Test
    void formerMemberForwardsProposalsAndRejoinsWithoutAStop() {
        NodeHost third = sim.host(3);
        sim.await(third.groups().removeMember(1, "h3", TIMEOUT));

        assertThat(sim.await(sim.propose(3, 1, "forwarded")).value()).isEqualTo(2);
        assertThat(third.health().ready()).isTrue();
        assertThatThrownBy(() -> third.staleRead(1, "count")).isInstanceOf(FlotillaException.UnknownGroup.class);

        third.startReplica(GroupConfig.joining(1), CounterMachine.factory());
        sim.await(sim.host(1).addMember(1, "h3", "", TIMEOUT));
        assertThat(sim.await(third.read(1, "count", TIMEOUT))).isEqualTo(2L);
    }

    @Test
    void proposalThatWaitsOnARemovedReplicaIsForwarded() {
        stage.crash("h3");
        sim.await(sim.host(1).groups().removeMember(1, "h3", TIMEOUT));
        sim.startHost(3, CounterMachine.factory());
        assertThat(sim.await(sim.propose(3, 1, "forwarded")).value()).isEqualTo(2);
    }

    @Test
    void stopCancelsAPendingJoin() {
        join(4);
        CompletableFuture<?> ready = sim.host(4).ready(1, TIMEOUT);

        sim.await(sim.host(4).groups().stopReplica(1));

        assertThat(sim.failure(ready)).isInstanceOf(FlotillaException.UnknownGroup.class);
        assertThat(sim.host(4).health().ready()).isTrue();
        assertThat(sim.failure(sim.host(1).addMember(1, "h4", "", SHORT)))
                .isInstanceOf(FlotillaException.DeadlineExceeded.class);
        assertThat(sim.host(4).info().groups()).isEmpty();
    }
}
