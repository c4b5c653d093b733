package io.flotilla.sim.fleet.episode;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.model.MemberSpec;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/**
 * Checks {@link Invariant#DRAINED_HOST_NOT_NEEDED} with the voters h1 and h2 and a witness on h3. The leader h1 drains
 * under load while its entries reach h2 late, so that the witness may get ahead of h2.
 */
final class WitnessDrain {
    private static final long WRITE_PERIOD_MS = 100;

    private WitnessDrain() {}

    static void run(long seed) {
        try (Episode episode = new Episode(seed, Invariant.DRAINED_HOST_NOT_NEEDED, false)) {
            Stage stage = episode.stage;
            long groups = episode.numbers.pick(1, 4, 12);
            List.of("h1", "h2", "h3").forEach(episode::open);
            episode.create(0, groups, "h1", "h2");
            NodeHost leader = stage.host("h1");
            for (long group = 0; group < groups; group++) {
                episode.await(leader.groups().setMember(group, "h3", MemberSpec.witness(""), Episode.TIMEOUT));
                episode.await(leader.transferLeadership(group, "h1", Episode.TIMEOUT));
            }
            stage.runFor(2000);

            byte[] command = new byte[(int) episode.numbers.pick(60_000, 150_000)];
            Runnable write = () -> {
                var unused = leader.propose(episode.numbers.below(groups), command, Episode.TIMEOUT, Routing.FORWARD);
            };
            if (episode.numbers.chance(50)) {
                stage.world().network().setBandwidth(episode.numbers.pick(1, 2), 3000);
            } else {
                long untilNs = stage.world().nowNs() + episode.numbers.pick(3000, 8000) * 1_000_000;
                stage.world().network().link(1, 2).holdData(untilNs);
            }
            for (long left = episode.numbers.pick(1, 5, 20); left > 0; left--) {
                write.run();
                stage.runFor(left > 1 ? WRITE_PERIOD_MS : 10);
            }
            CompletableFuture<List<Long>> drain = leader.drain(Duration.ofSeconds(episode.numbers.pick(2, 20)));
            while (!stage.runUntil(drain::isDone, WRITE_PERIOD_MS)) {
                write.run();
            }
            List<Long> listed = episode.await(drain);
            stage.crash("h1");

            episode.until(
                    () -> LongStream.range(0, groups)
                            .allMatch(group -> listed.contains(group)
                                    || stage.host("h2").leader(group).hostId().equals("h2")),
                    "a group has no leader, although the drain listed only " + listed);
        }
    }
}
