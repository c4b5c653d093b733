package io.flotilla.cli;

import io.flotilla.FlotillaException;
import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.host.offline.OfflineRecords;
import io.flotilla.server.Inspection;
import io.flotilla.server.ServerSettings;
import io.flotilla.server.StoppedServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that work on the directory of a stopped server. */
final class OfflineCommands {
    private OfflineCommands() {}

    /** The JSON form of a stored replica. */
    record Replica(long group, long lastTerm, long lastIndex, long commitIndex, List<String> members, String problem) {
        static Replica of(RepairPlan plan, String problem) {
            List<String> members = List.copyOf(plan.before().all().values());
            return new Replica(plan.groupId(), plan.lastTerm(), plan.lastIndex(), plan.commitIndex(), members, problem);
        }
    }

    private static Table table(List<Replica> replicas) {
        Table table = new Table("GROUP", "LAST TERM", "LAST INDEX", "COMMIT", "MEMBERS", "NOTE");
        for (Replica each : replicas) {
            table.row(
                    Action.label(each.group),
                    each.lastTerm,
                    each.lastIndex,
                    each.commitIndex,
                    String.join(" ", each.members),
                    each.problem);
        }
        return table;
    }

    abstract static class OnDirectory extends Action {
        @Mixin
        SettingsOptions options = new SettingsOptions();

        abstract int run(StoppedHost host, ServerSettings settings);

        @Override
        public final Integer call() {
            ServerSettings settings = options.loadStopped(this);
            try (StoppedHost host = StoppedServer.open(settings)) {
                return run(host, settings);
            }
        }
    }

    /** A command that can lose data, and so first shows what it would do. */
    abstract static class Risky extends OnDirectory {
        @Parameters(paramLabel = "GROUP", converter = GroupArgument.class)
        List<Long> ids = new ArrayList<>();

        @Option(names = "--all", description = "All groups of this server, including the system groups.")
        boolean all;

        @Option(names = "--force", description = "Go ahead. Without it, only the plan and the risk are shown.")
        boolean force;

        /** The plans of the chosen groups that the server has. */
        final List<RepairPlan> chosen(StoppedHost host) {
            if (all == !ids.isEmpty()) {
                throw new FlotillaException.InvalidRequest(
                        "name the groups, or give --all; flotilla inspect lists them");
            }
            Set<Long> named = Set.copyOf(ids);
            return host.plans().stream()
                    .filter(plan -> all || named.contains(plan.groupId()))
                    .toList();
        }

        /** The named groups that the server lacks. */
        final SortedSet<Long> absent(List<RepairPlan> chosen) {
            SortedSet<Long> absent = new TreeSet<>(ids);
            chosen.forEach(plan -> absent.remove(plan.groupId()));
            return absent;
        }

        final int showRisk(List<Replica> replicas, String risk) {
            if (!json) {
                print(replicas, table(replicas), "");
            }
            return refuse(replicas, risk);
        }
    }

    @Command(name = "bootstrap", description = "Let a stopped initial member begin a new cluster at its next start.")
    static final class Bootstrap extends Action {
        @Mixin
        SettingsOptions options = new SettingsOptions();

        @Override
        public Integer call() {
            ServerSettings settings = options.loadStopped(this);
            StoppedServer.bootstrap(settings);
            print(
                    Map.of("server", settings.id()),
                    "Server " + settings.id() + " bootstraps a cluster at its next start.");
            return 0;
        }
    }

    @Command(
            name = "inspect",
            description = "List the replicas of a stopped server, and verify their logs and snapshots.")
    static final class Inspect extends Action {
        @Mixin
        SettingsOptions options = new SettingsOptions();

        @Override
        public Integer call() {
            Inspection found = StoppedServer.inspect(options.loadStopped(this));
            List<Replica> replicas = found.replicas().stream()
                    .map(each -> new Replica(
                            each.group(),
                            each.lastTerm(),
                            each.lastIndex(),
                            each.commitIndex(),
                            each.members(),
                            each.obstacle().equals(OfflineRecords.DIFFERS)
                                            && each.problem().isEmpty()
                                    ? each.obstacle()
                                    : each.problem()))
                    .toList();
            long system = replicas.stream().filter(each -> isSystem(each.group)).count();
            print(
                    found,
                    "Server " + found.server() + " of " + found.deployment()
                            + (found.cluster().isEmpty() ? "" : " (" + found.cluster() + ")") + " has "
                            + countOfReplicas(replicas.size() - system) + ", and " + system + " of system groups.",
                    marks(found),
                    table(replicas));
            return replicas.stream().allMatch(each -> each.problem.isEmpty()) ? 0 : Flotilla.PROBLEM;
        }

