package io.flotilla.cli;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ClusterStatus;
import io.flotilla.server.GroupStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that show a cluster. They need no quorum. */
final class StatusCommands {
    private StatusCommands() {}

    @Command(name = "status", description = "Show the servers and all problems. Exits with 1 if there is one.")
    static final class Status extends ClusterAction {
        private static final Duration WAIT = Duration.ofMinutes(10);
        private static final long POLL_MS = 500;

        @Option(
                names = "--ready",
                paramLabel = "HOST",
                description = "Exit with 0 if this server is ready, as a probe.")
        @Nullable
        String ready;

        @Option(names = "--wait", description = "Wait until that would be 0 and, without --ready, nothing moves (10m).")
        boolean wait;

        @Override
        int run(ClusterClient client) throws InterruptedException {
            ClusterAdmin admin = ClusterAdmin.of(client);
            Duration limit = wait ? Objects.requireNonNullElse(timeout, WAIT) : timeout();
            long endNs = System.nanoTime() + limit.toNanos();
            ClusterStatus status = admin.status(limit);
            String shown = "";
            while (wait && !isGood(status) && System.nanoTime() - endNs < 0) {
                String line = Stream.concat(problems(status).stream(), pendingWork(status))
                        .findFirst()
                        .orElse(summary(status));
                if (!line.equals(shown)) {
                    progress("waiting: " + line);
                    shown = line;
                }
                Thread.sleep(POLL_MS);
                status = admin.status(Duration.ofNanos(endNs - System.nanoTime()));
            }
            List<String> problems = problems(status);
            print(
                    status,
                    summary(status),
                    identity(status),
                    "",
                    servers(status),
                    "",
                    status.warnings().stream()
                            .map(warning -> "warning: " + warning)
                            .toList(),
                    pendingWork(status).toList(),
                    !problems.isEmpty()
                            ? problems
                            : status.isHealthy() ? "No problems." : "No problems, apart from the warnings.");
            return isGood(status) ? 0 : Flotilla.PROBLEM;
        }

        private boolean isGood(ClusterStatus status) {
            if (ready != null) {
                return status.servers().stream()
                        .anyMatch(server ->
                                server.id().equals(ready) && server.report().ready());
            }
            return wait ? status.isSettled() : status.isHealthy();
        }

        private static String summary(ClusterStatus status) {
            String version = status.unknown().contains("requiredVersion")
                    ? "unknown"
                    : Integer.toString(status.requiredVersion());
            return status.deployment() + ", as seen by " + status.answeredBy() + ": "
                    + (status.unknown().contains("groups") ? "groups unknown" : counts(status)) + ", required version "
                    + version;
        }

        private static Stream<String> pendingWork(ClusterStatus status) {
            return status.servers().stream()
                    .flatMap(server -> server.report().pendingWork().stream())
                    .distinct();
        }

        private static String counts(ClusterStatus status) {
            return (status.groups() - countedSystemGroups(status, group -> true)) + " groups of "
                    + countOfReplicas(status.replicas()) + ", "
                    + (status.leaderless()
                            - countedSystemGroups(
                                    status, group -> group.leader().isEmpty())) + " without a leader, "
                    + status.moving()
                    + " moving, " + status.plannedMoves() + " moves planned";
        }

        private static String identity(ClusterStatus status) {
            String groups = status.systemGroups().stream()
                    .map(each -> each.name() + " ("
                            + (each.group().leader().isEmpty()
                                    ? "no leader"
                                    : countOfReplicas(each.group().replicas().size()))
                            + ")")
                    .collect(Collectors.joining(", "));
            return (status.clusterId().isEmpty() ? "no cluster id yet" : "cluster " + status.clusterId())
                    + (groups.isEmpty() ? "" : "; system groups: " + groups);
        }

        /** The numbers of a status include the extensions' system groups, which the text shows separately. */
        private static long countedSystemGroups(ClusterStatus status, Predicate<GroupStatus> condition) {
            return status.systemGroups().stream()
                    .map(ClusterStatus.SystemGroup::group)
                    .filter(group -> !ClusterServer.isReserved(group.id()) && condition.test(group))
                    .count();
        }

        private static Table servers(ClusterStatus status) {
            Table table = new Table(
                    "SERVER",
                    "ADDRESS",
                    "ZONE",
                    "STATE",
                    "RELEASE",
                    "VERSION",
                    "REPLICAS",
                    "LEADERS",
                    "LAG",
                    "LOG FREE",
                    "STATE FREE");
            for (ClusterStatus.Server server : status.servers()) {
                ClusterStatus.Report report = server.report();
                boolean counted = !status.unknown().contains("groups");
                table.row(
                        server.id(),
                        server.address(),
                        server.zone().isEmpty() ? "-" : server.zone(),
                        (!server.up() ? "down" : report.ready() ? "ready" : "unready")
                                + (report.draining() ? ", drained" : "")
                                + (server.leaving() ? ", leaving" : ""),
                        server.up() ? report.release() : "-",
                        server.up() ? report.applicationVersion() : "-",
                        !counted
                                ? "-"
                                : server.replicas()
                                        - countedSystemGroups(
                                                status,
                                                group -> group.replicas().stream()
                                                        .anyMatch(replica ->
                                                                replica.server().equals(server.id()))),
                        !counted || !server.up()
                                ? "-"
                                : server.leaders()
                                        - countedSystemGroups(
                                                status, group -> group.leader().equals(server.id())),
                        counted && server.up() ? server.maxLag() : "-",
                        size(report.logFreeBytes()),
                        size(report.stateFreeBytes()));
            }
            return table;
        }

