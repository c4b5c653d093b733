/**
 * The Thrift server for {@code flotilla-kv.thrift}: framed transport, strict binary protocol. Java clients use the
 * generated {@code KeyValue} of the client module. Calls are dispatched here because libthrift's servers hold a
 * thread for each call in flight.
 *
 * <pre>
 *   bytes ─▶ [TLS] ─▶ TimeoutHandler ─▶ FrameDecoder ─▶ one frame at a time ─▶ ThriftConnection ─▶ Calls ─▶ KvService
 *                                                                                     ◀── Reply ◀──┘
 * </pre>
 */
@NullMarked
package io.flotilla.example.kv.rpc;

import org.jspecify.annotations.NullMarked;
