package io.flotilla.cli;

import io.flotilla.ClusterClient;
import io.flotilla.ConsistencyReport;
import io.flotilla.FlotillaException;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.ClusterStatus;
import io.flotilla.server.GroupStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that compare, replace and upgrade replicas. */
final class ReplicaCommands {
    private ReplicaCommands() {}

    @Command(
            name = "check",
            description = "Compare the states of the replicas (10m for each group). Exits with 1 unless all are equal.")
    static final class Check extends ClusterAction {
        private static final long PROGRESS_NS = 1_000_000_000L;
        private static final int PASSES = 5;
        private static final long PASS_PAUSE_MS = 1_000;

        /** The groups with a problem that may pass by itself. */
        private final List<Long> unsettled = new ArrayList<>();

        @Parameters(paramLabel = "GROUP", converter = GroupArgument.class, description = "Default: all.")
        List<Long> ids = new ArrayList<>();

        @Override
        int run(ClusterClient client) throws InterruptedException {
            ClusterAdmin admin = ClusterAdmin.of(client);
            SortedMap<Long, GroupStatus> known = groups(admin);
            List<Long> all = new ArrayList<>(ids.isEmpty() ? known.keySet() : ids);
            SortedMap<Long, String> problems = check(admin, all, known);
            // Without a quorum, the list lacks the groups that only such servers have.
            List<String> down = admin.status(shortTimeout()).servers().stream()
                    .filter(server -> ids.isEmpty() && !server.up())
                    .map(ClusterStatus.Server::id)
                    .toList();
            // A group that is being created, moved or destroyed cannot be compared for a moment.
            for (int pass = 1; pass < PASSES && down.isEmpty() && !unsettled.isEmpty(); pass++) {
                Thread.sleep(PASS_PAUSE_MS);
                SortedMap<Long, GroupStatus> now = groups(admin);
                List<Long> again = new ArrayList<>(unsettled);
                unsettled.clear();
                problems.keySet().removeAll(again);
                all.removeIf(id -> ids.isEmpty() && !now.containsKey(id) && again.remove(id));
                problems.putAll(check(admin, again, now));
            }
            print(
                    Map.of("checked", all.size(), "problems", problems, "down", down),
                    byGroup(problems),
                    down.stream()
                            .map(id -> "server " + id + " is down, so none of its replicas was compared")
                            .toList(),
                    (all.size() - problems.size()) + " of " + all.size() + " groups have equal replicas.");
            return problems.isEmpty() && down.isEmpty() ? 0 : Flotilla.PROBLEM;
        }

        private SortedMap<Long, GroupStatus> groups(ClusterAdmin admin) {
            SortedMap<Long, GroupStatus> known = new TreeMap<>();
            admin.groups(shortTimeout()).forEach(group -> known.put(group.id(), group));
            return known;
        }

        private SortedMap<Long, String> check(ClusterAdmin admin, List<Long> chosen, Map<Long, GroupStatus> known) {
            SortedMap<Long, String> problems = new TreeMap<>();
            long shownNs = System.nanoTime();
            for (int i = 0; i < chosen.size(); i++) {
                GroupStatus group = known.get(chosen.get(i));
                String problem = group == null
                        ? "no server that answers knows it"
                        : group.leader().isEmpty() ? "it has no leader" : check(admin, group.id());
                if (!problem.isEmpty()) {
                    problems.put(chosen.get(i), problem);
                    if (group != null && isChanging(group)) {
                        unsettled.add(group.id());
                    }
                }
                if (System.nanoTime() - shownNs > PROGRESS_NS) {
                    shownNs = System.nanoTime();
                    progress("checked " + (i + 1) + " of " + chosen.size() + " groups");
                }
            }
            return problems;
        }

        private static boolean isChanging(GroupStatus group) {
            return group.leader().isEmpty()
                    || group.replicas().stream()
                            .anyMatch(each ->
                                    !each.move().isEmpty() || each.state().matches("missing|waiting"));
        }

        private String check(ClusterAdmin admin, long id) {
            ConsistencyReport report;
            try {
                report = admin.check(id, Objects.requireNonNullElse(timeout, Duration.ofMinutes(10)));
            } catch (FlotillaException.PermissionDenied e) {
                throw e;
            } catch (FlotillaException e) {
                return "it could not be checked: " + e.getMessage();
            }
            List<String> parts = new ArrayList<>();
            if (!report.divergent().isEmpty()) {
                int agreeing = report.hashes().size() - report.divergent().size();
                parts.add(
                        2 * agreeing
                                        <= report.hashes().size()
                                                + report.failures().size()
                                ? "no state has a majority among "
                                        + report.hashes().keySet() + "; restore a backup, or find out which is right"
                                : report.divergent() + " differ from the majority; run flotilla rebuild "
                                        + report.divergent().get(0) + " " + id);
            }
            report.failures().forEach((server, reason) -> parts.add(server + " was not compared: " + reason));
            return String.join("; ", parts);
        }
    }

