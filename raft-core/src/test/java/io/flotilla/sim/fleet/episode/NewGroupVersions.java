package io.flotilla.sim.fleet.episode;

import io.flotilla.NamedGroups;
import io.flotilla.fleet.names.Catalog;
import io.flotilla.fleet.names.Tenant;
import io.flotilla.sim.check.Invariant;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Checks {@link Invariant#NEW_GROUP_VERSION}. The cluster's version rises right before each new group, and no other
 * group follows it, so no poll can tell it. It also rises while a restore waits for a host that is down.
 */
final class NewGroupVersions {
    private static final List<String> HOSTS = List.of("h1", "h2", "h3");
    private static final Duration TIMEOUT = Episode.TIMEOUT;
    private static final int ROUNDS = 8;

    private final Episode episode;
    private int required;

    private NewGroupVersions(Episode episode) {
        this.episode = episode;
    }

    static void run(long seed, Path directory) {
        try (Episode episode = new Episode(seed, Invariant.NEW_GROUP_VERSION, true)) {
            new NewGroupVersions(episode).run(directory.resolve("version-0"));
        }
    }

    private void run(Path file) {
        episode.machines = host -> Tenant.FACTORY;
        episode.settings = config -> config.applicationVersion(2 * ROUNDS);
        HOSTS.forEach(this::open);
        episode.await(new Catalog(episode).found(HOSTS, 3));
        NamedGroups names = NamedGroups.of(episode.host(1));
        episode.await(names.create("old", TIMEOUT));
        episode.await(names.export("old", file, TIMEOUT));
        long firstKind = episode.numbers.below(4);
        for (int round = 1; round <= ROUNDS; round++) {
            String victim = HOSTS.get(1 + (int) episode.numbers.below(2));
            long kind = (firstKind + round) % 4;
            boolean crashes = kind == 3 || (kind < 2 && episode.numbers.chance(50));
            if (crashes) {
                episode.stage.crash(victim);
            }
            required++;
            long plainId = round;
            CompletableFuture<Long> made = kind == 0
                    ? episode.host(1).groups().create(plainId, TIMEOUT).thenApply(done -> plainId)
                    : kind == 1 ? names.create("t" + round, TIMEOUT) : names.restore("t" + round, file, TIMEOUT);
            if (kind == 3) {
                episode.stage.runFor(8_000);
                required++;
            }
            if (crashes) {
                episode.stage.runFor(episode.numbers.below(3_000));
                open(victim);
            }
            requireVersion(episode.await(made));
            episode.stage.runFor(episode.numbers.pick(2_000, 5_000));
        }
    }

    private void open(String hostId) {
        episode.open(hostId)
                .hooks()
                .setVersionSource((groupId, timeout) -> CompletableFuture.completedFuture(required));
    }

    private void requireVersion(long groupId) {
        int version = episode.await(episode.host(1).membership(groupId, TIMEOUT))
                .membership()
                .features()
                .applicationVersion();
        episode.require(
                version == required, () -> "group " + groupId + " starts at version " + version + ", not " + required);
    }
}
