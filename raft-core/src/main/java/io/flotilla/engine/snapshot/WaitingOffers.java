package io.flotilla.engine.snapshot;

import io.flotilla.model.internal.Message.SnapshotOffer;
import io.flotilla.replica.Replica;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The latest offer for each replica that has found no free slot, in the order of their first refusals. A leader repeats
 * its offer, but a small snapshot takes far less time than that pause. Owned by the step worker.
 */
final class WaitingOffers {
    /** An offer that is not repeated for this long is dropped. */
    private static final long MAX_AGE_NS = 3_000_000_000L;

    record Offer(Replica replica, SnapshotOffer offer, String fromHost, long refusedNs) {}

    /** By the supplier's host, because hosts take turns; then by group. */
    private final Map<String, Map<Long, Offer>> byHost = new TreeMap<>();

    void add(Offer offer) {
        byHost.computeIfAbsent(offer.fromHost, host -> new LinkedHashMap<>()).put(offer.replica.groupId(), offer);
    }

    /**
     * Passes the offers of each host to {@code tryBegin}, oldest first, until it returns false for lack of a slot. That
     * offer keeps its place.
     */
    void beginNext(Predicate<Offer> tryBegin) {
        for (Map<Long, Offer> offers : byHost.values()) {
            while (!offers.isEmpty()) {
                Offer first = offers.values().iterator().next();
                if (!tryBegin.test(first)) {
                    break;
                }
                offers.remove(first.replica.groupId());
            }
        }
    }

    void expire(long nowNs) {
        byHost.values().forEach(offers -> offers.values().removeIf(offer -> nowNs - offer.refusedNs > MAX_AGE_NS));
        byHost.values().removeIf(Map::isEmpty);
    }
}
