package io.flotilla.shards.recording;

import java.util.function.Predicate;

/**
 * What the handlers of one server share.
 *
 * @param reachesOwnService whether a host, a client or a sender calls the service that runs these handlers
 */
public record HandlerHost(SlowCalls slowCalls, Predicate<Object> reachesOwnService) {}
