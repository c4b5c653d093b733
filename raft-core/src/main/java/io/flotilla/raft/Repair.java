package io.flotilla.raft;

/**
 * Encodes quorum-loss repairs in the term. A repair continues a group from one replica's log. The lost replicas may
 * return and continue from theirs, and both histories would use the same indexes and terms. Each repair therefore jumps
 * to a term that elections do not reach:
 *
 * <pre>
 *   1, 2, 3, …                  never repaired
 *   1002000000, 1002000001, …   repaired once, on the host of replica 2
 * </pre>
 */
public final class Repair {
    private static final long TERMS_PER_REPAIR = 1_000_000_000L;
    private static final long TERMS_PER_REPLICA = 1_000_000L;
    private static final long REPLICAS = TERMS_PER_REPAIR / TERMS_PER_REPLICA;

    private Repair() {}

    /**
     * The term of the repair entry that makes {@code replicaId} the only voter. {@code term} is the highest term that
     * this replica knows.
     */
    public static long nextTerm(long term, long replicaId) {
        return (term / TERMS_PER_REPAIR + 1) * TERMS_PER_REPAIR + replicaId % REPLICAS * TERMS_PER_REPLICA;
    }

    /**
     * Whether a repair separates two terms, so that a replica in one may lack entries committed in the other. Term 0
     * belongs to every history.
     */
    public static boolean separatesTerms(long term, long other) {
        return term != 0 && other != 0 && historyOf(term) != historyOf(other);
    }

    /** The number of repairs that precede a term. */
    public static int count(long term) {
        return (int) (term / TERMS_PER_REPAIR);
    }

    /** A number that is equal for two terms unless a repair separates them. */
    public static long historyOf(long term) {
        return term < TERMS_PER_REPAIR ? 0 : term / TERMS_PER_REPLICA;
    }
}
