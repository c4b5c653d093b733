/**
 * The HTTP/1.1 server, built on Netty, with limits on request size, connections and time. Pipelined requests are served
 * in order, one at a time. Nothing blocks an event loop.
 *
 * <pre>
 *   bytes ─▶ TimeoutHandler ─▶ HTTP codec ─▶ one message at a time ─▶ HttpConnection ─▶ Router ─▶ KvService
 *                                                                         ◀── Response ◀──┘
 * </pre>
 */
@NullMarked
package io.flotilla.example.kv.http;

import org.jspecify.annotations.NullMarked;
