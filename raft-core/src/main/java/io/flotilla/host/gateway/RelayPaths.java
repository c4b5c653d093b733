package io.flotilla.host.gateway;

import io.flotilla.codec.SessionEntry;
import io.flotilla.request.CommandPath;
import java.util.LinkedHashMap;

/**
 * Continues each session's {@link CommandPath} from this server to the leader, for clients that cannot dial the leader.
 * Once the server has refused a command, it refuses the session's later ones until the client repeats one. They would
 * otherwise reach the next leader first, and the refused commands would fail. Owned by the loop.
 *
 * <p>Forgetting a session is safe, because the client itself keeps its successes in order.
 */
final class RelayPaths {
    private static final int MAX_SESSIONS = 16_384;

    private record Session(long groupId, long id, long token) {}

    private record Last(long sequence, CommandPath path) {}

    /** The least recently used comes first. */
    private final LinkedHashMap<Session, Last> sessions = new LinkedHashMap<>();

    /** Returns the path for a session command that has just arrived. */
    CommandPath pathOf(long groupId, byte[] entry) {
        Session session = new Session(groupId, SessionEntry.sessionId(entry, 0), SessionEntry.token(entry, 0));
        long sequence = SessionEntry.sequence(entry, 0);
        Last last = sessions.get(session);
        // Repetitions are sent in order, so the first of them goes back in the sequence.
        CommandPath path =
                last == null || (last.path.isClosed() && sequence <= last.sequence) ? new CommandPath() : last.path;
        sessions.putLast(session, new Last(sequence, path));
        if (sessions.size() > MAX_SESSIONS) {
            sessions.pollFirstEntry();
        }
        return path;
    }
}
