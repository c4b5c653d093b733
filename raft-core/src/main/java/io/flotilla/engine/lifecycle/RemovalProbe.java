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
 * knows of the removal reports it. Owned by the step worker.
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

    /** Asks about a replica that had no leader at the previous call either. Call every few seconds. */
    public void check(Replica replica) {
        boolean leaderless = replica.raft().leaderId() == 0;
        boolean changed = replica.setListed(WorkList.LEADERLESS, leaderless);
        // A replica that takes turns with others in the election pacer is seldom awake at two checks in a row.
        if (leaderless && (replica.sleep().triedElection || (!changed && !awaitsFirstElection(replica)))) {
            ask(replica);
        }
    }

    /** After a start of many groups, queries from all of them would delay their elections. */
    private boolean awaitsFirstElection(Replica replica) {
        return groups.areManyAwake()
                && !replica.sleep().used
                && replica.raft().role() == RoleKind.FOLLOWER
                && replica.raft().nextDeadlineNs() != Long.MAX_VALUE;
    }

    private void ask(Replica replica) {
        HostMessage question = new HostMessage.RemovalQuery(
                replica.key().groupId(), replica.groupUid(), replica.key().replicaId());
        transport.connections().forEach((host, connection) -> {
            if (connection.connected()) {
                outbound.send(host, question);
            }
        });
    }

    /** A peer asks whether its replica was removed. */
    public void onQuery(HostMessage.RemovalQuery orphan, String fromHost) {
        Replica replica = groups.find(orphan.groupId(), orphan.groupUid());
        // Any other query must not wake the replica: one that waits for its election would then send queries too.
        if (replica != null && replica.failure() == null && replica.raft().isRemoved(orphan.replicaId())) {
            groups.guarded(replica, (r, now) -> r.onRemovalQuery(orphan.replicaId(), fromHost, now));
            groups.touch(replica);
        }
    }
}
