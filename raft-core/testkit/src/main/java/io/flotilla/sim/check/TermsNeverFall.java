package io.flotilla.sim.check;

import io.flotilla.codec.MessageScan;
import io.flotilla.model.internal.MessageKind;
import io.flotilla.sim.World;

/**
 * {@link Invariant#TERMS_NEVER_FALL}: a durable term never decreases, and no message carries a term that is not
 * durable, except for the future term of a pre-vote.
 */
final class TermsNeverFall implements Checker.OnSend, Checker.OnHardState {
    @Override
    public void onSend(World world, GroupFacts group, ReplicaFacts replica, MessageScan message) {
        if (message.term() <= replica.durableTerm || message.kind() == MessageKind.PRE_VOTE) {
            return;
        }
        if (message.kind() != MessageKind.PRE_VOTE_RESPONSE || !message.granted()) {
            throw world.violated(
                    Invariant.TERMS_NEVER_FALL,
                    group + " replica " + replica.id + " says term " + message.term() + " in a message of kind "
                            + message.kind() + ", durable is " + replica.durableTerm);
        }
    }

    @Override
    public void onHardState(World world, GroupFacts group, ReplicaFacts replica, long term, long vote) {
        if (term < replica.durableTerm) {
            throw world.violated(
                    Invariant.TERMS_NEVER_FALL,
                    group + " replica " + replica.id + " had term " + replica.durableTerm + ", saves " + term);
        }
        if (term == replica.durableTerm && replica.durableVote != 0 && vote != replica.durableVote) {
            throw world.violated(
                    Invariant.ONE_VOTE,
                    group + " replica " + replica.id + " had vote " + replica.durableVote + ", saves " + vote
                            + " in the same term " + term);
        }
    }
}
