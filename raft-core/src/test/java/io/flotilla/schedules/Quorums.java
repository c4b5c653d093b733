package io.flotilla.schedules;

import io.flotilla.model.Membership;
import io.flotilla.model.internal.Update;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * The majorities that each replica must count: those of the newest membership entry in its log (thesis §4.1), or
 * without such an entry, those of the group's initial membership. They come from the observed log writes, and not from
 * the protocol.
 */
final class Quorums implements Checks {
    private final Membership initial;
    private final Function<ProtocolNode, EntryChain> logs;
    private final IdentityHashMap<Membership, Majorities> cache = new IdentityHashMap<>();
    private final Map<Long, Majorities> atLastUpdate = new HashMap<>();

    Quorums(Membership initial, Function<ProtocolNode, EntryChain> logs) {
        this.initial = initial;
        this.logs = logs;
    }

    Membership membershipAt(EntryChain log, long index) {
        Membership found = log.membershipAt(index);
        return found == null ? initial : found;
    }

    Membership membershipOf(ProtocolNode node) {
        EntryChain log = logs.apply(node);
        return membershipAt(log, log.last());
    }

    Majorities now(ProtocolNode node) {
        return cache.computeIfAbsent(membershipOf(node), Majorities::new);
    }

    /** A leader commits under these majorities, and may then append the next membership in the same iteration. */
    Majorities beforeThisIteration(ProtocolNode node) {
        Majorities known = atLastUpdate.get(node.id());
        return known == null ? new Majorities(initial) : known;
    }

    /** A replica may lead while it is a full voter of a membership from its commit index on (thesis §4.2.2). */
    boolean mayLead(ProtocolNode node) {
        EntryChain log = logs.apply(node);
        for (long index = Math.min(node.raft().commitIndex(), log.last()); index <= log.last(); index++) {
            if (membershipAt(log, index).isVoter(node.id())) {
                return true;
            }
        }
        return false;
    }

    /** Must follow the checks of the same update. */
    @Override
    public void onUpdate(ProtocolNode node, Update update) {
        atLastUpdate.put(node.id(), now(node));
    }
}
