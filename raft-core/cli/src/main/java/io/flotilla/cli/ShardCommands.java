package io.flotilla.cli;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands for a sharded service. */
final class ShardCommands {
    private static final int SHOWN_RANGES = 3;
    /** A reconciliation that takes longer waits for a server or a repair, which the error then names. */
    private static final Duration RECONCILE_WAIT = Duration.ofMinutes(1);

    private ShardCommands() {}

    abstract static class OnShards extends ClusterAction {
        final Shards shards(ClusterClient client) {
            return shards(client, shortTimeout());
        }

        /** @param wait how long it may look for the map, in order to give a service without shards a clear error */
        final Shards shards(ClusterClient client, Duration wait) {
            if (ClusterAdmin.of(client).group(Shards.MAP_GROUP, wait).isEmpty()) {
                throw new FlotillaException.Unsupported(
                        "no server that answers knows the map of the shards; a sharded service runs on ShardServer");
            }
            return Shards.of(client);
        }

        final int show(ShardStatus status) {
            boolean hidden = status.groups().stream().anyMatch(group -> group.hidden() != null);
            Table table = hidden
                    ? new Table(
                            "GROUP",
                            "SHARE",
                            "SIZE",
                            "HIDDEN",
                            "TIMERS",
                            "EVENTS",
                            "MESSAGES",
                            "IDS",
                            "TERMS",
                            "RANGES")
                    : new Table("GROUP", "SHARE", "SIZE", "RANGES");
            for (ShardStatus.Group group : status.groups()) {
                List<Object> cells = new ArrayList<>(List.of(group.id(), percent(group.share()), size(group.bytes())));
                ShardStatus.Hidden rows = group.hidden();
                if (rows != null) {
                    cells.addAll(List.of(
                            size(rows.bytes()),
                            rows.timers(),
                            rows.events(),
                            rows.messages(),
                            rows.requestIds(),
                            rows.terms()));
                } else if (hidden) {
                    cells.addAll(Collections.nCopies(6, "-"));
                }
                cells.add(describe(group.ranges()));
                table.row(cells.toArray());
            }
            List<String> problems = new ArrayList<>(status.problems());
            if (!status.lost().isEmpty()) {
                problems.add("Lost: " + describe(status.lost()) + ". flotilla shards --accept-loss serves that empty.");
            }
            print(
                    status,
                    summary(status),
                    "",
                    table,
                    "",
                    problems.isEmpty() ? "No problems." : problems,
                    status.warnings().stream().map("Warning: "::concat).toList());
            return problems.isEmpty() ? 0 : Flotilla.PROBLEM;
        }
    }

    @Command(name = "shards", description = "Show the ranges, sizes and moves of shards. Exits with 1 on a problem.")
    static final class Show extends OnShards {
        @Option(
                names = "--survivors",
                split = "\\s*,\\s*",
                splitSynopsisLabel = ",",
                paramLabel = "HOST",
                description = "After a repair of the metadata group: all servers that have kept their data.")
        @Nullable
        List<String> survivors;

        @Option(names = "--accept-loss", description = "Serve lost ranges again, empty.")
        boolean acceptLoss;

        @Option(
                names = "--acknowledge-repair",
                description = "End the warning that a repair may have lost or repeated messages.")
        boolean acknowledgeRepair;

        @Option(names = "--force", description = "Go ahead with that.")
        boolean force;

        @Override
        boolean changesCluster() {
            return survivors != null || acceptLoss || acknowledgeRepair;
        }

        @Override
        int run(ClusterClient client) {
            Shards shards = shards(client);
            if (acknowledgeRepair) {
                await(shards.acknowledgeRepair(timeout()));
            }
            ShardStatus status = await(
                    survivors == null
                            ? shards.status(timeout())
                            : shards.confirmSurvivors(survivors, reconcileWait(client)));
            List<Long> silent = status.groups().stream()
                    .filter(group -> group.bytes() < 0)
                    .map(ShardStatus.Group::id)
                    .toList();
            if (acceptLoss && status.lost().isEmpty() && !silent.isEmpty()) {
                if (!force) {
                    return refuse(
                            silent,
                            "the groups " + silent + " do not answer. The keys of each that has no replica left would"
                                    + " be served as if they had never been written. A backup may still have them");
                }
                status = await(shards.reconcile(reconcileWait(client)));
            }
            if (!acceptLoss || status.lost().isEmpty()) {
                return show(status);
            } else if (!force) {
                return refuse(
                        status.lost(),
                        "the keys with the hashes " + describe(status.lost()) + " would be served as if"
                                + " they had never been written. A backup may still have them");
            }
            return show(await(shards.acceptLoss(status.lost(), longTimeout(ClusterAdmin.of(client)))));
        }

        private Duration reconcileWait(ClusterClient client) {
            return Collections.min(List.of(longTimeout(ClusterAdmin.of(client)), RECONCILE_WAIT));
        }
    }

    @Command(
            name = "resize",
            description = "Change the number of groups with keys, and wait until the keys have moved.")
    static final class Resize extends OnShards {
        @Parameters(paramLabel = "N")
        int groups;

        @Override
        boolean changesCluster() {
            return true;
        }

        @Override
        int run(ClusterClient client) throws InterruptedException {
            Shards shards = shards(client);
            CompletableFuture<ShardStatus> resize = shards.resize(groups, longTimeout(ClusterAdmin.of(client)));
            String shown = "";
            while (!endsWithin(resize, Duration.ofSeconds(1))) {
                String line = await(shards.status(shortTimeout())
                        .handle((status, failure) -> failure == null
                                ? summary(status)
                                        + status.problems().stream()
                                                .findFirst()
                                                .map("; "::concat)
                                                .orElse("")
                                : "the map of the shards does not answer"));
                if (!line.equals(shown)) {
                    progress(line);
                    shown = line;
                }
            }
            return show(await(resize));
        }
    }

    private static String summary(ShardStatus status) {
        ShardStatus.Move move = status.move();
        String groups = status.groups().size() + " groups";
        if (status.settled()) {
            return groups + ", and nothing moves";
        }
        return groups + " of " + status.wanted() + " wanted, " + percent(status.remaining())
                + " of the hashes left to move"
                + (move == null
                        ? ""
                        : ", now from " + move.source() + " to " + move.target() + " (" + percent(move.done()) + ")");
    }

    private static String describe(List<ShardStatus.Range> ranges) {
        return ranges.stream()
                        .limit(SHOWN_RANGES)
                        .map(range -> String.format(Locale.ROOT, "%08x-%08x", range.from(), range.to() - 1))
                        .collect(Collectors.joining(" "))
                + (ranges.size() > SHOWN_RANGES ? " and " + (ranges.size() - SHOWN_RANGES) + " more" : "");
    }

    private static String percent(double share) {
        return String.format(Locale.ROOT, "%.1f%%", 100 * share);
    }

    private static boolean endsWithin(CompletableFuture<?> future, Duration time) throws InterruptedException {
        try {
            future.get(time.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (ExecutionException | TimeoutException e) {
            return future.isDone();
        }
    }

    static <T extends @Nullable Object> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof FlotillaException known ? known : e;
        }
    }
}
