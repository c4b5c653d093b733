package io.flotilla.rsm;

import io.flotilla.config.Limits;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryCursor;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.PackedBlocks;
import io.flotilla.model.internal.SessionEntry;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.stream.IntStream;
import org.agrona.collections.Long2ObjectHashMap;
import org.agrona.collections.LongLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The replicated deduplication state of a group's client sessions. It is a pure function of the log. Owned by the
 * thread that applies entries.
 *
 * <p>Encoding, little endian, for each session: i64 id, i64 token, i64 index of its last use, i64 highest sequence
 * number, i64 lowest needed sequence number, and one bit for each number in the window.
 */
public final class SessionTable {
    private static final int WORDS = Limits.SESSION_WINDOW / Long.SIZE;
    private static final int SESSION_BYTES = (5 + WORDS) * Long.BYTES;

    /** What to do with a session entry. */
    enum Verdict {
        /** Pass the command to the state machine. */
        RUN,
        /** The command has run before. */
        DUPLICATE,
        /** The session is unknown, or the command is too old to tell whether it has run. */
        EXPIRED,
        /** A session was opened or closed. */
        CONTROL
    }

    private static final class Session {
        final long id;
        final long token;
        long lastUsedIndex;
        long highest;
        long lowestNeeded;
        /**
         * A ring of bits for the sequence numbers in {@code (highest - window, highest]}. Null if all of them have run,
         * as in most sessions.
         */
        private long @Nullable [] executed;

        Session(long id, long token, long lastUsedIndex) {
            this.id = id;
            this.token = token;
            this.lastUsedIndex = lastUsedIndex;
        }

        Verdict verdictOn(long sequence) {
            if (sequence < 1 || sequence <= highest - Limits.SESSION_WINDOW) {
                return Verdict.EXPIRED;
            }
            if (sequence <= highest && (executedWord(word(sequence)) & (1L << sequence)) != 0) {
                return Verdict.DUPLICATE;
            }
            return sequence < lowestNeeded ? Verdict.EXPIRED : Verdict.RUN;
        }

        Verdict recordSequence(long sequence, long needed) {
            Verdict verdict = verdictOn(sequence);
            if (verdict != Verdict.RUN) {
                return verdict;
            }
            lowestNeeded = Math.max(lowestNeeded, needed);
            if (executed == null && sequence == highest + 1) {
                highest = sequence;
                return Verdict.RUN;
            }
            long[] ring = executed != null
                    ? executed
                    : IntStream.range(0, WORDS).mapToLong(this::wordWithoutGap).toArray();
            for (long skipped = sequence - 1;
                    skipped > Math.max(highest, sequence - Limits.SESSION_WINDOW);
                    skipped--) {
                ring[word(skipped)] &= ~(1L << skipped);
            }
            ring[word(sequence)] |= 1L << sequence;
            highest = Math.max(highest, sequence);
            setExecuted(ring);
            return Verdict.RUN;
        }

        long executedWord(int word) {
            return executed != null ? executed[word] : wordWithoutGap(word);
        }

        /** Call it after {@link #highest} is set. */
        void setExecuted(long[] ring) {
            int word = 0;
            while (word < WORDS && ring[word] == wordWithoutGap(word)) {
                word++;
            }
            executed = word < WORDS ? ring : null;
        }

        /** A word of the ring if the numbers from 1 to {@link #highest} have all run. */
        private long wordWithoutGap(int word) {
            if (highest >= Limits.SESSION_WINDOW) {
                return -1;
            }
            int count = Math.clamp(highest + 1 - (long) word * Long.SIZE, 0, Long.SIZE);
            long bits = count == Long.SIZE ? -1 : (1L << count) - 1;
            return word == 0 ? bits & ~1L : bits;
        }

        private static int word(long sequence) {
            return (int) (sequence / Long.SIZE % WORDS);
        }
    }

    private final Long2ObjectHashMap<Session> sessions = new Long2ObjectHashMap<>();

    /** The result of the last lookup, because consecutive entries mostly belong to one session. */
    private @Nullable Session recent;

    private volatile int size;

    private final int maxSessions;
    /** Local to this replica, and not part of the encoding. */
    private final SkippedEntries skipped = new SkippedEntries(1);

    /** @throws IllegalArgumentException if {@code encoded} does not consist of whole sessions */
    public SessionTable(byte[] encoded) {
        this(encoded, Limits.MAX_SESSIONS);
    }

    /** Only the simulator uses a limit other than {@link Limits#MAX_SESSIONS}. */
    SessionTable(byte[] encoded, int maxSessions) {
        this.maxSessions = maxSessions;
        if (encoded.length % SESSION_BYTES != 0) {
            throw new IllegalArgumentException("a session table cannot have " + encoded.length + " bytes");
        }
        ByteBuffer in = ByteBuffer.wrap(encoded).order(ByteOrder.LITTLE_ENDIAN);
        while (in.hasRemaining()) {
            Session session = new Session(in.getLong(), in.getLong(), in.getLong());
            session.highest = in.getLong();
            session.lowestNeeded = in.getLong();
            long[] ring = new long[WORDS];
            Arrays.setAll(ring, word -> in.getLong());
            session.setExecuted(ring);
            sessions.put(session.id, session);
        }
        size = sessions.size();
    }

