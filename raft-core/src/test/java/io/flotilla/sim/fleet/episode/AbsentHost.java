package io.flotilla.sim.fleet.episode;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.sim.check.Invariant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/**
 * One of three hosts stays down, while its groups write several times the log budget. The other hosts' logs must stay
 * within the budget all along, and the host must catch up when it returns.
 */
final class AbsentHost {
    private static final List<String> HOSTS = Episode.HOSTS.subList(0, 3);
    private static final long LOG_BUDGET_BYTES = 1 << 20;
    private static final int ROUND_BYTES = 16 << 10;
    private static final long ROUNDS = 4 * LOG_BUDGET_BYTES / ROUND_BYTES;

    private AbsentHost() {}

    static void run(long seed) {
        try (Episode episode = new Episode(seed, Invariant.BOUNDED, false, LOG_BUDGET_BYTES)) {
            long groups = episode.numbers.pick(1, 4, 16);
            byte[] command = new byte[(int) (ROUND_BYTES / groups)];
            HOSTS.forEach(episode::open);
            episode.create(1, groups + 1, HOSTS.toArray(String[]::new));
            String absent = HOSTS.get((int) episode.numbers.below(HOSTS.size()));
            List<NodeHost> running = HOSTS.stream()
                    .filter(host -> !host.equals(absent))
                    .map(episode.stage::host)
                    .toList();
            episode.stage.crash(absent);
            episode.stage.runFor(10_000); // for the elections
            for (int round = 0; round < ROUNDS; round++) {
                List<? extends CompletableFuture<?>> writes = LongStream.rangeClosed(1, groups)
                        .mapToObj(group -> running.get(0).propose(group, command, Episode.TIMEOUT, Routing.FORWARD))
                        .toList();
                writes.forEach(episode::await);
                episode.stage.runFor(100);
                running.forEach(host -> requireWithinBudget(episode, host, command.length));
            }
            episode.open(absent);
            for (long group = 1; group <= groups; group++) {
                long id = group;
                episode.until(
                        () -> episode.stage.host(absent).health().ready()
                                && episode.stage.host(absent).info(id).appliedIndex() >= ROUNDS,
                        absent + " does not catch up");
            }
        }
    }

    /** Counts the entries, because the budget's own figure is only as new as its last measurement. */
    private static void requireWithinBudget(Episode episode, NodeHost host, int commandBytes) {
        long bytes = host.info().groups().stream()
                .mapToLong(group -> (group.appliedIndex() - group.firstIndex()) * commandBytes)
                .sum();
        episode.require(bytes <= LOG_BUDGET_BYTES, () -> "a log of " + bytes + " bytes exceeds the budget");
    }
}
