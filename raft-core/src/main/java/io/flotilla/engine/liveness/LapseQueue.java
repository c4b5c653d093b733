package io.flotilla.engine.liveness;

import io.flotilla.engine.liveness.HostPulses.Lapse;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Timers;
import io.flotilla.replica.Replica;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Iterator;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Applies each lapse (gap) in a peer's pulses to all replicas, a limited number per iteration. One long iteration would
 * delay this worker's own pulses, and so cause a lapse on the other hosts. Owned by the step worker.
 */
public final class LapseQueue {
    /** For how many heartbeat intervals the awake replicas have the worker to themselves after a host is lost. */
    private static final int HEAD_START_BEATS = 2;

    private final ActiveReplicas groups;
    private final Timers timers;
    private final SupportAgreements agreements;
    private final int replicasPerIteration;
    private final BiConsumer<Replica, Lapse> action;
    /** The lapses that wait to be applied: at most one for each worker of a peer. */
    private final ArrayDeque<Lapse> waiting = new ArrayDeque<>();

    private @Nullable Lapse current;
    private Iterator<Replica> remaining = Collections.emptyIterator();
    /** No waiting lapse is started before this time. */
    private long notBeforeNs;

    public LapseQueue(
            ActiveReplicas groups,
            Timers timers,
            SupportAgreements agreements,
            int replicasPerIteration,
            BiConsumer<Replica, Lapse> action) {
        this.groups = groups;
        this.timers = timers;
        this.agreements = agreements;
        this.notBeforeNs = timers.nowNs();
        this.replicasPerIteration = replicasPerIteration;
        this.action = action;
    }

    /** Queues a lapse, and starts to apply it at once if no other lapse is in progress. */
    public void add(Lapse lapse) {
        if (waiting.stream().noneMatch(each -> each.host().equals(lapse.host()) && each.worker() == lapse.worker())) {
            waiting.add(lapse);
        }
        if (current == null) {
            applyNextBatch();
        }
    }

    /**
     * Queues a lapse for pulses that have timed out. If few of many replicas are awake, applies it to those at once and
     * to the rest a little later. Requests wait only at awake replicas, and the long pass would slow their elections.
     */
    public void addTimeout(Lapse lapse) {
        if (!groups.areManyAwake() && groups.suspendedCount() > replicasPerIteration) {
            if (waiting.isEmpty()) {
                notBeforeNs = timers.nowNs() + HEAD_START_BEATS * timers.heartbeatPeriodNs();
            }
            IntStream.range(0, groups.awakeCount())
                    .mapToObj(groups::get)
                    .toList()
                    .forEach(replica -> action.accept(replica, lapse));
        }
        add(lapse);
    }

    /** Returns an unfinished lapse in the pulses on which the replica relies; null if there is none. */
    @Nullable
    public Lapse find(Replica replica) {
        if (current != null && agreements.reliesOn(replica, current)) {
            return current;
        }
        for (Lapse lapse : waiting) {
            if (agreements.reliesOn(replica, lapse)) {
                return lapse;
            }
        }
        return null;
    }

    public boolean hasWaiting() {
        return !waiting.isEmpty();
    }

    public boolean hasWork() {
        return current != null;
    }

    /**
     * Applies lapses to the next batch of replicas, and returns the size of the batch. If the size is not 0, more work
     * may remain.
     */
    public int applyNextBatch() {
        int count = 0;
        while (count < replicasPerIteration) {
            if (current != null && remaining.hasNext()) {
                Replica replica = remaining.next();
                if (groups.contains(replica)) {
                    action.accept(replica, current);
                }
                count++;
            } else {
                current = timers.nowNs() - notBeforeNs >= 0 ? waiting.poll() : null;
                if (current == null) {
                    remaining = Collections.emptyIterator();
                    break;
                }
                remaining = groups.all().iterator();
            }
        }
        return count;
    }
}
