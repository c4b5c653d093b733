package io.flotilla.engine.liveness;

import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostMessage;
import io.flotilla.codec.HostMessage.Support.Step;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.liveness.HostPulses.Lapse;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import io.flotilla.model.Member;
import io.flotilla.model.Membership;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.raft.Support;
import io.flotilla.raft.Support.Liveness;
import io.flotilla.replica.Replica;
import io.flotilla.replica.SleepState;
import java.util.List;

/**
 * Makes and ends the agreements by which a leader and a member rely on {@link HostPulses} in place of heartbeats. Owned
 * by the step worker. The safety argument is in {@link Support}.
 *
 * <p>Liveness argument. Raft needs three things from heartbeats, and each has a replacement.
 *
 * <ol>
 *   <li>A follower must notice that its leader is gone. It relies on pulses only after an offer that carried the
 *       current epoch of the leader's worker. From that offer on, the leader sends a notice when it steps down, stops,
 *       fails or commits a change of members. The follower then gets the notice, or a later pulse with an unexpected
 *       epoch, or no pulse for a timeout. In each case its election timer runs again.
 * <li>A leader must notice that it has lost its quorum. The same holds with the roles reversed, from the acceptance on.
 * A member whose pulses arrive while its answers do not is found by {@link LossDetector}. The quorum check runs again
 * as soon as the remaining supporters no longer form a quorum.
 * <li>Lost messages must be repeated. A member that is not supporting, or not being streamed to, gets heartbeat rounds,
 * and paced rounds are first in, first out. A supporting member that owes an answer is watched by {@link LossDetector}.
 * A member that owes no answer has the whole log; if it still lacks the commit index after three election timeouts, it
 * asks for heartbeats until that index arrives.
 * </ol>
 *
 * <p>If only one side believes in the agreement, the other side corrects it: the leader by heartbeats and a new offer,
 * the follower by a withdrawal, and at its election timeout by a notice.
 */
public final class SupportAgreements {
    private final boolean enabled;
    private final ActiveReplicas groups;
    private final Timers timers;
    private final Outbound outbound;
    private final PeerIncarnations peers;
    private final HostPulses pulses;

    /** Whether this worker has stopped sending pulses. Its leaders then send heartbeats. */
    private boolean paused;

    public SupportAgreements(
            boolean enabled,
            ActiveReplicas groups,
            Timers timers,
            Outbound outbound,
            PeerIncarnations peers,
            HostPulses pulses) {
        this.enabled = enabled;
        this.groups = groups;
        this.timers = timers;
        this.outbound = outbound;
        this.peers = peers;
        this.pulses = pulses;
    }

    /** Whether replicas on that host may make support agreements. True for a host that has never connected. */
    public boolean isPossibleWith(String host) {
        return enabled && !peers.lacksFeature(host, Handshake.SUPPORT);
    }

    public boolean isPossibleWithAll(Replica replica) {
        for (Member member : replica.raft().membership().members().values()) {
            if (!isPossibleWith(member.hostId())) {
                return false;
            }
        }
        return true;
    }

    // ---- making agreements ------------------------------------------------------------------------------------------

    /** Offers support to the members that answer, and paces the heartbeats to those that do not. */
    public void onHeartbeat(Replica leader) {
        Support support = leader.raft().support();
        leader.raft().membership().members().forEach((id, member) -> {
            Liveness liveness = support.liveness(id);
            if (liveness == null || liveness == Liveness.PULSES) {
                return;
            }
            if (!isPossibleWith(member.hostId())) {
                if (liveness != Liveness.HEARTBEATS) {
                    // The member's host has been downgraded to a release without support agreements.
                    setLiveness(leader, id, Liveness.HEARTBEATS);
                }
            } else if (pulses.isLost(member.hostId())) {
                setLiveness(leader, id, Liveness.LOST);
            } else if (liveness == Liveness.LOST || support.hasTimedOut(id, timers.protocolNowNs())) {
                setLiveness(leader, id, Liveness.SILENT);
            } else if (support.hasAnswered(id)
                    && !paused
                    && !leader.raft().isTransferring()
                    && (leader.raft().isMembershipSettled() || support.isChangeBlocked())) {
                // Offer only under a committed membership: the commit of a membership change must notify the members
                // of the previous membership.
                recordAgreement(leader, "");
                send(leader, member.hostId(), Step.OFFER);
            }
        });
    }

    public void onSupport(HostMessage.Support message, String host) {
        Replica replica = groups.find(message.groupId(), message.groupUid());
        if (!enabled
                || replica == null
                || replica.failure() != null
                || message.term() != replica.raft().term()
                || !host.equals(replica.hostOf(message.replicaId()))) {
            return;
        }
        RaftNode raft = replica.raft();
        if (message.step() == Step.WITHDRAW) {
            useHeartbeats(replica, host);
            groups.touch(replica);
        } else if (!pulses.isCurrent(host, message.epoch())) {
            return;
        } else if (message.step() == Step.ACCEPT) {
            if (replica.sleep().agreedIn() != null && !paused && raft.support().hasAnswered(message.replicaId())) {
                setLiveness(replica, message.replicaId(), Liveness.PULSES);
            }
        } else if (raft.role() != RoleKind.LEADER && raft.leaderId() == message.replicaId()) {
            raft.support().relyOnPulses();
            replica.sleep().relyOnWorker(message.worker());
            recordAgreement(replica, host);
            send(replica, host, Step.ACCEPT);
        }
    }

