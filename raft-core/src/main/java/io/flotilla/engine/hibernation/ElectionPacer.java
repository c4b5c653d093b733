package io.flotilla.engine.hibernation;

import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import io.flotilla.replica.SleepState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many replicas of a step worker hold an election or check their peers at the same time. A queued replica
 * gets a slot when another replica has finished, so the rate follows the speed of the hosts. Owned by the worker.
 *
 * <p>A group without a quorum never finishes, and holds its slot for a whole election timeout. So there are two more
 * queues, each with its own equally large set of slots: one for groups whose quorum is on lost hosts, and one for other
 * elections that have failed before. Liveness: a replica takes a regular slot once per lost leader or returning host,
 * so the regular queues drain. The two retry queues are first in, first out, and each slot is freed within an election
 * timeout.
 *
 * <p>The slots protect the worker. The links belong to the host, so a replica also needs a turn on those that are
 * congested ({@link io.flotilla.engine.worker.LinkTurns}). Without one it goes to the end of its queue, so that groups
 * on other links pass it.
 */
final class ElectionPacer {
    /** The longest that replicas in {@link #later} wait while peers are winning elections, in election timeouts. */
    private static final int MAX_DEFERRAL = 60;
    /** Limits the replicas of each queue that one call passes over for lack of a turn. */
    private static final int MAX_SKIPPED = 256;

    private record Admitted(Replica replica, boolean election, long untilNs) {
        boolean isOver(long nowNs) {
            return nowNs - untilNs >= 0
                    || !replica.sleep().isAwake()
                    || (election
                            ? replica.raft().hasCommittedInTerm()
                            : replica.raft().support().reliesOnPulses());
        }
    }

    /** A queue of elections that are likely to fail, and its slots. */
    private static final class RetryQueue {
        final Set<Replica> waiting = new LinkedHashSet<>();
        final List<Admitted> slots = new ArrayList<>();
    }

    private final int maxAdmitted;
    private final Predicate<Replica> canReachQuorum;
    private final Predicate<Replica> tryTakeTurn;
    private final List<Admitted> admitted = new ArrayList<>();
    private final int maxUrgent;
    /**
     * Running elections that requests are waiting for. These have separate slots and no queue: a refused request
     * retries.
     */
    private final List<Admitted> urgent = new ArrayList<>();

    private final ArrayDeque<Replica> first = new ArrayDeque<>();
    private final ArrayDeque<Replica> later = new ArrayDeque<>();
    private final RetryQueue failed = new RetryQueue();
    private final RetryQueue unreachable = new RetryQueue();
    /**
     * When a peer last won an election as its group's first candidate (the voter chosen to campaign first); null if no
     * peer has.
     */
    private @Nullable Long peerProgressNs;
    /** When {@link #later} was last empty. */
    private long laterSinceNs;

    ElectionPacer(int maxAdmitted, int maxUrgent, Predicate<Replica> canReachQuorum, Predicate<Replica> tryTakeTurn) {
        this.tryTakeTurn = tryTakeTurn;
        this.maxUrgent = maxUrgent;
        this.maxAdmitted = maxAdmitted;
        this.canReachQuorum = canReachQuorum;
    }

    boolean hasBacklog() {
        return !first.isEmpty() || !later.isEmpty() || !failed.waiting.isEmpty() || !unreachable.waiting.isEmpty();
    }

    /** Gives the replica an election slot now, if one is free and no other replica is queued. */
    boolean tryAcquireSlot(Replica replica, long nowNs) {
        RetryQueue retry = retryQueueOf(replica);
        List<Admitted> slots = retry == null ? admitted : retry.slots;
        boolean othersWait = retry == null ? !first.isEmpty() || !later.isEmpty() : !retry.waiting.isEmpty();
        if (othersWait || slots.size() >= maxAdmitted || !tryTakeTurn.test(replica)) {
            return false;
        }
        occupySlot(slots, replica, true, nowNs);
        return true;
    }

    /**
     * Gives a slot to an election that requests are waiting for, unless {@code maxUrgent} such elections are in
     * progress.
     */
    boolean tryAcquireUrgentSlot(Replica replica, long nowNs) {
        if (urgent.size() >= maxUrgent || !tryTakeTurn.test(replica)) {
            return false;
        }
        urgent.add(new Admitted(replica, true, nowNs + replica.electionTimeoutNs()));
        return true;
    }

    /** Queues a suspended replica. It keeps its place if it is in a regular queue, or in the right retry queue. */
    void enqueue(Replica replica, boolean goesFirst, long nowNs) {
        boolean wasQueued = replica.sleep().isQueued();
        replica.sleep().enqueue();
        RetryQueue retry = retryQueueOf(replica);
        if (later.isEmpty()) {
            laterSinceNs = nowNs;
        }
        boolean moved = (retry != failed && failed.waiting.remove(replica))
                || (retry != unreachable && unreachable.waiting.remove(replica));
        if (moved || !wasQueued) {
            (retry != null ? retry.waiting : goesFirst ? first : later).add(replica);
        }
    }

