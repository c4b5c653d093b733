/**
 * Internal: implements {@link io.flotilla.ClusterClient}. One event loop owns everything here, unless a class says
 * otherwise.
 *
 * <pre>
 * ClientIntake ──▶ ClientRouter ──▶ LeaderRoutes ──▶ ServerPool ──▶ ServerConnection
 * limits           responses        lookups          dialling       frames, liveness
 * </pre>
 */
@NullMarked
package io.flotilla.host.client;

import org.jspecify.annotations.NullMarked;
