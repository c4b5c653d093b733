package io.flotilla.shards.recording;

import io.flotilla.shards.format.Delivery;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * What the handlers of one replica need from their server.
 *
 * @param reachesOwnService whether a host, a client or a sender calls the service that runs these handlers
 * @param proposer proposes an attempt to its group, without waiting. It may drop the attempt
 * @param mustWait whether a call with these unknown names, or with none, is left to another server
 */
public record HandlerHost(
        SlowCalls slowCalls,
        Predicate<Object> reachesOwnService,
        Consumer<Delivery> proposer,
        Predicate<Set<String>> mustWait) {}
