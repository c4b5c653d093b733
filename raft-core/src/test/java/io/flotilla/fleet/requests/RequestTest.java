package io.flotilla.fleet.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.buffer.ByteView;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The results that callers get, and their timing. */
class RequestTest {
    private static final ByteView BYTES = new ByteView(new byte[16]);

    @Test
    void aProposalThatMustStayLocalNamesTheLeader() {
        Fleet sim = Fleet.ready(21, 1);
        long leader = sim.leaderOf(1, 1);
        long follower = leader % 3 + 1;
        Throwable cause = sim.failure(sim.host(follower).propose(1, BYTES, 0, 16, Fleet.MEDIUM, Routing.LOCAL_ONLY));
        assertThat(cause).isInstanceOfSatisfying(FlotillaException.NotLeader.class, e -> {
            assertThat(e.leader().replicaId()).isEqualTo(leader);
            assertThat(e.leader().hostId()).isEqualTo("h" + leader);
            assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        });
    }

    @Test
    void aLeaderWithoutQuorumAnswersAtTheDeadlineWithUnknownOutcome() {
        Fleet sim = Fleet.ready(22, 1);
        long leader = sim.leaderOf(1, 1);
        for (long other = 1; other <= 3; other++) {
            if (other != leader) {
                sim.stage.crash("h" + other);
            }
        }
        CompletableFuture<ProposalResult> proposal =
                sim.host(leader).propose(1, new byte[1], Duration.ofMillis(300), Routing.FORWARD);
        Throwable cause = sim.failure(proposal);
        assertThat(cause)
                .isInstanceOfSatisfying(
                        FlotillaException.DeadlineExceeded.class,
                        e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
        CompletableFuture<?> read = sim.host(leader).read(1, "count", Duration.ofMillis(300));
        assertThat(sim.failure(read)).isInstanceOf(FlotillaException.class);
    }

    @Test
    void aLeaderThatLosesItsQuorumTellsItsCallers() {
        Fleet sim = Fleet.ready(23, 1);
        long leader = sim.leaderOf(1, 1);
        for (long other = 1; other <= 3; other++) {
            if (other != leader) {
                sim.stage.crash("h" + other);
            }
        }
        Throwable cause = sim.failure(sim.host(leader).propose(1, new byte[1], Duration.ofSeconds(9), Routing.FORWARD));
        assertThat(cause)
                .isInstanceOfSatisfying(
                        FlotillaException.LeadershipLost.class,
                        e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
    }

    /** Two groups are given the same; one of the callers uses its array again before any turn looks at it. */
    @Test
    void payloadCanBeReusedWhenProposeReturns() {
        Fleet sim = Fleet.ready(30, 2);
        byte[] used = {1};
        CompletableFuture<ProposalResult> first = sim.host(1).propose(1, used, Fleet.MEDIUM, Routing.FORWARD);
        used[0] = 2;
        CompletableFuture<ProposalResult> second =
                sim.host(1).propose(2, new byte[] {1}, Fleet.MEDIUM, Routing.FORWARD);
        assertThat(sim.await(first).index()).isEqualTo(sim.await(second).index());
        assertThat(sim.await(sim.host(1).read(1, "hash", Fleet.MEDIUM)))
                .isEqualTo(sim.await(sim.host(1).read(2, "hash", Fleet.MEDIUM)));
    }

    @Test
    void badArgumentsAreAnsweredAtOnce() {
        Fleet sim = Fleet.ready(24, 1);
        assertThat(sim.host(1).read(9, "count", Fleet.MEDIUM))
                .failsWithin(Duration.ZERO)
                .withThrowableOfType(java.util.concurrent.ExecutionException.class)
                .withCauseInstanceOf(FlotillaException.UnknownGroup.class);
        assertThat(sim.host(1).propose(1, new byte[1], Duration.ZERO, Routing.FORWARD))
                .failsWithin(Duration.ZERO)
                .withThrowableOfType(java.util.concurrent.ExecutionException.class)
                .withCauseInstanceOf(FlotillaException.DeadlineExceeded.class);
        assertThat(sim.host(1).propose(1, new byte[Limits.MAX_PAYLOAD_BYTES + 1], Fleet.MEDIUM, Routing.FORWARD))
                .failsWithin(Duration.ZERO)
                .withThrowableOfType(java.util.concurrent.ExecutionException.class)
                .withCauseInstanceOf(FlotillaException.PayloadTooBig.class);
        assertThatThrownBy(() -> sim.host(1).read(1, nothing(), Fleet.MEDIUM))
                .isInstanceOf(NullPointerException.class)
                .hasMessageContaining("query");
        assertThat(sim.await(sim.host(1).propose(1, new byte[Limits.MAX_PAYLOAD_BYTES], Fleet.MEDIUM, Routing.FORWARD))
                        .value())
                .isEqualTo(1);
        Duration forEver = Duration.ofSeconds(Long.MAX_VALUE);
        assertThat(sim.await(sim.host(1).propose(1, new byte[1], forEver, Routing.FORWARD))
                        .value())
                .isEqualTo(2);
    }

    @SuppressWarnings("NullAway") // a caller without a null checker can do this
    private static Object nothing() {
        return null;
    }

    @Test
    void proposalsBeyondTheLimitAreBusyAndTheRestIsApplied() {
        Fleet sim = Fleet.ready(25, 1);
        long leader = sim.leaderOf(1, 1);
        List<CompletableFuture<ProposalResult>> all = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            all.add(sim.host(leader).propose(1, new byte[1_000_000], Fleet.MEDIUM, Routing.FORWARD));
        }
        sim.stage.runFor(6_000);
        assertThat(all).allMatch(CompletableFuture::isDone);
        long busy =
                all.stream().filter(CompletableFuture::isCompletedExceptionally).count();
        assertThat(busy).isEqualTo(100 - 67);
        assertThat(sim.failure(all.get(99)))
                .isInstanceOf(FlotillaException.Busy.class)
                .hasMessageContaining("limit");
        assertThat(sim.localCount(leader, 1)).isEqualTo(67L);
        assertThat(sim.await(sim.host(leader).propose(1, new byte[1_000_000], Fleet.MEDIUM, Routing.FORWARD))
                        .value())
                .isEqualTo(68);
    }

    @Test
    void proposalsOfAllGroupsTogetherAreBounded() {
        EngineConfig engine = EngineConfig.DEFAULT.withApplyWithStep(true).withMaxBytesInMemory(8 << 20);
        Fleet sim = Fleet.unstarted(29, 20, engine);
        sim.startAll();
        sim.awaitReady();
        List<CompletableFuture<ProposalResult>> all = new ArrayList<>();
        for (long group = 1; group <= 20; group++) {
            all.add(sim.host(1).propose(group, new byte[1_000_000], Fleet.MEDIUM, Routing.FORWARD));
        }
        CompletableFuture<ProposalResult> refused = all.get(19);
        assertThat(sim.failure(refused))
                .isInstanceOf(FlotillaException.Busy.class)
                .hasMessageContaining("limit of the host is 8388608");
        sim.stage.runFor(3_000);
        assertThat(all.stream().filter(future -> !future.isCompletedExceptionally()))
                .hasSize(8);
        for (int i = 0; i < 20; i++) {
            assertThat(sim.await(sim.host(1).propose(i + 1, new byte[1_000_000], Fleet.MEDIUM, Routing.FORWARD))
                            .index())
                    .isPositive();
        }
    }

    @Test
    void leadershipGoesWhereItIsAskedToGoFromAnyHost() {
        Fleet sim = Fleet.ready(26, 1);
        for (long target : new long[] {1, 2, 3, 1, 1}) { // the last leads already
            sim.await(sim.host(target % 3 + 1).transferLeadership(1, target, Fleet.MEDIUM));
            sim.stage.runFor(500);
            assertThat(sim.leaderOf(1, 1)).isEqualTo(target);
        }
        assertThat(sim.failure(sim.host(1).transferLeadership(1, 7, Fleet.MEDIUM)))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("replica 7 is not a voter");
        sim.await(sim.host(3).transferLeadership(1, "h2", Fleet.MEDIUM));
        assertThat(sim.leaderOf(1, 2)).isEqualTo(2);
        assertThat(sim.failure(sim.host(1).transferLeadership(1, "h9", Fleet.MEDIUM)))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("h9");
    }

    @Test
    void aStoppedReplicaCanBeStartedAgain() {
        Fleet sim = Fleet.ready(27, 1);
        sim.await(sim.propose(1, 1, "one"));
        sim.await(sim.host(2).groups().stopReplica(1));
        assertThatThrownBy(() -> sim.host(2).staleRead(1, "count")).isInstanceOf(FlotillaException.UnknownGroup.class);
        sim.await(sim.host(1).ready(1, Fleet.MEDIUM));
        sim.stage.runFor(3_000);
        sim.await(sim.propose(1, 1, "two"));
        sim.host(2).startReplica(io.flotilla.config.GroupConfig.restart(1, 2), CounterMachine.factory());
        sim.await(sim.host(2).ready(1, Fleet.MEDIUM));
        sim.await(sim.host(2).read(1, "count", Fleet.MEDIUM));
        assertThat(sim.localCount(2, 1)).isEqualTo(2L);
    }

    @Test
    void aClosedHostAnswersEveryCaller() {
        Fleet sim = Fleet.ready(28, 1);
        CompletableFuture<ProposalResult> pending = sim.propose(1, 1, "pending");
        sim.host(1).close();
        assertThat(pending).isDone();
        assertThat(sim.host(1).propose(1, new byte[1], Fleet.MEDIUM, Routing.FORWARD))
                .isCompletedExceptionally();
        assertThat(sim.host(1).health().problemsOf(ProblemKind.HOST_CLOSED)).isNotEmpty();
    }

    /** There is no other member whose leadership it could disturb. */
    @Test
    void aLoneVoterLeadsAsSoonAsItIsStarted() {
        Stage stage = new Stage(1, 7, EngineConfig.DEFAULT.withApplyWithStep(true));
        for (int start = 0; start < 3; start++) {
            NodeHost alone = stage.start("h1");
            alone.startReplica(GroupConfig.founding(1, 1, Map.of(1L, "h1")), CounterMachine.factory());
            CompletableFuture<?> ready = alone.ready(1, Fleet.MEDIUM);
            assertThat(stage.runUntil(ready::isDone, GroupConfig.DEFAULT_ELECTION_TIMEOUT_MS / 10))
                    .as(alone.status())
                    .isTrue();
            stage.crash("h1");
        }
    }
}
