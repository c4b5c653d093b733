package io.flotilla.engine;

import io.flotilla.FlotillaException;
import io.flotilla.codec.HostRequest;
import io.flotilla.engine.worker.InboundBatch;
import io.flotilla.model.internal.Message;
import io.flotilla.replica.Replica;

/** Passes the contents of inbound frames to the replicas and other parts of a step worker. Owned by that worker. */
record FrameDelivery(WorkerParts parts) {
    void deliver(InboundBatch batch) {
        for (int i = 0; i < batch.messages.size(); i++) {
            deliver(batch.messages.get(i), batch);
            parts.groups.processIfBatchIsFull();
        }
        for (int i = 0; i < batch.requests.size(); i++) {
            deliver(batch.requests.get(i), batch);
        }
        for (int i = 0; i < batch.responses.size(); i++) {
            parts.router.onResponse(batch.responses.get(i), batch.fromHost);
        }
    }

    private void deliver(HostRequest request, InboundBatch batch) {
        if (request instanceof HostRequest.WitnessInvite invite) {
            parts.memberStarts.onInvitation(batch.invitation(invite), invite.store());
        } else if (request instanceof HostRequest.Sleep sleep) {
            parts.hibernation.onSleep(sleep, batch.fromHost);
        } else if (request instanceof HostRequest.Echo echo) {
            parts.hibernation.onEcho(echo, batch.fromHost);
        } else if (request instanceof HostRequest.WitnessSnapshot snapshot) {
            parts.snapshotFetcher.onWitnessSnapshot(snapshot, batch.fromHost);
        } else if (request instanceof HostRequest.SnapshotChunk
                || request instanceof HostRequest.SnapshotWanted
                || request instanceof HostRequest.SnapshotHeld
                || request instanceof HostRequest.SnapshotNotice) {
            deliverSnapshotRequest(request, batch.fromHost);
        } else {
            parts.server.serve(request, batch.fromHost);
        }
    }

    private void deliverSnapshotRequest(HostRequest request, String fromHost) {
        Replica replica = parts.groups.find(request.groupId(), request.groupUid());
        if (replica == null) {
            if (request instanceof HostRequest.SnapshotChunk) {
                parts.server.refuse(request, fromHost, new FlotillaException.NoLeader(request.groupId()));
            }
        } else if (request instanceof HostRequest.SnapshotChunk chunk) {
            parts.snapshotSender.serveChunk(chunk, fromHost, replica);
        } else if (request instanceof HostRequest.SnapshotWanted wanted && replica.failure() == null) {
            replica.offers().onWanted(wanted, fromHost);
            parts.groups.touch(replica);
        } else if (request instanceof HostRequest.SnapshotHeld held && replica.failure() == null) {
            replica.offers().onHeld(held, fromHost);
        } else if (request instanceof HostRequest.SnapshotNotice notice && replica.failure() == null) {
            replica.offers().onNotice(notice, fromHost);
        }
    }

    private void deliver(Message message, InboundBatch batch) {
        Replica found = parts.groups.peek(message.groupId());
        Replica replica = found != null && found.groupUid() == message.groupUid() ? found : null;
        if ((replica == null || replica.failure() != null)
                && (message instanceof Message.Removed || message instanceof Message.Invite)) {
            parts.context.events().onMessageForInactive(message);
        }
        if (replica == null) {
            if (!parts.deletion.answerIfDestroyed(message.groupId(), batch.fromHost)) {
                offerToMissingReplica(message, batch);
            }
            parts.conflicts.onUnknownGroupMessage(message, batch.fromHost);
            return;
        }
        if (replica.failure() != null) {
            return;
        }
        if (message instanceof Message.TimeoutNow && replica.handle().isStuck()) {
            // Let the transfer fail: with a stuck state machine, this replica could complete no proposal as leader.
            return;
        }
        if (parts.memberChecks.isAuthentic(replica, message, batch)) {
            Message admitted = parts.groups.steady().tryDefer(replica, message, parts.services)
                    ? null
                    : parts.refusedAppends.admit(replica, message);
            if (admitted != null) {
                receive(replica, admitted);
            }
        } else if (replica.isForFormerReplica(message, batch.fromHost)) {
            parts.groups.runGuarded(replica, (r, now) -> r.onMessageForFormerReplica(message, now));
            parts.groups.touch(replica);
        }
    }

    /** Gives a replica a message whose sender has been checked. */
    void receive(Replica replica, Message message) {
        if (parts.hibernation.onMessage(replica, message)) {
            parts.groups.receive(replica, message);
            parts.groups.touch(replica);
        }
    }

    private void offerToMissingReplica(Message message, InboundBatch batch) {
        if (message instanceof Message.Invite invite) {
            parts.memberStarts.onInvitation(batch.invitation(invite), invite.store());
        } else {
            parts.memberStarts.onMessage(message, batch.fromHost);
        }
    }
}
