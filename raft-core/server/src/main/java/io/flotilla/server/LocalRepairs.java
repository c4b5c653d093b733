package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.Groups;
import io.flotilla.Outcome;
import io.flotilla.RecordedReplica;
import io.flotilla.ReplicaRole;
import io.flotilla.placement.Placement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Rebuilds and resumes this server's replicas. The queue of rebuilds outlives its caller, and needs no quorum of the
 * servers' own group. After a restart, the host continues only the rebuilds that had begun. Thread safe.
 */
final class LocalRepairs {
    private static final int AT_ONCE = 4;
    private static final Duration ATTEMPT = Duration.ofSeconds(10);
    /** A rebuild that cannot begin is given up, so that it does not start long after the operator has moved on. */
    private static final long GIVE_UP_NS = TimeUnit.MINUTES.toNanos(10);

    private final ServerParts server;
    private final Groups groups;
    /** Starts the next attempts. It needs no shutdown, because its thread ends when it is idle. */
    private final Executor thread;
    // All of these are guarded by this.
    private final NavigableSet<Long> queued = new TreeSet<>();
    private final NavigableSet<Long> running = new TreeSet<>();
    private final NavigableSet<Long> done = new TreeSet<>();
    private final SortedMap<Long, String> failures = new TreeMap<>();
    private String job = "";
    private String obstacle = "";
    private boolean closed;

    LocalRepairs(ServerParts server) {
        this.server = server;
        this.groups = server.host().groups();
        this.thread = new ThreadPoolExecutor(
                0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> server.newThread("repair", task));
    }

    /** Queues a group, or with an empty text all of the application's. Skips what the current job has done. */
    synchronized AdminCall.Rebuilds rebuild(String group) {
        List<Long> wanted = groups.recorded().stream()
                .map(RecordedReplica::groupId)
                .filter(id -> group.isEmpty() ? !ReservedGroups.contains(id) : group.equals(id.toString()))
                .toList();
        if (wanted.isEmpty() && !group.isEmpty() && running.stream().noneMatch(id -> group.equals(id.toString()))) {
            throw new FlotillaException.InvalidRequest("server " + server.id() + " has no replica of group " + group
                    + "; flotilla group shows its servers");
        }
        if (queued.isEmpty() && running.isEmpty()) {
            job = UUID.randomUUID().toString();
            obstacle = "";
            done.clear();
            failures.clear();
        }
        wanted.stream()
                .filter(id -> !running.contains(id) && !done.contains(id))
                .forEach(queued::add);
        startNext();
        return progress();
    }

    synchronized AdminCall.Rebuilds progress() {
        return new AdminCall.Rebuilds(
                job, queued.size() + running.size(), done.size(), new TreeMap<>(failures), obstacle);
    }

    /** Lifts every quarantine, and starts those replicas and the ones that have failed to start. Blocks briefly. */
    CompletableFuture<AdminCall.Resumed> resume() {
        NavigableSet<Long> ids = new TreeSet<>();
        groups.recorded().stream()
                .filter(replica ->
                        !replica.started() && server.identity().mayStart(replica.groupId(), replica.replicaId()))
                .forEach(replica -> ids.add(replica.groupId()));
        server.host().info().groups().stream()
                .filter(group -> group.replicaRole() == ReplicaRole.QUARANTINED)
                .map(GroupInfo::groupId)
                .forEach(ids::add);
        ids.remove(Placement.METADATA_GROUP);
        ids.stream().map(groups::resume).toList().forEach(Await::get);
        return groups.startAllAsync(id -> ids.contains(id) ? server.resolver().factory(id) : null)
                .thenApply(failed -> {
                    SortedMap<Long, String> reasons = new TreeMap<>();
                    failed.forEach((id, cause) -> reasons.put(id, cause.getMessage()));
                    List<Long> started = new ArrayList<>(ids);
                    started.removeAll(reasons.keySet());
                    return new AdminCall.Resumed(started, reasons);
                });
    }

    synchronized void close() {
        closed = true;
    }

    private void startNext() {
        while (!closed && running.size() < AT_ONCE && !queued.isEmpty()) {
            long id = queued.first();
            queued.remove(id);
            running.add(id);
            failures.remove(id);
            attempt(id, replicaOf(id), System.nanoTime());
        }
    }

    private long replicaOf(long groupId) {
        return groups.recorded().stream()
                .filter(replica -> replica.groupId() == groupId)
                .mapToLong(RecordedReplica::replicaId)
                .findFirst()
                .orElse(0);
    }

    /** Another call after the rebuild has ended would start a new one, so a new replica is only waited for. */
    private void attempt(long id, long oldReplica, long sinceNs) {
        long current = replicaOf(id);
        CompletableFuture<?> step =
                current != 0 && current != oldReplica && server.host().reads().hasActiveVoter(id)
                        ? groups.ready(id, ATTEMPT)
                        : groups.rebuild(id, ATTEMPT);
        var unused = step.whenCompleteAsync(
                (nothing, cause) -> {
                    synchronized (this) {
                        FlotillaException failure = cause == null ? null : Await.unwrap(cause);
                        if (failure instanceof FlotillaException.DeadlineExceeded
                                && !closed
                                && (failure.outcome() != Outcome.NOT_APPLIED
                                        || System.nanoTime() - sinceNs < GIVE_UP_NS)) {
                            obstacle = String.valueOf(failure.getMessage());
                            attempt(id, oldReplica, sinceNs);
                            return;
                        }
                        running.remove(id);
                        obstacle = "";
                        if (failure == null) {
                            done.add(id);
                        } else {
                            failures.put(id, String.valueOf(failure.getMessage()));
                        }
                        startNext();
                    }
                },
                thread);
    }
}
