package io.flotilla.engine.runtime;

import io.flotilla.FlotillaException;
import io.flotilla.replica.GroupWork;
import io.flotilla.replica.LookupTask;
import io.flotilla.replica.ReplicaHandle;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The replicas whose tasks have recently blocked a thread of one pool, and their tasks that wait for a thread. They
 * share a part of the pool's threads, so that the rest serves other replicas. Guarded by the pool's lock.
 */
final class SlowReplicas {

    /** The limit for the waiting lookups of one replica. */
    private static final int MAX_WAITING = 4_096;

    private static final long REMEMBER_NS = 60_000_000_000L;

    private static final class Slow {
        final ArrayDeque<GroupWork> waiting = new ArrayDeque<>(0);
        long blockedNs;
        /** The extra threads whose blocked tasks have returned, and whose place no further task has taken. */
        int returnedThreads;
    }

    /**
     * While slow replicas hold this many threads, only one without a thread starts a task, up to twice this number. So
     * a replica that was slow once does not wait for those that always are.
     */
    final int maxThreads;

    /** Only lookups can reach this limit, because a replica has one task of any other kind at a time. */
    private final int maxThreadsOfOne;

    /** The replica that has waited longest for its turn is first. */
    private final Map<ReplicaHandle, Slow> slow = new LinkedHashMap<>();

    /** The tasks of forgotten replicas. */
    private final ArrayDeque<GroupWork> released = new ArrayDeque<>(0);

    /** The number of the worker that was last left as the only free one, and has then started a task. */
    private int lastFreeWorker = -1;

    private volatile boolean isEmpty = true;
    /** May stay true after the last task has left. */
    private volatile boolean hasWaiting;

    SlowReplicas(int poolThreads) {
        maxThreads = Math.max(32, 2 * poolThreads);
        maxThreadsOfOne = Math.max(4, poolThreads);
    }

    /** Thread safe. */
    boolean isEmpty() {
        return isEmpty;
    }

    void onBlocked(ReplicaHandle replica, long nowNs) {
        slow.computeIfAbsent(replica, any -> new Slow()).blockedNs = nowNs;
        isEmpty = false;
    }

    /**
     * Notes that a blocked task has returned on a thread that was replaced meanwhile. The replica's next task may take
     * its place, but only if other tasks have needed the replacement: a new thread has no thread-locals, and so can
     * make a call slow again.
     */
    void onThreadReturned(int worker, ReplicaHandle replica) {
        Slow state = slow.get(replica);
        if (state != null && worker != lastFreeWorker) {
            state.returnedThreads = Math.min(state.returnedThreads + 1, maxThreadsOfOne);
        }
    }

    /**
     * Notes that a task takes the pool's last free thread, and returns whether to replace that thread at once. A slow
     * call is usually followed by another, which would otherwise hold up the pool until it is found to block.
     */
    boolean onLastFreeThread(int worker, Runnable work) {
        lastFreeWorker = worker;
        Slow state = work instanceof GroupWork task ? slow.get(task.handle()) : null;
        if (state == null || state.returnedThreads == 0) {
            return false;
        }
        state.returnedThreads--;
        return true;
    }

    /** Thread safe. */
    boolean hasWaiting() {
        return hasWaiting;
    }

    /**
     * Returns a waiting task whose turn it is, or else the next one of the queue that may run; null if there is none.
     *
     * @param running returns the replica of each running task
     */
    @Nullable
    Runnable next(Supplier<@Nullable Runnable> queue, Supplier<List<ReplicaHandle>> running) {
        Runnable work = hasWaiting ? takeWaiting(running.get()) : null;
        while (work == null && (work = queue.get()) != null) {
            Slow state = work instanceof GroupWork task ? slow.get(task.handle()) : null;
            if (state != null && work instanceof GroupWork task && mustWait(task.handle(), running.get())) {
                if (state.waiting.size() >= MAX_WAITING && task instanceof LookupTask) {
                    return () -> task.abandon(new FlotillaException.Busy(
                            "too many reads wait for slow lookups of the state machine; back off"));
                }
                state.waiting.add(task);
                hasWaiting = true;
                work = null;
            }
        }
        return work;
    }

    private @Nullable GroupWork takeWaiting(List<ReplicaHandle> running) {
        if (!released.isEmpty() || holdAtLeast(2 * maxThreads, running)) {
            return released.poll();
        }
        boolean any = false;
        for (ReplicaHandle replica : slow.keySet()) {
            Slow state = Objects.requireNonNull(slow.get(replica));
            any |= !state.waiting.isEmpty();
            if (!state.waiting.isEmpty() && !mustWait(replica, running)) {
                slow.remove(replica);
                slow.put(replica, state);
                return state.waiting.remove();
            }
        }
        hasWaiting = any;
        return null;
    }

    /**
     * Forgets the replicas that stop, or that have not blocked a thread for a while. Also drops the lookups whose reads
     * have all ended, because no limit counts their memory any more. Returns whether tasks wait.
     */
    boolean expire(long nowNs) {
        slow.entrySet().removeIf(each -> {
            Slow state = each.getValue();
            state.waiting.removeIf(task -> task instanceof LookupTask lookup && lookup.skipIfUnwanted());
            boolean expired = nowNs - state.blockedNs >= REMEMBER_NS
                    || each.getKey().machine().isStopping();
            if (expired) {
                released.addAll(state.waiting);
            }
            return expired;
        });
        isEmpty = slow.isEmpty() && released.isEmpty();
        hasWaiting = !released.isEmpty() || slow.values().stream().anyMatch(state -> !state.waiting.isEmpty());
        return hasWaiting;
    }

    List<GroupWork> takeAll() {
        List<GroupWork> all = new ArrayList<>(released);
        slow.values().forEach(state -> all.addAll(state.waiting));
        released.clear();
        slow.clear();
        return all;
    }

    /** Whether the replica's other calls wait for these tasks. */
    boolean waitsFor(ReplicaHandle replica, List<ReplicaHandle> tasks) {
        Slow state = slow.get(replica);
        return state != null && !state.waiting.isEmpty() && mustWait(replica, tasks);
    }

    /** The groups that hold the threads, if slow replicas hold {@link #maxThreads}; otherwise empty. */
    List<Long> fillingGroups(List<ReplicaHandle> running) {
        return !holdAtLeast(maxThreads, running)
                ? List.of()
                : running.stream()
                        .filter(slow::containsKey)
                        .map(replica -> replica.config().groupId())
                        .distinct()
                        .sorted()
                        .limit(maxThreads)
                        .toList();
    }

    private boolean mustWait(ReplicaHandle replica, List<ReplicaHandle> running) {
        long own = running.stream().filter(replica::equals).count();
        return own >= maxThreadsOfOne || holdAtLeast(own == 0 ? 2 * maxThreads : maxThreads, running);
    }

    private boolean holdAtLeast(int threads, List<ReplicaHandle> running) {
        return running.size() >= threads
                && running.stream().filter(slow::containsKey).count() >= threads;
    }
}
