package io.flotilla.replica;

import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.raft.Serving;
import io.flotilla.request.TransferRequest;
import io.flotilla.snapshot.DiskReports;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Hands over the leadership of one replica: chooses the target, starts the transfer, and decides what follows a
 * failure. Its callers only say why, and repeat the call for as long as their reason lasts. Owned by the step worker.
 *
 * <p>A transfer stops proposals until its target has the whole log, for at most an election timeout (thesis §3.10). If
 * it fails, the next one goes to another successor, or to the same one after a growing pause, because each blocks
 * writes. A planned transfer first waits for the leader's calls to other systems, and proposals continue meanwhile.
 *
 * <p>A slow or draining host cannot wait for that, because its link may never deliver the log in time. Its leader steps
 * down if the others can elect a successor, which needs no message from this host. A slow host also does that if no
 * transfer can start. If the others cannot elect one, the leader keeps transferring, so that the backlog only shrinks.
 * So does a leader with a lease, whose voters would have to wait for the lease to expire. The safety argument is in
 * {@code io.flotilla.raft.WithheldCandidacy}.
 */
public final class HandOver {
    /** Why the leadership should move. */
    public enum Cause {
        /** A caller has named the target. */
        REQUEST,
        /** A balancer has chosen the target, or the target's state machine is far ahead of this one. */
        BETTER_VOTER,
        /** The host is draining. */
        DRAIN,
        /** A membership change removes this replica. */
        REMOVAL,
        /** The host's log store has stalled. */
        STORE_STALL
    }

    /**
     * The shortest pause, in election timeouts from the start of a transfer. A failed one blocks writes for one of
     * them.
     */
    private static final int PAUSE_TIMEOUTS = 5;

    private static final long MAX_PAUSE_NS = 60_000_000_000L;
    /** After a store stall of this length plus two election timeouts, a leader steps down. */
    private static final long STALL_STEP_DOWN_NS = 7_000_000_000L;

    /** A pause of the leader's calls lasts this much longer than a transfer. A drain renews it about once a second. */
    private static final long CALL_PAUSE_MARGIN_NS = 2_000_000_000L;

    private static final LocalInput STEP_DOWN = new LocalInput.StepDown();
    private static final LocalInput STEP_DOWN_AND_WAIT = new LocalInput.StepDownAndWait();

    private final Replica replica;
    private final RaftNode raft;
    private final ReplicaServices services;
    /** The targets so far, the latest last. */
    private final List<Long> tried = new ArrayList<>(2);

    /** The cause of the transfer in progress; null if there is none, or the protocol has started it. */
    private @Nullable Cause cause;
    /** The cause of a transfer whose failure {@link #process} has yet to handle. */
    private @Nullable Cause failed;

    private @Nullable TransferRequest requested;
    private long term;
    private long startedNs;
    /** The time from {@link #startedNs} after which a target may be tried again. */
    private long pauseNs;

    HandOver(Replica replica, ReplicaServices services) {
        this.replica = replica;
        this.raft = replica.raft();
        this.services = services;
    }

    /**
     * Starts a transfer to the best successor, unless one is in progress, or all successors have failed a short while
     * ago. Among the best, it chooses the voter with the least lag.
     */
    public void start(Cause why, long nowNs) {
        start(why, hosts -> hosts.get(0), () -> false, nowNs);
    }

    /**
     * As {@link #start(Cause, long)}, for a drain. The leader's calls are paused only if there is a successor.
     *
     * @param chooser picks one of the hosts that are equally good
     * @param waitNs how much longer the drain may wait for the leader's calls
     */
    public void drain(Function<List<String>, String> chooser, long waitNs, long nowNs) {
        start(Cause.DRAIN, chooser, () -> pauseCalls(waitNs) && waitNs > 0, nowNs);
    }

    /**
     * Pauses the leader's calls to other systems for one transfer. Returns whether to wait for those that run, which a
     * leader that should hand over anyway does not.
     */
    boolean pauseCalls(long waitNs) {
        boolean mayWait = !replica.lag.cannotServe()
                && !replica.handle().isDamaged()
                && !replica.isStateDiskFull()
                && !services.peers().isSlow(services.host().hostId());
        long forNs = replica.electionTimeoutNs() + CALL_PAUSE_MARGIN_NS;
        return services.host().leaderCalls().get().pause(replica.groupId(), forNs, mayWait ? waitNs : 0) && mayWait;
    }

