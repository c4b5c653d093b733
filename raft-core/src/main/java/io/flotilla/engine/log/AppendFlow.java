package io.flotilla.engine.log;

import io.flotilla.config.Limits;
import io.flotilla.engine.flow.PeerSender;
import io.flotilla.engine.flow.Priority;
import io.flotilla.engine.flow.Waiter;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.LogMemory;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.RoleKind;
import io.flotilla.replica.Replica;
import java.util.ArrayDeque;

/**
 * Lets a step worker's leaders send entries as their links give credit. Entries that have to wait stay in the log, and
 * are read from the log store only when it is their turn. Owned by the step worker.
 */
public final class AppendFlow {
    /** The least credit that a read holds, which bounds the number of reads in progress. */
    private static final int MIN_READ_BYTES = 1024;

    private record Read(Update.RangeWanted range, long term, PeerSender sender, PeerSender.Reservation credit) {}

    private final ActiveReplicas groups;
    private final Outbound outbound;
    private final LogReader reader;
    private final Inbox inbox;
    /** The reads for other members. The log reader completes them in order. */
    private final ArrayDeque<Read> reads = new ArrayDeque<>();
    /** The size of the last read. The next one holds that much credit, because its own size is not known in advance. */
    private long expectedBytes = Limits.MAX_BLOCK_BYTES;

    public AppendFlow(ActiveReplicas groups, Outbound outbound, LogReader reader, Inbox inbox) {
        this.groups = groups;
        this.outbound = outbound;
        this.reader = reader;
        this.inbox = inbox;
    }

    /** Takes credit for entries in memory. If there is none, the leader is notified when it is its turn. */
    public boolean tryAcquire(Replica leader, long member, int bytes, Priority priority) {
        PeerSender sender = outbound.sender(leader.hostOf(member));
        if (sender.tryAcquire(priority, bytes)) {
            return true;
        }
        sender.await(priority, leader.key().groupId(), bytes, inThisTerm(leader, () -> {
            groups.input(leader, new LocalInput.CreditAvailable(member));
            groups.process();
        }));
        return false;
    }

    /** Reads entries from the log store: at once for the local state machine, and for a member when there is credit. */
    public void read(Replica replica, Update.RangeWanted range) {
        if (range.member() == 0) {
            reader.submit(replica, range, inbox, groups.memory());
        } else {
            awaitRead(replica, range, 0);
        }
    }

    private void awaitRead(Replica leader, Update.RangeWanted range, long knownBytes) {
        PeerSender sender = outbound.sender(leader.hostOf(range.member()));
        sender.await(
                Priority.BULK,
                leader.key().groupId(),
                expectedBytes,
                inThisTerm(leader, () -> startRead(leader, range, sender, knownBytes)));
    }

    private void startRead(Replica leader, Update.RangeWanted range, PeerSender sender, long knownBytes) {
        // If the disk is slower than the link, there is much credit, and larger reads make the disk faster.
        long bytes = Math.max(sender.frameBytes(), Math.min(Limits.MAX_FRAME_BYTES, sender.credit(Priority.BULK) / 2));
        reads.add(new Read(range, leader.raft().term(), sender, sender.reserve(Math.max(knownBytes, expectedBytes))));
        reader.submit(
                leader,
                new Update.RangeWanted(
                        range.member(), range.low(), range.high(), (int) Math.min(bytes, range.maxBytes())),
                inbox,
                groups.memory());
    }

    /**
     * Delivers the result of a read. One that has far outgrown its credit is discarded, and waits for its turn again.
     */
    public void onRead(WorkerEvent.Range result) {
        if (result.member() == 0) {
            groups.onRange(result);
            return;
        }
        Read read = reads.remove();
        long bytes = LogMemory.bytesOf(result.blocks());
        expectedBytes = Math.max(MIN_READ_BYTES, bytes);
        boolean fits = bytes <= 2 * read.credit.bytes() || read.sender.credit(Priority.BULK) + read.credit.bytes() > 0;
        boolean needed = leadsIn(result.replica(), read.term);
        read.credit.release(fits && needed ? bytes : 0);
        if ((fits && needed) || result.failure() != null) {
            groups.onRange(result);
            return;
        }
        groups.memory().onDelivered(result);
        if (needed) {
            awaitRead(result.replica(), read.range, bytes);
        }
    }

    private static Waiter inThisTerm(Replica leader, Runnable send) {
        long term = leader.raft().term();
        return Waiter.of(() -> leadsIn(leader, term), send);
    }

    private static boolean leadsIn(Replica replica, long term) {
        return replica.isActive()
                && replica.raft().role() == RoleKind.LEADER
                && replica.raft().term() == term;
    }
}
