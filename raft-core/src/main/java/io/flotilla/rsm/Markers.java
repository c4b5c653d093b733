package io.flotilla.rsm;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryCursor;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.SessionEntry;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Actions that run when a replica has applied a marker (the log entry of a consistency check), before it applies the
 * next entry. A marker closes the session with id 0, which never exists, so it changes no state. Thread safe.
 */
public final class Markers {
    /** Runs on the applying thread, and must not throw. */
    public interface Action {
        void run(long index);

        /** Whether the marker is no longer awaited. */
        boolean isExpired();
    }

    private final ConcurrentSkipListMap<Long, Action> byToken = new ConcurrentSkipListMap<>();

    /** The payload of a marker, an entry of kind {@link EntryKind#SESSION}. */
    public static byte[] entry(long token) {
        return SessionEntry.encode(SessionEntry.CLOSE, 0, token, new byte[0]);
    }

    void add(long token, Action action) {
        byToken.put(token, action);
    }

    boolean isEmpty() {
        if (!byToken.isEmpty()) {
            byToken.values().removeIf(Action::isExpired);
        }
        return byToken.isEmpty();
    }

    /** Removes the actions whose markers are in {@code [low, high)}, and returns them by index. */
    SortedMap<Long, Action> take(List<EntryBlock> blocks, long low, long high) {
        SortedMap<Long, Action> found = new TreeMap<>();
        EntryCursor cursor = new EntryCursor();
        for (EntryBlock block : blocks) {
            cursor.wrap(block);
            while (EntryKind.isSession(block.kind()) && !block.isPacked() && cursor.next() && cursor.index() < high) {
                int at = cursor.payloadOffset();
                boolean marker = cursor.index() >= low
                        && SessionEntry.operation(block.bytes(), at, cursor.contentLength()) == SessionEntry.CLOSE;
                Action action = marker ? byToken.remove(SessionEntry.token(block.bytes(), at)) : null;
                if (action != null) {
                    found.put(cursor.index(), action);
                }
            }
        }
        return found;
    }
}
