package io.flotilla.schedules;

import io.flotilla.model.HardState;
import io.flotilla.model.LogWrite;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.PreVote;
import io.flotilla.model.internal.Message.PreVoteResponse;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.RoleKind;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;

/**
 * Checks which votes are granted: the log must be up to date (thesis §3.6.1), no leader may be active (§4.2.3), and a
 * pre-vote changes no state (§9.6). A candidate knows no leader, and gives up once it cannot win.
 */
final class VoteChecks implements Checks {
    private final SafetyChecks logs;
    private final LeaderContact contact;
    private final Map<Long, View> views = new HashMap<>();

    VoteChecks(SafetyChecks logs, LeaderContact contact) {
        this.logs = logs;
        this.contact = contact;
    }

    @Override
    public void onInput(ProtocolNode node, Object input) {
        View view = view(node);
        view.role = node.raft().role();
        view.term = node.raft().term();
        view.deadlineNs = node.raft().nextDeadlineNs();
        view.wasTransferring = node.raft().isTransferring();
        view.mayGrant = false;
        view.mustGrant = false;
        if (input instanceof RequestVote request) {
            boolean open = request.term() > view.term && (request.transfer() || !contact.isSettled(node));
            view.mayGrant = request.term() == view.term || open;
            view.mustGrant = open && !node.isGathering() && couldWin(node, request.lastTerm(), request.lastIndex());
        } else if (input instanceof PreVote question) {
            view.leaderSteppedDown = question.from() == node.raft().leaderId() && question.term() > view.term;
            boolean open = view.leaderSteppedDown
                    || question.term() == view.term
                    || (question.term() > view.term && !contact.isSettled(node));
            if (open && (node.isGathering() || couldWin(node, question.lastTerm(), question.lastIndex()))) {
                view.grants.merge(question.from() + "/" + question.term(), 1, Integer::sum);
            }
        } else if (input instanceof VoteResponse answer && answer.term() == view.term) {
            view.answer(RoleKind.CANDIDATE, answer.from(), answer.granted());
        } else if (input instanceof PreVoteResponse answer && answer.term() == view.term + (answer.granted() ? 1 : 0)) {
            view.answer(RoleKind.PRE_CANDIDATE, answer.from(), answer.granted());
        }
    }

    @Override
    public void onTaken(ProtocolNode node, Object input) {
        View view = view(node);
        if (input instanceof RequestVote request) {
            answered(node, view, request);
        } else if (input instanceof PreVote && view.leaderSteppedDown) {
            long deadlineNs = node.raft().nextDeadlineNs();
            Checks.expect(
                    view.role == node.raft().role()
                            && view.term == node.raft().term()
                            && node.raft().leaderId() == 0
                            && (deadlineNs == Long.MAX_VALUE
                                    || deadlineNs - node.nowNs() < node.config().electionTimeoutNs()),
                    node,
                    "must only stop waiting for a leader that stepped down",
                    input);
        } else if (input instanceof PreVote) {
            Checks.expect(
                    view.role == node.raft().role()
                            && view.term == node.raft().term()
                            && view.deadlineNs == node.raft().nextDeadlineNs(),
                    node,
                    "changed for a question",
                    input);
        }
        won(node, view, input);
        boolean anew = view.role != node.raft().role()
                || view.term != node.raft().term()
                || input instanceof LocalInput.Campaign
                || input instanceof LocalInput.Tick;
        if (anew) {
            view.answers.clear();
            // A tick may have been for the transfer alone: then the election goes on, with answers that are not known
            // here any more.
            view.counted = !(input instanceof LocalInput.Tick && view.wasTransferring);
        } else if (input instanceof Message && isContender(view.role)) {
            Checks.expect(
                    !view.majorities.isBlockedBy(id -> Boolean.FALSE.equals(view.answers.get(id))),
                    node,
                    "stands and cannot win",
                    view.answers);
        }
    }

    /** An election is won by a majority of each half (thesis §3.4, §4.3), and so is the question before it. */
    private static void won(ProtocolNode node, View view, Object input) {
        RoleKind now = node.raft().role();
        boolean leads = view.role == RoleKind.CANDIDATE && now == RoleKind.LEADER;
        boolean stands =
                view.role == RoleKind.PRE_CANDIDATE && input instanceof PreVoteResponse && now == RoleKind.CANDIDATE;
        if (view.counted && (leads || stands)) {
            Checks.expect(
                    view.majorities.agree(id -> id == node.id() || Boolean.TRUE.equals(view.answers.get(id))),
                    node,
                    "goes on without a majority",
                    view.answers);
        }
    }

    private static void answered(ProtocolNode node, View view, RequestVote request) {
        if (!view.mayGrant) {
            Checks.expect(
                    node.raft().term() == view.term && node.raft().role() == view.role,
                    node,
                    "heard its leader, and follows a request",
                    request);
        }
        if (view.mustGrant) {
            HardState promised = newest(node);
            Checks.expect(
                    promised.term() == request.term() && promised.vote() == request.from(),
                    node,
                    "has nothing against a request, and refuses its vote",
                    request);
        }
    }

    /** The newest term and vote that were written, durable or not. */
    static HardState newest(ProtocolNode node) {
        Iterator<LogWrite> writes = node.writes().descendingIterator();
        while (writes.hasNext()) {
            HardState hardState = writes.next().hardState();
            if (hardState != null) {
                return hardState;
            }
        }
        return node.disk().hardState();
    }

    private boolean couldWin(ProtocolNode node, long lastTerm, long lastIndex) {
        long ownTerm = logs.lastTerm(node);
        return lastTerm > ownTerm
                || (lastTerm == ownTerm && lastIndex >= node.raft().lastIndex());
    }

    @Override
    public void onSend(ProtocolNode node, Message message) {
        if (message instanceof PreVoteResponse response && response.granted()) {
            Integer left = view(node)
                    .grants
                    .merge(response.to() + "/" + response.term(), -1, (before, change) -> before + change);
            Checks.expect(left != null && left >= 0, node, "grants a question that it must refuse", response);
        }
    }

    @Override
    public void onUpdate(ProtocolNode node, Update update) {
        if (isContender(node.raft().role())) {
            Checks.expect(
                    node.raft().leaderId() == 0,
                    node,
                    "stands and knows a leader",
                    node.raft().leaderId());
        }
    }

    @Override
    public void onRestart(ProtocolNode node, long applied) {
        views.remove(node.id());
    }

    private static boolean isContender(RoleKind role) {
        return role == RoleKind.CANDIDATE || role == RoleKind.PRE_CANDIDATE;
    }

    private View view(ProtocolNode node) {
        return views.computeIfAbsent(node.id(), id -> new View(node));
    }

    /** One node's state before an input, and its pending responses. */
    private static final class View {
        final Majorities majorities;
        /** By asker and term: questions that may be granted, and were not. */
        final Map<String, Integer> grants = new HashMap<>();
        /** First answers to the election that goes on. */
        final Map<Long, Boolean> answers = new HashMap<>();

        RoleKind role = RoleKind.FOLLOWER;
        long term;
        long deadlineNs;
        boolean wasTransferring;
        /** All answers to the election that goes on are known. */
        boolean counted = true;

        /** Whether the input is a pre-vote of the known leader for a later term. */
        boolean leaderSteppedDown;

        boolean mayGrant;
        boolean mustGrant;

        View(ProtocolNode node) {
            majorities = new Majorities(node.membership());
        }

        void answer(RoleKind asked, long from, boolean granted) {
            if (role == asked) {
                answers.putIfAbsent(from, granted);
            }
        }
    }
}
