package io.flotilla.engine.hibernation;

import io.flotilla.engine.hibernation.HostPulses.Lapse;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.replica.Replica;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Iterator;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies each lapse (gap) in a peer's pulses to all replicas, a limited number per iteration. One long iteration would
 * delay this worker's own pulses, and so cause a lapse on the other hosts. Owned by the step worker.
 */
final class LapseQueue {
    private final ActiveReplicas groups;
    private final int replicasPerIteration;
    private final BiConsumer<Replica, Lapse> action;
    /** The lapses that wait to be applied: at most one for each worker of a peer. */
    private final ArrayDeque<Lapse> waiting = new ArrayDeque<>();

    private @Nullable Lapse current;
    private Iterator<Replica> remaining = Collections.emptyIterator();

    LapseQueue(ActiveReplicas groups, int replicasPerIteration, BiConsumer<Replica, Lapse> action) {
        this.groups = groups;
        this.replicasPerIteration = replicasPerIteration;
        this.action = action;
    }

    /** Queues a lapse, and starts to apply it at once if no other lapse is in progress. */
    void add(Lapse lapse) {
        if (waiting.stream().noneMatch(each -> each.host().equals(lapse.host()) && each.worker() == lapse.worker())) {
            waiting.add(lapse);
        }
        if (current == null) {
            applyNextBatch();
        }
    }

    /** The lapse that is being applied; null if there is none. */
    @Nullable
    Lapse current() {
        return current;
    }

    boolean hasWork() {
        return current != null;
    }

    /**
     * Applies lapses to the next batch of replicas, and returns the size of the batch. If the size is not 0, more work
     * may remain.
     */
    int applyNextBatch() {
        int count = 0;
        while (count < replicasPerIteration) {
            if (current != null && remaining.hasNext()) {
                Replica replica = remaining.next();
                if (groups.contains(replica)) {
                    action.accept(replica, current);
                }
                count++;
            } else {
                current = waiting.poll();
                if (current == null) {
                    remaining = Collections.emptyIterator();
                    break;
                }
                remaining = groups.allAwakeFirst().iterator(); // requests wait only at awake replicas
            }
        }
        return count;
    }
}
