package io.flotilla.engine.routing;

import io.flotilla.engine.identity.DestroyedGroups;
import io.flotilla.engine.identity.Peers;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.RequestMemory;

/**
 * The host-wide parts that routing needs.
 *
 * @param memory the budget for requests in flight
 * @param maxTransfers the maximum number of leadership transfers that a step worker has in progress for callers
 */
public record RoutingContext(
        Peers peers,
        DestroyedGroups destroyed,
        RequestMemory memory,
        GroupEvents events,
        MessageLimits messageLimits,
        int maxTransfers,
        long maxWaitingResponseBytes) {}
