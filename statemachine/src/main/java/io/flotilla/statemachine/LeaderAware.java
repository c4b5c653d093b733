package io.flotilla.statemachine;

/**
 * Lets a state machine of any kind run tasks while its replica is the leader. Implement it in the same class as the
 * state machine.
 *
 * <p>The two calls alternate strictly. They run on an apply thread, never concurrently with {@code update}, so they may
 * read the state and must return quickly. They must not change the replicated state, because only one replica gets
 * these calls. An exception quarantines the replica.
 *
 * <p>A leader learns late that it was deposed, so the tasks of two terms can overlap on different hosts. Fence their
 * writes with {@code NodeHost.proposeInTerm}, and pass the term to external systems as a fencing token.
 */
public interface LeaderAware {
    /**
     * Called when this replica was elected in {@code term}. All commands of earlier terms are applied, and no command
     * of this term is applied yet. A state machine that lags gets this call even if the leadership has already ended. A
     * leader that never commits an entry does not get this call.
     */
    void onLeaderStart(long term) throws Exception;

    /**
     * Called when the leadership of {@code term} has ended: the replica has stepped down, has failed, or is about to be
     * closed. Follows every {@link #onLeaderStart}, even one that threw, unless the process dies or another call never
     * returns.
     */
    void onLeaderStop(long term) throws Exception;
}
