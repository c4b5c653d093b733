/**
 * API: a {@link io.flotilla.spi.Transport} over Netty: connections, TLS, send queues and reconnection. Start at
 * {@link io.flotilla.transport.NettyTransport}. {@code WIRE.md} describes the protocol, which {@code io.flotilla.codec}
 * encodes.
 *
 * <pre>
 *  send, flush (any thread)                            event loop (one thread)
 *   NettyTransport ──▶ OutboundLane(host) ── Outbox ──▶ OutboundHandler ══ TCP ══▶ InboundHandler ──▶ TransportListener
 *                       dial, back-off                   handshake                  limits, handshake, FrameAssembler
 *
 *   NettyClientTransport ──▶ ClientDial ── NettyClientChannel ◀══ TCP ══▶ InboundHandler ── NettyClientChannel
 * </pre>
 *
 * <p>All I/O of a transport runs on one event loop, which may also host engine agents. Listener calls never overlap.
 */
@NullMarked
package io.flotilla.transport;

import org.jspecify.annotations.NullMarked;
