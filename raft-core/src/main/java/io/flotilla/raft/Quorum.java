package io.flotilla.raft;

/**
 * Majority calculations over one configuration, or two in joint consensus, which needs a majority of each (thesis
 * §4.3). A member is identified by its position in {@link IndexedMembership}, and a configuration is an array of
 * positions. An empty configuration agrees to everything, so an absent outgoing configuration has no effect.
 */
final class Quorum {
    private Quorum() {}

    static int majority(int size) {
        return size / 2 + 1;
    }

    /**
     * The highest value that a majority of each configuration has reached; {@code Long.MAX_VALUE} when both are empty.
     * Used for match indexes and for ReadIndex sequence numbers.
     *
     * @param values by position
     * @param scratch at least as long as the larger configuration; overwritten
     */
    static long quorumValue(long[] values, int[] incoming, int[] outgoing, long[] scratch) {
        return Math.min(majorityValue(values, incoming, scratch), majorityValue(values, outgoing, scratch));
    }

    /** An election is won if it is won in both configurations, and lost if it is lost in either. */
    static VoteResult voteResult(Vote[] votes, int[] incoming, int[] outgoing) {
        VoteResult first = majorityVoteResult(votes, incoming);
        VoteResult second = majorityVoteResult(votes, outgoing);
        if (first == VoteResult.LOST || second == VoteResult.LOST) {
            return VoteResult.LOST;
        }
        return first == VoteResult.WON && second == VoteResult.WON ? VoteResult.WON : VoteResult.PENDING;
    }

    /** True if a majority of each configuration is marked active (thesis §6.2). */
    static boolean isQuorumActive(boolean[] active, int[] incoming, int[] outgoing) {
        return isMajorityActive(active, incoming) && isMajorityActive(active, outgoing);
    }

    private static long majorityValue(long[] values, int[] positions, long[] scratch) {
        int size = positions.length;
        if (size == 0) {
            return Long.MAX_VALUE;
        }
        for (int i = 0; i < size; i++) {
            insert(scratch, i, values[positions[i]]);
        }
        return scratch[size - majority(size)];
    }

    /** Inserts into the ascending {@code sorted[0, size)}. */
    private static void insert(long[] sorted, int size, long value) {
        int i = size;
        while (i > 0 && sorted[i - 1] > value) {
            sorted[i] = sorted[i - 1];
            i--;
        }
        sorted[i] = value;
    }

    private static VoteResult majorityVoteResult(Vote[] votes, int[] positions) {
        int granted = 0;
        int refused = 0;
        for (int position : positions) {
            if (votes[position] == Vote.GRANTED) {
                granted++;
            } else if (votes[position] == Vote.REFUSED) {
                refused++;
            }
        }
        if (positions.length == 0 || granted >= majority(positions.length)) {
            return VoteResult.WON;
        }
        return positions.length - refused < majority(positions.length) ? VoteResult.LOST : VoteResult.PENDING;
    }

    private static boolean isMajorityActive(boolean[] active, int[] positions) {
        int count = 0;
        for (int position : positions) {
            if (active[position]) {
                count++;
            }
        }
        return positions.length == 0 || count >= majority(positions.length);
    }

    /** One member's answer to one election. */
    enum Vote {
        UNKNOWN,
        GRANTED,
        REFUSED
    }

    enum VoteResult {
        PENDING,
        WON,
        LOST
    }
}
