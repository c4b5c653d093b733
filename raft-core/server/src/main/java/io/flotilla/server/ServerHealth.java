package io.flotilla.server;

import io.flotilla.HostHealth;
import io.flotilla.placement.PlacementConfig;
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
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The one source of a server's problems and warnings, for its health, meters, log and status. Thread safe. */
final class ServerHealth {
    private static final Logger LOG = LoggerFactory.getLogger(ServerHealth.class);
    /** Longer than an election or a restart of a replica, which are not worth a line. */
    private static final long LOG_INTERVAL_SECONDS = 5;

    private static final int MAX_LOGGED = 20;
    /** The suffix of a problem whose cause could quote a user's data. It is replaced when the problem is logged. */
    private static final String SEE_THE_LOG = "the server's log has the details";

    final StoppedGroups stopped;
    final ReplicaAudit audit;
    final ClockWatch clocks;
    private final ServerParts server;
    private final ServerAgent agent;
    private final List<String> startWarnings;
    private final ScheduledExecutorService logger;
    // These belong to the logger's thread, and hold lines without their numbers.
    private Set<String> seen = Set.of();
    private final Set<String> logged = new HashSet<>();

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
        List<String> problems = new ArrayList<>(agent.problems());
        problems.addAll(server.extensions().problems());
        problems.addAll(host.problems());
        problems.addAll(audit.problems());
        problems.addAll(clocks.problems());
        String outdated = server.identity().failure();
        if (outdated != null) {
            problems = List.of("this server serves nothing: " + outdated); // it causes all the others
        }
        return new HostHealth(
                host.live(),
                stopped.isReady(host) && serves,
                server.forOperator(problems),
                host.breakdown(),
                host.unreadyGroups(),
                server.forOperator(host.missingReplicas()),
                host.readyApartFromGroups() && serves);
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
        Map<String, String> now = new LinkedHashMap<>();
        try {
            Stream.concat(
                            get().problems().stream().map(line -> "problem: " + line),
                            warnings().stream().map(line -> "warning: " + line))
                    .forEach(line -> now.putIfAbsent(line.replaceAll("\\b[0-9]+", ""), line));
        } catch (RuntimeException e) {
            now.put("", "its health cannot be read: " + e);
        }
        boolean hadProblems = hasProblem(logged);
        logged.retainAll(now.keySet());
        now.forEach((key, line) -> {
            if (seen.contains(key) && logged.size() < MAX_LOGGED && logged.add(key)) {
                LOG.warn(
                        "server {}: {}",
                        server.id(),
                        Json.printable(line).replace(SEE_THE_LOG, "see the details above"));
            }
        });
        seen = now.keySet();
        if (hadProblems && !hasProblem(seen)) {
            LOG.info("server {} has no problems", server.id());
        }
    }

    private static boolean hasProblem(Set<String> lines) {
        return lines.stream().anyMatch(line -> line.startsWith("problem"));
    }
}
