package io.flotilla.raft;

import io.flotilla.codec.CorruptRecordException;
import io.flotilla.codec.MembershipCodec;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.TermRuns;
import io.flotilla.model.internal.EntryCursor;
import io.flotilla.model.internal.EntryKind;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log as the protocol sees it: the term of every index, the blocks at its end that are in memory, and the indexes
 * below.
 *
 * <pre>
 *   first ............ memory first .............................. last
 *            applied ≤ commit ≤ last,   durable ≤ last,   applyTo = min(commit, durable)
 * </pre>
 *
 * <p>While writes are in flight, the store may lack entries of this log, or still hold a tail that this log has
 * replaced.
 */
final class RaftLog {
    private final long groupUid;
    private final TermRuns terms;
    private final InMemoryLog memory;
    private final MembershipLog memberships;
    /** Whether the memberships changed since they were last handed to a write. */
    private boolean membershipsChanged;

    private long commit;
    /** The last index that the state machine has reported as applied. */
    private long applied;
    /** The index of a requested compaction that no write includes yet; 0 for none. */
    private long compactTo;

    /**
     * @param terms the terms of the durable log; this log takes ownership
     * @param memberships the memberships of the durable log
     * @param commitHint a commit index, possibly stale
     * @param applied the state machine's applied index
     */
    RaftLog(TermRuns terms, MembershipLog memberships, long groupUid, long commitHint, long applied) {
        long last = terms.lastIndex();
        Invariants.check(applied <= last, "the state machine is ahead of its log: applied, last", applied, last);
        Invariants.check(
                applied >= terms.firstIndex() - 1,
                "entries that the state machine needs were compacted: applied, first",
                applied,
                terms.firstIndex());
        this.groupUid = groupUid;
        this.terms = terms;
        this.memberships = memberships;
        this.applied = applied;
        commit = Math.max(Math.min(commitHint, last), applied);
        memory = new InMemoryLog(last, groupUid);
    }

    TermRuns copyTerms() {
        return terms.copy();
    }

    long firstIndex() {
        return terms.firstIndex();
    }

    long lastIndex() {
        return terms.lastIndex();
    }

    long lastTerm() {
        return terms.lastTerm();
    }

    /** Term at {@code index}; -1 when it is outside {@code [first - 1, last]}. */
    long termAt(long index) {
        return terms.termAt(index);
    }

    /** See {@link TermRuns#lastIndexWithTermAtMost}. */
    long lastIndexWithTermAtMost(long index, long term) {
        return terms.lastIndexWithTermAtMost(index, term);
    }

    long durableIndex() {
        return memory.durableIndex();
    }

    long commit() {
        return commit;
    }

    long applied() {
        return applied;
    }

    /** The highest index that may be applied. */
    long applyTo() {
        return Math.min(commit, memory.durableIndex());
    }

    MembershipLog memberships() {
        return memberships;
    }

    /** Returns the memberships for the next write if they have changed since the last call, or else null. */
    @Nullable
    List<MembershipEntry> takeMemberships() {
        boolean changed = membershipsChanged;
        membershipsChanged = false;
        return changed ? memberships.entries() : null;
    }

    InMemoryLog memory() {
        return memory;
    }

    /**
     * Whether a snapshot that ends at entry {@code (index, term)} is needed: the entry is neither in this log nor below
     * the commit index.
     */
    boolean needsSnapshotAt(long index, long term) {
        return index > commit && termAt(index) != term;
    }

    /**
     * Whether a log that ends at {@code (lastIndex, lastTerm)} is at least as up to date as this one (thesis §3.6.1).
     */
    boolean isUpToDate(long lastIndex, long lastTerm) {
        return lastTerm > lastTerm() || (lastTerm == lastTerm() && lastIndex >= lastIndex());
    }

    /** Adds a block at the end. */
    void append(EntryBlock block) {
        memory.append(block);
        terms.append(block.firstIndex(), block.lastIndex(), block.term());
        if (block.kind() == EntryKind.MEMBERSHIP) {
            appendMembership(block);
        }
    }

