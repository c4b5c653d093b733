package io.flotilla.sim.check;

import io.flotilla.buffer.ByteView;
import io.flotilla.config.Limits;
import io.flotilla.model.internal.SessionEntry;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.agrona.collections.LongHashSet;

/**
 * The reference model of a group's sessions. It decides from the committed log alone which session commands must run;
 * the checkers then treat those like plain commands, and all others like empty entries.
 */
final class SessionModel {
    /** A decoded session entry. {@code command} is the hash of the command without the header. */
    record Step(byte operation, long sessionId, long sequence, long lowestNeeded, long command) {
        static Step decode(byte[] bytes, int offset, int length) {
            int header = SessionEntry.HEADER_LENGTH;
            return new Step(
                    SessionEntry.operation(bytes, offset, length),
                    SessionEntry.sessionId(bytes, offset),
                    SessionEntry.sequence(bytes, offset),
                    SessionEntry.lowestNeeded(bytes, offset),
                    Chain.hashOf(new ByteView(bytes), offset + header, length - header));
        }
    }

    private static final class State {
        final LongHashSet executed = new LongHashSet();
        long lowestNeeded;
    }

    /** By id, least recently used first. */
    private final Map<Long, State> open = new LinkedHashMap<>(16, 0.75f, true);

    boolean hasSessions() {
        return !open.isEmpty();
    }

    /** Takes the next committed session entry, and returns whether the state machine must run it. */
    boolean commit(long index, Step step, Consumer<Coverage> coverage) {
        if (step.operation == SessionEntry.OPEN) {
            if (open.size() == Limits.MAX_SESSIONS) {
                open.remove(open.keySet().iterator().next());
            }
            open.put(index, new State());
            return false;
        }
        if (step.operation == SessionEntry.CLOSE) {
            open.remove(step.sessionId);
            return false;
        }
        State session = open.get(step.sessionId);
        if (session != null && session.executed.contains(step.sequence)) {
            coverage.accept(Coverage.DUPLICATE_COMMITTED);
            return false;
        }
        if (session == null || step.sequence < session.lowestNeeded) {
            coverage.accept(Coverage.EXPIRED_COMMITTED);
            return false;
        }
        session.executed.add(step.sequence);
        session.lowestNeeded = Math.max(session.lowestNeeded, step.lowestNeeded);
        return true;
    }
}
