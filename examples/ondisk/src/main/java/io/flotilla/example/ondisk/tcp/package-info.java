/**
 * A TCP benchmark. {@code PlainServer} and {@code PlainClient} are the baseline without Raft; {@code RaftServer} and
 * {@code RaftClient} replicate to three nodes. {@code Comparison} runs both and prints a table. {@code Frame} and
 * {@code Message} define the wire format.
 */
@NullMarked
package io.flotilla.example.ondisk.tcp;

import org.jspecify.annotations.NullMarked;
