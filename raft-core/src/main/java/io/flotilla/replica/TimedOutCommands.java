package io.flotilla.replica;

import io.flotilla.model.internal.SessionEntry;
import io.flotilla.request.Proposal;
import io.flotilla.request.ProposalBatch;
import io.flotilla.request.Run;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The appended session commands whose attempts have timed out. The next attempt waits for the same entry. A second copy
 * would queue behind the first on a link or disk that is already too slow, and time out too. Owned by the step worker.
 */
final class TimedOutCommands {
    private record Slot(ProposalBatch batch, int position, ByteBuffer entry) {}

    private final Map<ByteBuffer, Slot> byHeader = new TreeMap<>();
    private final Map<ProposalBatch, List<ByteBuffer>> headersByBatch = new LinkedHashMap<>();

    /** Records the commands of a batch whose deadline has passed. The caller fails their proposals. */
    void add(ProposalBatch batch, long nowNs) {
        for (int i = 0; i < batch.count(); i++) {
            Proposal proposal = batch.proposal(i);
            if (!isSessionCommand(proposal) || proposal.deadlineNs() - nowNs > 0) {
                continue;
            }
            Run run = proposal.run();
            if (run == null) {
                add(new Slot(batch, i, entryOf(proposal)));
            } else if (!proposal.isDone() && (i == 0 || !batch.proposal(i - 1).equals(proposal))) {
                List<byte[]> entries = run.commands().entries(0, run.count());
                for (int position = 0; position < entries.size(); position++) {
                    add(new Slot(batch, i + position, ByteBuffer.wrap(entries.get(position))));
                }
            }
        }
    }

    private void add(Slot slot) {
        if (byHeader.putIfAbsent(header(slot.entry), slot) == null) {
            headersByBatch.computeIfAbsent(slot.batch, _ -> new ArrayList<>()).add(header(slot.entry));
        }
    }

    /** Call when a batch is no longer pending. */
    void remove(ProposalBatch batch) {
        List<ByteBuffer> headers = headersByBatch.remove(batch);
        if (headers != null) {
            headers.forEach(byHeader::remove);
        }
    }

    /** Puts a proposal in the place of its earlier attempt, if that attempt's whole batch is uncommitted. */
    boolean tryReplace(Proposal retry, long commitIndex) {
        Slot slot = isSessionCommand(retry) ? byHeader.remove(header(entryOf(retry))) : null;
        if (slot == null || slot.batch.firstIndex() <= commitIndex || !slot.entry.equals(entryOf(retry))) {
            return false;
        }
        retry.releasePermit(); // the batch holds the earlier attempt's permit
        slot.batch.replace(slot.position, retry);
        return true;
    }

    private static boolean isSessionCommand(Proposal proposal) {
        return proposal.sessionOperation() == SessionEntry.COMMAND;
    }

    private static ByteBuffer entryOf(Proposal proposal) {
        return ByteBuffer.wrap(proposal.payload()).position(proposal.offset()).slice();
    }

    private static ByteBuffer header(ByteBuffer entry) {
        return entry.slice(0, SessionEntry.HEADER_LENGTH);
    }
}
