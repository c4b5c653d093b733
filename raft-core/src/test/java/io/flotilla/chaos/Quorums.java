package io.flotilla.chaos;

import io.flotilla.model.Membership;
import io.flotilla.model.Update;
import java.util.HashMap;
import java.util.Map;

/**
 * The majorities that each replica must count: those of the newest membership entry in its log (thesis §4.1), or
 * without such an entry, those of the group's initial membership.
 */
final class Quorums implements Checks {
    private final Majorities initial;
    private final Map<Long, Majorities> atLastUpdate = new HashMap<>();

    Quorums(Membership initial) {
        this.initial = new Majorities(initial);
    }

    Majorities now(ProtocolNode node) {
        return node.raft().membershipIndex() == 0
                ? initial
                : new Majorities(node.raft().membership());
    }

    /** A leader commits under these majorities, and may then append the next membership in the same iteration. */
    Majorities beforeThisIteration(ProtocolNode node) {
        return atLastUpdate.getOrDefault(node.id(), initial);
    }

    /** A replica may lead while its log has a membership in which it votes (thesis §4.2.2). */
    boolean mayLead(ProtocolNode node) {
        return node.raft().memberships().stream()
                .anyMatch(entry -> entry.index() == 0
                        ? initial.decides(node.id())
                        : entry.membership().isVoter(node.id()));
    }

    /** Must follow the checks of the same update. */
    @Override
    public void onUpdate(ProtocolNode node, Update update) {
        atLastUpdate.put(node.id(), now(node));
    }
}
