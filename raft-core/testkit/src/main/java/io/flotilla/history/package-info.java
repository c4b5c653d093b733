/**
 * Internal: a linearizability checker for client histories, with their file format, a strict reader, and the command
 * {@code examples/check-history}.
 *
 * <pre>
 *   file ─▶ HistoryReader ─▶ HistoryBuilder ─▶ History ─▶ LinearizabilityChecker ─▶ Verdict
 *                                                per key: Plan ─▶ Beam, Relaxation    └─ Explanation
 * </pre>
 *
 * <p>A line of a history is one event:
 * {@code {"process":n,"type":"invoke|ok|fail|info","f":"read|write|cas|append|delete","key":k, "value":v,"time":ns}}.
 * The order of the lines is the order of the events. Keys and values are text or whole numbers, and {@code 1} is not
 * {@code "1"}; a value may also be null where a read found nothing. The rules are in
 * {@link io.flotilla.history.HistoryBuilder}.
 *
 * <p>Terms of the search:
 *
 * <ul>
 *   <li>A <em>step</em> is an operation. It is <em>certain</em> if every order must include it, and otherwise
 *       <em>optional</em>. It is <em>pending</em> between its invocation and its return.
 *   <li>An <em>observer</em> is a step that depends on the value: a read or a cas. A <em>pure</em> one changes nothing.
 *   <li>To <em>place</em> a step is to linearize it. To <em>hide</em> it is to place it right before the latest write,
 *       which overwrites its effect.
 *   <li>A <em>configuration</em> is the key's state together with the set of pending steps that are placed.
 * </ul>
 */
@NullMarked
package io.flotilla.history;

import org.jspecify.annotations.NullMarked;
