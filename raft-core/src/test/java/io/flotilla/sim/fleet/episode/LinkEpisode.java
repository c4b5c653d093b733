package io.flotilla.sim.fleet.episode;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/**
 * Checks {@link Invariant#LEADERS_AVOID_BAD_LINKS}: three hosts with a balancer or placement serve a steady load while
 * the links of one stay bad.
 */
final class LinkEpisode {
    enum Kind {
        THROTTLED_HOST,
        THROTTLED_HOST_DRAINS,
        CUT_LINK,
        FLAPPING_HOST,
        FLAPPING_LINK
    }

    private static final List<String> HOSTS = List.of("h1", "h2", "h3");
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(5);
    /** The time from a fault until the healthy hosts serve all writes. */
    private static final long RECOVERY_MS = 15_000;
    /**
     * In election timeouts of 1 s: three for transfers that fail, five for the others' election, and two until the
     * victim learns the result over its link.
     */
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(10);
    /** Longer than a slow host or a link needs to count as recovered, so that an oscillation would show. */
    private static final long OBSERVED_MS = 30_000;
    /** Shorter than an election timeout, so a write that waits for an election is late. */
    private static final long LATE_MS = 800;

    private static final long WRITE_PERIOD_MS = 100;
    /**
     * A leadership may move by a transfer or an election, and once more if that vote splits or the counts are uneven.
     */
    private static final int TERMS_PER_MOVE = 2;

    private final Episode episode;
    private final Stage stage;
    private final int groups;
    private final String victim;
    private final List<String> others;
    private final List<String> problems = new ArrayList<>();

    /** The hosts whose writes must succeed in time from now on. */
    private List<String> serving = List.of();

    private boolean over;

    private LinkEpisode(Episode episode, boolean placement) {
        this.episode = episode;
        stage = episode.stage;
        groups = (int) episode.numbers.pick(6, 12, 30);
        victim = HOSTS.get((int) episode.numbers.below(HOSTS.size()));
        others = HOSTS.stream().filter(host -> !host.equals(victim)).toList();
        episode.settings = config -> config.leaderBalancing(placement ? null : LeaderBalancing.DEFAULT);
        HOSTS.forEach(episode::open);
        stage.setDelays(episode.numbers.pick(0, 0, 10, 40));
        episode.create(0, groups, HOSTS.toArray(String[]::new));
        if (placement) {
            Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
            HOSTS.forEach(host -> hosts.put(host, new PlacementConfig.Host("", "", false)));
            HOSTS.forEach(host -> stage.host(host).placement().bootstrap(HOSTS));
            episode.await(
                    stage.host("h1").placement().update(PlacementConfig.of(0, groups, 3, hosts), Episode.TIMEOUT));
        }
        episode.until(() -> HOSTS.stream().allMatch(host -> ledBy(host) == groups / 3), "the leaders are not balanced");
    }

    static void run(long seed, Kind kind) {
        boolean placement = new SeededNumbers(seed).chance(50);
        try (Episode episode = new Episode(seed, Invariant.LEADERS_AVOID_BAD_LINKS, placement)) {
            LinkEpisode run = new LinkEpisode(episode, placement);
            switch (kind) {
                case THROTTLED_HOST -> run.throttle(false);
                case THROTTLED_HOST_DRAINS -> run.throttle(true);
                case CUT_LINK -> run.cutLink();
                case FLAPPING_HOST -> run.flap(run.others, run.others);
                case FLAPPING_LINK -> run.flap(run.others.subList(0, 1), HOSTS);
            }
            run.over = true;
        }
    }

    /** Each host gets 1.6 Mbit/s of writes, which is more than the victim's link can carry even as a follower. */
    private void throttle(boolean drains) {
        write(20_000);
        stage.runFor(3000);
        long terms = terms();
        stage.world().network().setBandwidth(HOSTS.indexOf(victim) + 1, episode.numbers.pick(1000, 2000, 3000));
        long beganMs = stage.nowMs();
        if (drains) {
            stage.runFor(episode.numbers.pick(1000, 3000));
            List<Long> left = episode.await(stage.host(victim).drain(DRAIN_TIMEOUT));
            episode.require(left.isEmpty(), () -> victim + " still leads " + left + " after a drain");
        }
        stage.runFor(beganMs + RECOVERY_MS - stage.nowMs());
        requireStable(others, List.of(victim), terms, 1, () -> stage.runFor(OBSERVED_MS));
    }