        private static List<String> marks(Inspection found) {
            List<String> lines = new ArrayList<>();
            if (found.laterCluster() != null && !found.laterCluster().isEmpty()) {
                lines.add("It has met the later cluster " + found.laterCluster()
                        + ", and serves nothing until flotilla recover includes it.");
            }
            if (found.disabled()) {
                lines.add("It is disabled, because it was rolled back. flotilla recover can still use its copies.");
            }
            found.replicas().stream()
                    .filter(each -> Objects.equals(each.canRun(), false))
                    .forEach(each ->
                            lines.add("Its copy of " + groupName(each.group()) + " cannot run: " + each.obstacle()));
            return lines;
        }
    }

    @Command(
            name = "repair",
            description = "Make a stopped server the only member of groups that have lost their quorum for good.")
    static final class Repair extends Risky {
        @Override
        int run(StoppedHost host, ServerSettings settings) {
            List<RepairPlan> chosen = chosen(host);
            if (!absent(chosen).isEmpty()) {
                throw new FlotillaException.InvalidRequest("server " + settings.id() + " has no replica of the groups "
                        + absent(chosen) + "; flotilla inspect lists its groups");
            }
            // A group that it already has alone needs nothing, so the command can be repeated after a crash.
            List<RepairPlan> plans = chosen.stream()
                    .filter(plan -> !List.copyOf(plan.before().all().values()).equals(List.of(settings.id())))
                    .toList();
            List<Replica> replicas = plans.stream()
                    .map(plan -> Replica.of(
                            plan,
                            Objects.requireNonNullElse(
                                    plan.obstacle(),
                                    host.parts()
                                            .records()
                                            .difference(plan.groupId())
                                            .orElse(""))))
                    .toList();
            if (!force && !plans.isEmpty()) {
                return showRisk(
                        replicas,
                        "these groups lose the writes that only other servers have. If another member still runs, or is"
                                + " repaired too, the group splits in two. Stop all survivors, and repair each group only"
                                + " where flotilla inspect shows the highest last term, and then the highest last index."
                                + " Pass over a copy that differs, unless it is the last. flotilla recover makes that choice for you");
            }
            List<RepairPlan> possible =
                    plans.stream().filter(plan -> plan.obstacle() == null).toList();
            possible.forEach(host::repair);
            print(
                    Map.of("repaired", possible.size(), "replicas", replicas),
                    table(replicas),
                    "Repaired " + possible.size() + " of " + plans.size()
                            + " groups. Discard them on the other survivors,"
                            + " start the servers, and remove those that are lost."
                            + " If the service has shards, then run flotilla shards --survivors.");
            return possible.size() == plans.size() ? 0 : Flotilla.PROBLEM;
        }
    }

    @Command(name = "discard", description = "Delete replicas of a stopped server, so that it gets fresh copies.")
    static final class Discard extends Risky {
        @Override
        int run(StoppedHost host, ServerSettings settings) {
            // A group that it lacks needs nothing, so the command can be repeated after a crash.
            List<RepairPlan> chosen = chosen(host);
            if (!absent(chosen).isEmpty()) {
                progress("server " + settings.id() + " has no replica of the groups " + absent(chosen));
            }
            List<Replica> replicas =
                    chosen.stream().map(plan -> Replica.of(plan, "")).toList();
            if (!force && !replicas.isEmpty()) {
                return showRisk(
                        replicas,
                        "this deletes these copies and their votes. A group without a majority on other servers stops, and"
                                + " one without another copy is lost. On a running server, flotilla rebuild is safe");
            }
            replicas.forEach(each -> host.discard(each.group));
            print(Map.of("discarded", replicas), "Discarded " + countOfReplicas(replicas.size()) + ".");
            return 0;
        }
    }
}