    /** A copy of the retry queues. */
    List<Replica> queuedRetries() {
        List<Replica> all = new ArrayList<>(failed.waiting);
        all.addAll(unreachable.waiting);
        return all;
    }

    /** Records that a peer has won an election as first candidate. That peer probably has more elections queued. */
    void onPeerProgress(long nowNs) {
        peerProgressNs = nowNs;
    }

    /**
     * Passes queued replicas to {@code wake} while slots are free. Replicas that no longer need to be woken are
     * dropped.
     *
     * @param backlogNs how long to postpone the expiry of slots; election timeouts are postponed by the same time
     */
    void wakeQueued(long nowNs, long backlogNs, Consumer<Replica> wake) {
        urgent.removeIf(each -> each.isOver(nowNs - backlogNs));
        admitted.removeIf(each -> each.isOver(nowNs - backlogNs));
        wakeRegular(true, nowNs, wake);
        wakeRegular(false, nowNs, wake);
        wakeRetries(failed, nowNs, backlogNs, wake);
        wakeRetries(unreachable, nowNs, backlogNs, wake);
    }

    private void wakeRegular(boolean goesFirst, long nowNs, Consumer<Replica> wake) {
        ArrayDeque<Replica> queue = goesFirst ? first : later;
        int skipped = 0;
        while (admitted.size() < maxAdmitted
                && skipped < Math.min(MAX_SKIPPED, queue.size())
                && (goesFirst || isDue(queue.element(), nowNs))) {
            Replica replica = queue.remove();
            // A member's host may have been lost while the replica was queued.
            RetryQueue retry = retryQueueOf(replica);
            if (retry != null) {
                retry.waiting.add(replica);
            } else if (!tryStart(admitted, replica, goesFirst, nowNs, wake)) {
                queue.add(replica);
                skipped++;
            }
        }
    }

    private void wakeRetries(RetryQueue retry, long nowNs, long backlogNs, Consumer<Replica> wake) {
        retry.slots.removeIf(each -> each.isOver(nowNs - backlogNs));
        int skipped = 0;
        while (retry.slots.size() < maxAdmitted && skipped < Math.min(MAX_SKIPPED, retry.waiting.size())) {
            Replica replica = retry.waiting.iterator().next();
            retry.waiting.remove(replica);
            if (!tryStart(retry.slots, replica, false, nowNs, wake)) {
                retry.waiting.add(replica);
                skipped++;
            }
        }
    }

    /** Returns false if the replica must stay queued, because it has no turn on its links. */
    private boolean tryStart(
            List<Admitted> slots, Replica replica, boolean goesFirst, long nowNs, Consumer<Replica> wake) {
        SleepState state = replica.sleep();
        boolean needed = state.phase() == SleepState.Phase.PARKED
                || state.phase() == SleepState.Phase.UNSURE
                || (goesFirst && isAwakeWithoutElection(replica));
        if (needed && !tryTakeTurn.test(replica)) {
            return false;
        }
        state.dequeue();
        if (needed) {
            wake.accept(replica);
            occupySlot(slots, replica, replica.raft().leaderId() == 0, nowNs);
        }
        return true;
    }

    /**
     * Whether the replica is awake, but has seen neither a leader nor a candidate. A first candidate in this state
     * still gets a slot: it may have been woken by the pre-vote of a peer that cannot win.
     */
    private static boolean isAwakeWithoutElection(Replica replica) {
        return replica.isActive()
                && !replica.sleep().sawCandidate()
                && replica.raft().role() == RoleKind.FOLLOWER
                && replica.raft().leaderId() == 0;
    }

    private static void occupySlot(List<Admitted> slots, Replica replica, boolean election, long nowNs) {
        if (election) {
            replica.sleep().onElection();
        }
        slots.add(new Admitted(replica, election, nowNs + replica.electionTimeoutNs()));
    }

    /** Returns null for a replica that belongs in the regular queues. */
    private @Nullable RetryQueue retryQueueOf(Replica replica) {
        if (!canReachQuorum.test(replica)) {
            return unreachable;
        }
        return replica.sleep().triedElection() ? failed : null;
    }

    /**
     * Whether a replica in {@link #later} may get a slot. A parked replica waits while the first candidates on other
     * hosts are winning elections: competing with them would repeat their work, and move most leaders to the fastest
     * host.
     */
    private boolean isDue(Replica replica, long nowNs) {
        long timeoutNs = replica.electionTimeoutNs();
        return replica.sleep().phase() != SleepState.Phase.PARKED
                || peerProgressNs == null
                || nowNs - peerProgressNs >= timeoutNs
                || nowNs - laterSinceNs >= MAX_DEFERRAL * timeoutNs;
    }
}
