package io.flotilla.logdb.journal;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.HardState;
import io.flotilla.model.LogStart;
import io.flotilla.model.LogWrite;
import io.flotilla.model.TermRuns;
import org.jspecify.annotations.Nullable;

/**
 * A replica's state after the current batch, computed and validated before anything is written. Appends and prefix
 * compaction only move the log's bounds; other changes work on a copy in {@link #terms}. Owned by the writer thread.
 */
final class StagedLog {
    /** The chunk of the batch that holds the replica's newest record so far; -1 for none. */
    int chunk;

    /** The position of the replica's newest record in the plan; -1 for none. */
    int newest;

    /** Where the newest record will be, as in {@link ReplicaLog#summarySequence}; known once the chunks are written. */
    long summarySequence;

    long summaryOrigin;

    boolean alive;

    /** Whether this batch has removed the replica's earlier state. */
    boolean removed;

    /** True from a removal or a log reset until the next block. */
    boolean emptiedHere;

    /** True if term and vote have to be written. */
    boolean stateChanged;

    long groupUid;
    long term;
    long vote;
    long commit;
    long writeId;
    long base;
    long baseTerm;
    long last;
    long lastTerm;

    /**
     * The log's term runs once this batch commits. Null while they can be derived from the published terms, the
     * appended blocks and {@link #base}.
     */
    @Nullable
    TermRuns terms;

    /** Starts from the published state. */
    void begin(ReplicaLog log) {
        chunk = -1;
        newest = -1;
        summarySequence = log.summarySequence;
        summaryOrigin = log.summaryOrigin;
        alive = log.alive;
        removed = false;
        emptiedHere = false;
        stateChanged = false;
        groupUid = log.groupUid;
        term = log.term;
        vote = log.vote;
        commit = log.commit;
        writeId = log.writeId;
        base = log.terms.firstIndex() - 1;
        baseTerm = log.terms.termAt(base);
        last = log.terms.lastIndex();
        lastTerm = log.terms.lastTerm();
        terms = null;
    }

    /** Removes the replica. */
    void remove() {
        alive = false;
        removed = true;
        emptiedHere = true;
        stateChanged = false;
        groupUid = 0;
        term = 0;
        vote = 0;
        commit = 0;
        writeId = 0;
        base = 0;
        baseTerm = 0;
        last = 0;
        lastTerm = 0;
        terms = new TermRuns(0, 0);
    }

    /** Validates and applies a write, except for its log start, blocks and compaction. */
    void accept(LogWrite write) {
        if (write.writeId() <= writeId) {
            throw new IllegalArgumentException(
                    write.key() + " writeId must rise: " + write.writeId() + " after " + writeId);
        }
        if (write.groupUid() != groupUid && last > base) {
            throw new IllegalArgumentException(write.key() + " groupUid " + Long.toHexString(write.groupUid())
                    + " differs from that of the log, " + Long.toHexString(groupUid));
        }
        alive = true;
        groupUid = write.groupUid();
        writeId = write.writeId();
        commit = Math.max(commit, write.commitHint());
        HardState state = write.hardState();
        if (state != null) {
            commit = Math.max(commit, state.commit());
            if (state.term() != term || state.vote() != vote) {
                term = state.term();
                vote = state.vote();
                stateChanged = true;
            }
        }
    }

    /** Discards all entries, and restarts the log after {@code start}. */
    void resetTo(LogStart start) {
        emptiedHere = true;
        base = start.index();
        baseTerm = start.term();
        last = base;
        lastTerm = baseTerm;
        terms = new TermRuns(base, baseTerm);
    }

    /** Whether the block directly follows the last entry, with a term that is not lower. */
    boolean extendsLog(EntryBlock block) {
        return block.firstIndex() == last + 1 && block.term() >= lastTerm;
    }

    /** Appends a block, replacing all entries from its first index on. */
    void append(EntryBlock block) {
        TermRuns copy = terms;
        if (copy != null) {
            copy.append(block.firstIndex(), block.lastIndex(), block.term());
        }
        last = block.lastIndex();
        lastTerm = block.term();
    }

    /** Compacts the entries up to and including {@code index}, whose term is {@code term}. */
    void compactTo(long index, long term) {
        base = index;
        baseTerm = term;
    }
}
