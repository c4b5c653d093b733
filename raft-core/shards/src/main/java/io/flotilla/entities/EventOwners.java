package io.flotilla.entities;

import io.flotilla.json.internal.EntityJson;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Knows which of this process's kinds declare which events, because a stored event has only its record's name. It
 * retains no class. Thread safe.
 */
final class EventOwners {
    /** Each declared event, as its kind, a slash and its name. */
    private static final Set<String> DECLARED = ConcurrentHashMap.newKeySet();

    private static final ClassValue<Set<String>> KINDS = new ClassValue<>() {
        @Override
        protected Set<String> computeValue(Class<?> record) {
            return ConcurrentHashMap.newKeySet();
        }
    };

    private EventOwners() {}

    static void declare(String kind, Class<?> record) {
        KINDS.get(record).add(kind);
        DECLARED.add(kind + "/" + EntityJson.nameOf(record));
    }

    /**
     * Whether the record belongs to other kinds, and this kind has its own of that name. A consumer's copy of a record
     * belongs to no kind, and a kind may emit another's event.
     */
    static boolean isOfOtherKind(Class<?> record, String kind) {
        Set<String> owners = KINDS.get(record);
        return !owners.isEmpty() && !owners.contains(kind) && DECLARED.contains(kind + "/" + EntityJson.nameOf(record));
    }
}