        private List<String> problems(ClusterStatus status) {
            List<String> lines = new ArrayList<>(status.problems());
            if (ready != null
                    && status.servers().stream().noneMatch(server -> server.id().equals(ready))) {
                lines.add(0, "there is no server " + ready + "; check its id, or its log if it should have joined");
            }
            for (ClusterStatus.Server server : status.servers()) {
                if (!server.moves().isEmpty()) {
                    lines.add(server.id()
                            + (server.leaving() ? " is leaving: " : " is joining groups: ")
                            + server.moves());
                }
                List<String> warnings = server.report().problemsOf(ProblemKind.WARNING).stream()
                        .map(Problem::text)
                        .toList();
                server.report().problems().stream()
                        .filter(text ->
                                !warnings.contains(text) && !status.problems().contains(text))
                        .forEach(text -> lines.add(server.id() + ": " + text));
                if (server.up()
                        && !server.report().ready()
                        && server.report().problems().isEmpty()) {
                    lines.add(server.id() + " is not ready");
                }
            }
            return lines;
        }
    }

    @Command(name = "groups", description = "List the groups. Exits with 1 if one has no leader.")
    static final class Groups extends ClusterAction {
        @Override
        int run(ClusterClient client) {
            ClusterAdmin admin = ClusterAdmin.of(client);
            List<GroupStatus> groups = admin.groups(timeout());
            Table table = new Table("GROUP", "LEADER", "TERM", "COMMIT", "LAG", "REPLICAS");
            Map<Long, GroupStatus> rows = new LinkedHashMap<>();
            groups.forEach(group -> rows.put(group.id(), group));
            Map<Long, String> names = json ? new TreeMap<>() : labelsOfNamed(admin, groups);
            for (ClusterStatus.SystemGroup each : json
                    ? List.<ClusterStatus.SystemGroup>of()
                    : admin.status(timeout()).systemGroups()) {
                rows.remove(each.group().id()); // the system groups come last
                rows.put(each.group().id(), each.group());
                names.put(each.group().id(), each.name());
            }
            for (GroupStatus group : rows.values()) {
                table.row(
                        names.getOrDefault(group.id(), Long.toString(group.id())),
                        group.leader().isEmpty() ? "-" : group.leader(),
                        group.term(),
                        group.commitIndex(),
                        group.replicas().stream()
                                .mapToLong(GroupStatus.Replica::lag)
                                .max()
                                .orElse(0),
                        group.replicas().stream().map(Groups::describe).collect(Collectors.joining(" ")));
            }
            print(groups, table);
            return groups.stream().anyMatch(group -> group.leader().isEmpty()) ? Flotilla.PROBLEM : 0;
        }

        /** Only an administrator sees names, and the groups matter most when the metadata group is down. */
        private Map<Long, String> labelsOfNamed(ClusterAdmin admin, List<GroupStatus> groups) {
            Map<Long, String> labels = new TreeMap<>();
            try {
                if (groups.stream().anyMatch(group -> NamedGroups.isInRange(group.id()))) {
                    admin.names("", shortTimeout())
                            .forEach(each ->
                                    labels.put(each.groupId(), each.groupId() + " " + Bytes.escapeName(each.name())));
                }
            } catch (FlotillaException e) {
                progress("Names are not shown: " + e.getMessage());
            }
            return labels;
        }

        private static String describe(GroupStatus.Replica replica) {
            String note = !replica.state().matches("leader|follower|learner") ? replica.state() : replica.move();
            return replica.server() + (note.isEmpty() ? "" : "(" + note + ")");
        }
    }

    @Command(name = "group", description = "Show the replicas of one group. Exits with 1 if it has no leader.")
    static final class Group extends ClusterAction {
        @Parameters(paramLabel = "ID", converter = GroupArgument.class)
        long id;

        @Override
        int run(ClusterClient client) {
            ClusterAdmin admin = ClusterAdmin.of(client);
            Optional<GroupStatus> found = ClusterServer.isReserved(id)
                    ? admin.status(timeout()).systemGroups().stream()
                            .map(ClusterStatus.SystemGroup::group)
                            .filter(each -> each.id() == id)
                            .findFirst()
                    : admin.group(id, timeout());
            if (found.isEmpty()) {
                throw FlotillaException.UnknownGroup.remote(
                        "no server that answers knows group " + id + "; flotilla groups lists the groups");
            }
            GroupStatus group = found.get();
            Table table = new Table("SERVER", "STATE", "MOVE", "LAG", "PROBLEM");
            group.replicas()
                    .forEach(each -> table.row(each.server(), each.state(), each.move(), each.lag(), each.problem()));
            String leader = group.leader().isEmpty() ? "no leader" : "leader " + group.leader();
            print(
                    group,
                    groupName(id) + ": " + leader + ", term " + group.term() + ", commit " + group.commitIndex(),
                    table);
            return group.leader().isEmpty() ? Flotilla.PROBLEM : 0;
        }
    }
}
