package io.flotilla.engine.routing;

import io.flotilla.engine.identity.DestroyedGroups;
import io.flotilla.engine.identity.Peers;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.request.Measurements;
import io.flotilla.request.MemoryLimit;

/**
 * The host-wide parts that routing needs.
 *
 * @param remoteLimit limits host calls, and requests for groups that have no local replica
 * @param maxTransfers the maximum number of leadership transfers that a step worker has in progress for callers
 */
public record RoutingContext(
        Peers peers,
        DestroyedGroups destroyed,
        MemoryLimit remoteLimit,
        GroupEvents events,
        Measurements metrics,
        int maxTransfers,
        long maxWaitingResponseBytes) {}
