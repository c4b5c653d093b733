package io.flotilla.engine.hibernation;

import io.flotilla.codec.Handshake;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.liveness.HostPulses;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Timers;
import io.flotilla.model.Member;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import io.flotilla.replica.SleepState.Phase;
import java.util.ArrayList;
import java.util.List;

/**
 * Suspends replicas until the {@link ElectionPacer} has slots for them, and decides which go first. Owned by the step
 * worker.
 *
 * <p>Groups with a waiting proposal or read go first; a wait in {@code ready} does not count. The counter
 * {@code replicas_asleep} includes the queued replicas.
 */
record ElectionScheduler(
        ElectionPacer pacer, ActiveReplicas groups, Timers timers, PeerIncarnations peers, HostPulses pulses) {

    /** Suspends a leaderless replica until the pacer lets it start an election. */
    void park(Replica replica) {
        groups.input(replica, new LocalInput.LeaderLost());
        groups.suspend(replica, Phase.PARKED);
        for (Member member : replica.raft().membership().members().values()) {
            if (!peers.isOwn(member.hostId()) && !peers.lacksFeature(member.hostId(), Handshake.HIBERNATION)) {
                pulses.expectPulsesFrom(member.hostId(), timers.protocolNowNs());
            }
        }
        pacer.enqueue(replica, campaignsFirst(replica), timers.protocolNowNs());
    }

    /**
     * Queues a sleeping replica so that it wakes and checks its peers. Does nothing unless its phase is {@code ASLEEP}.
     */
    void queueToWake(Replica replica) {
        if (replica.sleep().phase() == Phase.ASLEEP) {
            replica.sleep().queueToWake();
            pacer.enqueue(
                    replica,
                    replica.raft().role() != RoleKind.LEADER && campaignsFirst(replica),
                    timers.protocolNowNs());
        }
    }

    /** Called when a host has returned. Requeues the failed elections of its groups as if they had not failed. */
    void retrySooner(String host) {
        for (Replica replica : pacer.queuedRetries()) {
            if (replica.memberOn(host) != 0) {
                replica.sleep().forgetElections();
                pacer.enqueue(replica, campaignsFirst(replica), timers.protocolNowNs());
            }
        }
    }

    boolean campaignsFirst(Replica replica) {
        return firstCandidate(replica) == replica.key().replicaId();
    }

    /**
     * Returns the live voter that should campaign first; 0 for none. Choosing by group id spreads the leaders and
     * avoids split votes.
     */
    long firstCandidate(Replica replica) {
        return firstCandidate(replica, "");
    }

    /** As {@link #firstCandidate(Replica)}, without a host that is lost although it may never have sent pulses. */
    long firstCandidate(Replica replica, String lostHost) {
        List<Long> voters = new ArrayList<>();
        replica.raft().membership().voters().forEach((id, host) -> {
            if (!pulses.isLost(host) && !host.equals(lostHost)) {
                voters.add(id);
            }
        });
        return voters.isEmpty() ? 0 : voters.get(Math.floorMod(replica.key().groupId(), voters.size()));
    }
}
