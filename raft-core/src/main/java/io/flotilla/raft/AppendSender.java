package io.flotilla.raft;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.LocalInput.RangeRead;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.MessageKind;
import io.flotilla.model.internal.Update.RangeWanted;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds a leader's AppendEntries (Replicate) messages, within each member's window and the credit of its link. */
final class AppendSender {
    /** A probe takes no credit and may be repeated, so it carries entries only up to this size. */
    private static final int MAX_PROBE_BYTES = 1024;

    private final Raft raft;
    private final RaftLog log;
    private final Replication replication;

    /** The blocks last read from memory, cached because the next member usually needs the same; empty for none. */
    private List<EntryBlock> cut = List.of();

    private long cutFrom;
    private int cutLimit;
    private int cutBytes;

    AppendSender(Raft raft, Replication replication) {
        this.raft = raft;
        this.log = raft.log();
        this.replication = replication;
    }

    /** Call after {@link #send} for all members, before the log changes. */
    void clearCache() {
        cut = List.of();
    }

    /** Sends an append without entries. The member acknowledges it if it has the entries before {@code next}. */
    void sendEmpty(Progress progress, long next) {
        raft.outbox().send(newReplicate(progress, next, List.of()));
    }

    /** Asks a member whether the entries in flight have arrived. Only its rejection makes the leader resend them. */
    void checkForLoss(Progress progress) {
        if (progress.state() != Progress.State.REPLICATE || progress.inflights().isEmpty()) {
            return;
        }
        if (progress.next() < log.firstIndex()) {
            progress.needsSnapshot();
        } else {
            sendEmpty(progress, progress.next());
        }
    }

    /**
     * Sends the entries that the store has read for a member; the engine has taken credit for them. If they were
     * compacted, the member needs a snapshot.
     */
    void onRangeRead(RangeRead read) {
        Progress progress = replication.progress(read.member());
        if (progress == null || progress.state() != Progress.State.READING || progress.next() != read.low()) {
            raft.ignore(read, "no follower is waiting for these entries");
            return;
        }
        if (read.low() < log.firstIndex()) {
            progress.needsSnapshot();
            return;
        }
        progress.onEntriesLoaded();
        if (read.blocks().isEmpty()) {
            progress.onUnreachable();
            return;
        }
        long high = Math.min(log.memory().firstIndex(), log.lastIndex() + 1);
        List<EntryBlock> blocks = new ArrayList<>();
        int bytes = 0;
        for (int i = 0; i < read.blocks().size(); i++) {
            EntryBlock block = checkedSlice(read.blocks().get(i), read.low(), high);
            if (block == null) {
                continue;
            }
            if (!blocks.isEmpty() && bytes + block.uncompressedLength() > messageLimit(progress)) {
                replicate(progress, sendableBlocks(progress, blocks), bytes);
                blocks = new ArrayList<>();
                bytes = 0;
                if (!progress.inflights().hasCapacity()) {
                    // The rest is read again once the window has space.
                    break;
                }
            }
            blocks.add(block);
            bytes += block.uncompressedLength();
        }
        if (!blocks.isEmpty()) {
            replicate(progress, sendableBlocks(progress, blocks), bytes);
        }
    }

    /** The part of a stored block in {@code [low, high)}, or null. Throws if its term differs from this log's. */
    private @Nullable EntryBlock checkedSlice(EntryBlock block, long low, long high) {
        long from = Math.max(block.firstIndex(), low);
        long to = Math.min(block.lastIndex() + 1, high);
        if (from >= to) {
            return null;
        }
        if (log.termAt(from) != block.term() || log.termAt(to - 1) != block.term()) {
            throw new ProtocolError(raft.logPrefix() + " the store returned " + block + ", the log has terms "
                    + log.termAt(from) + " and " + log.termAt(to - 1) + " at " + from + " and " + (to - 1));
        }
        return block.slice(from, to, raft.groupUid());
    }

    /** Sends entries to a member, as far as its state, its window and its link allow. */
    void send(Progress progress) {
        if (progress.state() == Progress.State.PROBE) {
            if (!progress.isPaused()) {
                sendProbe(progress);
            }
            return;
        }
        if (progress.state() == Progress.State.SNAPSHOT && !progress.isPaused()) {
            sendEmpty(progress, log.firstIndex());
            raft.update().wantSnapshot(progress.id());
            progress.onProbeSent();
        }
        while (progress.state() == Progress.State.REPLICATE
                && !progress.waitsForCredit()
                && progress.next() <= sendLimit(progress)
                && progress.inflights().hasCapacity()) {
            // A partly compacted block stays in memory in full, but the preceding entry's term may be unknown.
            if (progress.next() < log.memory().firstIndex() || progress.next() < log.firstIndex()) {
                readOrRequireSnapshot(progress);
            } else {
                sendFromMemory(progress);
            }
        }
    }

