package io.flotilla.schedules;

import io.flotilla.model.HardState;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.raft.RoleKind;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks election timers (thesis §3.4). A node waits a whole timeout after it has heard from its leader or has voted; a
 * vote request alone does not restart the timer. Timeouts are drawn from [T, 2T), and an expired deadline is acted on.
 */
final class TimerChecks implements Checks {
    private static final int ENOUGH = 40;

    private final Map<Long, View> views = new HashMap<>();
    private long shortestNs = Long.MAX_VALUE;
    private long longestNs;
    private int drawn;

    @Override
    public void onInput(ProtocolNode node, Object input) {
        View view = view(node);
        view.role = node.raft().role();
        view.deadlineNs = node.raft().nextDeadlineNs();
        view.promised = node.isGathering() ? HardState.EMPTY : VoteChecks.newest(node);
    }

    @Override
    public void onTaken(ProtocolNode node, Object input) {
        View view = view(node);
        long now = node.nowNs();
        long deadline = node.raft().nextDeadlineNs();
        if (input instanceof LocalInput.Tick && view.deadlineNs - now <= 0) {
            Checks.expect(deadline - now > 0, node, "does nothing at its deadline", deadline);
        }
        if (node.raft().role() != RoleKind.FOLLOWER || node.raft().isTransferring() || deadline == Long.MAX_VALUE) {
            view.sinceNs = now;
            return;
        }
        long timeout = node.config().electionTimeoutNs();
        boolean fromLeader = (input instanceof Replicate || input instanceof Heartbeat)
                && ((Message) input).from() == node.raft().leaderId()
                && ((Message) input).term() == node.raft().term();
        boolean voted = input instanceof RequestVote request && hasVoted(node, request);
        boolean votedNow = voted && !VoteChecks.newest(node).equals(view.promised);
        if (fromLeader || votedNow) {
            Checks.expect(deadline >= now + timeout, node, "does not wait a whole timeout", deadline - now);
        }
        boolean gatheredVote = input instanceof RequestVote && node.isGathering();
        if (view.role != RoleKind.FOLLOWER || fromLeader || voted || gatheredVote) {
            view.sinceNs = now;
        }
        Checks.expect(
                deadline < view.sinceNs + 2 * timeout,
                node,
                "waits longer than two timeouts",
                deadline - view.sinceNs + " ns since it had reason to, after " + input);
        if (view.role != RoleKind.FOLLOWER) {
            draw(deadline - now);
        }
    }

    private static boolean hasVoted(ProtocolNode node, RequestVote request) {
        if (node.isGathering() || request.term() != node.raft().term()) {
            return false;
        }
        HardState newest = VoteChecks.newest(node);
        return newest.term() == request.term() && newest.vote() == request.from();
    }

    private void draw(long timeoutNs) {
        drawn++;
        shortestNs = Math.min(shortestNs, timeoutNs);
        longestNs = Math.max(longestNs, timeoutNs);
    }

    /** Fails if timeouts hardly differ: elections would collide for ever. */
    void spread() {
        if (drawn >= ENOUGH && longestNs - shortestNs < shortestNs / 4) {
            throw new AssertionError(drawn + " election timeouts, all from " + shortestNs + " to " + longestNs);
        }
    }

    @Override
    public void onRestart(ProtocolNode node, long applied) {
        views.remove(node.id());
    }

    private View view(ProtocolNode node) {
        return views.computeIfAbsent(node.id(), id -> new View(node.nowNs()));
    }

    /** One node before an input. */
    private static final class View {
        RoleKind role = RoleKind.FOLLOWER;
        long deadlineNs;
        HardState promised = HardState.EMPTY;
        /** When it last had reason to begin its wait. */
        long sinceNs;

        View(long nowNs) {
            sinceNs = nowNs;
        }
    }
}
