package io.flotilla.replica;

import io.flotilla.raft.PeerView;

/** Maps the members of a leader's group to the links to their hosts. */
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
}
