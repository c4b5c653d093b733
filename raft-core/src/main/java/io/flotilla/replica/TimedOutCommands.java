package io.flotilla.replica;

import io.flotilla.codec.SessionEntry;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.request.Proposal;
import io.flotilla.request.ProposalBatch;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;

/**
 * The appended session commands whose attempts have timed out. The next attempt waits for the same entry. A second copy
 * would queue behind the first on a link or disk that is already too slow, and time out too. Owned by the step worker.
 */
final class TimedOutCommands {
    private record Slot(ProposalBatch batch, int position) {}

    private final Map<ByteBuffer, Slot> byHeader = new TreeMap<>();

    /** Records the commands of a batch whose deadline has passed. The caller fails their proposals. */
    void add(ProposalBatch batch, long nowNs) {
        for (int i = 0; i < batch.count(); i++) {
            Proposal proposal = batch.proposal(i);
            if (isSessionCommand(proposal) && proposal.deadlineNs() - nowNs <= 0) {
                byHeader.putIfAbsent(header(proposal), new Slot(batch, i));
            }
        }
    }

    /** Call when a batch is no longer pending. */
    void remove(ProposalBatch batch) {
        for (int i = 0; i < batch.count() && !byHeader.isEmpty(); i++) {
            if (isSessionCommand(batch.proposal(i))) {
                byHeader.remove(header(batch.proposal(i)));
            }
        }
    }

    /** Puts a proposal in the place of its earlier attempt, if that attempt's whole batch is uncommitted. */
    boolean tryReplace(Proposal retry, long commitIndex) {
        Slot slot = isSessionCommand(retry) ? byHeader.remove(header(retry)) : null;
        if (slot == null
                || slot.batch.firstIndex() <= commitIndex
                || !Arrays.equals(slot.batch.proposal(slot.position).payload(), retry.payload())) {
            return false;
        }
        retry.releasePermit(); // the batch holds the earlier attempt's permit
        slot.batch.replace(slot.position, retry);
        return true;
    }

    private static boolean isSessionCommand(Proposal proposal) {
        return proposal.kind() == EntryKind.SESSION
                && SessionEntry.operation(proposal.payload(), 0, proposal.payload().length) == SessionEntry.COMMAND;
    }

    private static ByteBuffer header(Proposal proposal) {
        return ByteBuffer.wrap(proposal.payload(), 0, SessionEntry.HEADER_LENGTH);
    }
}
