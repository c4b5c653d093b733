package io.flotilla.sim.check;

import io.flotilla.codec.MessageScan;
import io.flotilla.model.internal.MessageKind;
import io.flotilla.sim.World;

/**
 * {@link Invariant#PERSIST_BEFORE_PROMISE} (thesis §3.8): a vote, a vote request or an acknowledgement is sent only
 * once the state that it reveals is durable.
 */
final class PersistBeforeSend implements Checker.OnSend {
    @Override
    public void onSend(World world, GroupFacts group, ReplicaFacts replica, MessageScan message) {
        MessageKind kind = message.kind();
        if (kind == MessageKind.REPLICATE_ACK) {
            acknowledges(world, group, replica, message);
        } else if (kind == MessageKind.REQUEST_VOTE) {
            votes(world, group, replica, message, replica.id);
        } else if (kind == MessageKind.VOTE_RESPONSE && message.granted()) {
            votes(world, group, replica, message, message.to());
        }
    }

    private static void votes(
            World world, GroupFacts group, ReplicaFacts replica, MessageScan message, long candidate) {
        if (replica.durableTerm != message.term() || replica.durableVote != candidate) {
            throw world.violated(
                    Invariant.PERSIST_BEFORE_PROMISE,
                    group + " replica " + replica.id + " tells its vote for " + candidate + " in term " + message.term()
                            + "; on disk: " + replica.durableVote + " in " + replica.durableTerm);
        }
    }

    private static void acknowledges(World world, GroupFacts group, ReplicaFacts replica, MessageScan message) {
        long match = message.first();
        if (match > replica.disk.last()) {
            throw world.violated(
                    Invariant.PERSIST_BEFORE_PROMISE,
                    group + " replica " + replica.id + " acknowledges " + match + ", on disk it has "
                            + replica.disk.last());
        }
        ReplicaFacts leader = group.find(message.to());
        if (leader == null) {
            throw world.violated(
                    Invariant.ISOLATION,
                    group + " replica " + replica.id + " acknowledges entries of the unknown replica " + message.to());
        }
        long both = Math.min(match, leader.disk.last());
        if (leader.ledTerm == message.term()
                && leader.durableTerm == message.term()
                && both > 0
                && leader.disk.term(both) == message.term()
                && !replica.disk.agrees(leader.disk, both)) {
            throw world.violated(
                    Invariant.PERSIST_BEFORE_PROMISE,
                    group + " replica " + replica.id + " acknowledges " + match + " to " + leader.id
                            + ", whose log is another at " + both);
        }
    }
}
