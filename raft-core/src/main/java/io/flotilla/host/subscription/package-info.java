/**
 * Internal: implements {@link io.flotilla.Reads#subscribe}.
 *
 * <pre>
 * LogSubscription ──▶ LogFetcher ── directly, or by a host call ──▶ LogServer ──▶ CommandReader
 * SubscriberThreads   subscription loop                             subscription loop of the replica's host
 * </pre>
 */
@NullMarked
package io.flotilla.host.subscription;

import org.jspecify.annotations.NullMarked;
