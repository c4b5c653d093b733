package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.Episode.TIMEOUT;

import io.flotilla.NodeHost;
import io.flotilla.RecordedReplica;
import io.flotilla.Routing;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.check.Invariant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;

/** A cluster grows from one host to three, with the updates that joining servers make. */
final class Growth {
    private static final PlacementConfig.Host HOST = new PlacementConfig.Host("", "", false);

    private final Episode episode;
    private final List<Long> groups;

    private Growth(Episode episode) {
        this.episode = episode;
        this.groups = LongStream.rangeClosed(1, episode.numbers.pick(2, 8, 20))
                .boxed()
                .toList();
    }

    static void run(long seed) {
        run(seed, true);
    }

    /** @param inOneUpdate false for the mistake of raising the number of copies after the host is added */
    static void run(long seed, boolean inOneUpdate) {
        try (Episode episode = new Episode(seed, Invariant.GROWTH_KEEPS_COPIES, true)) {
            new Growth(episode).grow(inOneUpdate);
        }
    }

    private void grow(boolean inOneUpdate) {
        NodeHost first = episode.open("h1");
        episode.bootstrapAlone(
                "h1", Placement.METADATA_GROUP, () -> first.placement().bootstrap(List.of("h1")));
        episode.await(first.placement().update(PlacementConfig.ofRegistry(1, Map.of("h1", HOST)), TIMEOUT));
        for (long group : groups) {
            episode.await(first.groups().create(group, TIMEOUT));
            episode.await(first.propose(group, new byte[1], TIMEOUT, Routing.FORWARD));
        }
        for (int size = 2; size <= 3; size++) {
            List<String> before = Episode.HOSTS.subList(0, size - 1);
            String added = "h" + size;
            episode.open(added);
            PlacementConfig config = Objects.requireNonNull(
                            episode.await(first.placement().read(TIMEOUT)))
                    .withHost(added, HOST);
            episode.await(first.placement().update(inOneUpdate ? config.withReplicas(size) : config, TIMEOUT));
            if (episode.numbers.chance(50)) {
                episode.stage.runFor(episode.numbers.pick(100, 1_000, 3_000));
                episode.stage.crash(added);
                episode.open(added);
            }
            episode.until(() -> keepAllCopies(before) && votesInAllGroups(added), added + " does not get all groups");
        }
    }

    private boolean keepAllCopies(List<String> hostIds) {
        for (String hostId : hostIds) {
            List<Long> held = episode.stage.host(hostId).groups().recorded().stream()
                    .map(RecordedReplica::groupId)
                    .toList();
            episode.require(held.containsAll(groups), () -> hostId + " has deleted a copy, and keeps " + held);
        }
        return true;
    }

    private boolean votesInAllGroups(String hostId) {
        return groups.stream().allMatch(episode.stage.host(hostId).reads()::hasActiveVoter);
    }
}
