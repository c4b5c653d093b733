/**
 * Scenarios as text: what is done to a group of nodes, and everything that they do about it.
 *
 * <p>Many have the name and the outcome of one of etcd-io/raft's. Of theirs these are not here: {@code forget_leader},
 * {@code forget_leader_prevote_checkquorum} and {@code forget_leader_read_only_lease_based}, because nobody can ask a
 * replica to forget its leader: it does so with an election timeout of silence, or with a later term.
 */
@NullMarked
package io.flotilla.transcript;

import org.jspecify.annotations.NullMarked;