    private void start(Cause why, Function<List<String>, String> chooser, BooleanSupplier mustWait, long nowNs) {
        if (raft.isTransferring()) {
            return;
        }
        List<Long> successors = successors(replica, services, why != Cause.BETTER_VOTER, nowNs);
        if (successors.isEmpty() && why == Cause.REMOVAL) {
            successors =
                    raft.serving().voters(nowNs); // even a draining host is better than a change that cannot finish
        }
        List<Long> best = best(successors);
        // A leader with a stalled store completes no writes, so its transfers block none.
        if (!best.isEmpty() && (why == Cause.STORE_STALL || !isPaused(best.get(0))) && !mustWait.getAsBoolean()) {
            String host = chooser.apply(best.stream().map(replica::hostOf).toList());
            transferTo(
                    best.stream()
                            .filter(voter -> replica.hostOf(voter).equals(host))
                            .findFirst()
                            .orElseThrow(),
                    why,
                    nowNs);
        }
    }

    /** See {@link Replica#successors}. */
    static List<Long> successors(Replica leader, ReplicaServices services, boolean mustLeave, long nowNs) {
        Serving serving = leader.raft().serving();
        List<Long> all = serving.voters(nowNs).stream()
                .filter(voter -> services.peers().acceptsLeaders(leader.hostOf(voter)))
                .toList();
        List<Long> sound = all.stream()
                .filter(voter -> !serving.isDamaged(voter) && !hasFullDisk(leader, services, voter))
                .toList();
        return sound.isEmpty() && mustLeave ? all : sound;
    }

    private static boolean hasFullDisk(Replica leader, ReplicaServices services, long voter) {
        DiskReports.Report disk = services.host().diskSpace().reports().of(leader.hostOf(voter));
        return disk != null && disk.isBelowFloor() && leader.handle().machine().home() != null;
    }

    /** Asks for a transfer to a voter. It waits for its turn like a caller's, so that the worker's limit applies. */
    void request(long target) {
        if ((requested == null || requested.isDone()) && !replica.hasTransfer() && !isPaused(target)) {
            requested = TransferRequest.urgent(replica.groupId(), target, PAUSE_TIMEOUTS * replica.electionTimeoutNs());
            services.submit(requested);
        }
    }

    /** Starts a transfer to a successor. */
    void transferTo(long target, Cause why, long nowNs) {
        if (!raft.isTransferring()) {
            recordAttempt(target, why, services.nowNs());
            cause = why;
        }
        replica.recordTime(nowNs);
        replica.onInput(new LocalInput.Transfer(target), nowNs);
    }

    /**
     * Steps down after a long stall of the log store. No transfer can finish if only this store has some entries.
     *
     * @param awaitsStore whether the messages of a restarted host are dropped until the stalled store records the
     *     restart
     */
    public void stepDownIfStalled(long stallNs, Predicate<String> awaitsStore, long nowNs) {
        if (stallNs > STALL_STEP_DOWN_NS + 2 * replica.electionTimeoutNs()
                && (raft.serving().hasResponsiveVoter(voter -> true, nowNs)
                        || raft.membership().voters().values().stream().anyMatch(awaitsStore))) {
            replica.onInput(STEP_DOWN, nowNs);
        }
    }

    /** Whether a transfer to that voter has failed a short while ago. */
    boolean isPaused(long target) {
        return recentTargets().contains(target) && services.nowNs() - startedNs < pauseNs;
    }

    /** Permits the next transfer at once. */
    public void endPause() {
        pauseNs = 0;
    }

    /** Records the end of a transfer. Gives the protocol no input, because its update is being read. */
    void onEnded(Update.TransferEnded ended) {
        if (raft.isTransferring()) {
            return; // a second transfer was refused
        }
        if (ended.success() && cause != Cause.DRAIN) {
            tried.clear(); // a drain keeps its pause, in case the leadership keeps coming back
        } else if (!ended.success() && cause == null) {
            recordAttempt(ended.target(), Cause.REMOVAL, services.nowNs() - replica.electionTimeoutNs());
        } else if (!ended.success()) {
            failed = cause;
        }
        cause = null;
    }

    /**
     * Follows up on a failed transfer, also that of a membership change. Call before proposals are appended. Returns
     * whether the protocol may have work.
     */
    boolean process(long nowNs) {
        Cause why = failed;
        failed = null;
        if (raft.serving().awaitsSuccessor()) {
            start(Cause.REMOVAL, nowNs);
            return true;
        }
        if (why == null) {
            return false;
        }
        // If TimeoutNow was sent, the link has delivered the log, and another transfer is quicker than an election.
        boolean urgent = services.peers().isSlow(services.host().hostId())
                ? why == Cause.DRAIN || why == Cause.BETTER_VOTER
                : why == Cause.DRAIN && !raft.hasSentTimeoutNow();
        if (!urgent || raft.role() != RoleKind.LEADER || raft.isTransferring()) {
            return false;
        }
        if (!tryStepDown(nowNs) && !raft.hasSentTimeoutNow()) {
            keepTransferring(why, nowNs);
        }
        return true;
    }

