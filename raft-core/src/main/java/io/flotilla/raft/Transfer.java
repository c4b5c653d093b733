package io.flotilla.raft;

/**
 * A leadership transfer in progress (thesis §3.10). It outlives the leader role, because the replica learns the
 * outcome as a follower.
 *
 * @param target the intended leader
 * @param deadlineNs when to give up
 */
record Transfer(long target, long deadlineNs) {}
