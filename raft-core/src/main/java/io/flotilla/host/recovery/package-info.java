/**
 * Internal: ways back for local replicas that have failed: honouring their removal, and rebuilding them from their
 * group.
 *
 * <p>A host is not ready while one of these replicas counts:
 *
 * <ul>
 *   <li>A recorded replica that has not started. It counts until it has caught up, {@code startAll} gets no factory for
 *       it, or the application stops it.
 *   <li>A replica that is being rebuilt, from the request for its removal. It counts until its successor has the former
 *       role and can serve, or the removal is withdrawn.
 *   <li>A replica of a managed group that was deleted while it was failed, damaged or stopped. It counts until its
 *       replacement on this host is a voter, or the leader's membership omits it and has no vacancy that placement may
 *       fill on this host. Without a leader, it counts until the group is destroyed, or every other placement host
 *       answers that it has no replica of the group.
 *   <li>A replica that was lost with the host's disk. It counts until no group on a reachable peer counts on it, or
 *       waits for its replacement. With placement, a new log store first waits until each known peer has answered or
 *       could not be dialled.
 * </ul>
 *
 * <p>A replica that placement adds to a group with all its voters does not count. After a disk loss, these rules apply
 * too:
 *
 * <ul>
 *   <li>A host without replicas is unready while a peer refuses its new log store.
 *   <li>The membership in a peer's unstarted replica counts until the group's leader contradicts it.
 *   <li>Once the host's wait has ended, only a group that still lists a lost voter makes it wait again.
 *   <li>The last answer of a peer that becomes unreachable counts for 30 s.
 *   <li>From 30 s after the start, a connected peer that has never answered counts as unreachable, if at least half of
 *       the connected peers have answered.
 * </ul>
 */
@NullMarked
package io.flotilla.host.recovery;

import org.jspecify.annotations.NullMarked;
