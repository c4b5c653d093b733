/**
 * Internal: carries messages from the groups of their senders to those of their receivers. It runs on the senders'
 * leaders, in the scheduler's tasks and in callbacks, and never blocks.
 *
 * <p>Invariant: a page has only the items of one linearizable read, and the receiver's state was recorded before that
 * read. {@code Inbox} has the safety argument.
 *
 * <p>Internal: this package can change in any release.
 */
@NullMarked
package io.flotilla.shards.messages;

import org.jspecify.annotations.NullMarked;
