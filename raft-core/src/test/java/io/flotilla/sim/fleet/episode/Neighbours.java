package io.flotilla.sim.fleet.episode;

import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.LongStream;

/**
 * Some groups are dead, slow or hung, and under load. A healthy group must keep serving, and every call must end in
 * time.
 */
final class Neighbours {
    enum Kind {
        NO_QUORUM,
        NO_QUORUM_WITH_SESSIONS,
        SLOW_UPDATES,
        HUNG_UPDATES,
        HUNG_LOOKUPS,
        MANY_SLOW_GROUPS,
        ALL_THREADS_HUNG,
        SLOW_CLEANUP
    }

    private static final long HEALTHY = 1000;
    private static final long HOUR_MS = 3_600_000;
    private static final long LOAD_TIMEOUT_MS = 8000;
    private static final long PROBE_TIMEOUT_MS = 500;
    private static final long LATE_MS = 200;
    /** The time that a host gets to notice stalled groups and blocked threads. */
    private static final long DETECTION_MS = 3000;

    /** The limit of the pools for updates and lookups. */
    private static final int REPLACED_THREADS = 256;

    private static final byte[] LARGE = new byte[16 << 10];
    private static final byte[] SMALL = {1};

    private final Episode episode;
    private final NodeHost member;
    /** Either has a replica of every group, or of none. */
    private final NodeHost gateway;

    private boolean over;

    private Neighbours(Episode episode) {
        this.episode = episode;
        Episode.HOSTS.forEach(episode::open);
        episode.create(HEALTHY, HEALTHY + 1, "h1", "h2");
        member = episode.stage.host("h1");
        gateway = episode.numbers.chance(50) ? member : episode.stage.host("h5");
    }

    static void run(long seed, Kind kind) {
        try (Episode episode = new Episode(seed, Invariant.GROUPS_ISOLATED, false)) {
            Neighbours neighbours = new Neighbours(episode);
            switch (kind) {
                case NO_QUORUM -> neighbours.loseQuorums(false);
                case NO_QUORUM_WITH_SESSIONS -> neighbours.loseQuorums(true);
                case SLOW_UPDATES -> neighbours.slowUpdates();
                case HUNG_UPDATES -> neighbours.hangUpdates();
                case HUNG_LOOKUPS -> neighbours.hangLookups();
                case MANY_SLOW_GROUPS -> neighbours.slowManyGroups();
                case ALL_THREADS_HUNG -> neighbours.hangAllThreads();
                case SLOW_CLEANUP -> neighbours.slowCleanup();
            }
            neighbours.over = true;
            episode.stage.runFor(LOAD_TIMEOUT_MS + 2 * LATE_MS);
        }
    }

    private void loseQuorums(boolean sessions) {
        long groups = episode.numbers.pick(1, 30, 300);
        episode.create(0, groups, "h1", "h3");
        episode.stage.crash("h3");
        Runnable write = () -> {
            long group = episode.numbers.below(groups);
            load(timeout -> sessions
                    ? gateway.sessions().propose(group, LARGE, timeout)
                    : gateway.propose(group, LARGE, timeout, Routing.FORWARD));
        };
        episode.stage.runFor(episode.numbers.pick(0, 3000));
        for (int i = 0; i < Episode.MEMORY_BYTES / LARGE.length; i++) {
            write.run();
        }
        repeat(20, write);
        requireHealthyGroupServes();
    }

    private void slowUpdates() {
        int groups = episode.engine.applyWorkers() + 1;
        createWithCost(groups, 1);
        for (int i = 0; i < 2000 * groups; i++) {
            long group = i % groups;
            load(timeout -> gateway.propose(group, SMALL, timeout, Routing.FORWARD));
        }
        episode.stage.runFor(1000);
        probe(PROBE_TIMEOUT_MS / 2);
    }

    private void hangUpdates() {
        long groups = episode.numbers.pick(1, 2, 6);
        createWithCost(groups, HOUR_MS);
        for (long id = 0; id < groups; id++) {
            long group = id;
            repeat(10 * groups, () -> load(timeout -> gateway.propose(group, LARGE, timeout, Routing.FORWARD)));
        }
        requireHealthyGroupServes();
    }

