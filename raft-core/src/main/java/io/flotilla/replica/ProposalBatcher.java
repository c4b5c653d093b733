package io.flotilla.replica;

import io.flotilla.HostMetrics;
import io.flotilla.config.Limits;
import io.flotilla.model.Compression;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.EntryBlockBuilder;
import io.flotilla.model.LocalInput;
import io.flotilla.raft.RaftNode;
import io.flotilla.request.Measurements;
import io.flotilla.request.Proposal;
import io.flotilla.request.ProposalBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Batches the proposals that wait for one group into blocks. One per step worker, used for each of its replicas in
 * turn.
 */
public final class ProposalBatcher {
    /** Up to this many uncommitted blocks, proposals are appended at once. Later ones are collected into larger blocks. */
    private static final int EAGER_BLOCKS = 3;

    /** Proposals are collected for the commit latency divided by this, and for at least {@link #MIN_LINGER_NS}. */
    private static final int LINGER_DIVISOR = 16;

    private static final long MIN_LINGER_NS = 2_000_000;

    /** A block that compresses worse than predicted is rebuilt if it exceeds its target size by this factor. */
    private static final int MAX_OVERSHOOT = 2;

    private final ArrayList<byte[]> payloads = new ArrayList<>();
    private final ArrayList<Proposal> batched = new ArrayList<>();

    /**
     * Appends about one block of waiting proposals, if the leader accepts them now. Proposals that no quorum could be sent
     * stay out of the log, so they can still fail without an effect.
     *
     * @return whether the caller should send the entries, and call again
     */
    boolean append(
            RaftNode raft,
            PendingProposals pending,
            long groupUid,
            @Nullable GroupClock clock,
            long nowNs,
            Measurements metrics) {
        pending.setLingering(false);
        if (raft.uncommittedBlocks() >= EAGER_BLOCKS) {
            long sinceAppendNs = pending.newestAgeNs(nowNs);
            // Appends at the same instant are parts of one round.
            pending.setLingering(sinceAppendNs > 0
                    && sinceAppendNs < Math.max(MIN_LINGER_NS, pending.oldestAgeNs(nowNs) / LINGER_DIVISOR));
            if (pending.isLingering() || !raft.hasPipelineCapacity()) {
                return false;
            }
        }
        long bytes = 0;
        GroupClock running = clock != null && clock.isRunning() ? clock : null;
        int overhead = EntryBlock.ENTRY_HEADER_LENGTH + (running == null ? 0 : Long.BYTES);
        ArrayDeque<Proposal> waiting = pending.waiting();
        int blockBytes = waiting.size() > 1 ? raft.blockBytes() : Limits.MAX_BLOCK_BYTES;
        while (pending.isWorthAppending() && raft.canPropose() && bytes < blockBytes / 2) {
            byte kind = waiting.element().kind();
            long timeMs = running == null ? 0 : running.nowMs();
            // The link carries compressed bytes, which the last block predicts.
            int limit = (int) Math.min(Limits.MAX_BLOCK_BYTES, (long) blockBytes * pending.compressionRatio());
            takeProposals(waiting, limit, overhead);
            EntryBlock block = buildBlock(raft, groupUid, running != null, timeMs);
            if (block.length() > MAX_OVERSHOOT * blockBytes && batched.size() > 1) {
                while (!batched.isEmpty()) {
                    waiting.addFirst(batched.remove(batched.size() - 1));
                }
                takeProposals(waiting, blockBytes, overhead);
                block = buildBlock(raft, groupUid, running != null, timeMs);
            }
            pending.setCompressionRatio(Math.max(1, block.uncompressedLength() / block.length()));
            if (running != null) {
                running.onAppending(kind, block.lastIndex(), timeMs);
            }
            ProposalBatch batch = finishBatch(raft, nowNs);
            pending.onAppended(batch);
            batch.setMeasuredNs(metrics.now());
            metrics.record(
                    HostMetrics.Sample.QUEUE_NS,
                    batch.measuredNs() - batch.proposal(0).submittedNs());
            metrics.record(HostMetrics.Sample.APPEND_ENTRIES, batch.count());
            bytes += block.uncompressedLength();
            raft.step(new LocalInput.Propose(block), nowNs);
        }
        return bytes > 0 && !waiting.isEmpty();
    }

    private void takeProposals(ArrayDeque<Proposal> waiting, int blockBytes, int entryOverhead) {
        int length = EntryBlock.HEADER_LENGTH;
        batched.clear();
        while (true) {
            Proposal proposal = waiting.peekFirst();
            if (proposal == null
                    || (!batched.isEmpty() && proposal.kind() != batched.get(0).kind())
                    || (!batched.isEmpty() && length + proposal.payload().length + entryOverhead > blockBytes)) {
                break;
            }
            waiting.removeFirst();
            payloads.add(proposal.payload());
            length += entryOverhead + proposal.payload().length;
            batched.add(proposal);
        }
    }

    private EntryBlock buildBlock(RaftNode raft, long groupUid, boolean timed, long timeMs) {
        byte kind = batched.get(0).kind();
        EntryBlock block = timed
                ? EntryBlockBuilder.timed(kind, payloads, timeMs, raft.lastIndex() + 1, raft.term(), groupUid)
                : EntryBlockBuilder.of(kind, payloads, raft.lastIndex() + 1, raft.term(), groupUid);
        payloads.clear();
        return raft.membership().features().compression() == Compression.LZ4 ? block.compress(groupUid) : block;
    }

    private ProposalBatch finishBatch(RaftNode raft, long nowNs) {
        long earliest = Long.MAX_VALUE;
        long bytes = 0;
        for (int i = 0; i < batched.size(); i++) {
            Proposal proposal = batched.get(i);
            bytes += proposal.takePermit();
            earliest = Math.min(earliest, proposal.deadlineNs());
        }
        Proposal[] slots = batched.toArray(new Proposal[0]);
        batched.clear();
        return new ProposalBatch(raft.lastIndex() + 1, raft.term(), slots, bytes, earliest, nowNs);
    }
}