    private void sendFromMemory(Progress progress) {
        cacheBlocksFrom(progress.next(), messageLimit(progress));
        List<EntryBlock> blocks = sendableBlocks(progress, cut);
        boolean lags = blocks.get(blocks.size() - 1).lastIndex() < log.commit();
        if (raft.peers.tryAcquire(progress.id(), wireBytes(blocks), lags)) {
            replicate(progress, blocks, cutBytes);
        } else {
            progress.onCreditRefused();
        }
    }

    /** Sends one probe at the next index, with entries if they are small and in memory. */
    private void sendProbe(Progress progress) {
        long next = progress.next();
        if (next < log.firstIndex()) {
            progress.needsSnapshot();
            return;
        }
        List<EntryBlock> blocks = List.of();
        if (next <= log.lastIndex() && next >= log.memory().firstIndex()) {
            cacheBlocksFrom(next, Math.min(MAX_PROBE_BYTES, raft.config().maxMessageBytes()));
            blocks = cutBytes <= MAX_PROBE_BYTES ? sendableBlocks(progress, cut) : List.of();
        }
        raft.outbox().send(newReplicate(progress, next, blocks));
        progress.onProbeSent();
    }

    private void readOrRequireSnapshot(Progress progress) {
        if (progress.next() < log.firstIndex()) {
            progress.needsSnapshot();
            return;
        }
        progress.onEntriesRequested();
        int room = (int) Math.min(
                Integer.MAX_VALUE,
                raft.config().maxInflightBytes() - progress.inflights().bytes());
        long high = Math.min(log.memory().firstIndex(), log.lastIndex() + 1);
        raft.update()
                .addRange(new RangeWanted(
                        progress.id(),
                        progress.next(),
                        high,
                        Math.max(room, raft.config().maxMessageBytes())));
    }

    private void replicate(Progress progress, List<EntryBlock> blocks, int bytes) {
        if (!blocks.isEmpty()) {
            if (progress.isResending()) {
                raft.peers.onResent(progress.id(), wireBytes(blocks));
            }
            raft.outbox().send(newReplicate(progress, progress.next(), blocks));
            progress.onEntriesSent(blocks.get(blocks.size() - 1).lastIndex(), bytes);
        }
    }

    private long sendLimit(Progress progress) {
        return raft.replicas().isWitness(progress.id()) ? WitnessFeed.limit(raft, replication) : log.lastIndex();
    }

    private List<EntryBlock> sendableBlocks(Progress progress, List<EntryBlock> blocks) {
        return raft.replicas().isWitness(progress.id())
                ? WitnessFeed.stripPayloads(blocks, sendLimit(progress), raft.groupUid())
                : blocks;
    }

    private Replicate newReplicate(Progress progress, long next, List<EntryBlock> blocks) {
        long last = blocks.isEmpty() ? next - 1 : blocks.get(blocks.size() - 1).lastIndex();
        progress.sentCommit(Math.min(log.commit(), last));
        return new Replicate(
                raft.groupId(),
                raft.groupUid(),
                raft.selfId(),
                progress.id(),
                raft.term(),
                next - 1,
                log.termAt(next - 1),
                log.commit(),
                blocks);
    }

    private void cacheBlocksFrom(long next, int limit) {
        if (cut.isEmpty() || cutFrom != next || cutLimit != limit) {
            cut = log.memory().blocksFrom(next, limit);
            cutFrom = next;
            cutLimit = limit;
            cutBytes = 0;
            for (int i = 0; i < cut.size(); i++) {
                cutBytes += cut.get(i).uncompressedLength();
            }
        }
    }

    private int messageLimit(Progress progress) {
        return Math.min(raft.config().maxMessageBytes(), raft.peers.messageBytes(progress.id()));
    }

    /** The size of a message with these blocks on the wire. */
    private static int wireBytes(List<EntryBlock> blocks) {
        int bytes = MessageKind.REPLICATE.length();
        for (int i = 0; i < blocks.size(); i++) {
            bytes += blocks.get(i).length();
        }
        return bytes;
    }
}
