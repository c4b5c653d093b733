package io.flotilla.rsm;

import io.flotilla.FlotillaException;
import io.flotilla.LeaderInfo;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.config.Limits;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryCursor;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.MemoryBudget;
import io.flotilla.model.internal.PackedBlocks;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.rsm.SessionTable.Verdict;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs before and after the state machine for a batch that has session entries: decides which commands run, then caches
 * their results and answers the duplicates. Owned by the thread that applies entries.
 */
final class SessionFilter {

    private static final int MIN_CACHED_TOGETHER = 4;

    private final SessionTable table;
    private final SessionResults cache;
    private final EntryCursor cursor = new EntryCursor();
    /**
     * The verdicts other than {@code RUN}, by position in the batch. Null while there is none, as in almost every
     * batch.
     */
    private @Nullable Verdict @Nullable [] exceptions;

    private long low;
    private long high;

    SessionFilter(SessionTable table, MemoryBudget memory) {
        this.table = table;
        this.cache = new SessionResults(table, memory);
    }

    SessionTable table() {
        return table;
    }

    SessionResults cache() {
        return cache;
    }

    /** Applies the session entries in {@code [from, to)} to the table. */
    void decide(List<EntryBlock> blocks, long from, long to) {
        low = from;
        high = to;
        exceptions = null;

        for (int i = 0; i < blocks.size(); i++) {
            EntryBlock block = blocks.get(i);
            if (block.isPacked()
                    && (start(block) >= end(block) || table.tryApplyRun(block, start(block), end(block)))) {
                continue;
            }
            block = block.decompress();
            cursor.wrap(block);
            while (EntryKind.isSession(block.kind()) && next()) {
                Verdict verdict =
                        table.apply(cursor.index(), block.bytes(), cursor.payloadOffset(), cursor.contentLength());
                if (verdict != Verdict.RUN) {
                    addException(cursor.index(), verdict);
                }
            }
        }
        cursor.release();
    }

    /** The block's entries in this batch start at this index. */
    private long start(EntryBlock block) {
        return Math.max(low, block.firstIndex());
    }

    private long end(EntryBlock block) {
        return Math.min(high, block.lastIndex() + 1);
    }

    private void addException(long index, Verdict verdict) {
        if (exceptions == null) {
            exceptions = new Verdict[(int) (high - low)];
        }
        exceptions[(int) (index - low)] = verdict;
    }

    /** Whether every session entry of the batch is a command for the state machine. */
    boolean runsAll() {
        return exceptions == null;
    }

    /** Whether the session entry at {@code index} is a command for the state machine. */
    boolean shouldRun(long index) {
        return verdictAt(index) == Verdict.RUN;
    }

    private Verdict verdictAt(long index) {
        Verdict verdict = exceptions == null ? null : exceptions[(int) (index - low)];
        return verdict == null ? Verdict.RUN : verdict;
    }

    /** Caches new results, and reports the outcome of every entry to {@code results} unless that is null. */
    void finish(List<EntryBlock> blocks, BlockCommands commands, ReplicaMachine.@Nullable Results results) {
        for (int i = 0; i < blocks.size(); i++) {
            EntryBlock block = blocks.get(i);
            if (block.isPacked() && tryFinishRun(block, commands, results)) {
                continue;
            }
            cursor.wrap(block);
            while (next()) {
                finishEntry(block, commands, results);
            }
        }
        cursor.release();
        if (!runsAll()) {
            cache.releaseUnneeded(); // a session may have ended
        }
    }

    /** Caches the results of a packed block together, if all its commands have run and none has data. */
    private boolean tryFinishRun(EntryBlock block, BlockCommands commands, ReplicaMachine.@Nullable Results results) {
        long from = start(block);
        long to = end(block);
        byte[] values = runsAll() && to - from >= MIN_CACHED_TOGETHER ? commands.valuesWithoutData(from, to) : null;
        if (values == null
                || !cache.tryAddRun(
                        sessionId(block), PackedBlocks.sequence(block, to - 1), to - 1, block.term(), values)) {
            return false;
        }
        for (long index = from; results != null && index < to; index++) {
            results.onResult(index, commands.value(index), null);
        }
        return true;
    }

    private void finishEntry(EntryBlock block, BlockCommands commands, ReplicaMachine.@Nullable Results results) {
        long index = cursor.index();
        Verdict verdict = EntryKind.isSession(block.kind()) ? verdictAt(index) : null;
        if (verdict == Verdict.RUN && !commands.isDropped(index)) {
            cache.add(
                    sessionId(block),
                    sequence(block),
                    index,
                    block.term(),
                    commands.value(index),
                    commands.data(index));
        }

        if (results == null) {
            return;
        }
        if (verdict == Verdict.EXPIRED) {
            results.onSkipped(
                    index,
                    null,
                    new FlotillaException.SessionExpired(
                            Outcome.UNKNOWN,
                            "the session is closed or was evicted, or the command is outside its window of "
                                    + Limits.SESSION_WINDOW
                                    + "; an earlier attempt may have been applied; open a new session"));
        } else if (verdict == Verdict.DUPLICATE) {
            ProposalResult first = firstResult(block);
            results.onSkipped(
                    index,
                    first,
                    first != null
                            ? null
                            : new FlotillaException.ResultUnavailable("command " + sequence(block) + " of session "
                                    + sessionId(block) + " was applied earlier, and its result is no longer cached"));
        } else {
            results.onResult(index, commands.value(index), commands.data(index));
        }
    }

    /**
     * A result from before a quorum repair counts as gone. Only the repair may have committed its entry, and the
     * result's term would hide that repair from the caller.
     */
    private @Nullable ProposalResult firstResult(EntryBlock block) {
        ProposalResult first = cache.find(sessionId(block), sequence(block));
        return first != null && repairsOf(first.term()) == repairsOf(block.term()) ? first : null;
    }

    private static int repairsOf(long term) {
        return new LeaderInfo(0, 0, "", term).repairCount();
    }

    private long sessionId(EntryBlock block) {
        return SessionEntry.sessionId(
                block.bytes(), block.isPacked() ? PackedBlocks.sessionOffset(block) : cursor.payloadOffset());
    }

    private long sequence(EntryBlock block) {
        return block.isPacked()
                ? PackedBlocks.sequence(block, cursor.index())
                : SessionEntry.sequence(block.bytes(), cursor.payloadOffset());
    }

    private boolean next() {
        while (cursor.next()) {
            if (cursor.index() >= low) {
                return cursor.index() < high;
            }
        }
        return false;
    }
}
