package io.flotilla.engine.hibernation;

import io.flotilla.replica.Replica;
import io.flotilla.replica.SleepState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Limits how many replicas of a step worker hold an election or check their peers at the same time. The next one is
 * admitted when another has finished, so the rate follows the speed of the hosts. Owned by the worker.
 */
final class ElectionPacer {
    private static final int MAX_ADMITTED = 256;

    private record Admitted(Replica replica, boolean election, long untilNs) {
        boolean isOver(long nowNs) {
            return nowNs - untilNs >= 0
                    || !replica.sleep().isAwake()
                    || (election && replica.raft().hasCommittedInTerm());
        }
    }

    private final List<Admitted> admitted = new ArrayList<>();
    private final ArrayDeque<Replica> first = new ArrayDeque<>();
    private final ArrayDeque<Replica> later = new ArrayDeque<>();

    boolean hasBacklog() {
        return !first.isEmpty() || !later.isEmpty();
    }

    /** Admits an election now, if there is room and nobody is queued. */
    boolean tryAdmit(Replica replica, long nowNs) {
        if (hasBacklog() || admitted.size() >= MAX_ADMITTED) {
            return false;
        }
        return admitted.add(new Admitted(replica, true, nowNs + replica.electionTimeoutNs()));
    }

    void enqueue(Replica replica, boolean urgent) {
        if (!replica.sleep().queued) {
            replica.sleep().queued = true;
            (urgent ? first : later).add(replica);
        }
    }

    /** Passes queued replicas to {@code wake} while there is room. Those that have woken in the meantime are dropped. */
    void admit(long nowNs, Consumer<Replica> wake) {
        admitted.removeIf(each -> each.isOver(nowNs));
        while (hasBacklog() && admitted.size() < MAX_ADMITTED) {
            Replica replica = first.isEmpty() ? later.remove() : first.remove();
            SleepState state = replica.sleep();
            state.queued = false;
            if (state.phase == SleepState.Phase.PARKED || state.phase == SleepState.Phase.UNSURE) {
                wake.accept(replica);
                admitted.add(
                        new Admitted(replica, replica.raft().leaderId() == 0, nowNs + replica.electionTimeoutNs()));
            }
        }
    }
}
