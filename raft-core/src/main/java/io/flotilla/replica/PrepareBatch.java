package io.flotilla.replica;

import io.flotilla.config.Limits;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.request.OutOfMemoryExit;
import io.flotilla.request.Proposal;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.statemachine.managed.Preparation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The proposals that one apply task prepares. That task's thread owns the batch while it runs. */
final class PrepareBatch implements Preparation {
    /** A batch takes no further command once its replacements need this much memory. */
    private static final long MAX_BYTES = 256 << 10;

    /** One proposal, and its replacement. */
    static final class Slot {
        final Proposal proposal;
        /** Whether it is a command, and no earlier attempt of it is pending. */
        final boolean isNewCommand;
        /** With the session header; null unless the state machine has replaced the command. */
        byte @Nullable [] payload;

        long ticket;
        long heldBytes;

        Slot(Proposal proposal, boolean isNewCommand) {
            this.proposal = proposal;
            this.isNewCommand = isNewCommand;
        }
    }

    final List<Slot> slots = new ArrayList<>();
    /** The number of slots that were reached. The others return to the queue. */
    int reached;
    /** What the state machine has thrown; null if it has not. */
    @Nullable
    Throwable failure;

    private final ReplicaMachine machine;
    private final LongSupplier clockNs;
    private final long term;
    private final long timeMs;
    private final long oldestTicket;
    private long endNs;
    private long bytes;
    /** Whether a thread is in {@link #run}, and still owns the batch. */
    private volatile boolean running;

    PrepareBatch(ReplicaMachine machine, LongSupplier clockNs, long term, long timeMs, long oldestTicket) {
        this.machine = machine;
        this.clockNs = clockNs;
        this.term = term;
        this.timeMs = timeMs;
        this.oldestTicket = oldestTicket;
    }

    /** Returns false if the batch was detached meanwhile. */
    boolean run() {
        endNs = clockNs.getAsLong() + ApplyBatchSize.SLICE_NS;
        running = true;
        Throwable thrown = null;
        try {
            var unused = machine.lookup(this);
        } catch (Throwable e) { // it fails the proposals, not the thread
            thrown = e;
        }
        if (!running) {
            return false;
        }
        running = false;
        OutOfMemoryExit.check(thrown); // what a handler throws is a result, and does not arrive here
        failure = thrown;
        reached = reached == 0 ? slots.size() : reached; // the next batch must not have the same proposals
        return true;
    }

    boolean isRunning() {
        return running;
    }

    /** Ends the batch after its current command. The lookup must not use the batch again. */
    void detach() {
        running = false;
    }

    @Override
    public long term() {
        return term;
    }

    @Override
    public long timeMs() {
        return timeMs;
    }

    @Override
    public long oldestTicket() {
        return oldestTicket;
    }

    @Override
    public boolean next() {
        if (reached > 0 && (bytes >= MAX_BYTES || clockNs.getAsLong() - endNs >= 0)) {
            return false;
        }
        while (reached < slots.size()) {
            Slot slot = slots.get(reached++);
            if (slot.isNewCommand
                    && (slot.proposal.kind() != EntryKind.SESSION
                            || machine.wouldRun(slot.proposal.payload(), slot.proposal.offset()))) {
                return true;
            }
        }
        return false;
    }

    @Override
    public ByteBuffer command() {
        Proposal proposal = slots.get(reached - 1).proposal;
        return ByteBuffer.wrap(proposal.payload(), proposal.offset() + headerLength(proposal), proposal.commandLength())
                .slice()
                .asReadOnlyBuffer();
    }

    @Override
    public @Nullable Position position() {
        Proposal proposal = slots.get(reached - 1).proposal;
        byte[] entry = proposal.payload();
        return proposal.kind() != EntryKind.SESSION
                ? null
                : new Position(
                        SessionEntry.sessionId(entry, proposal.offset()),
                        SessionEntry.sequence(entry, proposal.offset()),
                        SessionEntry.lowestNeeded(entry, proposal.offset()));
    }

    @Override
    public void replace(byte[] command, long ticket, long heldBytes) {
        if (command.length > Limits.MAX_PAYLOAD_BYTES) {
            throw new IllegalArgumentException(
                    "a prepared command may have " + Limits.MAX_PAYLOAD_BYTES + " bytes, not " + command.length);
        }
        Slot slot = slots.get(reached - 1);
        int header = headerLength(slot.proposal);
        byte[] payload = command;
        if (header > 0) {
            int offset = slot.proposal.offset();
            payload = Arrays.copyOfRange(slot.proposal.payload(), offset, offset + header + command.length);
            System.arraycopy(command, 0, payload, header, command.length);
        }
        slot.payload = payload;
        slot.ticket = ticket;
        slot.heldBytes = heldBytes;
        bytes += payload.length + heldBytes;
    }

    private static int headerLength(Proposal proposal) {
        return proposal.payload().length - proposal.offset() - proposal.commandLength();
    }
}
