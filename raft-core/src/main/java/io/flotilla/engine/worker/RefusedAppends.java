package io.flotilla.engine.worker;

import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.raft.RaftNode;
import io.flotilla.replica.Replica;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Pauses the leaders whose entries a step worker has no memory for, and invites them again in order. Owned by that
 * worker. It also pauses the leader of a replica whose {@link io.flotilla.replica.WaitingLog} is at its limit,
 * or whose state disk is full.
 *
 * <p>It needs no messages of its own, so it works with leaders of any release. The refusal is an ordinary rejection,
 * after which the leader sends a probe and waits. The invitation is the delayed answer to that probe.
 */
public final class RefusedAppends {
    /** An invited leader is expected to send at least this much. */
    private static final long MIN_INVITED_BYTES = 64 << 10;

    private static final class Refusal {
        final long term;
        final long bytes;

        @Nullable
        Replicate probe;

        Refusal(Replicate append) {
            this.term = append.term();
            this.bytes = Math.max(MIN_INVITED_BYTES, LogMemory.bytesOf(append.blocks()));
        }
    }

    private final ActiveReplicas groups;
    private final Timers timers;
    private final Map<Replica, Refusal> refused = new LinkedHashMap<>();

    public RefusedAppends(ActiveReplicas groups, Timers timers) {
        this.groups = groups;
        this.timers = timers;
    }

    /** The number of replicas whose leader waits for an invitation. */
    public int count() {
        return refused.size();
    }

    /** Returns the message to give the replica in place of this one; null for none. */
    public @Nullable Message admit(Replica replica, Message message) {
        if (!(message instanceof Replicate append)
                || append.previousIndex() > replica.raft().lastIndex()) {
            return message;
        }
        if ((replica.isInstalling() || replica.awaitsSpace())
                && extendsLog(replica.raft(), append)
                && replica.offers().refusesEntries()) {
            return append.blocks().isEmpty() ? null : append.probeAfter(); // the leader repeats its probe
        }
        Refusal refusal = refused.isEmpty() ? null : refused.get(replica);
        if (refusal != null && refusal.term == append.term()) {
            refusal.probe = append.probeBefore();
        } else if (groups.memory().hasCapacityFor(replica, append, groups.awakeCount(), timers.nowNs())) {
            return message;
        } else {
            refused.put(replica, new Refusal(append));
        }
        return append.blocks().isEmpty() ? null : append.probeAfter();
    }

    private static boolean extendsLog(RaftNode raft, Replicate append) {
        return append.previousIndex() == raft.lastIndex() && append.previousTerm() == raft.termAt(raft.lastIndex());
    }

    /**
     * Invites as many leaders as there is memory for, by passing their probes to {@code deliver}. Call it periodically.
     */
    public void invite(BiConsumer<Replica, Message> deliver) {
        LogMemory memory = groups.memory();
        long spareBytes = Math.max(memory.spareBytes(), memory.mayExceedLimit(timers.nowNs()) ? 1 : 0);
        var waiting = refused.entrySet().iterator();
        while (spareBytes > 0 && waiting.hasNext()) {
            Map.Entry<Replica, Refusal> first = waiting.next();
            waiting.remove();
            Replicate probe = first.getValue().probe;
            if (first.getKey().isActive()) {
                spareBytes -= first.getValue().bytes;
                if (probe != null) {
                    deliver.accept(first.getKey(), probe);
                }
            }
        }
    }
}
