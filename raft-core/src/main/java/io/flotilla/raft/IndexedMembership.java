package io.flotilla.raft;

import io.flotilla.model.Member;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.SharedValues;
import java.util.Arrays;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;

/** An immutable membership as arrays, for {@link Quorum}. Each member has a position, in order of replica id. */
final class IndexedMembership {
    private record Key(Membership membership, long selfId) {}

    private static final SharedValues<Key, IndexedMembership> SHARED =
            new SharedValues<>(key -> new IndexedMembership(key.membership, key.selfId));

    private final Membership membership;
    /** All member ids, ascending, including those that are only in the outgoing configuration. */
    private final long[] ids;
    /** Positions of the voters and witnesses. */
    private final int[] incoming;
    /** Positions of the outgoing configuration; empty unless joint. */
    private final int[] outgoing;
    /** The position of this replica; -1 if it is not a member. */
    private final int self;

    private final boolean hasWitness;

    static IndexedMembership of(Membership membership, long selfId) {
        return SHARED.get(new Key(membership, selfId));
    }

    private IndexedMembership(Membership membership, long selfId) {
        this.membership = membership;
        ids = toArray(membership.members().keySet());
        SortedSet<Long> deciding = new TreeSet<>(membership.voters().keySet());
        deciding.addAll(membership.witnesses().keySet());
        incoming = positionsOf(deciding);
        outgoing = positionsOf(membership.outgoing());
        self = positionOf(selfId);
        hasWitness = membership.members().values().stream().anyMatch(Member::witness);
    }

    Membership membership() {
        return membership;
    }

    /** Number of members. */
    int size() {
        return ids.length;
    }

    long idAt(int position) {
        return ids[position];
    }

    /** The position of the member with this id; -1 if there is no such member. */
    int positionOf(long id) {
        return Math.max(Arrays.binarySearch(ids, id), -1);
    }

    /** The position of this replica; -1 if it is not a member. */
    int self() {
        return self;
    }

    boolean hasWitness() {
        return hasWitness;
    }

    boolean isWitness(long id) {
        return hasWitness && membership.isWitness(id);
    }

    int[] incoming() {
        return incoming;
    }

    int[] outgoing() {
        return outgoing;
    }

    /** Whether the replica is a voter or witness of the incoming (or only) configuration. */
    boolean isIncoming(long id) {
        return contains(incoming, positionOf(id));
    }

    /** Whether the member at {@code position} votes in either configuration. */
    boolean isVoter(int position) {
        return contains(incoming, position) || contains(outgoing, position);
    }

    private int[] positionsOf(Collection<Long> members) {
        int[] positions = new int[members.size()];
        int i = 0;
        for (long id : members) {
            positions[i++] = positionOf(id);
        }
        return positions;
    }

    private static long[] toArray(Collection<Long> all) {
        long[] array = new long[all.size()];
        int i = 0;
        for (long id : all) {
            array[i++] = id;
        }
        return array;
    }

    private static boolean contains(int[] positions, int position) {
        for (int candidate : positions) {
            if (candidate == position) {
                return true;
            }
        }
        return false;
    }
}
