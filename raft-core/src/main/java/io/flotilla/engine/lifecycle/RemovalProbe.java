package io.flotilla.engine.lifecycle;

import io.flotilla.codec.HostMessage;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import io.flotilla.replica.Scheduled.WorkList;
import io.flotilla.spi.Transport;

/**
 * Detects that a replica was removed while it was offline. All members that it knows may have left too, so none would
 * notify it. When a replica has had no leader for a while, its host therefore queries all peers, and any peer that
 * knows of the removal reports it. If the replica is still a member, the query wakes its leader, which the replica's
 * pre-votes may not reach either. Owned by the step worker.
 */
public final class RemovalProbe {
    private final Transport transport;
    private final ActiveReplicas groups;
    private final Outbound outbound;

    public RemovalProbe(Transport transport, ActiveReplicas groups, Outbound outbound) {
        this.transport = transport;
        this.groups = groups;
        this.outbound = outbound;
    }

    /**
     * Asks the peers whether a replica was removed, if it has had no leader at this call and the previous one. Call
     * every few seconds.
     */
    public void check(Replica replica) {
        boolean leaderless = replica.raft().leaderId() == 0;
        boolean changed = replica.setListed(WorkList.LEADERLESS, leaderless);
        // If the replica has tried an election, ask at once: a replica that the pacer suspends is seldom awake at two
        // checks in a row.
        if (leaderless && (replica.sleep().triedElection() || (!changed && !awaitsFirstElection(replica)))) {
            queryPeers(replica);
        }
    }

    /**
     * Whether the replica is one of many that wait for their first election. Such replicas send no queries, because the
     * queries would delay the elections.
     */
    private boolean awaitsFirstElection(Replica replica) {
        return groups.areManyAwake()
                && !replica.sleep().isUsed()
                && replica.raft().role() == RoleKind.FOLLOWER
                && replica.raft().nextDeadlineNs() != Long.MAX_VALUE;
    }

    private void queryPeers(Replica replica) {
        HostMessage question = new HostMessage.RemovalQuery(
                replica.key().groupId(), replica.groupUid(), replica.key().replicaId());
        transport.connections().forEach((host, connection) -> {
            if (connection.connected()) {
                outbound.send(host, question);
            }
        });
    }

    /** Called when a peer asks whether its replica was removed. */
    public void onQuery(HostMessage.RemovalQuery orphan, String fromHost) {
        Replica replica = groups.find(orphan.groupId(), orphan.groupUid());
        if (replica == null || replica.failure() != null) {
            return;
        }
        // Wake no other replicas than these: a parked replica that is woken would send queries of its own.
        if (replica.raft().isRemoved(orphan.replicaId())) {
            groups.runGuarded(replica, (r, now) -> r.onRemovalQuery(orphan.replicaId(), fromHost, now));
            groups.touch(replica);
        } else if (replica.raft().role() == RoleKind.LEADER && replica.memberOn(fromHost) == orphan.replicaId()) {
            groups.touch(replica);
            groups.hooks().onLeaderlessMember(replica, fromHost);
        }
    }
}
