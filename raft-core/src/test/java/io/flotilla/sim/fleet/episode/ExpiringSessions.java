package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.OrderedWrites.GROUP;
import static io.flotilla.sim.fleet.episode.OrderedWrites.MEMBERS;

import io.flotilla.GroupCaller;
import io.flotilla.client.Session;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.SessionCount;
import io.flotilla.sim.check.Invariant;
import java.util.List;

/**
 * Callers pause for about as long as a leader keeps their sessions, while a member is down or restarts, and then write
 * under a fault. The expiry of a session must not show in any call, and must leave only the sessions that are in use
 * or that a user has opened.
 */
final class ExpiringSessions {
    private static final int ROUNDS = 4;
    private static final long MINUTE_MS = 60_000;

    private final Episode episode;
    private final OrderedWrites group;

    private ExpiringSessions(Episode episode) {
        this.episode = episode;
        this.group = new OrderedWrites(episode);
    }

    static void run(long seed) {
        try (Episode episode = Episode.withLossyLinks(seed, Invariant.SESSIONS_EXPIRE, InternalLimits.PRODUCTION)) {
            new ExpiringSessions(episode).run();
        }
    }

    private void run() {
        Session own = episode.await(episode.host(4).openSession(GROUP, Episode.TIMEOUT));
        for (int round = 0; round < ROUNDS; round++) {
            group.writeUnderAFault(episode.numbers.pick(0, 1, 10));
            pauseWithAHostDown();
        }
        for (int step = 0; step < 4; step++) {
            write(episode.host(2));
            episode.stage.sleep(20 * MINUTE_MS);
        }
        write(episode.host(2));
        episode.stage.runFor(5_000);
        requireSessions(2);
        episode.stage.sleep(31 * MINUTE_MS);
        episode.await(episode.host(2).read(GROUP, "count", Episode.TIMEOUT)); // wakes the group without an entry
        episode.stage.runFor(15_000);
        requireSessions(1);
        group.write(() -> own.propose(new byte[1], Episode.TIMEOUT));
    }

    private void requireSessions(int needed) {
        for (String host : MEMBERS) {
            int sessions = SessionCount.of(episode.stage.host(host), GROUP);
            episode.require(sessions == needed, () -> host + " keeps " + sessions + " sessions, not " + needed);
        }
    }

    /** The single writes let the leader close the other callers' sessions, which the absent member misses. */
    private void pauseWithAHostDown() {
        List<String> down = episode.numbers.chance(50) ? List.of(episode.numbers.chance(50) ? "h1" : "h3") : List.of();
        down.forEach(episode.stage::crash);
        for (long steps = 1 + episode.numbers.below(3); steps > 0; steps--) {
            write(episode.numbers.chance(50) ? episode.host(2) : group.client());
            episode.stage.runFor(1_000);
            episode.stage.sleep(
                    episode.numbers.pick(14, 28, 29, 30, 61) * MINUTE_MS + episode.numbers.below(MINUTE_MS));
        }
        down.forEach(episode::open);
        episode.stage.runFor(5_000);
    }

    private void write(GroupCaller caller) {
        group.write(() -> caller.propose(GROUP, new byte[1], Episode.TIMEOUT));
    }
}
