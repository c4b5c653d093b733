package io.flotilla;

/**
 * The storage of a host's state machines. Space is measured about once a second. Of several disks, this describes the
 * one that is closest to its reserve.
 *
 * @param freeBytes the usable space on the state's disk; -1 if the host knows no such disk
 * @param reserveBytes with less free space than this, health reports a problem, placement adds no replicas, and a group
 *     refuses commands unless it has a quorum elsewhere; -1 if the host knows no such disk
 * @param unownedBytes the size of the replica directories that no replica owns
 * @param damagedReplicas the number of replicas whose state is known to be damaged
 */
public record StateInfo(long freeBytes, long reserveBytes, long unownedBytes, int damagedReplicas) {}
