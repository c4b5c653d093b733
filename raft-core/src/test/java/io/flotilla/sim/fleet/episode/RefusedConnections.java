package io.flotilla.sim.fleet.episode;

import io.flotilla.LeaderInfo;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Checks {@link Invariant#PROMPT_FAILOVER}. One host leads all groups, some of them idle. Its connections are reset and
 * refused, briefly or for long, while a quorum still hears it. Then its process ends.
 */
final class RefusedConnections {
    private static final int GROUPS = 8;
    private static final String LEADER = "h1";
    private static final long LEASE_MS = 300;
    /** Less than the time after which any timer or any pulses expire. */
    private static final long FAILOVER_MS = 650;

    private final Episode episode;
    private final Stage stage;
    private final List<String> followers;
    private final long busyGroups;
    private boolean writes = true;

    private RefusedConnections(Episode episode) {
        this.episode = episode;
        this.stage = episode.stage;
        this.followers = Episode.HOSTS.subList(1, (int) episode.numbers.pick(3, 5));
        this.busyGroups = episode.numbers.pick(0, GROUPS / 2, GROUPS);
    }

    static void run(long seed) {
        try (Episode episode = new Episode(seed, Invariant.PROMPT_FAILOVER, false)) {
            new RefusedConnections(episode).run();
        }
    }

    private void run() {
        List<String> hosts = Episode.HOSTS.subList(0, followers.size() + 1);
        hosts.forEach(episode::open);
        episode.create(0, GROUPS, hosts.toArray(String[]::new));
        stage.setDelays(episode.numbers.pick(0, 0, 10, 40));
        for (long group = 0; group < GROUPS; group++) {
            episode.await(stage.host(LEADER).transferLeadership(group, 1, Episode.TIMEOUT));
        }
        episode.await(stage.host(LEADER).groups().setLease(0, Duration.ofMillis(LEASE_MS), Episode.TIMEOUT));
        write();
        stage.runFor(episode.numbers.pick(2_000, 8_000));
        List<LeaderInfo> before = leadersOn(LEADER);
        for (int i = 0; i < 4; i++) {
            String fault = episode.numbers.chance(70) ? refuseMinority() : refuseAllInbound();
            stage.runFor(episode.numbers.pick(3_000, 8_000));
            for (String host : hosts) {
                episode.require(
                        leadersOn(host).equals(before),
                        () -> "after " + fault + ", " + host + " has " + leadersOn(host) + ", not " + before);
            }
        }
        writes = false;
        stage.kill(LEADER);
        episode.require(
                stage.runUntil(this::haveNewLeaders, FAILOVER_MS + LEASE_MS / 2),
                () -> "the leaders of a dead process are awaited: " + leadersOn(followers.get(0)));
    }

    /** To these followers the leader's process seems to have ended. The rest are a quorum. */
    private String refuseMinority() {
        List<String> rest = new ArrayList<>(followers);
        List<String> refused = new ArrayList<>();
        long ms = episode.numbers.pick(100, 700, 5_000);
        for (long left = 1 + episode.numbers.below(followers.size() / 2); left > 0; left--) {
            String follower = rest.remove((int) episode.numbers.below(rest.size()));
            refused.add(follower);
            stage.refuse(follower, LEADER, ms);
            stage.refuse(LEADER, follower, episode.numbers.pick(0, ms, ms));
        }
        stage.runFor(ms);
        return "refusals between " + LEADER + " and " + refused + " for " + ms + " ms";
    }

    /** All followers are refused, but hear the leader. It must not miss their answers for an election timeout. */
    private String refuseAllInbound() {
        long ms = episode.numbers.pick(100, 200);
        followers.forEach(follower -> stage.refuse(follower, LEADER, ms));
        return "refusals of all connections to " + LEADER + " for " + ms + " ms";
    }

    private void write() {
        if (writes) {
            for (long group = 0; group < busyGroups; group++) {
                var unused = stage.host(LEADER).propose(group, new byte[16], Episode.TIMEOUT);
            }
            episode.after(100 + episode.numbers.below(100), this::write);
        }
    }

    private boolean haveNewLeaders() {
        return leadersOn(followers.get(0)).stream().allMatch(leader -> followers.contains(leader.hostId()));
    }

    private List<LeaderInfo> leadersOn(String host) {
        return LongStream.range(0, GROUPS).mapToObj(stage.host(host)::leader).toList();
    }
}
