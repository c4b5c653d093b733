package io.flotilla.replica;

import io.flotilla.raft.SendCredit;

/** Maps the members of a leader's group to the links to their hosts. */
record MemberCredit(Replica leader, ReplicaServices services) implements SendCredit {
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
}
