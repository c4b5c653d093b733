package io.flotilla.fleet.requests;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.buffer.ByteView;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Whole hosts where frames vanish, connections break and time jumps. */
class BadNetworkTest {
    private static final Duration SHORT = Duration.ofSeconds(3);

    @Test
    void readsAndProposalsUnderLossEndInTimeAndNothingAcknowledgedIsLost() {
        Fleet sim = Fleet.ready(71, 1);
        lose(sim, 15);
        List<CompletableFuture<ProposalResult>> proposals = new ArrayList<>();
        List<CompletableFuture<Object>> reads = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            long replica = i % 3 + 1L;
            proposals.add(sim.host(replica).propose(1, new byte[] {(byte) i}, SHORT, Routing.FORWARD));
            reads.add(sim.host(replica).read(1, "count", SHORT));
            sim.stage.runFor(20);
        }
        sim.stage.runFor(SHORT.toMillis() + 100);
        assertThat(proposals).allMatch(CompletableFuture::isDone);
        assertThat(reads).allMatch(CompletableFuture::isDone);
        long acknowledged =
                proposals.stream().filter(f -> !f.isCompletedExceptionally()).count();
        long served = reads.stream().filter(f -> !f.isCompletedExceptionally()).count();
        assertThat(acknowledged).as("acknowledged under loss").isGreaterThan(60);
        assertThat(served).as("read under loss: lost questions are asked again").isGreaterThan(100);
        sim.stage.heal();
        sim.stage.runFor(5_000);
        assertThat((Long) sim.await(sim.host(1).read(1, "count", Fleet.MEDIUM))).isBetween(acknowledged, 200L);
        sim.await(sim.host(2).read(1, "count", Fleet.MEDIUM));
        assertThat(sim.host(2).staleRead(1, "hash")).isEqualTo(sim.host(1).staleRead(1, "hash"));
    }

    /** A lost question is asked again, before the answer to the first can be there: that answer counts all the same. */
    @Test
    void readsSucceedIfTheRoundTripExceedsTheRetryInterval() {
        Fleet sim = Fleet.ready(75, 1);
        sim.stage.setDelays(200);
        for (long replica = 1; replica <= 3; replica++) {
            sim.await(sim.host(replica).read(1, "count", Fleet.MEDIUM));
        }
    }

    /**
     * Deadlines of callers are on real time, questions to the leader on protocol time, which stands still while the
     * process does.
     */
    @Test
    void readsAreServedAfterAPauseAsBefore() {
        // Among five voters each question takes a round, and so is counted.
        Map<Long, String> five = Map.of(1L, "h1", 2L, "h2", 3L, "h3", 4L, "h4", 5L, "h5");
        Fleet sim = Fleet.on(new Stage(5, 76, EngineConfig.DEFAULT.withApplyWithStep(true)), 1);
        for (long replica = 1; replica <= 5; replica++) {
            sim.stage
                    .start("h" + replica)
                    .startReplica(GroupConfig.founding(1, replica, five), CounterMachine.factory());
        }
        sim.awaitReady();
        sim.stage.setDelays(20);
        sim.stage.runFor(1_000);
        sim.stage.sleep(20_000);
        sim.stage.runFor(1_000);
        long before = readRounds(sim);
        for (long replica = 1; replica <= 5; replica++) {
            sim.await(sim.host(replica).read(1, "count", Fleet.MEDIUM));
        }
        assertThat(readRounds(sim) - before).as("each is asked once").isEqualTo(5);
    }

    private static long readRounds(Fleet sim) {
        return sim.stage.hosts().values().stream()
                .mapToLong(host -> host.info().counters().getOrDefault("read_rounds", 0L))
                .sum();
    }

    private static void lose(Fleet sim, int percent) {
        for (int from = 1; from <= 3; from++) {
            for (int to = 1; to <= 3; to++) {
                if (from != to) {
                    sim.stage.setLoss("h" + from, "h" + to, percent);
                }
            }
        }
    }

    @Test
    void forwardedRequestFailsEarlyWhenItsConnectionBreaks() {
        Fleet sim = Fleet.ready(72, 1);
        long leader = sim.leaderOf(1, 1);
        long asker = leader % 3 + 1;
        sim.stage.setDelay("h" + asker, "h" + leader, 500);
        CompletableFuture<ProposalResult> forwarded = sim.propose(asker, 1, "on its way");
        sim.stage.runFor(10);
        assertThat(forwarded).isNotDone();
        sim.stage.setCut("h" + asker, "h" + leader, true);
        sim.stage.runFor(10);
        assertThat(forwarded).isCompletedExceptionally();
        assertThat(sim.failure(forwarded)).hasMessageContaining("connection to the leader's host h" + leader);
    }

    @Test
    void unsentRequestWaitsForALeaderIfAllowed() {
        Fleet sim = Fleet.ready(78, 1);
        long leader = sim.leaderOf(1, 1);
        long asker = leader % 3 + 1;
        sim.stage.setCut("h" + asker, "h" + leader, true);
        CompletableFuture<ProposalResult> patient = sim.propose(asker, 1, "waits");
        CompletableFuture<ProposalResult> forwarded =
                sim.host(asker).propose(1, new ByteView(new byte[1]), 0, 1, Fleet.MEDIUM, Routing.FORWARD_OR_FAIL);
        sim.stage.runFor(10);
        assertThat(forwarded).isCompletedExceptionally();
        assertThat(sim.failure(forwarded))
                .hasMessageContaining("nothing was sent")
                .isInstanceOfSatisfying(
                        FlotillaException.class,
                        cause -> assertThat(cause.outcome()).isEqualTo(Outcome.NOT_APPLIED));
        sim.stage.runFor(300);
        assertThat(patient).isNotDone();
        sim.stage.crash("h" + leader);
        assertThat(sim.await(patient).value()).isEqualTo(1);
    }

    @Test
    void callIsForwardedAfterLeadershipMoves() {
        Fleet sim = Fleet.ready(79, 1);
        long leader = sim.leaderOf(1, 1);
        long asker = leader % 3 + 1;
        sim.await(sim.host(leader).groups().stopReplica(1));
        assertThat(sim.await(sim.propose(asker, 1, "to nobody yet")).index()).isPositive();
        assertThat(sim.leaderOf(1, asker)).isNotEqualTo(leader);
    }

    /**
     * Each direction has a connection of its own: the one on which the answer was to come can break while the other
     * lasts.
     */
    @Test
    void forwardedRequestFailsEarlyWhenItsResponseIsLost() {
        Fleet sim = Fleet.ready(77, 1);
        long leader = sim.leaderOf(1, 1);
        long asker = leader % 3 + 1;
        sim.stage.setDelay("h" + leader, "h" + asker, 500);
        CompletableFuture<ProposalResult> forwarded = sim.propose(asker, 1, "answered");
        sim.stage.runFor(100);
        assertThat(forwarded).isNotDone();
        sim.stage.setCut("h" + leader, "h" + asker, true);
        sim.stage.runFor(10);
        sim.stage.heal();
        sim.stage.runFor(300);
        assertThat(forwarded).isCompletedExceptionally();
        assertThat(sim.failure(forwarded)).hasMessageContaining("connection to the leader's host h" + leader);
    }

    @Test
    void aPauseOfTheWholeMachineStartsNoElection() {
        Fleet sim = Fleet.ready(73, 2);
        long leader = sim.leaderOf(1, 1);
        long term = sim.host(1).leader(1).term();
        sim.stage.runFor(1_000);
        sim.stage.sleep(20_000);
        sim.stage.runFor(5_000);
        assertThat(sim.leaderOf(1, 1)).isEqualTo(leader);
        assertThat(sim.host(1).leader(1).term()).isEqualTo(term);
        sim.await(sim.propose(1, 1, "goes on"));
    }

    @Test
    void proposalsDuringATransferAreNotLost() {
        Fleet sim = Fleet.ready(74, 1);
        long leader = sim.leaderOf(1, 1);
        long target = leader % 3 + 1;
        CompletableFuture<?> transfer = sim.host(leader).transferLeadership(1, target, Fleet.MEDIUM);
        List<CompletableFuture<ProposalResult>> all = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            all.add(sim.host(i % 3 + 1).propose(1, new byte[] {(byte) i}, Fleet.MEDIUM, Routing.FORWARD));
            if (i % 10 == 0) {
                sim.stage.runFor(1);
            }
        }
        sim.await(transfer);
        sim.stage.runFor(6_000);
        assertThat(all).allMatch(CompletableFuture::isDone);
        assertThat(sim.leaderOf(1, target)).isEqualTo(target);
        long acknowledged =
                all.stream().filter(f -> !f.isCompletedExceptionally()).count();
        long applied = (Long) sim.await(sim.host(1).read(1, "count", Fleet.MEDIUM));
        assertThat(acknowledged).isPositive();
        assertThat(applied).isBetween(acknowledged, 100L);
        List<Long> values = all.stream()
                .filter(f -> !f.isCompletedExceptionally())
                .map(f -> f.join().value())
                .toList();
        assertThat(values).as("each result is its own").doesNotHaveDuplicates();
    }
}
