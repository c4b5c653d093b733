/**
 * Internal: the server's side of the connections of clients. It reaches the engine only as a local caller does, so a
 * client leaves no record, address or health line.
 *
 * <pre>
 * transport ──▶ GatewayConnection ──▶ ClientRequests ──▶ RequestIntake
 *               frames, responses     allowed requests, ClientAccess
 * </pre>
 */
@NullMarked
package io.flotilla.host.gateway;

import org.jspecify.annotations.NullMarked;
