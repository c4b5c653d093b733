package io.flotilla.engine.hibernation;

import io.flotilla.replica.Replica;
import io.flotilla.replica.SleepState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many replicas of a step worker hold an election or check their peers at the same time. The next one is
 * admitted when another has finished, so the rate follows the speed of the hosts. Owned by the worker.
 */
final class ElectionPacer {
    /** The longest that {@link #later} waits for peers that are making progress, in election timeouts. */
    private static final int MAX_DEFERRAL = 60;

    private record Admitted(Replica replica, boolean election, long untilNs) {
        boolean isOver(long nowNs) {
            return nowNs - untilNs >= 0
                    || !replica.sleep().isAwake()
                    || (election && replica.raft().hasCommittedInTerm());
        }
    }

    private final int maxAdmitted;
    private final List<Admitted> admitted = new ArrayList<>();
    private final ArrayDeque<Replica> first = new ArrayDeque<>();
    private final ArrayDeque<Replica> later = new ArrayDeque<>();
    /** When a peer last won an election for which it goes first; null if none has. */
    private @Nullable Long peerProgressNs;
    /** When {@link #later} was last empty. */
    private long laterSinceNs;

    ElectionPacer(int maxAdmitted) {
        this.maxAdmitted = maxAdmitted;
    }

    boolean hasBacklog() {
        return !first.isEmpty() || !later.isEmpty();
    }

    /** Admits an election now, if there is room and nobody is queued. */
    boolean tryAdmit(Replica replica, long nowNs) {
        if (hasBacklog() || admitted.size() >= maxAdmitted) {
            return false;
        }
        return admitted.add(new Admitted(replica, true, nowNs + replica.electionTimeoutNs()));
    }

    void enqueue(Replica replica, boolean urgent, long nowNs) {
        if (later.isEmpty()) {
            laterSinceNs = nowNs;
        }
        if (!replica.sleep().queued) {
            replica.sleep().queued = true;
            (urgent ? first : later).add(replica);
        }
    }

    /** A peer has won an election for which it goes first, so it is probably still working through its own queue. */
    void onPeerProgress(long nowNs) {
        peerProgressNs = nowNs;
    }

    /** Passes queued replicas to {@code wake} while there is room. Those that have woken in the meantime are dropped. */
    void admit(long nowNs, Consumer<Replica> wake) {
        admitted.removeIf(each -> each.isOver(nowNs));
        while (admitted.size() < maxAdmitted
                && (!first.isEmpty() || (!later.isEmpty() && isDue(later.element(), nowNs)))) {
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

    /** Competing with the peers that go first would repeat their work, and move most leaders to the fastest host. */
    private boolean isDue(Replica replica, long nowNs) {
        long timeoutNs = replica.electionTimeoutNs();
        return replica.sleep().phase != SleepState.Phase.PARKED
                || peerProgressNs == null
                || nowNs - peerProgressNs >= timeoutNs
                || nowNs - laterSinceNs >= MAX_DEFERRAL * timeoutNs;
    }
}
