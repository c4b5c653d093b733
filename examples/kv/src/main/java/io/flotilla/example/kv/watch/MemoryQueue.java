package io.flotilla.example.kv.watch;

import static java.util.Objects.requireNonNull;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * The watchers that wait for memory, oldest first. A client that polls has a new watcher for each call, so its place is
 * kept under its prefix and cursor. Owned by the hub's thread.
 */
final class MemoryQueue {
    /** Watchers that resume from the same cursor share a rank. */
    private record Place(long rank, long arrival) {}

    private final TreeMap<Place, Watcher> order =
            new TreeMap<>(Comparator.comparingLong(Place::rank).thenComparingLong(Place::arrival));
    private final Map<Watcher, Place> places = new HashMap<>();

    /** By hash, because cursors can be long. A collision only changes the order. */
    private final Map<Integer, Long> savedRanks = new LinkedHashMap<>();

    private final int maxSaved;
    private long arrivals;

    MemoryQueue(int maxSaved) {
        this.maxSaved = maxSaved;
    }

    boolean isEmpty() {
        return places.isEmpty();
    }

    /** Does nothing if the watcher is queued already. */
    void add(Watcher watcher) {
        if (!places.containsKey(watcher)) {
            long arrival = arrivals++;
            Place place = new Place(savedRanks.getOrDefault(watcher.resumeHash(), arrival), arrival);
            places.put(watcher, place);
            order.put(place, watcher);
        }
    }

    /** Keeps the place of a queued watcher for the request that resumes from its last response. */
    void savePlace(Watcher watcher) {
        Place place = places.get(watcher);
        if (place != null) {
            savedRanks.merge(watcher.resumeHash(), place.rank, Math::min);
            if (savedRanks.size() > maxSaved) {
                savedRanks.remove(savedRanks.keySet().iterator().next());
            }
        }
    }

    Watcher removeFirst() {
        Watcher first = requireNonNull(order.pollFirstEntry()).getValue();
        places.remove(first);
        savedRanks.remove(first.resumeHash()); // or a client that repeats this cursor would always be first
        return first;
    }

    void remove(Watcher watcher) {
        Place place = places.remove(watcher);
        if (place != null) {
            order.remove(place);
        }
    }
}
