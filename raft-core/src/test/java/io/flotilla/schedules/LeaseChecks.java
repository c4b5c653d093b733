package io.flotilla.schedules;

import io.flotilla.model.HardState;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.HeartbeatResponse;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.model.internal.Message.TimeoutNow;
import io.flotilla.model.internal.Update;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The rules of leases (thesis §6.4.1). A replica that confirms a read round votes for nobody during the lease duration,
 * on its own clock and across restarts, except for a leadership transfer. A leader serves a read by its lease only
 * while a quorum is bound in this way, and only if it has not sent TimeoutNow in its term.
 */
final class LeaseChecks implements Checks {
    private record Round(long replica, long term, long sequence) {}

    /** The arrival of a read round, and the lease duration that was in force on the replica then. */
    private record Arrival(ProtocolNode node, long atNs, long durationNs) {}

    /** Rounds can arrive at the same instant, and a repeated answer to an older round must not free the voter. */
    private static final Comparator<Arrival> BY_TIME_AND_DURATION =
            Comparator.comparingLong(Arrival::atNs).thenComparingLong(Arrival::durationNs);

    private final SafetyChecks logs;
    private final Map<Round, Arrival> arrivals = new HashMap<>();
    /** By replica: the latest arrival that it has confirmed. */
    private final Map<Long, Arrival> confirmed = new HashMap<>();

    private final Set<Long> termsWithTransfer = new HashSet<>();
    /** Whether an input of the current iteration belongs to a leadership transfer. */
    private boolean isTransfer;

    LeaseChecks(SafetyChecks logs) {
        this.logs = logs;
    }

    @Override
    public void onInput(ProtocolNode node, Object input) {
        isTransfer |= input instanceof TimeoutNow || (input instanceof RequestVote request && request.transfer());
        if (input instanceof Heartbeat heartbeat && heartbeat.readSequence() > 0) {
            // The log that the checks know omits the earlier inputs of this iteration.
            long durationNs = node.isGathering() ? durationNs(node.raft().membership()) : durationNs(node);
            arrivals.putIfAbsent(
                    new Round(node.id(), heartbeat.term(), heartbeat.readSequence()),
                    new Arrival(node, node.realNs(), durationNs));
        }
    }

    @Override
    public void onSend(ProtocolNode node, Message message) {
        if (message instanceof HeartbeatResponse response) {
            Arrival arrival = arrivals.get(new Round(node.id(), response.term(), response.readSequence()));
            if (arrival != null) {
                confirmed.merge(
                        node.id(),
                        arrival,
                        (known, other) -> BY_TIME_AND_DURATION.compare(other, known) >= 0 ? other : known);
            }
        } else if (message instanceof TimeoutNow) {
            termsWithTransfer.add(message.term());
        } else if (message instanceof RequestVote request && request.transfer()) {
            Checks.expect(termsWithTransfer.contains(request.term() - 1), node, "claims a transfer", request);
        }
    }

    @Override
    public void onWrite(ProtocolNode node, LogWrite write) {
        HardState state = write.hardState();
        if (state != null && state.vote() != 0 && !isTransfer) {
            Checks.expect(!isBound(node.id()), node, "votes while a lease binds it", state);
        }
    }

    @Override
    public void onUpdate(ProtocolNode node, Update update) {
        isTransfer = false;
    }

    @Override
    public void onLeaseRead(ProtocolNode leader, long index) {
        long term = leader.raft().term();
        Checks.expect(!termsWithTransfer.contains(term), leader, "uses its lease after TimeoutNow", index);
        Checks.expect(
                logs.quorums().now(leader).agree(id -> id == leader.id() || isBound(id)),
                leader,
                "uses a lease that binds no quorum",
                index);
    }

    private boolean isBound(long id) {
        Arrival arrival = confirmed.get(id);
        return arrival != null
                && arrival.node.realNs() - arrival.atNs < Math.min(arrival.durationNs, durationNs(arrival.node));
    }

    private long durationNs(ProtocolNode node) {
        return durationNs(logs.quorums().membershipOf(node));
    }

    private static long durationNs(Membership membership) {
        return membership.features().leaseMs() * 1_000_000L;
    }
}
