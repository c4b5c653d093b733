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
    /**
     * With this many uncommitted blocks, new proposals wait and form a larger block. That halves the number of frames
     * at the same throughput.
     */
    private static final int MAX_UNCOMMITTED_BLOCKS = 3;

    private final ArrayList<byte[]> payloads = new ArrayList<>();
    private final ArrayList<Proposal> batched = new ArrayList<>();

    /** Appends as many waiting proposals as the leader accepts now. */
    void append(
            RaftNode raft,
            PendingProposals pending,
            long groupUid,
            @Nullable GroupClock clock,
            long nowNs,
            Measurements metrics) {
        GroupClock running = clock != null && clock.isRunning() ? clock : null;
        int overhead = EntryBlock.ENTRY_HEADER_LENGTH + (running == null ? 0 : Long.BYTES);
        ArrayDeque<Proposal> waiting = pending.waiting();
        while (pending.isWorthAppending() && raft.canPropose() && raft.uncommittedBlocks() < MAX_UNCOMMITTED_BLOCKS) {
            ProposalBatch batch = batchBlock(raft, waiting, overhead, nowNs);
            byte kind = batch.proposal(0).kind();
            EntryBlock block = running != null
                    ? running.nextBlock(kind, payloads)
                    : EntryBlockBuilder.of(kind, payloads, batch.firstIndex(), batch.term(), groupUid);
            payloads.clear();
            if (raft.membership().features().compression() == Compression.LZ4) {
                block = block.compress(groupUid);
            }
            pending.onAppended(batch);
            batch.setMeasuredNs(metrics.now());
            metrics.record(
                    HostMetrics.Sample.QUEUE_NS,
                    batch.measuredNs() - batch.proposal(0).submittedNs());
            metrics.record(HostMetrics.Sample.APPEND_ENTRIES, batch.count());
            raft.step(new LocalInput.Propose(block), nowNs);
        }
    }

    private ProposalBatch batchBlock(RaftNode raft, ArrayDeque<Proposal> waiting, int entryOverhead, long nowNs) {
        long earliest = Long.MAX_VALUE;
        long bytes = 0;
        int length = EntryBlock.HEADER_LENGTH;
        batched.clear();
        while (true) {
            Proposal proposal = waiting.peekFirst();
            if (proposal == null
                    || (!batched.isEmpty() && proposal.kind() != batched.get(0).kind())
                    || (!batched.isEmpty()
                            && length + proposal.payload().length + entryOverhead > Limits.MAX_BLOCK_BYTES)) {
                break;
            }
            waiting.removeFirst();
            payloads.add(proposal.payload());
            length += entryOverhead + proposal.payload().length;
            batched.add(proposal);
            bytes += proposal.takePermit();
            earliest = Math.min(earliest, proposal.deadlineNs());
        }
        Proposal[] slots = batched.toArray(new Proposal[0]);
        batched.clear();
        return new ProposalBatch(raft.lastIndex() + 1, raft.term(), slots, bytes, earliest, nowNs);
    }
}