    public byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(sessions.size() * SESSION_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        sessions.values().stream()
                .sorted(Comparator.comparingLong(session -> session.id))
                .forEach(session -> {
                    out.putLong(session.id).putLong(session.token).putLong(session.lastUsedIndex);
                    out.putLong(session.highest).putLong(session.lowestNeeded);
                    IntStream.range(0, WORDS).forEach(word -> out.putLong(session.executedWord(word)));
                });
        return out.array();
    }

    /** Applies the entries {@code [low, high)} of a block to the table only: the state machine already has them. */
    public void replay(EntryBlock block, long low, long high) {
        EntryCursor cursor = new EntryCursor();
        cursor.wrap(block);
        // The tail of a large command starts with its session header.
        while (EntryKind.isSession(EntryKind.joined(block.kind())) && cursor.next() && cursor.index() < high) {
            if (cursor.index() >= low) {
                apply(cursor.index(), block.bytes(), cursor.payloadOffset(), cursor.contentLength());
            }
        }
    }

    /** The number of open sessions. Thread safe. */
    int size() {
        return size;
    }

    SkippedEntries skippedEntries() {
        return skipped;
    }

    Verdict apply(long index, byte[] bytes, int offset, int length) {
        Verdict verdict = applyOperation(index, bytes, offset, length);
        if (verdict == Verdict.DUPLICATE || verdict == Verdict.EXPIRED) {
            skipped.add(index, index);
        }
        return verdict;
    }

    /**
     * Applies the commands {@code [from, to)} of a packed block at once, if they extend a session that has no gap.
     * Otherwise changes nothing, and returns false.
     */
    boolean tryApplyRun(EntryBlock packed, long from, long to) {
        byte[] bytes = packed.bytes();
        int header = PackedBlocks.sessionOffset(packed);
        long sequence = PackedBlocks.sequence(packed, from);
        Session session = find(SessionEntry.sessionId(bytes, header));
        if (session == null
                || session.token != SessionEntry.token(bytes, header)
                || session.executed != null
                || sequence != session.highest + 1
                || sequence < session.lowestNeeded) {
            return false;
        }
        session.highest += to - from;
        session.lowestNeeded = Math.max(session.lowestNeeded, SessionEntry.lowestNeeded(bytes, header));
        session.lastUsedIndex = to - 1;
        return true;
    }

    private Verdict applyOperation(long index, byte[] bytes, int offset, int length) {
        byte operation = SessionEntry.operation(bytes, offset, length);
        if (operation == SessionEntry.OPEN) {
            if (sessions.size() >= maxSessions) {
                remove(Collections.min(sessions.values(), Comparator.comparingLong(each -> each.lastUsedIndex)).id);
            }
            sessions.put(index, new Session(index, SessionEntry.token(bytes, offset), index));
            size = sessions.size();
            return Verdict.CONTROL;
        }
        if (operation != SessionEntry.COMMAND && operation != SessionEntry.CLOSE) {
            return Verdict.EXPIRED;
        }
        Session session = find(SessionEntry.sessionId(bytes, offset));
        if (session == null || session.token != SessionEntry.token(bytes, offset)) {
            return operation == SessionEntry.CLOSE ? Verdict.CONTROL : Verdict.EXPIRED;
        }
        if (operation == SessionEntry.CLOSE) {
            remove(session.id);
            return Verdict.CONTROL;
        }
        session.lastUsedIndex = index;
        return session.recordSequence(SessionEntry.sequence(bytes, offset), SessionEntry.lowestNeeded(bytes, offset));
    }

    /** Whether this session command would reach the state machine if it were the next entry. */
    boolean wouldRun(byte[] entry, int offset) {
        Session session = find(SessionEntry.sessionId(entry, offset));
        return session != null
                && session.token == SessionEntry.token(entry, offset)
                && session.verdictOn(SessionEntry.sequence(entry, offset)) == Verdict.RUN;
    }

    /** Passes on the id and the token of each managed session that has had no entry after {@code index}, by id. */
    void forUnused(long index, LongLongConsumer action) {
        sessions.values().stream()
                .filter(session -> session.lastUsedIndex <= index && SessionEntry.isManaged(session.token))
                .sorted(Comparator.comparingLong(session -> session.id))
                .forEach(session -> action.accept(session.id, session.token));
    }

    /** Whether the client may still ask for the result of this command. */
    boolean isNeeded(long sessionId, long sequence) {
        Session session = find(sessionId);
        return session != null && sequence >= session.lowestNeeded;
    }

    private @Nullable Session find(long sessionId) {
        if (recent == null || recent.id != sessionId) {
            recent = sessions.get(sessionId);
        }
        return recent;
    }

    private void remove(long sessionId) {
        sessions.remove(sessionId);
        size = sessions.size();
        recent = null;
    }
}
