package io.flotilla.engine;

import io.flotilla.codec.HostRequest;
import io.flotilla.engine.hibernation.Hibernation;
import io.flotilla.engine.lifecycle.BootstrapConflicts;
import io.flotilla.engine.lifecycle.InitialMemberChecks;
import io.flotilla.engine.lifecycle.InitialMemberStarts;
import io.flotilla.engine.lifecycle.Lifecycle;
import io.flotilla.engine.lifecycle.ReplicaDeletion;
import io.flotilla.engine.routing.RequestForwarder;
import io.flotilla.engine.snapshot.SnapshotFetcher;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.InboundBatch;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import io.flotilla.model.Message;
import io.flotilla.replica.Replica;

/** Passes the contents of inbound frames to the replicas and other parts of a step worker. Owned by that worker. */
record FrameDelivery(
        ActiveReplicas groups,
        RequestForwarder forwarding,
        Lifecycle lifecycle,
        InitialMemberChecks memberChecks,
        InitialMemberStarts memberStarts,
        SnapshotFetcher downloads,
        ReplicaDeletion deletion,
        BootstrapConflicts others,
        Hibernation hibernation) {
    /** Creates the delivery, and the parts that only handle the messages of other hosts. */
    static FrameDelivery create(
            EngineContext context,
            Timers timers,
            Outbound outbound,
            ActiveReplicas groups,
            RequestForwarder forwarding,
            Lifecycle lifecycle,
            SnapshotFetcher downloads,
            ReplicaDeletion deletion,
            Hibernation hibernation) {
        return new FrameDelivery(
                groups,
                forwarding,
                lifecycle,
                new InitialMemberChecks(groups, context.pins(), context.events(), outbound),
                new InitialMemberStarts(lifecycle, deletion, context.peers(), context.events(), timers, outbound),
                downloads,
                deletion,
                new BootstrapConflicts(groups, lifecycle, timers, outbound),
                hibernation);
    }

    void deliver(InboundBatch batch) {
        for (int i = 0; i < batch.messages.size(); i++) {
            deliver(batch.messages.get(i), batch);
            groups.actIfMany();
        }
        for (int i = 0; i < batch.requests.size(); i++) {
            deliver(batch.requests.get(i), batch);
        }
        for (int i = 0; i < batch.responses.size(); i++) {
            forwarding.onResponse(batch.responses.get(i), batch.fromHost);
        }
    }

    private void deliver(HostRequest request, InboundBatch batch) {
        if (request instanceof HostRequest.WitnessInvite invite) {
            memberStarts.onInvitation(batch.invitation(invite), invite.store());
        } else if (request instanceof HostRequest.Sleep sleep) {
            hibernation.onSleep(sleep, batch.fromHost);
        } else if (request instanceof HostRequest.Echo echo) {
            hibernation.onEcho(echo, batch.fromHost);
        } else if (request instanceof HostRequest.WitnessSnapshot snapshot) {
            downloads.onWitnessSnapshot(snapshot, batch.fromHost);
        } else {
            forwarding.accept(request, batch.fromHost);
        }
    }

    private void deliver(Message message, InboundBatch batch) {
        Replica replica = groups.find(message.groupId(), message.groupUid());
        if (replica == null) {
            if (!deletion.answerIfDestroyed(message.groupId(), batch.fromHost)) {
                offerToMissingReplica(message, batch);
            }
            others.onStranger(message, batch.fromHost);
            return;
        }
        if (replica.failure() != null) {
            return;
        }
        if (memberChecks.isAuthentic(replica, message, batch)) {
            if (!groups.hasRoomFor(replica, message) || !hibernation.onMessage(replica, message)) {
                return;
            }
            groups.receive(replica, message);
        } else if (replica.isForFormer(message, batch.fromHost)) {
            groups.guarded(replica, (r, now) -> r.onMessageForFormer(message, now));
        } else {
            return;
        }
        groups.touch(replica);
    }

    private void offerToMissingReplica(Message message, InboundBatch batch) {
        if (message instanceof Message.Invite invite) {
            memberStarts.onInvitation(batch.invitation(invite), invite.store());
        } else {
            memberStarts.onMessage(message, batch.fromHost);
        }
    }
}