    private void appendMembership(EntryBlock block) {
        EntryCursor cursor = new EntryCursor();
        cursor.wrap(block);
        cursor.next();
        Invariants.check(
                block.entryCount() == 1,
                "a membership is not alone in its block",
                block.firstIndex(),
                block.lastIndex());
        memberships.compactTo(Math.min(commit, memberships.lastIndexOfFirstVersion()));
        try {
            Membership membership =
                    MembershipCodec.decode(cursor.buffer(), cursor.payloadOffset(), cursor.payloadLength());
            memberships.append(new MembershipEntry(block.firstIndex(), block.term(), membership));
        } catch (CorruptRecordException e) {
            throw new ProtocolError("entry " + block.firstIndex() + " t" + block.term() + ": " + e.getMessage());
        }
        membershipsChanged = true;
    }

    /**
     * Appends a leader's blocks, whose preceding entry must match. Skips matching entries, and truncates only from the
     * first conflict (thesis §3.5).
     */
    void appendFromLeader(List<EntryBlock> blocks) {
        boolean appending = false;
        for (int i = 0; i < blocks.size(); i++) {
            EntryBlock block = blocks.get(i);
            if (appending) {
                append(block);
                continue;
            }
            long from = firstUnmatchedIndex(block);
            if (from <= block.lastIndex()) {
                replaceFrom(from, block);
                appending = true;
            }
        }
    }

    /**
     * First index of {@code block} that this log lacks or has at another term; {@code block.lastIndex() + 1} for none.
     */
    private long firstUnmatchedIndex(EntryBlock block) {
        long low = Math.max(block.firstIndex(), commit + 1);
        if (low > block.lastIndex() || low > lastIndex() || termAt(low) != block.term()) {
            return low;
        }
        return lastIndexWithTermAtMost(Math.min(block.lastIndex(), lastIndex()), block.term()) + 1;
    }

    private void replaceFrom(long from, EntryBlock block) {
        Invariants.check(from > commit, "the leader would overwrite committed entries: from, commit", from, commit);
        if (from <= lastIndex()) {
            memory.truncateFrom(from);
            membershipsChanged |= memberships.truncateFrom(from);
        }
        append(block.slice(from, block.lastIndex() + 1, groupUid));
    }

    /**
     * Checks the leader's entries {@code [first, last]}, all of {@code term}, against the committed entries of this
     * log. Compacted entries cannot be checked.
     *
     * @throws ProtocolError if a term differs, which means that one of the logs was damaged or rolled back
     */
    void checkCommitted(long first, long last, long term) {
        long low = Math.max(first, firstIndex() - 1);
        long high = Math.min(last, commit);
        // Terms never decrease, so it is enough to compare both ends.
        if (low <= high && (termAt(low) != term || termAt(high) != term)) {
            throw new ProtocolError("entries " + low + ".." + high + " are committed here with terms " + termAt(low)
                    + ".." + termAt(high) + ", and the leader has them with term " + term
                    + ": one of the two logs was damaged or rolled back");
        }
    }

    /** Raises the commit index to {@code index}. Never lowers it. */
    void commitTo(long index) {
        if (index <= commit) {
            return;
        }
        Invariants.check(index <= lastIndex(), "commit is beyond the log: commit, last", index, lastIndex());
        commit = index;
    }

    /** Records that the state machine has applied up to {@code index}. */
    void appliedTo(long index) {
        Invariants.check(index <= applyTo(), "entries were applied too early", index, applyTo());
        applied = Math.max(applied, index);
    }

    /** Compacts the log up to {@code index}, but not beyond the applied or the durable index. */
    void compact(long index) {
        long bounded = Math.min(index, Math.min(applied, durableIndex()));
        if (bounded >= firstIndex()) {
            terms.compactTo(bounded);
            compactTo = bounded;
            membershipsChanged |= memberships.compactTo(bounded);
            memory.trim(applied, bounded + 1, Long.MAX_VALUE, applied, Long.MAX_VALUE);
        }
    }

    /** Returns and clears the compaction index for the next write; 0 for none. */
    long takeCompaction() {
        long taken = compactTo;
        compactTo = 0;
        return taken;
    }

    /** True if there is something to write. */
    boolean hasUnwritten() {
        return memory.hasUnwritten() || compactTo != 0;
    }
}
