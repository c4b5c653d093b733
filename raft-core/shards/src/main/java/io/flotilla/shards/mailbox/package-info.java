/**
 * Internal: the stored side of messages: the outbox of a sender, and the receipts of a receiver. It runs on the thread
 * of the update or the lookup that calls it.
 *
 * <p>Invariant: a receiver applies each message at most once. {@link io.flotilla.shards.mailbox.Inbox} has the safety
 * argument.
 *
 * <p>Internal: this package can change in any release.
 */
@NullMarked
package io.flotilla.shards.mailbox;

import org.jspecify.annotations.NullMarked;