    private void hangLookups() {
        createWithCost(1, HOUR_MS);
        repeat(50, () -> load(timeout -> member.read(0, SMALL, timeout)));
        requireHealthyGroupServes();
        var unused = member.groups().stopReplica(0);
    }

    /** More groups are slow than their share of the threads serves, in lookups or in updates. */
    private void slowManyGroups() {
        int groups = (int) episode.numbers.pick(40, 60);
        boolean reads = episode.numbers.chance(50);
        createWithCost(groups, episode.numbers.pick(5_000, HOUR_MS));
        repeat(
                1_000,
                () -> LongStream.range(0, groups)
                        .forEach(group -> load(timeout ->
                                reads ? member.read(group, SMALL, timeout) : member.propose(group, SMALL, timeout))));
        requireHealthyGroupServes();
        episode.until(
                () -> member.health().problemsOf(ProblemKind.SLOW_CALLS).stream()
                        .anyMatch(problem -> problem.group() == null),
                "health names no slow group");
    }

    /** No group can be served here, but the deadlines still hold, even at a replica that is then stopped. */
    private void hangAllThreads() {
        int groups = episode.engine.applyWorkers() + REPLACED_THREADS + 2;
        episode.create(0, groups, "h1");
        for (long id = 0; id < groups; id++) {
            long group = id;
            episode.callMs.put(group, HOUR_MS);
            load(timeout -> member.propose(group, SMALL, timeout, Routing.FORWARD));
        }
        episode.stage.runFor(DETECTION_MS);
        load(timeout -> member.propose(HEALTHY, SMALL, timeout, Routing.FORWARD));
        load(timeout -> member.sessions().propose(HEALTHY, SMALL, timeout));
        load(timeout -> member.read(1, SMALL, timeout));
        load(timeout -> member.snapshot(1, timeout));
        load(timeout -> member.groups().checkConsistency(1, timeout));
        var unused = member.groups().stopReplica(0);
    }

    private void slowCleanup() {
        int groups = 40;
        episode.create(0, groups, "h3");
        episode.await(member.addMember(HEALTHY, "h3", "", Episode.TIMEOUT));
        episode.cleanupMs = 1500;
        for (long group = 0; group < groups; group++) {
            episode.await(episode.stage.host("h3").groups().destroy(group, Episode.TIMEOUT));
        }
        episode.await(member.groups().removeMember(HEALTHY, "h3", Episode.TIMEOUT));
        episode.stage.runFor(500);
        if (episode.numbers.chance(50)) {
            episode.stage.crash("h3");
            episode.open("h3");
        }
        Duration timeout = Duration.ofMillis(LOAD_TIMEOUT_MS);
        episode.await(gateway.groups().create(groups, List.of("h2", "h3"), timeout));
        episode.await(member.addMember(HEALTHY, "h3", "", timeout));
        episode.require(episode.cleanups < groups, () -> "a creation or a join has waited for all cleanups");
        episode.until(() -> episode.cleanups > groups, "a cleanup was dropped");
    }

    private void createWithCost(long groups, long costMs) {
        episode.create(0, groups, "h1", "h2");
        for (long group = 0; group < groups; group++) {
            episode.callMs.put(group, costMs);
        }
    }

    private void repeat(long intervalMs, Runnable action) {
        if (!over) {
            action.run();
            episode.after(intervalMs, () -> repeat(intervalMs, action));
        }
    }

    private void load(Function<Duration, CompletableFuture<?>> call) {
        CompletableFuture<?> future = call.apply(Duration.ofMillis(LOAD_TIMEOUT_MS));
        episode.after(
                LOAD_TIMEOUT_MS + LATE_MS,
                () -> episode.require(
                        future.isDone(), () -> "a " + future.getClass().getSimpleName() + " outlives its timeout"));
    }

    private void requireHealthyGroupServes() {
        episode.stage.runFor(DETECTION_MS);
        probe(PROBE_TIMEOUT_MS);
    }

    private void probe(long timeoutMs) {
        Duration timeout = Duration.ofMillis(timeoutMs);
        for (int round = 0; round < 10; round++) {
            List<CompletableFuture<?>> calls = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                calls.add(gateway.propose(HEALTHY, LARGE, timeout, Routing.FORWARD));
            }
            calls.forEach(episode::await);
            episode.await(member.read(HEALTHY, SMALL, timeout));
            episode.stage.runFor(250);
        }
    }
}
