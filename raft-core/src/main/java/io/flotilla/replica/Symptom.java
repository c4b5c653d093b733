package io.flotilla.replica;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.model.Member;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.raft.Obstacle;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One part of a replica's status. It becomes a {@link Problem} only when somebody asks, because a busy group has a new
 * one in each period.
 *
 * @param member the replica id of the other member that it concerns; 0 for none
 * @param host the other host that it concerns, unless that is the member's; otherwise null
 * @param detail its text, after the name of the member
 */
public record Symptom(
        ProblemKind kind, long member, @Nullable String host, String detail) {
    public Symptom(ProblemKind kind, String detail) {
        this(kind, 0, null, detail);
    }

    static Symptom of(Obstacle obstacle) {
        return switch (obstacle) {
            case Obstacle.Election(boolean preVote, long term, String missing) ->
                new Symptom(
                        ProblemKind.NO_LEADER,
                        (preVote ? "requesting pre-votes" : "requesting votes") + " in term " + term
                                + "; no majority: no answer from replicas " + missing);
            case Obstacle.NotAVoter _ -> new Symptom(ProblemKind.JOIN_PENDING, "not a voter of its group");
            case Obstacle.NoLeader(long term) -> new Symptom(ProblemKind.NO_LEADER, "no known leader in term " + term);
            case Obstacle.AwaitingStore(long commit, long durable, long last) ->
                pending("the log store", commit, durable, last);
            case Obstacle.AwaitingQuorum(long commit, long durable, long last) ->
                pending("a quorum", commit, durable, last);
            case Obstacle.Transferring(long to) ->
                new Symptom(ProblemKind.LEADER_TRANSFER, "transferring leadership to replica " + to);
            case Obstacle.SingleCopy _ ->
                new Symptom(
                        ProblemKind.SINGLE_COPY,
                        "new data has a single copy, because no other full replica is keeping up");
            case Obstacle.Silent(long id, long silentMs) -> silent(id, "has not responded for " + silentMs + " ms");
            case Obstacle.Probing(long id, String progress) -> silent(id, progress);
            case Obstacle.Restoring(long id) -> behind(id, "has not yet reported that its snapshot is restored");
            case Obstacle.ApplyLag(long id) -> behind(id, "is behind in applying committed entries");
            case Obstacle.NeedsSnapshot(long id, long match, long firstIndex) ->
                behind(id, "needs a snapshot: its match index is " + match + ", the log begins at " + firstIndex);
        };
    }

    private static Symptom pending(String awaited, long commit, long durable, long last) {
        return new Symptom(
                ProblemKind.COMMIT_PENDING,
                "waiting for " + awaited + ": commit " + commit + ", durable " + durable + ", last " + last);
    }

    private static Symptom silent(long member, String detail) {
        return new Symptom(ProblemKind.MEMBER_SILENT, member, null, detail);
    }

    private static Symptom behind(long member, String detail) {
        return new Symptom(ProblemKind.MEMBER_BEHIND, member, null, detail);
    }

    /** The status of a replica with these symptoms. */
    static String textOf(List<Symptom> symptoms) {
        return symptoms.isEmpty()
                ? "ok"
                : symptoms.stream()
                        .map(each -> each.member == 0 ? each.detail : "replica " + each.member + " " + each.detail)
                        .collect(Collectors.joining("; "));
    }

    /** Only the first symptom of a kind counts for a member: a silent one is also probed. */
    static List<Problem> problemsOf(List<Symptom> symptoms, ReplicaKey key, Membership membership) {
        List<Problem> problems = new ArrayList<>(symptoms.size());
        Symptom last = null;
        for (Symptom each : symptoms) {
            if (last == null || each.member == 0 || each.member != last.member || each.kind != last.kind) {
                problems.add(each.toProblem(key, membership));
            }
            last = each;
        }
        return problems;
    }

    private Problem toProblem(ReplicaKey key, Membership membership) {
        if (member == 0) {
            return new Problem(kind, key.groupId(), key.replicaId(), host, key + " " + detail);
        }
        Member known = membership.members().get(member);
        String hostId = known == null ? null : known.hostId();
        return new Problem(
                kind,
                key.groupId(),
                member,
                hostId,
                key + " replica " + member + (hostId == null ? "" : " on host " + hostId) + " " + detail);
    }
}
