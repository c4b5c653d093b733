package io.flotilla.replica;

import io.flotilla.HostMetrics;
import io.flotilla.config.Limits;
import io.flotilla.model.Compression;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.LargeCommand;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.raft.RaftNode;
import io.flotilla.request.Measurements;
import io.flotilla.request.Proposal;
import io.flotilla.request.ProposalBatch;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Batches the proposals that wait for one group into blocks. One per step worker, used for each of its replicas in
 * turn.
 */
public final class ProposalBatcher {
    /**
     * Up to this many uncommitted blocks, proposals are appended at once. Later ones are collected into larger blocks.
     */
    private static final int EAGER_BLOCKS = 3;

    /** Proposals are collected for the commit latency divided by this, and for at least {@link #MIN_LINGER_NS}. */
    private static final int LINGER_DIVISOR = 16;

    private static final long MIN_LINGER_NS = 2_000_000;

    /** A block that compresses worse than predicted is rebuilt if it exceeds its target size by this factor. */
    private static final int MAX_OVERSHOOT = 2;

    /** Parts follow the block size of the link, but not below this. It bounds the number of entries of a command. */
    private static final int MIN_PART_BYTES = 16 << 10;

    private final NextBlock next = new NextBlock();

    /**
     * Appends about one block of waiting proposals, if the leader accepts them now. Proposals that no quorum could be
     * sent stay out of the log, so they can still fail without an effect.
     *
     * @return whether the caller should send the entries, and call again
     */
    boolean append(
            RaftNode raft,
            PendingProposals pending,
            long groupUid,
            @Nullable GroupClock clock,
            long nowNs,
            ReplicaServices services) {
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
        Measurements metrics = services.host().metrics();
        int maxPartBytes = LargeCommandGate.isOpen(raft) ? services.host().maxPartBytes() : Integer.MAX_VALUE;
        long bytes = 0;
        GroupClock running = clock != null && clock.isRunning() ? clock : null;

        ArrayDeque<Proposal> waiting = pending.waiting();
        boolean hasSeveral =
                waiting.size() > 1 || (!waiting.isEmpty() && waiting.element().count() > 1);
        int blockBytes = hasSeveral ? raft.blockBytes() : Limits.MAX_BLOCK_BYTES;
        while (pending.isWorthAppending() && raft.canPropose() && bytes < blockBytes / 2) {
            byte kind = waiting.element().kind();
            long timeMs = running == null ? -1 : running.nowMs();
            if (NextBlock.isCut(waiting.element(), maxPartBytes)) {
                bytes += appendLarge(raft, pending, groupUid, running, nowNs, services);
                continue;
            }
            // The link carries compressed bytes, which the last block predicts.
            int limit = (int) Math.min(Limits.MAX_BLOCK_BYTES, (long) blockBytes * pending.compressionRatio());
            if (!next.take(waiting, limit, maxPartBytes, timeMs, raft)) {
                continue;
            }
            EntryBlock block = buildBlock(raft, groupUid);
            if (block.length() > MAX_OVERSHOOT * blockBytes && block.entryCount() > 1) {
                next.returnTo(waiting);
                next.take(waiting, blockBytes, maxPartBytes, timeMs, raft);
                block = buildBlock(raft, groupUid);
            }
            pending.setCompressionRatio(Math.max(1, block.uncompressedLength() / block.length()));
            if (running != null) {
                running.onAppending(kind, block.lastIndex(), timeMs);
            }
            onAppended(next.finish(block.firstIndex(), raft.term(), nowNs), pending, metrics);
            bytes += block.uncompressedLength();
            raft.step(new LocalInput.Propose(block), nowNs);
        }
        return bytes > 0 && !waiting.isEmpty();
    }

    /** Appends the next proposal in parts, with no other entry in between. Returns the length of its payload. */
    private int appendLarge(
            RaftNode raft,
            PendingProposals pending,
            long groupUid,
            @Nullable GroupClock clock,
            long nowNs,
            ReplicaServices services) {
        if (!LargeCommandGate.isOpen(raft)) {
            throw new IllegalStateException("a large command has passed the gate of a group without that feature");
        }
        Proposal proposal = pending.waiting().removeFirst();
        byte[] payload = proposal.offset() == 0
                ? proposal.payload()
                : Arrays.copyOfRange(proposal.payload(), proposal.offset(), proposal.payload().length);
        long timeMs = clock == null ? -1 : clock.nowMs();
        int partBytes = Math.min(services.host().maxPartBytes(), Math.max(MIN_PART_BYTES, raft.blockBytes()));
        List<EntryBlock> parts = new LargeCommand.Whole(
                        proposal.kind(), payload, payload.length - proposal.commandLength(), timeMs)
                .cut(partBytes, raft.lastIndex() + 1, raft.term(), groupUid);
        long tailIndex = raft.lastIndex() + parts.size();
        if (clock != null) {
            clock.onAppending(proposal.kind(), tailIndex, timeMs);
        }
        next.takeLarge(proposal);
        onAppended(
                next.finish(tailIndex, raft.term(), nowNs),
                pending,
                services.host().metrics());
        for (EntryBlock block : parts) {
            raft.step(new LocalInput.Propose(compressIfEnabled(block, raft, groupUid)), nowNs);
        }
        return payload.length;
    }

    private EntryBlock buildBlock(RaftNode raft, long groupUid) {
        return compressIfEnabled(next.build(raft.lastIndex() + 1, raft.term(), groupUid), raft, groupUid);
    }

    private static EntryBlock compressIfEnabled(EntryBlock block, RaftNode raft, long groupUid) {
        return raft.membership().features().compression() == Compression.LZ4 ? block.compress(groupUid) : block;
    }

    private static void onAppended(ProposalBatch batch, PendingProposals pending, Measurements metrics) {
        pending.onAppended(batch);
        batch.setMeasuredNs(metrics.now());
        metrics.record(
                HostMetrics.Sample.QUEUE_NS,
                batch.measuredNs() - batch.proposal(0).submittedNs());
        metrics.record(HostMetrics.Sample.APPEND_ENTRIES, batch.count());
    }
}
