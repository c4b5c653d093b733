package io.flotilla.replica;

import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostRequest;
import io.flotilla.model.Message;
import io.flotilla.raft.PeerView;

/** Maps the members of a group to the links to their hosts. */
record MemberPeers(Replica leader, ReplicaServices services) implements PeerView {
    @Override
    public boolean tryAcquire(long member, int bytes, boolean lags) {
        return services.tryAcquireCredit(leader, member, bytes, lags);
    }

    @Override
    public int messageBytes(long member) {
        return services.frameBytes(leader.hostOf(member));
    }

    @Override
    public void onResent(long member, int bytes) {
        services.onResent(leader.hostOf(member), bytes);
    }

    @Override
    public boolean acceptsLeadership(long member) {
        return services.acceptsLeaders(leader.hostOf(member));
    }

    @Override
    public boolean hasShutDown(long member) {
        return services.hasShutDown(leader.hostOf(member));
    }

    /** Sends a message of the protocol to its member's host, in the form that this host needs. */
    static void send(Message message, Replica sender, LagMonitor lag, ReplicaServices services) {
        String host = sender.hostOf(message.to());
        if (message instanceof Message.Invite invite) {
            invite(invite, host, sender, services);
        } else if (message instanceof Message.ReplicateAck ack && !host.isEmpty()) {
            lag.beforeAcknowledgement(ack.to());
            boolean restoring = sender.isInstalling() && !services.lacksFeature(host, Handshake.RESTORING_ACKS);
            services.send(host, restoring ? ack.whileRestoring() : ack);
        } else if (!host.isEmpty()) {
            services.send(host, message);
        }
    }

    private static void invite(Message.Invite invite, String host, Replica sender, ReplicaServices services) {
        if (sender.raft().membership().isWitness(invite.to())) {
            services.send(
                    host,
                    new HostRequest.WitnessInvite(
                            0, sender.groupId(), sender.groupUid(), 0, invite.from(), invite.to(), invite.store()));
        } else if (!host.isEmpty() && sender.raft().membership().contains(invite.to())) {
            services.send(host, invite);
        }
    }
}
