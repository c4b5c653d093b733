package io.flotilla.sim.fleet;

import io.flotilla.model.Compression;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The replicas of one group as they are on the hosts' disks, including those that were deleted or lost. */
final class Copies {
    /** The durable state of one replica. */
    static final class Copy {
        final String hostId;
        final long replicaId;
        final boolean witness;
        final StoredParts parts = new StoredParts();
        List<MembershipEntry> memberships = List.of();
        long firstTerm;
        long lastTerm;
        long lastIndex;
        /** It has a snapshot that its state machine has not restored yet. */
        boolean restoring;

        boolean present = true;
        /** An operator has wiped or deleted it, or has begun to. */
        boolean lost;
        /** It was lost with its host's disk. */
        boolean wiped;

        Copy(String hostId, long replicaId, boolean witness) {
            this.hostId = hostId;
            this.replicaId = replicaId;
            this.witness = witness;
        }

        boolean isIntact() {
            return present && !lost;
        }

        boolean has(MembershipEntry entry) {
            return memberships.stream().anyMatch(own -> own.index() == entry.index() && own.term() == entry.term())
                    || (!memberships.isEmpty() && memberships.get(0).index() > entry.index());
        }

        boolean isBehind(Copy other) {
            return lastTerm != other.lastTerm ? lastTerm < other.lastTerm : lastIndex < other.lastIndex;
        }
    }

    private final List<Copy> all = new ArrayList<>();
    private @Nullable MembershipEntry committed;
    private boolean usedCompression;

    /** Whether any replica has stored a membership that turns compression on, committed or not. */
    boolean hasUsedCompression() {
        return usedCompression;
    }

    void add(Copy copy) {
        all.add(copy);
    }

    @Nullable
    Copy on(String hostId) {
        return all.stream()
                .filter(copy -> copy.present && copy.hostId.equals(hostId))
                .findFirst()
                .orElse(null);
    }

    boolean isJointOn(String hostId) {
        Copy copy = on(hostId);
        return copy != null
                && !copy.memberships.isEmpty()
                && copy.memberships
                        .get(copy.memberships.size() - 1)
                        .membership()
                        .isJoint();
    }

    boolean wasEverOn(String hostId) {
        return all.stream().anyMatch(copy -> copy.hostId.equals(hostId));
    }

    boolean awaitsFirstLeader(long replicaId) {
        return all.stream()
                .anyMatch(copy -> copy.present && copy.replicaId == replicaId && copy.lastTerm == copy.firstTerm);
    }

    boolean wasRemovedFrom(String hostId) {
        return all.stream().anyMatch(copy -> !copy.present && copy.hostId.equals(hostId));
    }

    boolean anyPresent() {
        return all.stream().anyMatch(copy -> copy.present);
    }

    /** Whether a membership was committed, and none of its members has a replica. */
    boolean areAllMembersGone() {
        return committed != null
                && committed.membership().members().values().stream().allMatch(member -> on(member.hostId()) == null);
    }

    boolean anyLost() {
        return all.stream().anyMatch(copy -> copy.lost);
    }

    boolean wasWiped(long replicaId) {
        return all.stream().anyMatch(copy -> copy.wiped && copy.replicaId == replicaId);
    }

    /** Whether the replica was deleted while it was a member: by an operator, or as a rejected initial member. */
    boolean wasDeleted(long replicaId) {
        return all.stream().anyMatch(copy -> copy.lost && !copy.present && !copy.wiped && copy.replicaId == replicaId);
    }

    /** The repaired group starts afresh with one replica, and its indexes may be lower than before. */
    void onRepair(String survivorId) {
        all.stream()
                .filter(copy -> !copy.present || !copy.hostId.equals(survivorId))
                .forEach(copy -> {
                    copy.lost = false;
                    copy.memberships = List.of();
                });
        committed = null;
    }

    void onLost(String hostId) {
        Copy copy = on(hostId);
        if (copy != null) {
            copy.lost = true;
            copy.wiped = true;
            copy.present = false;
        }
    }

    /** The newest membership that was durable on its own quorum; null before there is one. */
    @Nullable
    MembershipEntry committed() {
        return committed;
    }

    void onMemberships(Copy copy, List<MembershipEntry> memberships) {
        copy.memberships = memberships;
        for (MembershipEntry entry : memberships) {
            usedCompression |= entry.membership().features().compression() != Compression.NONE;
            if ((committed == null || entry.index() > committed.index())
                    && isQuorum(
                            entry.membership(),
                            id -> all.stream().anyMatch(each -> each.replicaId == id && each.has(entry)))) {
                committed = entry;
            }
        }
    }

    /** Whether some voter of the committed membership has a log and a restored state machine. */
    boolean anyRestoredVoter() {
        MembershipEntry current = committed;
        return current != null
                && all.stream()
                        .anyMatch(copy -> copy.present
                                && !copy.restoring
                                && copy.lastIndex > 0
                                && current.membership().isVoter(copy.replicaId));
    }

    /** Whether the group survives the loss of this host's replica, as far as its memberships are known now. */
    boolean canLose(String hostId) {
        return canElect(copy -> !copy.hostId.equals(hostId));
    }

    /** False if operators have destroyed its quorum, or the only copy of its newest data. */
    boolean isRecoverable() {
        return !anyLost() || canElect(copy -> true);
    }

    /** Whether these replicas form a quorum of every membership that may be in effect, and have a current full copy. */
    boolean canElect(Predicate<Copy> usable) {
        MembershipEntry current = committed;
        if (current == null) {
            return false;
        }
        List<Copy> left = all.stream().filter(Copy::isIntact).filter(usable).toList();
        List<MembershipEntry> possible = new ArrayList<>(List.of(current));
        all.stream().filter(Copy::isIntact).forEach(copy -> possible.addAll(copy.memberships));
        return possible.stream()
                .filter(entry -> entry.index() >= current.index())
                .map(MembershipEntry::membership)
                .allMatch(membership -> isQuorum(membership, id -> left.stream().anyMatch(copy -> copy.replicaId == id))
                        && hasCurrentVoter(membership, left));
    }

    private static boolean hasCurrentVoter(Membership membership, List<Copy> left) {
        return left.stream()
                .filter(copy -> membership.isVoter(copy.replicaId))
                .anyMatch(voter -> left.stream().noneMatch(copy -> copy.witness && voter.isBehind(copy)));
    }

    private static boolean isQuorum(Membership membership, LongPredicate counts) {
        Set<Long> incoming = new TreeSet<>(membership.voters().keySet());
        incoming.addAll(membership.witnesses().keySet());
        return isMajority(incoming, counts) && (!membership.isJoint() || isMajority(membership.outgoing(), counts));
    }

    private static boolean isMajority(Set<Long> ids, LongPredicate counts) {
        return 2 * ids.stream().filter(counts::test).count() > ids.size();
    }
}
