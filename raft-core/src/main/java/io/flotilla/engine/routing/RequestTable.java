package io.flotilla.engine.routing;

import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Request;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The requests that wait in a {@link RequestRouter}. Each is in exactly one {@link State}, which has one FIFO queue per
 * key. Owned by the step worker.
 */
final class RequestTable {
    /** What a request waits for. */
    enum State {
        /** The local replica is not active yet, or knows no reachable leader. The key is the group. */
        WAITING_FOR_LEADER,
        /** There is no local replica, and the peers are being asked for the leader. The key is the group. */
        LOOKING_UP_LEADER,
        /** To be forwarded once the link has credit. The key is the request id. */
        WAITING_FOR_CREDIT,
        /** Sent to another host, whose response is outstanding. The key is the request id. */
        FORWARDED,
        /** A leadership transfer that waits for earlier ones. The key is its position in the queue. */
        TRANSFER_QUEUED,
        /** The state machine of a replica that has stopped is still working on the request. The key is 0. */
        IN_STATE_MACHINE,
        /** A pause before a retry, which ends at the deadline. The key is 0. */
        PAUSED
    }

    /**
     * @param host the host to which the request is forwarded; otherwise empty
     * @param replica the local replica for which a routed request waits; otherwise null
     * @param allowanceNs extends the request's deadline while a large result arrives
     */
    record Entry(Request request, String host, @Nullable ReplicaHandle replica, long allowanceNs) {
        Entry(Request request, String host, @Nullable ReplicaHandle replica) {
            this(request, host, replica, 0);
        }

        Entry(Request request) {
            this(request, "", null);
        }

        long deadlineNs() {
            return request.deadlineNs() + allowanceNs;
        }
    }

    private static final class Queues {
        final TreeMap<Long, List<Entry>> byKey = new TreeMap<>();
        int count;
        /** A lower bound on the deadlines of the entries. */
        long earliestDeadlineNs = Long.MAX_VALUE;
    }

    private final Map<State, Queues> states = new EnumMap<>(State.class);
    private int size;

    private Queues queues(State state) {
        return states.computeIfAbsent(state, unused -> new Queues());
    }

    boolean isEmpty() {
        return size == 0;
    }

    int count(State state) {
        return queues(state).count;
    }

    int count(State state, long key) {
        return queues(state).byKey.getOrDefault(key, List.of()).size();
    }

    int keyCount(State state) {
        return queues(state).byKey.size();
    }

    /** The oldest entry with that key; null if there is none. */
    @Nullable
    Entry first(State state, long key) {
        List<Entry> queue = queues(state).byKey.get(key);
        return queue == null ? null : queue.get(0);
    }

    /** Whether an entry with that key matches. It tests the newest first. */
    boolean anyMatch(State state, long key, Predicate<Entry> matches) {
        List<Entry> queue = queues(state).byKey.getOrDefault(key, List.of());
        for (int i = queue.size() - 1; i >= 0; i--) {
            if (matches.test(queue.get(i))) {
                return true;
            }
        }
        return false;
    }

    /** The smallest key above {@code key}, or if there is none, the smallest of all. The state must have entries. */
    long keyAfter(State state, long key) {
        TreeMap<Long, List<Entry>> byKey = queues(state).byKey;
        Long next = byKey.higherKey(key);
        return next != null ? next : byKey.firstKey();
    }

    /** The keys below {@code bound}, in rising order. */
    List<Long> keysBelow(State state, long bound) {
        return List.copyOf(queues(state).byKey.headMap(bound).keySet());
    }

    void add(State state, long key, Entry entry) {
        Queues queues = queues(state);
        queues.byKey.computeIfAbsent(key, unused -> new ArrayList<>(1)).add(entry);
        queues.earliestDeadlineNs = Math.min(queues.earliestDeadlineNs, entry.deadlineNs());
        queues.count++;
        size++;
    }

    /** Removes the entries with that key, oldest first. */
    List<Entry> take(State state, long key) {
        Queues queues = queues(state);
        List<Entry> queue = queues.byKey.remove(key);
        return queue == null ? List.of() : onRemoved(queues, queue);
    }

    /** Removes the matching entries, in the order of their keys. */
    List<Entry> takeIf(State state, Predicate<Entry> matches) {
        Queues queues = queues(state);
        List<Entry> taken = new ArrayList<>(0);
        queues.byKey.values().removeIf(queue -> {
            queue.removeIf(entry -> matches.test(entry) && taken.add(entry));
            return queue.isEmpty();
        });
        return onRemoved(queues, taken);
    }

    /** Removes up to {@code limit} entries whose deadline has passed. */
    List<Entry> takeExpired(State state, long nowNs, int limit) {
        Queues queues = queues(state);
        if (queues.earliestDeadlineNs > nowNs) {
            return List.of();
        }
        queues.earliestDeadlineNs = Long.MAX_VALUE;
        int[] remaining = {limit};
        return takeIf(state, entry -> {
            long deadlineNs = entry.deadlineNs();
            if (deadlineNs <= nowNs && remaining[0]-- > 0) {
                return true;
            }
            queues.earliestDeadlineNs = Math.min(queues.earliestDeadlineNs, deadlineNs);
            return false;
        });
    }

    private List<Entry> onRemoved(Queues queues, List<Entry> entries) {
        queues.count -= entries.size();
        size -= entries.size();
        return entries;
    }
}
