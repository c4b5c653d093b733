package io.flotilla.engine.lifecycle;

import io.flotilla.codec.HostMessage;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.replica.Replica;
import io.flotilla.spi.Transport;
import java.util.TreeSet;

/**
 * Detects that a replica was removed while it was offline. All members that it knows may have left too, so none would
 * notify it. When a replica has had no leader for a while, its host therefore queries all peers, and any peer that
 * knows of the removal reports it. Owned by the step worker.
 */
public final class RemovalProbe {
    private static final long PERIOD_NS = 5_000_000_000L;

    private final Transport transport;
    private final ActiveReplicas groups;
    private final Outbound outbound;
    /** Groups without a leader at the last look. */
    private TreeSet<Long> before = new TreeSet<>();

    private long nextNs;

    public RemovalProbe(Transport transport, ActiveReplicas groups, Outbound outbound, long nowNs) {
        this.transport = transport;
        this.groups = groups;
        this.outbound = outbound;
        this.nextNs = nowNs + PERIOD_NS;
    }

    /** Called about once a second. */
    public void lookAround(long nowNs) {
        if (nowNs - nextNs < 0) {
            return;
        }
        nextNs = nowNs + PERIOD_NS;
        TreeSet<Long> now = new TreeSet<>();
        groups.forEachWithoutLeader(replica -> {
            now.add(replica.key().groupId());
            // A replica that takes turns with others in the election pacer is seldom awake at two looks in a row.
            if (before.contains(replica.key().groupId()) || replica.sleep().triedElection) {
                ask(replica);
            }
        });
        before = now;
    }

    private void ask(Replica replica) {
        HostMessage question = new HostMessage.Orphan(
                replica.key().groupId(), replica.groupUid(), replica.key().replicaId());
        transport.connections().forEach((host, connection) -> {
            if (connection.connected()) {
                outbound.send(host, question);
            }
        });
    }

    /** A host asks what became of its replica. */
    public void onOrphan(HostMessage.Orphan orphan, String fromHost) {
        Replica replica = groups.find(orphan.groupId(), orphan.groupUid());
        if (replica != null && replica.failure() == null) {
            groups.guarded(replica, (r, now) -> r.onOrphan(orphan.replicaId(), fromHost, now));
            groups.touch(replica);
        }
    }
}
