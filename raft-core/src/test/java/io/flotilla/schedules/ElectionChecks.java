package io.flotilla.schedules;

import static io.flotilla.schedules.Guarantee.ELECTION_SAFETY;
import static io.flotilla.schedules.Guarantee.LEADER_COMPLETENESS;

import io.flotilla.model.HardState;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.RoleKind;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * A new leader has received the votes of a majority of every voter set in its log (thesis §3.4, §4.3). A candidate
 * describes its log truly, and gets a vote only if that log is as up to date as the voter's (§3.6.1).
 */
final class ElectionChecks implements Checks {
    private record Vote(long voter, long candidate, long term) {}

    private final SafetyChecks logs;
    private final Set<Vote> received = new HashSet<>();
    private final Map<Long, Long> ledTerms = new HashMap<>();
    private HardState beforeInput = HardState.EMPTY;

    ElectionChecks(SafetyChecks logs) {
        this.logs = logs;
    }

    @Override
    public void onInput(ProtocolNode node, Object input) {
        if (input instanceof VoteResponse response && response.granted()) {
            received.add(new Vote(response.from(), node.id(), response.term()));
        } else if (input instanceof RequestVote) {
            beforeInput = VoteChecks.newest(node);
        }
    }

    @Override
    public void onTaken(ProtocolNode node, Object input) {
        if (input instanceof RequestVote request
                && !node.isGathering()
                && !isVoteFor(beforeInput, request)
                && isVoteFor(VoteChecks.newest(node), request)) {
            long lastTerm = logs.lastTerm(node);
            logs.expect(
                    LEADER_COMPLETENESS,
                    request.lastTerm() > lastTerm
                            || (request.lastTerm() == lastTerm
                                    && request.lastIndex() >= logs.logOf(node).last()),
                    node,
                    "votes for a log that is behind its own",
                    request);
        }
    }

    private static boolean isVoteFor(HardState state, RequestVote request) {
        return state.term() == request.term() && state.vote() == request.from();
    }

    @Override
    public void onSend(ProtocolNode node, Message message) {
        if (message instanceof RequestVote request && node.raft().role() == RoleKind.CANDIDATE) {
            logs.expect(
                    LEADER_COMPLETENESS,
                    request.lastIndex() == logs.logOf(node).last() && request.lastTerm() == logs.lastTerm(node),
                    node,
                    "asks for votes with another log than its own",
                    request);
        }
    }

    @Override
    public void onUpdate(ProtocolNode node, Update update) {
        long term = node.raft().term();
        if (node.raft().role() == RoleKind.LEADER && ledTerms.getOrDefault(node.id(), 0L) != term) {
            ledTerms.put(node.id(), term);
            logs.expect(
                    ELECTION_SAFETY,
                    logs.quorums()
                            .now(node)
                            .agree(id -> id == node.id() || received.contains(new Vote(id, node.id(), term))),
                    node,
                    "leads without the votes of a majority of each voter set",
                    ScheduleGroup.describe(logs.quorums().membershipOf(node)));
        }
    }
}
