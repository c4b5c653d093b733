package io.flotilla.sim.check;

import io.flotilla.sim.World;

/**
 * {@link Invariant#ELECTED} (thesis §3.4, §4.3): a leader has the durable votes of a majority of the membership with
 * which it campaigned. That is the last one in its log before the entries of its own term.
 */
final class Elected implements Checker.OnLeader {
    @Override
    public void onLeader(World world, GroupFacts group, ReplicaFacts replica, long term) {
        long lastIndexAtCampaign = replica.disk.last();
        while (lastIndexAtCampaign > 0 && replica.disk.term(lastIndexAtCampaign) >= term) {
            lastIndexAtCampaign--;
        }
        Members members = group.members(replica.disk, lastIndexAtCampaign);
        boolean elected = members.agree(voter -> {
            ReplicaFacts found = group.find(voter);
            return found != null && found.votes.get(term) == replica.id;
        });
        if (!elected) {
            throw world.violated(
                    Invariant.ELECTED,
                    group + " replica " + replica.id + " leads term " + term + " without the votes for it; members are "
                            + members);
        }
    }
}
