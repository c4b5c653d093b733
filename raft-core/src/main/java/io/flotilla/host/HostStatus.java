package io.flotilla.host;

import io.flotilla.HostHealth;
import io.flotilla.engine.Engine;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.spi.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;

/** Computes a host's health and status messages. Thread safe. */
public final class HostStatus {
    /** A log store commit that takes longer than this is reported as a problem. */
    public static final long SLOW_COMMIT_MS = 2_000;

    /**
     * After a log store commit has stalled for this long, leaders transfer their leadership, and the host is not ready.
     */
    private static final long STALLED_COMMIT_MS = 5_000;

    private static final String OK = "ok";

    private final String hostId;
    private final Engine engine;
    private final Transport transport;
    private final ReplicaLifecycle lifecycle;
    private final ReplicaJoins joins;
    private final ReplicaRegistry replicas;
    private final Supplier<List<String>> placementProblems;

    public HostStatus(
            String hostId,
            Engine engine,
            Transport transport,
            ReplicaLifecycle lifecycle,
            ReplicaJoins joins,
            ReplicaRegistry replicas,
            Supplier<List<String>> placementProblems) {
        this.placementProblems = placementProblems;
        this.hostId = hostId;
        this.engine = engine;
        this.transport = transport;
        this.lifecycle = lifecycle;
        this.joins = joins;
        this.replicas = replicas;
    }

    public HostHealth health() {
        boolean live = !lifecycle.isClosed() && engine.failure() == null;
        boolean ready = live
                && !engine.isStoreFull()
                && engine.pendingWriteAgeMs() < STALLED_COMMIT_MS
                && lifecycle.failures().openFailures().isEmpty()
                && joins.describePendingJoins().isEmpty()
                && replicas.all().stream().allMatch(HostStatus::canServe);
        return new HostHealth(live, ready, problems(), Objects.requireNonNullElse(engine.fatalFailure(), ""));
    }

    private static boolean canServe(ReplicaHandle handle) {
        return handle.isRemoved() || (handle.status().isReady() && !handle.isStuck());
    }

    public String text() {
        List<String> problems = problems();
        return problems.isEmpty()
                ? "ok: "
                        + replicas.all().stream()
                                .filter(handle -> !handle.isRemoved())
                                .count() + " groups"
                : String.join("\n", problems);
    }

    private List<String> problems() {
        List<String> lines = new ArrayList<>();
        if (lifecycle.isClosed()) {
            lines.add("host " + hostId + " is closed");
        }
        String failure = engine.failure();
        if (failure != null) {
            lines.add("host is disabled: " + failure);
        }
        if (engine.isStoreFull()) {
            lines.add("the disk of the log store is full: proposals are refused until there is space");
        }
        long commitMs = engine.pendingWriteAgeMs();
        if (commitMs >= SLOW_COMMIT_MS) {
            lines.add("the log store has not answered for " + commitMs + " ms: the disk is slow or stalled");
        }
        lines.addAll(joins.describePendingJoins());
        lifecycle
                .failures()
                .joinFailures()
                .forEach((group, reason) -> lines.add("group " + group + " could not be joined: " + reason));
        lifecycle.failures().openFailures().forEach((group, reason) -> {
            if (replicas.get(group) == null) {
                lines.add("group " + group + " could not be started: " + reason);
            }
        });
        lines.addAll(placementProblems.get());
        lines.addAll(engine.refusedHosts().messages());
        lines.addAll(engine.links().describeProblems());
        lines.addAll(engine.describeStuckCalls());
        lines.addAll(engine.describeDeadAgents());
        new TreeMap<>(transport.connections()).forEach((host, connection) -> {
            if (!connection.connected()) {
                lines.add("host " + host + " is not connected: " + connection.lastProblem());
            }
        });
        replicas.all().forEach(handle -> {
            if (!handle.statusText().equals(OK) && !handle.isStuck() && !handle.isRemoved()) {
                lines.add("[" + handle.config().groupId() + ":"
                        + handle.config().replicaId() + "] " + handle.statusText());
            }
        });
        return lines;
    }
}
