/**
 * Internal: flow control per peer, and what it measures: round trips and silence.
 *
 * <p>Safety argument. Flow control only delays messages or, at a receiver without memory, replaces an append by an
 * empty one that the same leader could have sent. Raft is safe under any delay. A receipt is never taken as an
 * acknowledgement.
 */
@NullMarked
package io.flotilla.engine.flow;

import org.jspecify.annotations.NullMarked;
