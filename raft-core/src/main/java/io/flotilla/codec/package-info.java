/**
 * Internal: encodes and decodes frames, messages, handshakes, forwarded requests, memberships and metadata records,
 * using Agrona buffers. Uses no I/O, threads or clocks. All formats are little endian and versioned. Each codec
 * documents its layout, the tests hold golden bytes, and {@code raft-transport/WIRE.md} specifies the protocol between
 * hosts.
 *
 * <p>For any input, a decoder returns a value or throws {@link io.flotilla.spi.BadFrameException}
 * ({@link io.flotilla.codec.CorruptRecordException} for stored data). Its allocations are bounded by the input length.
 * Start reading at {@link io.flotilla.codec.FrameWriter} and {@link io.flotilla.codec.MessageDecoder}.
 */
@NullMarked
package io.flotilla.codec;

import org.jspecify.annotations.NullMarked;