    private void cutLink() {
        write(200);
        long terms = terms();
        String peer = others.get(0);
        if (episode.numbers.chance(50)) {
            stage.partition(List.of(victim), List.of(peer));
        } else {
            drop(List.of(peer), RECOVERY_MS + 2 * OBSERVED_MS);
        }
        stage.runFor(RECOVERY_MS);
        requireStable(HOSTS, List.of(victim, peer), terms, 1, () -> stage.runFor(OBSERVED_MS));
        HOSTS.forEach(host -> episode.require(stage.host(host).health().ready(), () -> host + " is not ready"));
    }

    /** The first two outages may move leaders away and back. From then on they stay away. */
    private void flap(List<String> peers, List<String> healthy) {
        write(200);
        long terms = terms();
        long downMs = episode.numbers.pick(3000, 3500, 6000);
        long upMs = episode.numbers.pick(7000, 12_000, 25_000);
        Runnable outage = () -> {
            drop(peers, downMs);
            stage.runFor(downMs + upMs);
        };
        outage.run();
        outage.run();
        // A write on either end of a flapping link needs only the third host, which leads.
        List<String> avoided = peers.size() == 1 ? List.of(victim, peers.get(0)) : List.of(victim);
        requireStable(healthy, avoided, terms, 3, () -> {
            outage.run();
            outage.run();
        });
    }

    /** Silently drops the frames between the victim and these hosts. */
    private void drop(List<String> peers, long ms) {
        long untilNs = stage.world().nowNs() + ms * 1_000_000;
        for (String peer : peers) {
            stage.world()
                    .network()
                    .link(HOSTS.indexOf(victim) + 1, HOSTS.indexOf(peer) + 1)
                    .blackHole(untilNs);
            stage.world()
                    .network()
                    .link(HOSTS.indexOf(peer) + 1, HOSTS.indexOf(victim) + 1)
                    .blackHole(untilNs);
        }
    }

    /**
     * Requires that the leaders have left {@code avoided} in few terms, and that none moves and no write is late during
     * {@code time}.
     */
    private void requireStable(List<String> healthy, List<String> avoided, long termsBefore, int moves, Runnable time) {
        avoided.forEach(
                host -> episode.require(ledBy(host) == 0, () -> host + " still leads " + ledBy(host) + " groups"));
        long settled = terms();
        long limit = (long) TERMS_PER_MOVE * moves * avoided.size() * groups / 3;
        episode.require(
                settled - termsBefore <= limit,
                () -> (settled - termsBefore) + " new terms, but the limit is " + limit);
        serving = healthy;
        time.run();
        episode.require(
                problems.isEmpty(), () -> problems.size() + " writes failed or were late, first " + problems.get(0));
        avoided.forEach(host -> episode.require(ledBy(host) == 0, () -> host + " leads again"));
        // Two healthy hosts may still even out their counts.
        long allowed = avoided.size() == 1 ? groups / 6 : 0;
        episode.require(terms() - settled <= allowed, () -> (terms() - settled) + " leader changes after the recovery");
    }

    private void write(int bytes) {
        for (String host : HOSTS) {
            long group = episode.numbers.below(groups);
            long startMs = stage.nowMs();
            boolean counts = serving.contains(host);
            CompletableFuture<?> result =
                    stage.host(host).propose(group, new byte[bytes], WRITE_TIMEOUT, Routing.FORWARD);
            if (counts) {
                episode.after(LATE_MS, () -> {
                    if (!result.isDone() || result.isCompletedExceptionally()) {
                        problems.add("on " + host + " to group " + group + " at " + startMs + " ms: " + result);
                    }
                });
            }
        }
        if (!over) {
            episode.after(WRITE_PERIOD_MS, () -> write(bytes));
        }
    }

    /** The view of a host that reaches all others in every kind of episode. */
    private NodeHost observer() {
        return stage.host(others.get(1));
    }

    private long ledBy(String host) {
        return LongStream.range(0, groups)
                .filter(group -> observer().leader(group).hostId().equals(host))
                .count();
    }

    private long terms() {
        return LongStream.range(0, groups)
                .map(group -> observer().leader(group).term())
                .sum();
    }
}
