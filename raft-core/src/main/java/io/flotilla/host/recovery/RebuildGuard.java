package io.flotilla.host.recovery;

import io.flotilla.FlotillaException;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ServingState;
import io.flotilla.request.Futures;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a group can do without a local replica. Thread safe.
 *
 * <p>A rebuild must never leave a single copy that was not single before. So a working replica needs two other full
 * voters that can serve. A failed or damaged replica is no copy, and needs only a serving quorum without it, with one
 * sound copy. A working learner is a copy. The caller makes the removal conditional on the membership that was checked,
 * so concurrent rebuilds cannot count on each other.
 */
final class RebuildGuard {
    /**
     * Request: a group id and a group uid. Answer: the id of the host's replica if it can serve, otherwise 0. The id is
     * negated if the state is damaged.
     */
    private static final HostService<Group, Long> SERVICE = new HostService<>(
            "flotilla.member.serving",
            new ServiceCodec<>(
                    group -> ServiceCodec.longs(group.id, group.uid), in -> new Group(in.getLong(), in.getLong())),
            ServiceCodec.LONG);

    static final String FAILED_REMEDY =
            "; try again when the other members are reachable, or fix the cause and call Groups.resume";

    private record Group(long id, long uid) {}

    private final RecoveryContext host;
    private final CopyVerifier verifier;

    RebuildGuard(RecoveryContext host, CopyVerifier verifier) {
        this.verifier = verifier;
        this.host = host;
        host.hostCalls().register(SERVICE, group -> CompletableFuture.completedFuture(servingReplica(group)));
    }

    private long servingReplica(Group group) {
        ReplicaHandle handle = host.replicas().member(group.id);
        boolean serves = handle != null
                && handle.groupUid() == group.uid
                && handle.status().isReady()
                && !handle.isStuck()
                && handle.serving() == ServingState.SERVING
                && host.engine().failure() == null
                && !host.engine().isStoreBlocked();
        if (handle == null || !serves) {
            return 0;
        }
        return handle.isDamaged()
                ? -handle.config().replicaId()
                : handle.config().replicaId();
    }

    /**
     * Completes if the replica may be removed from {@code membership}, which is not joint. Fails with
     * {@code InvalidRequest} if the group has too few members, and with a temporary error if too few of them can serve
     * now.
     */
    CompletableFuture<?> check(ReplicaKey key, long groupUid, Membership membership, boolean failed) {
        ReplicaHandle handle = host.replicas().member(key.groupId());
        if (failed || handle == null) {
            return checkMembers(key, groupUid, membership, failed);
        }
        if (host.engine().snapshots().space().isStateDiskLow()
                && handle.machine().kind() == StateMachineKind.ON_DISK) {
            throw Deadline.notYet("the state's disk is low on space, so a new copy would be refused; free space");
        }
        boolean damaged = handle.isDamaged();
        CompletableFuture<?> members = checkMembers(key, groupUid, membership, damaged);
        return damaged ? members.thenCompose(enough -> requireVerifiedCopy(handle)) : members;
    }

    /** A leader that is older than 0.7 cannot verify its state, and must not block the operator. */
    private CompletableFuture<?> requireVerifiedCopy(ReplicaHandle damaged) {
        return verifier.askLeader(damaged)
                .exceptionally(cause -> Futures.toFlotillaException(cause) instanceof FlotillaException.Unsupported)
                .thenAccept(verified -> {
                    if (!verified) {
                        throw Deadline.notYet("the group's leader has not verified its own state yet");
                    }
                });
    }

    private CompletableFuture<?> checkMembers(ReplicaKey key, long groupUid, Membership membership, boolean failed) {
        SortedMap<Long, Member> others = new TreeMap<>(membership.members());
        others.remove(key.replicaId());
        others.values().removeIf(member -> member.role() == MemberRole.LEARNER || member.role() != member.target());
        String structural = problem(membership, others.values(), List.of(), failed);
        if (structural != null) {
            throw new FlotillaException.InvalidRequest(key + " cannot be rebuilt: " + structural
                    + (failed
                            ? "; fix the cause and call Groups.resume, or use StoppedHost.repair"
                            : "; add a voter first"));
        }
        SortedMap<Long, CompletableFuture<Long>> answers = new TreeMap<>();
        others.forEach((id, member) -> answers.put(
                id,
                host.hostCalls()
                        .call(
                                member.hostId(),
                                SERVICE,
                                new Group(key.groupId(), groupUid),
                                host.requests().attemptTimeout())));
        return Futures.allSettled(answers.values()).thenRun(() -> requireServing(membership, others, answers, failed));
    }

    private static void requireServing(
            Membership membership,
            SortedMap<Long, Member> others,
            SortedMap<Long, CompletableFuture<Long>> answers,
            boolean failed) {
        List<Member> serving = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        List<String> damaged = new ArrayList<>();
        answers.forEach((id, answer) -> {
            Member member = Objects.requireNonNull(others.get(id));
            String reason = answer.handle((replicaId, cause) -> cause != null
                            ? String.valueOf(Futures.toFlotillaException(cause).getMessage())
                            : id == Math.abs(replicaId) ? "" : "its replica is not running, or is behind")
                    .join();
            if (reason.isEmpty()) {
                serving.add(member);
                if (answer.join() < 0) {
                    damaged.add(member.hostId());
                    missing.add(member.hostId() + " (its state is damaged)");
                }
            } else {
                missing.add(member.hostId() + " (" + reason + ")");
            }
        });
        String problem = problem(membership, serving, damaged, failed);
        if (problem != null) {
            throw Deadline.notYet(problem + "; these hosts cannot serve: " + missing);
        }
    }

    /** Why these other voters and witnesses are not enough; null if they are. */
    private static @Nullable String problem(
            Membership membership, Collection<Member> others, List<String> damagedHosts, boolean failed) {
        List<String> full = others.stream()
                .filter(member -> !member.witness() && !damagedHosts.contains(member.hostId()))
                .map(Member::hostId)
                .toList();
        int quorum = (membership.voters().size() + membership.witnesses().size()) / 2 + 1;
        if (!failed && full.size() < 2) {
            return "a working replica needs two other full voters, but has " + full;
        }
        if (full.isEmpty() && !damagedHosts.isEmpty()) {
            return "no other voter has a sound state";
        }
        return full.isEmpty() || others.size() < quorum
                ? "the group needs a quorum of " + quorum + " without this replica, but has "
                        + others.stream().map(Member::hostId).toList()
                : null;
    }
}
