package io.flotilla.replica;

import io.flotilla.model.CorruptBlockException;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.LargeCommand;
import io.flotilla.raft.RaftNode;
import io.flotilla.rsm.RunReader;
import io.flotilla.spi.LogDbException;
import java.util.Collections;
import java.util.List;
import org.agrona.collections.IntArrayList;

/**
 * The entries of the {@link LargeCommand} that follows a replica's applied index. The step worker decides where they
 * end, and then one {@link ApplyTask} joins them.
 *
 * <p>Waiting parts stay in the log, and may be evicted like any entry. The task reads those from the log store, one at
 * a time. The apply threads thus bound the number of joined commands on a host, and a stuck thread is replaced as
 * usual.
 */
final class CommandRun {
    private static final byte[] NO_PAYLOAD = {};

    /** Receives the index and the stored length of each applied entry. */
    interface AppliedEntries {
        void add(long index, int length);
    }

    private final long firstIndex;
    private final long tailIndex;
    private final long term;

    /** The stored length of each entry. Written by the apply task. */
    private final IntArrayList storedLengths = new IntArrayList();

    private long uncompressedBytes;

    /** @throws CorruptBlockException unless the committed block {@code first} is a part */
    CommandRun(EntryBlock first) {
        this.firstIndex = first.firstIndex();
        this.tailIndex = LargeCommand.tailIndex(first);
        this.term = first.term();
    }

    /**
     * The last index of the run: its tail, or its last part if a later leader has replaced the rest; 0 while that is
     * open.
     */
    long lastIndex(RaftNode raft) {
        long index = Math.min(tailIndex, raft.applyTo());
        if (index < tailIndex && raft.termAt(index) == term) {
            return 0;
        }
        while (raft.termAt(index) != term) {
            index--;
        }
        return index;
    }

    /**
     * The last index that is known to be a committed part, so that the state before the run is also the state at that
     * index.
     */
    long lastCommittedPart(RaftNode raft) {
        long last = lastIndex(raft);
        return Math.min(tailIndex - 1, last == 0 ? raft.applyTo() : last);
    }

    /**
     * Returns the entries below {@code high} as the state machine sees them: an empty entry for each part, and then the
     * command if its tail is among them. Called by the apply task.
     *
     * @throws CorruptBlockException if an entry is unreadable, missing or out of place
     */
    List<EntryBlock> join(RunReader log, long high) {
        try {
            if (high <= tailIndex) {
                require(log.readParts(firstIndex, high, this::addPart));
                return List.of(emptyEntries(high));
            }
            EntryBlock tail = log.blockAt(tailIndex);
            if (tail == null) {
                throw incomplete();
            }
            LargeCommand command = new LargeCommand(tail);
            require(log.readParts(firstIndex, tailIndex, part -> {
                command.add(part);
                count(part);
            }));
            count(tail);
            return List.of(emptyEntries(tailIndex), command.finish());
        } catch (LogDbException e) {
            throw new CorruptBlockException("the command at index " + tailIndex + " cannot be read: " + e.getMessage());
        }
    }

    private void addPart(EntryBlock part) {
        require(LargeCommand.tailIndex(part) == tailIndex);
        count(part);
    }

    private void count(EntryBlock entry) {
        storedLengths.addInt(entry.length());
        uncompressedBytes += entry.uncompressedLength();
    }

    private EntryBlock emptyEntries(long high) {
        return EntryBlockBuilder.of(
                EntryKind.EMPTY, Collections.nCopies((int) (high - firstIndex), NO_PAYLOAD), firstIndex, term, 0);
    }

    private void require(boolean complete) {
        if (!complete) {
            throw incomplete();
        }
    }

    private CorruptBlockException incomplete() {
        return new CorruptBlockException(
                "the command at indexes " + firstIndex + " to " + tailIndex + " lacks an entry");
    }

    /** Counts the applied entries for the retention of the log, and returns their uncompressed bytes. */
    long onApplied(AppliedEntries applied) {

        for (int i = 0; i < storedLengths.size(); i++) {
            applied.add(firstIndex + i, storedLengths.getInt(i));
        }
        return uncompressedBytes;
    }
}
