package io.flotilla.host.gateway;

import io.flotilla.model.internal.SessionEntry;
import io.flotilla.request.CommandPath;
import io.flotilla.request.Futures;
import io.flotilla.request.SessionAttempt;
import java.util.Comparator;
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

    /** Comparable, because a client chooses the fields, and could make their hashes collide. */
    private record Session(long groupId, long id, long token) implements Comparable<Session> {
        private static final Comparator<Session> ORDER = Comparator.comparingLong(Session::groupId)
                .thenComparingLong(Session::id)
                .thenComparingLong(Session::token);

        @Override
        public int compareTo(Session other) {
            return ORDER.compare(this, other);
        }
    }

    /** A session's newest command. */
    private static final class Newest {
        final long sequence;
        final CommandPath path;
        volatile boolean isApplied;

        Newest(long sequence, CommandPath path) {
            this.sequence = sequence;
            this.path = path;
        }

        /**
         * Whether the next command could pass one that may still succeed. Repetitions are sent in order, so the first
         * of them goes back in the sequence.
         */
        boolean binds(long nextSequence) {
            return !isApplied && !(path.isClosed() && nextSequence <= sequence);
        }
    }

    /** The least recently used comes first. */
    private final LinkedHashMap<Session, Newest> sessions = new LinkedHashMap<>();

    /**
     * Returns the attempt for a session command that has just arrived, or for the run of {@code count} that it starts.
     */
    SessionAttempt newAttempt(long groupId, byte[] entry, int count, long timeoutNs) {
        Session session = new Session(groupId, SessionEntry.sessionId(entry, 0), SessionEntry.token(entry, 0));
        long sequence = SessionEntry.sequence(entry, 0);
        Newest before = sessions.get(session);
        Newest newest = new Newest(
                sequence + count - 1, before != null && before.binds(sequence) ? before.path : new CommandPath());
        sessions.putLast(session, newest);
        if (sessions.size() > MAX_SESSIONS) {
            sessions.pollFirstEntry();
        }
        SessionAttempt attempt = SessionAttempt.relayed(groupId, entry, timeoutNs, newest.path);
        var unused = attempt.whenComplete((result, cause) -> {
            if (cause == null) {
                newest.isApplied = result != null; // a run that was split has none
            } else {
                attempt.onFailed(Futures.toFlotillaException(cause)); // also for a refusal before it was routed
            }
        });
        return attempt;
    }
}
