/**
 * Internal: a running replica: passes inputs to the protocol ({@code io.flotilla.raft.RaftNode}) and turns each
 * {@code Update} into messages, log writes, apply tasks and responses.
 */
@NullMarked
package io.flotilla.replica;

import org.jspecify.annotations.NullMarked;
