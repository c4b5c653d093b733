package io.flotilla.host.placement;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.host.recovery.CopyVerifier;
import io.flotilla.model.MemberRole;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.Move;
import io.flotilla.request.Futures;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Holds back a move that deletes working replicas without making a new one, until a replica that stays has verified its
 * state. Thread safe.
 */
final class Reductions {
    private static final long RETRY_NS = 10_000_000_000L;

    private record Refusal(String reason, long atNs) {}

    private final PlacementContext host;
    private final Map<Long, Refusal> refusals = new ConcurrentSkipListMap<>();

    Reductions(PlacementContext host) {
        this.host = host;
    }

    /** Whether the group's last verification has failed, so that its move must not take the turn of others. */
    boolean isRefused(long groupId) {
        return refusals.containsKey(groupId);
    }

    /** Forgets old refusals, and describes the others. */
    List<Problem> update(long nowNs) {
        refusals.values().removeIf(refusal -> nowNs - refusal.atNs > RETRY_NS);
        return refusals.entrySet().stream()
                .map(each -> Problem.ofGroup(
                        ProblemKind.MOVE_BLOCKED,
                        each.getKey(),
                        "group " + each.getKey() + " keeps its surplus replicas: " + each.getValue().reason))
                .toList();
    }

    /** Whether the move may begin now. Never fails. */
    CompletableFuture<Boolean> permits(Move move, ClusterView view) {
        if (!isReduction(move, view)) {
            return CompletableFuture.completedFuture(true);
        }
        return CopyVerifier.askHosts(
                        host.hostCalls(),
                        move.groupId(),
                        move.to(),
                        host.requests().attemptTimeout())
                .exceptionally(cause -> {
                    refusals.put(
                            move.groupId(),
                            new Refusal(
                                    String.valueOf(
                                            Futures.toFlotillaException(cause).getMessage()),
                                    host.network().clock().nanoTime()));
                    return false;
                });
    }

    /** The host of a failed or damaged replica has had a copy verified before it asked for a replacement. */
    private static boolean isReduction(Move move, ClusterView view) {
        List<ClusterView.Replica> voters = view.groups().stream()
                .filter(group -> group.groupId() == move.groupId())
                .flatMap(group -> group.replicas().stream())
                .filter(replica -> replica.role() == MemberRole.VOTER && !replica.lost())
                .toList();
        return voters.stream().map(ClusterView.Replica::hostId).toList().containsAll(move.to())
                && voters.stream()
                        .anyMatch(replica -> !move.to().contains(replica.hostId())
                                && replica.state() != ReplicaRole.REMOVED
                                && replica.damage() != ClusterView.Damage.REPLACEABLE);
    }
}
