package io.flotilla.fleet.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.buffer.ByteView;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.hosts.FaultTest;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Gauges report a host's pending work, and an idle host has none ({@code Invariant.BOUNDED}). */
@Tag("slow")
class PendingWorkGaugesTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final List<String> HOSTS = List.of("h1", "h2", "h3");

    private static Map<String, Long> of(NodeHost host) {
        return host.info().underWay();
    }

    private static void isAtRest(Fleet sim) {
        sim.stage.runFor(4_000);
        sim.stage.hosts().values().forEach(host -> assertThat(of(host)).isEmpty());
    }

    @Test
    void gaugesRiseDuringAStoreStallAndDrainAfterIt() {
        Fleet sim = Fleet.ready(91, 1);
        isAtRest(sim);
        long leader = sim.leaderOf(1, 1);
        long asker = leader % 3 + 1;
        HOSTS.forEach(host -> sim.stage.hangStore(host, true));
        List<CompletableFuture<ProposalResult>> all = Stream.of(leader, asker)
                .map(replica -> sim.host(replica).propose(1, new byte[36], LONG, Routing.FORWARD))
                .toList();
        sim.stage.runFor(1_500);
        assertThat(of(sim.host(leader)))
                .containsEntry("proposal_bytes", 200L)
                .containsEntry("memory_lent_bytes", 1L << 10)
                .containsEntry("groups_with_callers", 1L)
                .containsEntry("write_batches", 2L)
                .containsKey("log_bytes");
        assertThat(of(sim.host(asker)))
                .containsEntry("proposal_bytes", 100L)
                .containsEntry("forwarded_requests", 1L)
                .containsKeys("promises_held", "log_bytes");
        HOSTS.forEach(host -> sim.stage.hangStore(host, false));
        all.forEach(sim::await);
        isAtRest(sim);
    }

    @Test
    void aReadWhoseCallerHasGoneIsForgotten() {
        Fleet sim = Fleet.ready(92, 1);
        long leader = sim.leaderOf(1, 1);
        long asker = leader % 3 + 1;
        sim.stage.setLoss("h" + asker, "h" + leader, 100);
        CompletableFuture<Object> read = sim.host(asker).read(1, "count", Duration.ofMillis(1_500));
        sim.stage.runFor(1_100);
        assertThat(of(sim.host(asker))).containsEntry("reads_waiting", 1L);
        assertThat(sim.failure(read)).hasMessageContaining("deadline");
        sim.stage.heal();
        sim.stage.runFor(1_000);
        assertThat(of(sim.host(asker))).containsKey("reads_unplaced");
        isAtRest(sim);
    }

    @Test
    void proposalThatExpiresBeforeItsAppendReleasesMemory() {
        Fleet sim = Fleet.ready(95, 1);
        long leader = sim.leaderOf(1, 1);
        HOSTS.forEach(host -> sim.stage.hangStore(host, true));
        List<CompletableFuture<ProposalResult>> all = new ArrayList<>();
        for (int i = 0; i < 12; i++) { // more than one window
            all.add(sim.host(leader).propose(1, new byte[1_000_000], Duration.ofMillis(300), Routing.FORWARD));
            sim.stage.runFor(5);
        }
        assertThat(sim.failure(all.get(11)))
                .isInstanceOfSatisfying(
                        FlotillaException.DeadlineExceeded.class,
                        late -> assertThat(late.outcome()).isEqualTo(Outcome.NOT_APPLIED));
        HOSTS.forEach(host -> sim.stage.hangStore(host, false));
        isAtRest(sim);
    }

    @Test
    void callThatThrowsLeaksNoMemory() {
        Fleet sim = Fleet.ready(97, 1);
        isAtRest(sim);
        NodeHost host = sim.host(1);
        ByteView buffer = new ByteView(new byte[16]);
        assertThatThrownBy(() -> host.propose(1, buffer, 8, 9, LONG, Routing.FORWARD))
                .isInstanceOf(IndexOutOfBoundsException.class);
        assertThat(of(host)).isEmpty();
    }

    @Test
    void proposalRejectedByAnInactiveReplicaReleasesMemory() {
        Fleet sim = Fleet.unstarted(96, 1, true);
        sim.startHost(1, CounterMachine.factory());
        assertThat(sim.failure(sim.propose(1, 1, "too early"))).isInstanceOf(FlotillaException.NoLeader.class);
        assertThat(of(sim.host(1))).doesNotContainKey("memory_lent_bytes");
    }

    /**
     * One more than the inbox of a worker takes; and so many that a machine is given them in pieces which do not end
     * where blocks do.
     */
    @Test
    void rejectedAndSplitBatchesReleaseMemoryOnce() {
        Fleet sim = Fleet.ready(93, 1);
        long leader = sim.leaderOf(1, 1);
        List<CompletableFuture<ProposalResult>> all = IntStream.rangeClosed(0, 1 << 17)
                .mapToObj(i -> sim.host(leader).propose(1, new byte[0], LONG, Routing.FORWARD))
                .toList();
        assertThat(sim.failure(all.get(1 << 17)))
                .isInstanceOf(FlotillaException.Busy.class)
                .hasMessageContaining("request queue");
        all.subList(0, 1 << 17).forEach(sim::await);
        isAtRest(sim);
    }

    /** Nothing wakes the worker of a host without groups, so its last published values would stay forever. */
    @Test
    void gaugesDrainAfterTheLastGroupStops() {
        Stage alone = new Stage(1, 94, EngineConfig.DEFAULT.withApplyWithStep(true));
        NodeHost host = alone.start("h1");
        host.startReplica(GroupConfig.founding(1, 1, Map.of(1L, "h1")), CounterMachine.factory());
        alone.runFor(1_000);
        alone.hangStore("h1", true);
        CompletableFuture<?> waiting = host.propose(1, new byte[1], LONG, Routing.FORWARD);
        alone.runFor(10);
        CompletableFuture<?> stopped = host.groups().stopReplica(1);
        alone.runFor(1_500);
        assertThat(waiting).isDone();
        assertThat(of(host)).containsKey("starts_and_stops");
        alone.hangStore("h1", false);
        alone.runFor(2_000);
        assertThat(stopped).isDone();
        assertThat(of(host)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void proposalsBehindAFailedUpdateReleaseMemory(boolean applyWithStep) {
        Fleet sim = Fleet.unstarted(98, 1, applyWithStep);
        for (long replica = 1; replica <= 3; replica++) {
            sim.startHost(replica, replica == 1 ? FaultTest.poisonedBy('p') : CounterMachine.factory());
        }
        sim.awaitReady();
        if (sim.leaderOf(1, 1) != 1) {
            sim.await(sim.host(1).transferLeadership(1, 1, LONG));
        }
        HOSTS.forEach(host -> sim.stage.hangStore(host, true));
        List<CompletableFuture<ProposalResult>> all = new ArrayList<>();
        for (String text : List.of("poison", "behind it", "and behind that", "further")) {
            all.add(sim.propose(1, 1, text));
            sim.stage.runFor(5);
        }
        HOSTS.forEach(host -> sim.stage.hangStore(host, false));
        all.forEach(sim::failure);
        sim.stage.runFor(2_000);
        assertThat(sim.host(1).info(1).role()).isEqualTo("quarantined");
        assertThat(of(sim.host(1))).doesNotContainKeys("memory_lent_bytes", "proposal_bytes");
    }
}