    /**
     * Follows up on a balancer's transfer that could not start. A slow host does not wait for a successor, because
     * its link may keep delaying the responses that would show one. A new leader has yet to hear from its voters.
     */
    void onRefused(long nowNs) {
        if (services.peers().isSlow(services.host().hostId())
                && !raft.isTransferring()
                && raft.hasCommittedInTerm()
                && replica.successors(nowNs).isEmpty()) {
            tryStepDown(nowNs);
        }
    }

    /** Steps down if the others can elect a successor at once. Returns whether it did. */
    private boolean tryStepDown(long nowNs) {
        if (raft.usesLeases()
                || raft.membership().voters().keySet().stream().noneMatch(voter -> canOthersElect(voter, nowNs))) {
            return false;
        }
        replica.onInput(STEP_DOWN_AND_WAIT, nowNs);
        return true;
    }

    /** Starts the next transfer now, or permits it as soon as a successor responds again. */
    private void keepTransferring(Cause why, long nowNs) {
        List<Long> successors = replica.successors(nowNs);
        if (successors.isEmpty()) {
            endPause();
            return;
        }
        long last = tried.get(tried.size() - 1);
        cause = why;
        replica.onInput(new LocalInput.Transfer(successors.contains(last) ? last : successors.get(0)), nowNs);
    }

    private boolean canOthersElect(long candidate, long nowNs) {
        String host = replica.hostOf(candidate);
        // A host with a blocked store cannot persist a vote, and a draining one may stop before it is asked.
        LongPredicate reaches = voter -> services.peers().isHeard(replica.hostOf(voter))
                && services.peers().acceptsLeaders(replica.hostOf(voter))
                && !services.peers().isLinkDown(replica.hostOf(voter), host);
        return raft.serving().canOthersElect(candidate, reaches, nowNs);
    }

    private void recordAttempt(long target, Cause why, long atNs) {
        List<Long> recent = List.copyOf(recentTargets());
        long shortestNs = PAUSE_TIMEOUTS * replica.electionTimeoutNs();
        if (recent.contains(target)) {
            pauseNs = Math.max(shortestNs, Math.min(MAX_PAUSE_NS, 2 * pauseNs));
        } else {
            pauseNs = why == Cause.DRAIN ? 0 : shortestNs; // a host that closes has time for only one more attempt
        }
        tried.clear();
        recent.stream().filter(voter -> voter != target).forEach(tried::add);
        tried.add(target);
        term = raft.term();
        startedNs = atNs;
    }

    /** The targets to avoid. In a later term only the last one counts, and after a long time none. */
    private List<Long> recentTargets() {
        if (tried.isEmpty() || services.nowNs() - startedNs > pauseNs + MAX_PAUSE_NS) {
            return List.of();
        }
        return raft.term() == term ? tried : tried.subList(tried.size() - 1, tried.size());
    }

    /**
     * The successors that were not tried, or else the one that was tried longest ago. Among those, links that are down
     * count first, then slowness, then other bad links.
     */
    private List<Long> best(List<Long> successors) {
        List<Long> recent = recentTargets();
        List<Long> untried = cheapest(successors, recent::indexOf);
        List<Long> connected = cheapest(untried, voter -> countLinks(voter, services.peers()::isLinkDown));
        List<Long> fast = cheapest(connected, voter -> services.peers().isSlow(replica.hostOf(voter)) ? 1 : 0);
        return cheapest(fast, voter -> countLinks(voter, services.peers()::isLinkBad));
    }

    private int countLinks(long voter, BiPredicate<String, String> counts) {
        return (int) raft.membership().members().values().stream()
                .filter(member -> counts.test(replica.hostOf(voter), member.hostId()))
                .count();
    }

    private static List<Long> cheapest(List<Long> voters, ToIntFunction<Long> cost) {
        List<Long> cheapest = new ArrayList<>();
        int lowest = Integer.MAX_VALUE;
        for (Long voter : voters) {
            int own = cost.applyAsInt(voter);
            if (own < lowest) {
                cheapest.clear();
                lowest = own;
            }
            if (own == lowest) {
                cheapest.add(voter);
            }
        }
        return cheapest;
    }
}
