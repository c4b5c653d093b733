package io.flotilla.example.kv.members;

import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Explains to an operator which membership changes are pending, which hosts they need, and how to proceed. */
final class PendingChanges {
    private PendingChanges() {}

    static String describe(Collection<Membership> memberships, Predicate<String> isConnected) {
        Set<String> changes = new TreeSet<>();
        Set<String> unreachable = new TreeSet<>();
        for (Membership membership : memberships) {
            for (Member member : membership.members().values()) {
                unreachable.add(member.hostId());
                if (member.role() != member.target()) {
                    changes.add((member.target() == MemberRole.LEAVING ? "remove " : "add ") + member.hostId());
                }
            }
        }
        unreachable.removeIf(isConnected);
        String missing = unreachable.isEmpty() ? "" : "; unreachable hosts: " + unreachable;
        for (Membership membership : memberships) {
            if (membership.isJoint()) {
                return describeJoint(membership) + missing + (unreachable.isEmpty() ? "" : "; bring them back");
            }
        }
        if (changes.isEmpty()) {
            return "this node knows of no pending change" + missing;
        }
        String advice = memberships.stream()
                .filter(Membership::isChanging)
                .map(membership -> obstacle(membership, unreachable))
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("wait for it to finish");
        return "pending membership change " + changes + missing + "; " + advice
                + ", or cancel it with POST /raft/cancel";
    }

    /** Why the change cannot proceed without the unreachable hosts, and what to do; empty if it can. */
    private static String obstacle(Membership membership, Set<String> unreachable) {
        Set<String> voters = new TreeSet<>();
        for (Member member : membership.members().values()) {
            if (member.target() != MemberRole.VOTER) {
                continue;
            }
            if (member.role() == MemberRole.LEARNER && unreachable.contains(member.hostId())) {
                return "it cannot proceed until " + member.hostId()
                        + " is connected; start that node with --join and check its address";
            }
            voters.add(member.hostId());
        }
        long connected = voters.stream().filter(id -> !unreachable.contains(id)).count();
        return 2 * connected > voters.size()
                ? ""
                : "it cannot proceed until a majority of " + voters + " is connected; bring back those nodes";
    }

    private static String describeJoint(Membership membership) {
        Set<String> old = new TreeSet<>();
        membership.members().forEach((replicaId, member) -> {
            if (membership.outgoing().contains(replicaId)) {
                old.add(member.hostId());
            }
        });
        return "a change is in joint consensus and cannot be cancelled; it needs a majority of both " + old + " and "
                + new TreeSet<>(membership.voters().values());
    }
}
