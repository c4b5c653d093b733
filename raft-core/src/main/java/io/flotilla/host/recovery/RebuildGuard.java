package io.flotilla.host.recovery;

import io.flotilla.FlotillaException;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.recovery.MemberStates.Answer;
import io.flotilla.host.recovery.MemberStates.Group;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.request.Futures;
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
 *
 * <p>A draining host counts only for a replica that has failed.
 */
record RebuildGuard(RecoveryContext host, MemberStates states, CopyVerifier verifier) {

    static final String FAILED_REMEDY =
            "; try again when the other members are reachable, or fix the cause and call Groups.resume";

    /**
     * Completes if the replica may be removed from {@code membership}, which is not joint. Fails with
     * {@code InvalidRequest} if the group has too few members, and with a temporary error if too few of them can serve
     * now.
     */
    CompletableFuture<?> check(ReplicaKey key, long groupUid, Membership membership, boolean failed) {
        String refusal = host.lifecycle().directories.storeRefusal(key);
        if (refusal != null) {
            throw new FlotillaException.InvalidRequest(key + " cannot be rebuilt here: " + refusal);
        }
        boolean noCopy = failed || host.isDamaged(key.groupId());
        if (!verifier.isNeededFor(key)) {
            return checkMembers(key, groupUid, membership, noCopy);
        }
        // A failed or paused replica cannot apply deletes, so only a new copy may free its disk.
        boolean keepsRows = host.lifecycle().directories.isInClosedStore(key);
        boolean freesSpace = !keepsRows && (failed || host.isStateDiskFull(key));
        if (!freesSpace && host.snapshots().space().isStateDiskLow()) {
            throw Deadline.notYet("the state's disk is low on space, so a new copy might not fit; free space"
                    + (keepsRows
                            ? ", or delete the former store, all-groups, while the other replicas are sound"
                            : ""));
        }
        return checkMembers(key, groupUid, membership, noCopy)
                .thenCompose(enough -> verifier.askOthers(key, membership))
                .thenAccept(verified -> {
                    if (!verified) {
                        throw Deadline.notYet("no other voter has verified its own state yet, by taking a snapshot");
                    }
                });
    }

    /** The part of {@link #check} that concerns the quorum. {@code failed} includes damage. */
    CompletableFuture<?> checkMembers(ReplicaKey key, long groupUid, Membership membership, boolean failed) {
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
        Deadline deadline = new Deadline(host.requests(), host.requests().attemptTimeout());
        SortedMap<Long, CompletableFuture<List<Answer>>> answers = new TreeMap<>();
        others.forEach((id, member) ->
                answers.put(id, states.ask(member.hostId(), List.of(new Group(key.groupId(), groupUid)), deadline)));
        // A host that is draining cannot stop while this replica has failed, and would wait for its rebuild.
        return Futures.allSettled(answers.values())
                .thenRun(() -> requireServing(membership, answers, failed, host.hasFailed(key.groupId())));
    }

    private static void requireServing(
            Membership membership,
            SortedMap<Long, CompletableFuture<List<Answer>>> answers,
            boolean failed,
            boolean drainingCounts) {
        List<Member> serving = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        List<String> damaged = new ArrayList<>();
        answers.forEach((id, call) -> {
            Member member = Objects.requireNonNull(membership.members().get(id));
            Answer answer = call.join().get(0);
            String reason = answer.problem(id, drainingCounts);
            if (reason != null) {
                missing.add(member.hostId() + " (" + reason + ")");
                return;
            }
            serving.add(member);
            if (answer.state() == MemberStates.State.DAMAGED) {
                damaged.add(member.hostId());
                missing.add(member.hostId() + " (its state is damaged)");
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