    @Command(
            name = "rebuild",
            description = "Replace a server's replicas with fresh copies. It deletes none that a group needs.")
    static final class Rebuild extends ServerCommands.OnServer {
        @Parameters(
                index = "1",
                arity = "0..1",
                paramLabel = "GROUP",
                converter = GroupArgument.class,
                description = "Default: all.")
        @Nullable
        Long group;

        @Override
        boolean changesCluster() {
            return true;
        }

        @Override
        int run(ClusterClient client) {
            ClusterAdmin admin = ClusterAdmin.of(client);
            OptionalLong only = group == null ? OptionalLong.empty() : OptionalLong.of(group);
            SortedMap<Long, String> failures = admin.rebuild(server, only, longTimeout(admin), this::progress);
            print(
                    Map.of("failures", failures),
                    byGroup(failures),
                    failures.isEmpty()
                            ? "The rebuild is done."
                            : "Not rebuilt: " + countOfReplicas(failures.size()) + ".");
            return failures.isEmpty() ? 0 : Flotilla.PROBLEM;
        }
    }

    @Command(name = "resume", description = "Start quarantined replicas again, after you have fixed the cause.")
    static final class Resume extends ClusterAction {
        @Parameters(arity = "0..1", paramLabel = "HOST", description = "Default: all servers that are up.")
        @Nullable
        String only;

        @Override
        boolean changesCluster() {
            return true;
        }

        @Override
        int run(ClusterClient client) {
            ClusterAdmin admin = ClusterAdmin.of(client);
            List<String> servers = only != null
                    ? List.of(only)
                    : admin.status(shortTimeout()).servers().stream()
                            .filter(ClusterStatus.Server::up)
                            .map(ClusterStatus.Server::id)
                            .toList();
            Map<String, ClusterAdmin.Resumed> results = new TreeMap<>();
            List<Object> lines = new ArrayList<>();
            boolean allAnswered = true;
            for (String server : servers) {
                ClusterAdmin.Resumed resumed;
                try {
                    resumed = admin.resume(server, Objects.requireNonNullElse(timeout, Duration.ofMinutes(10)));
                } catch (FlotillaException e) {
                    if (results.isEmpty()) {
                        throw e;
                    }
                    // Other servers were changed, so this failure is not the outcome of the command.
                    progress("error: server " + server + ": " + e.getMessage());
                    allAnswered = false;
                    continue;
                }
                results.put(server, resumed);
                lines.add(server + ": started "
                        + countOfReplicas(resumed.started().size()) + " again.");
                lines.add(byGroup(resumed.failures()));
            }
            print(results, lines, "A replica fails again if the cause remains; see flotilla status.");
            return allAnswered
                            && results.values().stream()
                                    .allMatch(each -> each.failures().isEmpty())
                    ? 0
                    : Flotilla.PROBLEM;
        }
    }

    @Command(
            name = "require-version",
            description = "Make all groups require an application version. Older builds can never serve again.")
    static final class RequireVersion extends ClusterAction {
        @Parameters(paramLabel = "N")
        int version;

        @Override
        boolean changesCluster() {
            return true;
        }

        @Override
        int run(ClusterClient client) {
            ClusterAdmin admin = ClusterAdmin.of(client);
            admin.requireVersion(version, longTimeout(admin), this::progress);
            print(Map.of("requiredVersion", version), "All groups require at least version " + version + ".");
            return 0;
        }
    }

    @Command(name = "abandon", description = "Give up a plain group that has lost all its replicas.")
    static final class Abandon extends ClusterAction {
        @Parameters(paramLabel = "GROUP", converter = GroupArgument.class)
        long group;

        @Option(names = "--force", description = "Go ahead. Without it, only the risk is shown.")
        boolean force;

        @Override
        boolean changesCluster() {
            return true;
        }

        @Override
        int run(ClusterClient client) {
            Optional<String> risk = ClusterAdmin.of(client).abandon(group, force, timeout());
            if (risk.isPresent()) {
                return refuse(group, risk.get());
            }
            print(Map.of("destroyed", group), "Group " + group + " is destroyed.");
            return 0;
        }
    }
}
