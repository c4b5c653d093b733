package io.flotilla.sim.fleet.episode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.StateMachineFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Queries that wait: the episode {@link Waiters}, and the limits. */
@Tag("long")
@Tag("virtual")
class WaitersTest {
    private static final int SEEDS = Integer.getInteger("waiters.seeds", 8);
    private static final Duration LONG = Duration.ofHours(1);
    private static final byte[] AFTER_ZERO = new byte[Long.BYTES];

    @Test
    void waitersAreAnsweredAfterEachFault(@TempDir Path directory) {
        assertThat(run(false, directory))
                .containsKeys(Stream.of(Waiters.Fault.values()).map(Enum::name).toArray(String[]::new))
                .containsKeys("SUCCESS", "CANCELLED");
    }

    @Test
    void lostWakeUpIsFound(@TempDir Path directory) {
        assertThatThrownBy(() -> run(true, directory)).hasMessageContaining("still waits at the version");
    }

    private static Map<String, Integer> run(boolean losesWakeUps, Path directory) {
        Map<String, Integer> reached = new TreeMap<>();
        for (long seed = 1; seed <= SEEDS; seed++) {
            Waiters.run(seed, losesWakeUps, directory, reached);
        }
        return reached;
    }

    private static Episode threeHosts() {
        Episode episode = new Episode(1, Invariant.CALLS_END, false);
        episode.machines = _ -> StateMachineFactory.concurrent((_, _) -> new VersionMachine(() -> {}, false));
        Episode.HOSTS.forEach(episode::open);
        episode.create(1, 2, "h1", "h2", "h3");
        episode.await(episode.host(1).transferLeadership(1, 1, Episode.TIMEOUT));
        return episode;
    }

    @Test
    void waitersBeyondTheLimitAreRefusedUntilOthersAreCancelled() {
        try (Episode episode = threeHosts()) {
            NodeHost host = episode.host(2);
            var all = IntStream.range(0, 1_000)
                    .mapToObj(_ -> host.query(1, AFTER_ZERO, LONG))
                    .toList();
            episode.stage.runFor(1_000);

            assertThat(all).filteredOn(call -> !call.isDone()).hasSize(Episode.MEMORY_BYTES / 24 / (256 + 8));
            assertThat(all.getLast().exceptionNow()).isInstanceOf(FlotillaException.Busy.class);

            all.forEach(call -> call.cancel(false));
            var next = host.query(1, AFTER_ZERO, LONG);
            episode.stage.runFor(1_000);
            episode.await(host.propose(1, AFTER_ZERO, Episode.TIMEOUT));

            assertThat(episode.await(next))
                    .isEqualTo(ByteBuffer.allocate(Long.BYTES).putLong(1).array());
        }
    }

    @Test
    void waiterKeepsNoGroupAwakeAndIsNoProblem() {
        try (Episode episode = threeHosts()) {
            assertThat(episode.engine.hibernation()).isTrue();
            var waiters = List.of(
                    episode.host(1).query(1, AFTER_ZERO, LONG), episode.host(2).query(1, AFTER_ZERO, LONG));

            episode.stage.runFor(100_000);

            assertThat(List.of(episode.host(1), episode.host(2), episode.host(3)))
                    .allSatisfy(host -> {
                        assertThat(host.info().counters()).containsEntry("replicas_asleep", 1L);
                        assertThat(host.health().problems()).isEmpty();
                    });
            episode.await(episode.host(3).propose(1, AFTER_ZERO, Episode.TIMEOUT));
            episode.stage.runFor(500);
            assertThat(waiters).allSatisfy(waiter -> assertThat(waiter).isCompleted());
        }
    }

    @Test
    void waiterOfAReplicaThatIsCutOffReportsAnOutage() {
        try (Episode episode = threeHosts()) {
            CompletableFuture<?> waiter = episode.host(2).query(1, AFTER_ZERO, Duration.ofSeconds(10));
            episode.stage.runFor(1_000);

            episode.stage.partition(List.of("h2"), List.of("h1", "h3"));
            episode.until(waiter::isDone, "the waiter outlasts its deadline");

            assertThat(waiter.exceptionNow())
                    .isInstanceOf(FlotillaException.class)
                    .isNotInstanceOf(FlotillaException.StillWaiting.class);
        }
    }

    @Test
    void slowLookupsOfWaitersTakeATenthOfTheTime() {
        try (Episode episode = new Episode(1, Invariant.CALLS_END, false)) {
            AtomicInteger lookups = new AtomicInteger();
            episode.machines = host -> StateMachineFactory.concurrent((_, _) -> new VersionMachine(
                            () -> {
                                lookups.incrementAndGet();
                                episode.stage.block(host, 1);
                            },
                            false)
                    .slowForAll());
            Episode.HOSTS.forEach(episode::open);
            episode.create(1, 2, "h1", "h2", "h3");
            byte[] never =
                    ByteBuffer.allocate(Long.BYTES).putLong(Long.MAX_VALUE).array();
            var all = IntStream.range(0, 500)
                    .mapToObj(_ -> episode.host(1).query(1, never, LONG))
                    .toList();
            episode.stage.runFor(3_000);
            lookups.set(0);

            for (long endMs = episode.stage.nowMs() + 20_000; episode.stage.nowMs() < endMs; ) {
                episode.await(episode.host(1).propose(1, AFTER_ZERO, Episode.TIMEOUT));
                episode.stage.runFor(20);
            }

            assertThat(lookups).hasValueBetween(1_000, 3_000);
            assertThat(all).noneMatch(CompletableFuture::isDone);
        }
    }

    @Test
    void staleReadCannotWait() {
        try (Episode episode = threeHosts()) {
            assertThatThrownBy(() -> episode.host(1).staleRead(1, AFTER_ZERO))
                    .isInstanceOf(FlotillaException.LookupFailed.class)
                    .hasMessageContaining("only a read or a query with a timeout can wait");
        }
    }
}
