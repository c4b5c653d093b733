package io.flotilla.server;

import io.flotilla.HostHealth;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.report.ProblemSummary;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The one source of a server's problems and warnings, for its health, meters, log and status. Thread safe. */
final class ServerHealth {
    private static final Logger LOG = LoggerFactory.getLogger(ServerHealth.class);
    /** Longer than an election or a restart of a replica, which are not worth a line. */
    private static final long LOG_INTERVAL_SECONDS = 5;

    private static final int MAX_LOGGED = 20;

    /**
     * What makes a line of the log a repetition.
     *
     * @param kind null for a warning
     * @param cause the text without its numbers
     */
    record LogKey(@Nullable ProblemKind kind, @Nullable String host, String cause) {
        LogKey {
            cause = cause.replaceAll("\\b[0-9]+", "");
        }

        static LogKey of(Problem problem) {
            return new LogKey(problem.kind(), problem.host(), problem.text());
        }
    }

    final StoppedGroups stopped;
    final ReplicaAudit audit;
    final ClockWatch clocks;
    private final ServerParts server;
    private final ServerAgent agent;
    private final List<String> startWarnings;
    private final ScheduledExecutorService logger;
    // These belong to the logger's thread.
    private Set<LogKey> seen = Set.of();
    private final Set<LogKey> logged = new HashSet<>();
    /** The kinds that {@link #get} has last found. The logger calls it regularly. */
    private volatile Set<ProblemKind> kinds = Set.of();

    ServerHealth(ServerParts server, ServerAgent agent, List<String> startWarnings, LongSupplier wallClockMs) {
        this.server = server;
        this.stopped = new StoppedGroups(server.host(), server.systemGroups().keySet(), AdminCall.FAILURES.name());
        this.audit = new ReplicaAudit(server);
        this.clocks = new ClockWatch(server, wallClockMs);
        this.agent = agent;
        this.startWarnings = List.copyOf(startWarnings);
        this.logger = Executors.newSingleThreadScheduledExecutor(task -> server.newThread("health", task));
    }

    void start() {
        audit.start();
        clocks.register();
        var unusedClocks =
                logger.scheduleWithFixedDelay(clocks::refresh, 1, ClockWatch.INTERVAL_SECONDS, TimeUnit.SECONDS);
        var ignored = logger.scheduleWithFixedDelay(stopped::refresh, 0, 1, TimeUnit.SECONDS);
        var unused = logger.scheduleWithFixedDelay(this::logChanges, 0, LOG_INTERVAL_SECONDS, TimeUnit.SECONDS);
    }

    void close() {
        audit.close();
        logger.shutdownNow();
    }

    HostHealth get() {
        HostHealth host = server.host().health();
        boolean serves = agent.isServing();
        List<Problem> problems = new ArrayList<>(agent.problems());
        problems.addAll(server.extensions().problems());
        problems.addAll(host.problemValues());
        problems.addAll(audit.problems());
        problems.addAll(clocks.problems());
        String outdated = server.identity().failure();
        if (outdated != null) {
            problems = List.of(Problem.of(
                    ProblemKind.OUTDATED_DATA, "this server serves nothing: " + outdated)); // it causes the rest
        }
        problems = server.withNames(problems);
        kinds = Set.copyOf(problems.stream().map(Problem::kind).toList());
        return new HostHealth(
                host.live(),
                stopped.isReady(host) && serves,
                linesOf(problems).stream().map(Problem::text).toList(),
                host.breakdown(),
                host.unreadyGroups(),
                host.missingReplicas().stream()
                        .map(line -> ServerParts.withNames(line, null, server.systemGroups()))
                        .toList(),
                host.readyApartFromGroups() && serves,
                problems);
    }

    /**
     * One problem for each line that an operator reads. All silent members share a line, because a server that is down
     * is silent in every group, and the status names that server anyway.
     */
    static List<Problem> linesOf(List<Problem> problems) {
        Map<Boolean, List<Problem>> silent = problems.stream()
                .collect(Collectors.partitioningBy(problem -> problem.kind() == ProblemKind.MEMBER_SILENT));
        List<Problem> merged = new ArrayList<>(ProblemSummary.of(silent.getOrDefault(false, List.of())));
        long groups = silent.getOrDefault(true, List.of()).stream()
                .map(Problem::group)
                .distinct()
                .count();
        if (groups > 0) {
            merged.add(Problem.of(
                    ProblemKind.MEMBER_SILENT,
                    "a replica does not respond in " + groups + " of the groups that this server leads"));
        }
        return merged;
    }

    /** Whether the server had such a problem at most five seconds ago. Unlike {@link #get}, it costs nothing. */
    boolean had(ProblemKind kind) {
        return kinds.contains(kind);
    }

    List<String> warnings() {
        List<String> warnings = new ArrayList<>(startWarnings);
        warnings.addAll(server.host().warnings());
        warnings.addAll(server.identity().refusals());
        warnings.addAll(server.extensions().warnings());
        PlacementConfig config = server.host().placement().cached();
        int wanted = server.settings().replicas();
        if (config != null && !server.settings().isStandalone() && Removals.staying(config.hosts()) < wanted) {
            warnings.add("replicas is " + wanted + ", but the cluster has only " + Removals.staying(config.hosts())
                    + " servers, so each group has fewer copies; add servers");
        } else if (config != null && config.replicas() > wanted) {
            warnings.add("replicas = " + wanted + " is ignored, because the groups have " + config.replicas()
                    + " copies and that number is never lowered; set it to " + config.replicas());
        }
        return warnings;
    }

    /** Logs each line once, when two looks in a row have found it. */
    private void logChanges() {
        Map<LogKey, String> now = new LinkedHashMap<>();
        try {
            linesOf(get().problemValues())
                    .forEach(problem -> now.putIfAbsent(LogKey.of(problem), "problem: " + problem.text()));
            warnings().forEach(text -> now.putIfAbsent(new LogKey(null, null, text), "warning: " + text));
        } catch (RuntimeException e) {
            now.put(new LogKey(null, null, ""), "its health cannot be read: " + e);
        }
        boolean hadProblems = hasProblem(logged);
        logged.retainAll(now.keySet());
        now.forEach((key, line) -> {
            if (seen.contains(key) && logged.size() < MAX_LOGGED && logged.add(key)) {
                LOG.warn("server {}: {}", server.id(), Json.printable(line));
            }
        });
        seen = now.keySet();
        if (hadProblems && !hasProblem(seen)) {
            LOG.info("server {} has no problems", server.id());
        }
    }

    private static boolean hasProblem(Set<LogKey> keys) {
        return keys.stream().anyMatch(key -> key.kind != null);
    }
}
