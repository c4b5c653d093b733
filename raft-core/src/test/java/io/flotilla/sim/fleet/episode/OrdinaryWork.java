package io.flotilla.sim.fleet.episode;

import io.flotilla.HostHealth;
import io.flotilla.NamedGroups;
import io.flotilla.ProblemKind;
import io.flotilla.fleet.names.Catalog;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Checks {@link Invariant#NO_FALSE_ALARM} after every millisecond, first without faults, then with a host down. */
final class OrdinaryWork {
    private static final Duration TIMEOUT = Episode.TIMEOUT;
    private static final List<String> HOSTS = List.of("h1", "h2", "h3");
    private static final int WRITERS = 4;

    private final Episode episode;
    private boolean writes = true;

    private OrdinaryWork(Episode episode) {
        this.episode = episode;
    }

    static void run(long seed) {
        try (Episode episode = new Episode(seed, Invariant.NO_FALSE_ALARM, true)) {
            new OrdinaryWork(episode).run();
        }
    }

    private void run() {
        Map<String, String> book = Map.of("h1", "h1:1", "h2", "h2:1", "h3", "h3:1");
        HOSTS.forEach(id -> episode.stage.setPeerAddresses(id, book));
        HOSTS.forEach(episode::open);
        episode.await(new Catalog(episode).found(HOSTS, 3));
        NamedGroups names = NamedGroups.of(episode.host(1));
        episode.await(names.create("busy", TIMEOUT));
        episode.stage.runFor(5_000);
        Predicate<HostHealth> isHealthy =
                health -> health.ready() && health.problems().isEmpty();
        for (int job = 0; job < 8; job++) {
            watch(names.create("job", TIMEOUT), isHealthy);
            watch(names.propose("job", new byte[1], TIMEOUT), isHealthy);
            watch(pause(episode.numbers.pick(0, 100, 3_000)), isHealthy);
            watch(names.destroy("job", TIMEOUT), isHealthy);
            watch(pause(episode.numbers.pick(0, 100, 1_500)), isHealthy);
        }

        episode.stage.crash("h3");
        episode.stage.runFor(10_000);
        episode.stage.setDelays(20);
        for (int i = 0; i < WRITERS; i++) {
            writeSteadily(names);
        }
        watch(
                pause(4_000),
                health -> health.problemsOf(ProblemKind.COMMIT_PENDING).isEmpty());
        writes = false;
    }

    private void writeSteadily(NamedGroups names) {
        if (writes) {
            var unused = names.propose("busy", new byte[1], TIMEOUT).thenRun(() -> writeSteadily(names));
        }
    }

    private CompletableFuture<?> pause(long ms) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        episode.after(ms, () -> ended.complete(true));
        return ended;
    }

    private void watch(CompletableFuture<?> work, Predicate<HostHealth> isRight) {
        while (!work.isDone()) {
            episode.stage.runFor(1);
            episode.stage.hosts().forEach((id, host) -> {
                HostHealth health = host.health();
                episode.require(isRight.test(health), () -> id + " raises an alarm: " + health);
            });
        }
        episode.await(work);
    }
}