    /** Records that other members may now rely on the replica's pulses. {@code leaderHost} is empty for a leader. */
    public static void recordAgreement(Replica replica, String leaderHost) {
        replica.sleep().agree(replica.raft().membership(), leaderHost);
    }

    private void send(Replica replica, String host, Step step) {
        outbound.send(
                host,
                new HostMessage.Support(
                        step,
                        replica.key().groupId(),
                        replica.groupUid(),
                        replica.key().replicaId(),
                        replica.raft().term(),
                        pulses.worker(),
                        pulses.epochFor(host)));
    }

    // ---- agreements ended by the other side -------------------------------------------------------------------------

    /** Handles a notice: the group's replica on that host has ended its agreements. */
    public void onNotice(Replica replica, String host) {
        useHeartbeats(replica, host);
        if (host.equals(replica.sleep().agreedWith())) {
            stopRelyingOnPulses(replica, timers.protocolNowNs());
        }
    }

    /** Whether the replica has an agreement that depends on the interrupted pulses. */
    public boolean reliesOn(Replica replica, Lapse lapse) {
        Support support = replica.raft().support();
        return support.reliesOnPulses()
                ? lapse.host().equals(replica.sleep().agreedWith())
                        && lapse.worker() == replica.sleep().leaderWorker()
                : support.liveness(replica.memberOn(lapse.host())) == Liveness.PULSES;
    }

    /**
     * Returns false if the lapse does not concern the replica, because the replica relies on the pulses of another
     * worker.
     */
    public boolean onLapse(Replica replica, Lapse lapse) {
        Support support = replica.raft().support();
        if (support.reliesOnPulses()) {
            boolean concerned = reliesOn(replica, lapse);
            if (concerned) {
                stopRelyingOnPulses(replica, lapse.heardNs());
            }
            return concerned;
        }
        long member = replica.memberOn(lapse.host());
        if (support.liveness(member) == Liveness.PULSES) {
            Liveness next = pulses.isLost(lapse.host()) ? Liveness.LOST : Liveness.SILENT;
            support.setLiveness(member, next, lapse.heardNs(), timers.protocolNowNs());
            groups.reschedule(replica);
        }
        return true;
    }

    /**
     * Restarts the election timer of a follower, and asks its leader for heartbeats. A sleeping follower asks when it
     * wakes.
     */
    public void stopRelyingOnPulses(Replica follower, long heardNs) {
        if (follower.raft().support().reliesOnPulses()) {
            follower.raft().support().stopRelying(heardNs);
            if (follower.sleep().isAwake()) {
                send(follower, follower.sleep().agreedWith(), Step.WITHDRAW);
                groups.reschedule(follower);
            }
        }
    }

    /**
     * Asks the leader for heartbeats. The follower keeps relying on pulses, because an overloaded leader may need more
     * than an election timeout to answer.
     */
    public void askForHeartbeats(Replica follower) {
        send(follower, follower.sleep().agreedWith(), Step.WITHDRAW);
    }

    /** Makes a leader send heartbeats to its member on that host. Does nothing if the replica does not lead. */
    public void useHeartbeats(Replica replica, String host) {
        setLiveness(replica, replica.memberOn(host), Liveness.HEARTBEATS);
    }

    private void setLiveness(Replica leader, long member, Liveness liveness) {
        Support support = leader.raft().support();
        if (support.liveness(member) != null) {
            support.setLiveness(member, liveness, timers.protocolNowNs(), timers.protocolNowNs());
            groups.reschedule(leader);
        }
    }

    // ---- agreements ended by this side ------------------------------------------------------------------------------

    /**
     * Pauses support while the log store is stalled and no pulses are sent. The leaders fall back to heartbeats, so
     * they can still serve reads and transfer leadership.
     */
    public void setPaused(boolean value) {
        boolean begins = value && !paused;
        paused = value;
        if (begins) {
            groups.all().forEach(this::forgetSupporters);
        }
    }

    private void forgetSupporters(Replica replica) {
        for (long member : replica.raft().membership().members().keySet()) {
            if (replica.raft().support().liveness(member) == Liveness.PULSES) {
                setLiveness(replica, member, Liveness.HEARTBEATS);
            }
        }
    }

    /**
     * Ends all agreements of a replica. A member that was just removed is notified too, since it gets no more
     * heartbeats.
     */
    public void withdraw(Replica replica) {
        SleepState state = replica.sleep();
        if (state.agreedIn() == null) {
            return;
        }
        if (state.agreedWith().isEmpty()) {
            notifyMembers(replica, List.of());
            forgetSupporters(replica);
        } else {
            pulses.sendNotice(state.agreedWith(), replica.key().groupId());
            replica.raft().support().stopRelying(timers.protocolNowNs());
        }
        state.endAgreement();
    }

    /** Sends a notice to the other members that may rely on the replica. */
    public void notifyMembers(Replica replica, List<Long> except) {
        Membership agreedIn = replica.sleep().agreedIn();
        if (agreedIn == null) {
            return;
        }
        agreedIn.members().forEach((id, member) -> {
            if (id != replica.key().replicaId() && !except.contains(id)) {
                pulses.sendNotice(member.hostId(), replica.key().groupId());
            }
        });
    }
}
