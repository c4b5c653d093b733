package io.flotilla.engine.worker;

import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.model.LocalInput;
import io.flotilla.model.Membership;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the periodic messages of a step worker's leader replicas, and transfers their leadership away when needed.
 * Owned by the step worker.
 */
public final class Leaders {
    private static final Logger LOG = LoggerFactory.getLogger(Leaders.class);
    private static final LocalInput HEARTBEAT_DUE = new LocalInput.HeartbeatDue();
    private static final LocalInput RESIGN = new LocalInput.Resign();
    /** So long, and two election timeouts, a store may be silent until its leaders have had their chance to hand over. */
    private static final long RESIGN_NS = 7_000_000_000L;

    private final ActiveReplicas groups;
    private final ArrayList<Replica> leaders = new ArrayList<>();
    /** Those with a commit index to tell. */
    private final ArrayList<Replica> lagging = new ArrayList<>();

    Leaders(ActiveReplicas groups) {
        this.groups = groups;
    }

    boolean isEmpty() {
        return leaders.isEmpty();
    }

    /** A replica has begun or ceased to lead. */
    public void onLeadership(Replica replica) {
        if (replica.failure() != null) {
            groups.policy().onGone(replica);
        }
        boolean leads = replica.failure() == null && replica.raft().role() == RoleKind.LEADER;
        if (replica.listAsLeader(leads)) {
            if (leads) {
                leaders.add(replica);
            } else {
                leaders.remove(replica);
            }
        }
    }

    /** The replica is no longer here. */
    void forget(Replica replica) {
        if (replica.listAsLeader(false)) {
            leaders.remove(replica);
        }
        if (replica.listAsLagging(false)) {
            lagging.remove(replica);
        }
    }

    /**
     * They speak; those with nothing to say but that they are there, about three times in an election timeout, so that
     * idle groups cost a third. Nothing is decided by how often a leader is heard, only by its silence for a whole timeout.
     */
    void beat(long now, long periodNs) {
        for (Replica leader : all()) {
            if (!leader.isResting(now)) {
                groups.input(leader, HEARTBEAT_DUE);
                leader.rest(now + leader.electionTimeoutNs() / 3 - periodNs);
                groups.policy().onHeartbeat(leader);
            }
        }
    }

    /** The turn of a replica is over: if it leads and some member does not know the commit index, that is told in time. */
    void onActed(Replica replica) {
        if (replica.raft().wantsCommitDue() && replica.listAsLagging(true)) {
            lagging.add(replica);
        }
    }

    boolean anyCommitLagging() {
        return !lagging.isEmpty();
    }

    /** They tell members the commit index that rode on nothing; how many do. */
    int tellCommit() {
        int count = lagging.size();
        for (int i = 0; i < count; i++) {
            Replica leader = lagging.get(i);
            leader.listAsLagging(false);
            if (leader.raft().wantsCommitDue()) {
                groups.input(leader, new LocalInput.CommitDue());
            }
        }
        lagging.clear();
        return count;
    }

    public void onUnreachable(String hostId) {
        for (int i = 0; i < leaders.size(); i++) {
            Replica leader = leaders.get(i);
            long member = leader.memberOn(hostId);
            if (member != 0 && leader.raft().isStreamingTo(member)) {
                groups.input(leader, new LocalInput.Unreachable(member));
            }
        }
    }

    /** Lets leaders record the store incarnation of new members, which are not invited before that. */
    public void recordStores(PeerIncarnations peers) {
        for (Replica leader : new ArrayList<>(leaders)) {
            Membership membership = leader.raft().membership();
            if (membership.isChanging() || !membership.learners().isEmpty()) {
                groups.input(leader, new LocalInput.StoresMet(peers.storesFor(leader.raft(), membership)));
            }
        }
    }

    /** A copy of the list of replicas that lead. */
    public List<Replica> all() {
        return new ArrayList<>(leaders);
    }

    /**
     * The store owes an answer since {@code silentNs}: its host leads no longer than it must. Its leaders finish nothing that needs this
     * store, and with their heartbeats they keep others from leading. Whoever cannot be succeeded in order, because the
     * others lack entries that only this store has, resigns; the others elect one of themselves.
     */
    void leaveForStore(long silentNs, long now, Predicate<String> awaitsStore) {
        if (handOver(now)) {
            LOG.warn(
                    "the log store has stalled for {} ms; transferring leadership to other hosts",
                    TimeUnit.NANOSECONDS.toMillis(silentNs));
        }
        for (Replica leader : new ArrayList<>(leaders)) {
            // A voter that has restarted cannot be heard before the stalled store has recorded that.
            if (silentNs > RESIGN_NS + 2 * leader.electionTimeoutNs()
                    && (successor(leader, now) != 0
                            || leader.raft().membership().voters().values().stream()
                                    .anyMatch(awaitsStore))) {
                groups.input(leader, RESIGN);
            }
        }
    }

    /** Those with a successor that is there give their leadership to it; true if any does. */
    private boolean handOver(long now) {
        boolean underWay = false;
        for (Replica leader : new ArrayList<>(leaders)) {
            long successor = successor(leader, now);
            if (successor != 0) {
                underWay = true;
                if (!leader.raft().isTransferring()) {
                    groups.input(leader, new LocalInput.Transfer(successor));
                }
            }
        }
        return underWay;
    }

    /** The voter that is to lead instead; 0 if none was heard lately. */
    private static long successor(Replica leader, long now) {
        return leader.raft().successor(now - leader.electionTimeoutNs());
    }
}
