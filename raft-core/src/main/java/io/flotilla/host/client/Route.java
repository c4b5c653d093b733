package io.flotilla.host.client;

import io.flotilla.FlotillaException;
import io.flotilla.engine.runtime.TaskLoop;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What a client knows about the leader of one group, and the calls that wait to be sent there. */
final class Route {
    final long groupId;
    /** By id, so that a refused call returns to its place. */
    final TreeMap<Long, RemoteCall> waiting = new TreeMap<>();

    /** The host of the leader; null until a lookup has found it. */
    @Nullable
    String leader;
    /** The server that has named the leader. It forwards calls until the leader is connected. */
    @Nullable
    ServerConnection relay;
    /** When the last lookup succeeded. */
    long foundNs;
    /** Counts the successful lookups, so that news from before the last one can be ignored. */
    int generation;

    /** The host that the last successful lookup has named. */
    String lastLeader = "";

    /** The weight of the calls that have a connection. */
    long sentBytes;
    /** The newest command that has a connection, and when it got that; null once it has left the connection. */
    @Nullable
    RemoteCall lastCommand;

    long lastCommandNs;
    /** Until when lookups are repeated although no call waits. Callers may have shorter timeouts than a lookup. */
    long searchUntilNs;

    /** The timer of the next lookup; null unless the leader is being looked up. */
    TaskLoop.@Nullable Timer nextLookup;
    /** The lookups since the leader last served a call. */
    int lookups;

    int lookupsInFlight;
    /** The lookups in a row that have found no replica. */
    int unknownAnswers;
    /** Selects the server for the next lookup. */
    int cursor;
    /** The host that got the last lookup. */
    String lastAsked = "";
    /** Why the last lookup or call has failed; null after a success. */
    @Nullable
    FlotillaException problem;

    Route(long groupId, int cursor, long nowNs) {
        this.searchUntilNs = nowNs;
        this.groupId = groupId;
        this.cursor = cursor;
    }

    boolean needsLookup(long nowNs) {
        return (leader == null && !waiting.isEmpty()) || searchUntilNs - nowNs > 0;
    }

    boolean isIdle() {
        return waiting.isEmpty() && sentBytes == 0 && nextLookup == null;
    }
}
