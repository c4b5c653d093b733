package io.flotilla.replica;

import io.flotilla.model.Compression;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.LargeCommand;
import io.flotilla.model.internal.PackedBlocks;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.raft.RaftNode;
import io.flotilla.request.PreparedProposal;
import io.flotilla.request.Proposal;
import io.flotilla.request.ProposalBatch;
import io.flotilla.request.Run;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The proposals from which a leader builds its next block. Reused; owned by the step worker. */
final class NextBlock {
    private final List<Proposal> taken = new ArrayList<>();
    private final List<byte[]> payloads = new ArrayList<>();
    private int count;
    private int payloadBytes;
    private long timeMs;

    /** Whether some payload starts at an offset. */
    private boolean hasHeadroom;
    /** Whether the entries are consecutive commands of one session, and the group may pack them. */
    private boolean packs;

    /** Whether a proposal becomes a {@link LargeCommand}. */
    static boolean isCut(Proposal proposal, int maxPartBytes) {
        return proposal.isLarge() || proposal.commandLength() > maxPartBytes;
    }

    /**
     * Takes proposals of one kind, up to an uncompressed length of {@code blockBytes}, or only one. Splits a run that
     * is longer. Returns false if the queue had only runs whose calls have ended.
     *
     * @param groupTimeMs the timestamp of the entries; -1 for none
     */
    boolean take(ArrayDeque<Proposal> waiting, int blockBytes, int maxPartBytes, long groupTimeMs, RaftNode raft) {
        boolean mayPack = RunGate.isOpen(raft);
        // Timestamps and compression copy the commands anyway, and fewer blocks fill a long link better.
        boolean savesCopies = groupTimeMs < 0 && raft.membership().features().compression() != Compression.LZ4;
        clear(); // a replica may have failed while it built a block
        timeMs = groupTimeMs;
        int overhead = EntryBlock.ENTRY_HEADER_LENGTH + (timeMs < 0 ? 0 : Long.BYTES);
        long length = EntryBlock.HEADER_LENGTH;
        while (!waiting.isEmpty() && !isCut(waiting.element(), maxPartBytes)) {
            Proposal proposal = waiting.element();
            long size = proposal.entriesLength() + (long) proposal.count() * overhead;
            boolean fits = length + size <= blockBytes;
            boolean staysPacked = mayPack && continuesRun(proposal);
            if (count > 0
                    && (!fits
                            || proposal.kind() != kind()
                            || (savesCopies
                                    && (hasOwnBlock(proposal, staysPacked)
                                            || hasOwnBlock(taken.getFirst(), staysPacked)))
                            || (mayPack && !staysPacked && wouldUnpackLongRun(proposal)))) {
                break;
            }
            waiting.removeFirst();
            Run run = proposal.run();
            if (run != null && !(fits && run.tryDepart())) {
                run.takeParts().reversed().forEach(waiting::addFirst);
            } else {
                add(proposal);
                length += size;
                packs = staysPacked;
            }
        }
        return count > 0;
    }

    private byte kind() {
        return taken.getFirst().kind();
    }

    private boolean continuesRun(Proposal proposal) {
        byte[] first = count == 0 ? proposal.payload() : taken.getFirst().payload();
        return (count == 0 || packs)
                && proposal.kind() == EntryKind.SESSION
                && proposal.offset() == 0
                && SessionEntry.continuesRun(first, count, proposal.payload())
                && SessionEntry.canStartRun(first, 0, count + proposal.count());
    }

    private boolean wouldUnpackLongRun(Proposal next) {
        return RunGate.isLong(next.count()) || (packs && RunGate.isLong(count));
    }

    /** Whether the proposal's array can become a block, and is long enough for one. */
    private static boolean hasOwnBlock(Proposal proposal, boolean isPacked) {
        Run run = proposal.run();
        return run == null
                ? proposal.offset() > 0
                : isPacked && run.commands().length() >= EntryBlockBuilder.OWN_BLOCK_BYTES;
    }

    /** Takes only a large command. */
    void takeLarge(Proposal proposal) {
        clear();
        add(proposal);
    }

    private void add(Proposal proposal) {
        taken.add(proposal);
        hasHeadroom |= proposal.offset() > 0;
        count += proposal.count();
        payloadBytes += proposal.entriesLength();
    }

    /** Puts the proposals back at the front of the queue. */
    void returnTo(ArrayDeque<Proposal> waiting) {
        taken.reversed().forEach(waiting::addFirst);
        clear();
    }

    EntryBlock build(long firstIndex, long term, long groupUid) {
        if (count == taken.size() && !(packs && count > 1) && !hasHeadroom) {
            return buildPlain(firstIndex, term, groupUid);
        }
        EntryBlock adopted =
                taken.size() == 1 && timeMs < 0 ? tryAdopt(taken.getFirst(), firstIndex, term, groupUid) : null;
        if (adopted != null) {
            return adopted;
        }
        PackedBlocks.Writer writer = PackedBlocks.Writer.of(count, payloadBytes, packs, timeMs);
        for (int i = 0; i < taken.size(); i++) {
            Run run = taken.get(i).run();
            if (run != null) {
                writer.add(run.commands());
            } else {
                writer.add(taken.get(i).payload(), taken.get(i).offset());
            }
        }
        return writer.finish(firstIndex, term, groupUid);
    }

    private @Nullable EntryBlock tryAdopt(Proposal only, long firstIndex, long term, long groupUid) {
        Run run = only.run();
        if (run == null) {
            return EntryBlockBuilder.tryAdopt(only.kind(), only.payload(), firstIndex, term, groupUid);
        }
        return packs ? PackedBlocks.tryAdopt(run.commands(), firstIndex, term, groupUid) : null;
    }

    private EntryBlock buildPlain(long firstIndex, long term, long groupUid) {
        for (int i = 0; i < taken.size(); i++) {
            payloads.add(taken.get(i).payload());
        }
        EntryBlock block = timeMs < 0
                ? EntryBlockBuilder.of(kind(), payloads, firstIndex, term, groupUid)
                : EntryBlockBuilder.timed(kind(), payloads, timeMs, firstIndex, term, groupUid);
        payloads.clear();
        return block;
    }

    /** Returns the batch of the proposals, which takes over their permits. */
    ProposalBatch finish(long firstIndex, long term, long nowNs) {
        Proposal[] slots = new Proposal[count];
        long earliest = Long.MAX_VALUE;
        long bytes = 0;
        for (int i = 0, slot = 0; i < taken.size(); i++) {
            Proposal proposal = taken.get(i);
            if (proposal instanceof PreparedProposal prepared) {
                bytes += prepared.heldBytes();
                proposal = prepared.original();
            }
            bytes += proposal.takePermit();
            earliest = Math.min(earliest, proposal.deadlineNs());
            Arrays.fill(slots, slot, slot + proposal.count(), proposal);
            slot += proposal.count();
        }
        clear();
        return new ProposalBatch(firstIndex, term, slots, bytes, earliest, nowNs);
    }

    private void clear() {
        taken.clear();
        hasHeadroom = false;
        count = 0;
        payloadBytes = 0;
    }
}
