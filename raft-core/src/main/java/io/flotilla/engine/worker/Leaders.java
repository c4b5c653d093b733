package io.flotilla.engine.worker;

import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.raft.RoleKind;
import io.flotilla.raft.Support.Heartbeats;
import io.flotilla.replica.HandOver;
import io.flotilla.replica.Replica;
import io.flotilla.replica.Scheduled.WorkList;
import io.flotilla.replica.SleepState;
import java.util.ArrayDeque;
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
    /** While the log store is stalled, {@code HANDOVER_FACTOR * pacedRounds} leaders start a transfer each second. */
    private static final int HANDOVER_FACTOR = 4;
    /**
     * A leader's heartbeat rounds may be delayed only after this many are unanswered, so that a single lost message has
     * no effect.
     */
    private static final int UNPACED_ROUNDS = 2;

    private final ActiveReplicas groups;
    private final Timers timers;
    private final int pacedRounds;

    // The leaders that send a heartbeat every interval, and those that send paced (rate-limited) heartbeat rounds.
    // Stale entries are removed when polled.
    private final ArrayDeque<Replica> regular = new ArrayDeque<>();
    private final ArrayDeque<Replica> paced = new ArrayDeque<>();

    /**
     * The leaders that send a regular round in this interval. They are requeued behind the leaders that were skipped.
     */
    private final List<Replica> served = new ArrayList<>();

    /** Whether busy leaders currently send heartbeats only as often as idle leaders. */
    private boolean sendsFewer;

    Leaders(ActiveReplicas groups, Timers timers, int pacedRounds) {
        this.groups = groups;
        this.timers = timers;
        this.pacedRounds = pacedRounds;
    }

    boolean needHeartbeats() {
        return !regular.isEmpty() || !paced.isEmpty();
    }

    /** Queues a replica for the heartbeats that it needs now. */
    void onChanged(Replica replica) {
        Heartbeats needed = heartbeatsNeededBy(replica);
        if (needed == Heartbeats.REGULAR && replica.setListed(WorkList.REGULAR_HEARTBEATS, true)) {
            regular.add(replica);
        } else if (needed == Heartbeats.PACED && replica.setListed(WorkList.PACED_HEARTBEATS, true)) {
            paced.add(replica);
        }
    }

    private static Heartbeats heartbeatsNeededBy(Replica replica) {
        return replica.isActive() && replica.sleep().isAwake() ? replica.raft().heartbeats() : Heartbeats.NONE;
    }

    /**
     * Sends the heartbeats of one interval. Paced rounds go round robin, so their cost does not grow with the groups.
     */
    void sendHeartbeats() {
        // If many leaders need heartbeats, there is a mass election or many hosts have hibernation turned off. More
        // heartbeats would only queue up.
        sendsFewer = regular.size() > pacedRounds;
        int limit = roundLimit();
        sendRegularRounds(limit);
        sendPacedRounds(limit);
    }

    /**
     * The limit on paced or repeated heartbeat rounds per interval. It shrinks while received frames are queued,
     * because the responses would lengthen that backlog.
     */
    private int roundLimit() {
        long periodNs = timers.heartbeatPeriodNs();
        return (int) Math.max(1, pacedRounds * periodNs / Math.max(periodNs, timers.backlogNs()));
    }

    /**
     * Sends the regular heartbeat rounds. At most {@code limit} leaders, in turn, repeat a round that may still be
     * queued. Otherwise the repeats would grow with the round-trip time, and keep a long queue between two hosts from
     * draining.
     */
    private void sendRegularRounds(int limit) {
        int repeats = 0;
        for (int left = regular.size(); left > 0; left--) {
            Replica leader = regular.remove();
            leader.setListed(WorkList.REGULAR_HEARTBEATS, false);
            if (isDue(leader, Heartbeats.REGULAR)
                    && !(isRepeating(leader) && repeats++ >= limit)
                    && tryTakeTurn(leader)) {
                served.add(leader);
            } else {
                onChanged(leader);
            }
        }
        served.forEach(this::sendRound);
        served.clear();
    }

    private boolean isRepeating(Replica leader) {
        return sendsFewer
                && leader.raft().support().unansweredRounds() >= UNPACED_ROUNDS
                && groups.hooks().mayDelayRound(leader);
    }

    /** On congested links, a round needs a turn while the previous round may still be queued. */
    private boolean tryTakeTurn(Replica leader) {
        return !groups.turns().areLimited()
                || leader.raft().support().unansweredRounds() == 0
                || groups.turns().tryRepeatRound(leader)
                || !groups.hooks().mayDelayRound(leader);
    }

    private void sendPacedRounds(int limit) {
        int rounds = 0;
        for (int left = paced.size(); left > 0 && rounds < limit; left--) {
            Replica leader = paced.remove();
            leader.setListed(WorkList.PACED_HEARTBEATS, false);
            if (isDue(leader, Heartbeats.PACED) && tryTakeTurn(leader)) {
                rounds++;
                sendRound(leader);
            } else {
                onChanged(leader);
            }
        }
    }

    private boolean isDue(Replica leader, Heartbeats kind) {
        SleepState state = leader.sleep();
        boolean deferred = (state.isQuiet() || sendsFewer) && state.heartbeatDueNs() > timers.nowNs();
        return heartbeatsNeededBy(leader) == kind && !deferred;
    }

    private void sendRound(Replica leader) {
        groups.input(leader, HEARTBEAT_DUE);
        leader.roundNs = timers.protocolNowNs();
        // A follower campaigns only after a whole election timeout without messages, so an idle leader sends just three
        // heartbeats per timeout.
        long dueNs = timers.nowNs() + leader.electionTimeoutNs() / 3 - timers.heartbeatPeriodNs();
        leader.sleep().onHeartbeatSent(leader.raft().isQuiet(), dueNs);
        groups.hooks().onHeartbeat(leader);
    }

    /** Notifies the leaders that were streaming entries to a host that their messages may have been lost. */
    public void onUnreachable(String hostId) {
        for (Replica leader : all()) {
            long member = leader.memberOn(hostId);
            if (member != 0
                    && leader.raft().isStreamingTo(member)
                    && !leader.raft().isUpToDate(member)) {
                groups.input(leader, new LocalInput.Unreachable(member));
            }
        }
    }

    /** Lets leaders record the store incarnation of new members. A new member is invited only after that. */
    public void recordStores(PeerIncarnations peers) {
        all().forEach(leader -> recordStores(leader, peers));
    }

    /** As {@link #recordStores(PeerIncarnations)}, for one leader. */
    public void recordStores(Replica leader, PeerIncarnations peers) {
        Membership membership = leader.raft().membership();
        if (membership.isChanging() || !membership.learners().isEmpty()) {
            groups.input(leader, new LocalInput.StoresKnown(peers.storesFor(leader.raft(), membership)));
        }
    }

    /** The awake replicas that lead. Looks at every awake replica. */
    public List<Replica> all() {
        List<Replica> leaders = new ArrayList<>();
        for (int i = 0; i < groups.awakeCount(); i++) {
            Replica replica = groups.get(i);
            if (replica.failure() == null && replica.raft().role() == RoleKind.LEADER) {
                leaders.add(replica);
            }
        }
        return leaders;
    }

    /**
     * Gives up the leaderships of a host whose log store has stalled for {@code stallNs}. Its leaders cannot finish
     * writes, but their heartbeats would prevent elections.
     */
    void handOverOnStoreStall(long stallNs, Predicate<String> awaitsStore) {
        int remaining = HANDOVER_FACTOR * pacedRounds;
        boolean transferring = false;
        for (Replica leader : all()) {
            if (remaining > 0 && !leader.raft().isTransferring()) {
                groups.runGuarded(
                        leader, (replica, nowNs) -> replica.handOver().start(HandOver.Cause.STORE_STALL, nowNs));
                remaining -= leader.raft().isTransferring() ? 1 : 0;
            }
            transferring |= leader.raft().isTransferring();
            groups.runGuarded(
                    leader, (replica, nowNs) -> replica.handOver().stepDownIfStalled(stallNs, awaitsStore, nowNs));
            groups.touch(leader);
        }
        if (transferring) {
            LOG.warn(
                    "the log store has stalled for {} ms; transferring leadership to other hosts",
                    TimeUnit.NANOSECONDS.toMillis(stallNs));
        }
    }
}
