package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.Episode.TIMEOUT;

import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Checks {@link Invariant#NO_LONE_FOUNDER}. A group begins on h1, and grows. All hosts stop, and h1 returns without its
 * disk, and with its unchanged start-up code. The members return last.
 */
final class LoneFounder {
    private static final long GROUP = 1;

    private LoneFounder() {}

    static void run(long seed) {
        try (Episode episode = new Episode(seed, Invariant.NO_LONE_FOUNDER, false)) {
            Stage stage = episode.stage;
            List<String> members = List.of("h2", "h3");
            List<String> others = List.of("h4", "h5");
            Episode.HOSTS.forEach(episode::open);
            episode.create(GROUP, GROUP + 1, "h1");
            members.forEach(id -> episode.await(stage.host("h1").addMember(GROUP, id, "", TIMEOUT)));
            episode.await(stage.host("h1").propose(GROUP, new byte[1], TIMEOUT));
            Episode.HOSTS.forEach(stage::crash);
            stage.wipe("h1");
            // Hosts that knew the earlier store would refuse this one, and so hold it back in another way.
            others.stream().filter(id -> episode.numbers.chance(50)).forEach(id -> {
                stage.wipe(id);
                episode.open(id);
            });

            for (long starts = episode.numbers.pick(1, 2); starts > 0; starts--) {
                NodeHost founder = episode.open("h1");
                if (founder.groups().recorded().isEmpty()) {
                    founder.startReplica(
                            GroupConfig.founding(GROUP, 1, Map.of(1L, "h1")), episode.machines.apply("h1"));
                }
                CompletableFuture<?> write =
                        founder.propose(GROUP, new byte[1], Duration.ofSeconds(5), Routing.FORWARD);
                CompletableFuture<?> read = founder.query(GROUP, new byte[0], Duration.ofSeconds(5));
                stage.runFor(episode.numbers.pick(8_000, 40_000));
                episode.require(
                        write.isCompletedExceptionally() && read.isCompletedExceptionally(),
                        () -> "the empty group serves");
                episode.require(
                        !founder.health().ready()
                                && founder.health()
                                        .problemsOf(ProblemKind.AWAITING_MEMBERS)
                                        .toString()
                                        .contains("[h2, h3"),
                        () -> "the silent peers are not named: " + founder.status());
                if (starts > 1) {
                    stage.crash("h1");
                }
            }

            members.forEach(episode::open);
            episode.await(stage.host("h2").propose(GROUP, new byte[1], TIMEOUT));
            episode.require(
                    stage.host("h1").info().groups().stream()
                            .noneMatch(info -> info.leader().hostId().equals("h1")),
                    () -> "h1 leads a second group");
        }
    }
}
