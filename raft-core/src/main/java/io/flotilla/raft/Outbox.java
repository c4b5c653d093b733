package io.flotilla.raft;

import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.PreVote;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.model.internal.Update;
import java.util.ArrayDeque;
import java.util.ArrayList;

/**
 * The only exit for messages. It enforces that state is persisted before a message reveals it.
 *
 * <p>A {@link Message.Immediate} goes out with the current update. A {@link Message.AfterPersist} is held until a
 * write is durable. Granted votes, acknowledgements and vote requests wait for the newest write, including that of the
 * current update. Messages that reveal only the term wait for the write of the term and vote. Held messages of an
 * earlier term are dropped.
 */
final class Outbox {
    /**
     * The limit on held messages, reached only if the store stalls. The oldest messages are then dropped, as if the
     * network had lost them.
     */
    private static final int MAX_HELD = 4096;

    private final Update update = new Update();
    private final Durability durability;
    /** AfterPersist messages since the last flush. */
    private final ArrayList<Message.AfterPersist> unflushed = new ArrayList<>();
    /** Messages that wait for the write of the term and vote. */
    private final ArrayDeque<Held> heldForTerm = new ArrayDeque<>(2);
    /** Messages that are held until all writes issued before their {@link #flush} call are durable. */
    private final ArrayDeque<Held> heldForWrite = new ArrayDeque<>(2);

    /**
     * The earliest write that releases a held message. With {@link #hasUnflushed}, it saves reading the queues in most
     * steps.
     */
    private long releasingWrite = Long.MAX_VALUE;

    private boolean hasUnflushed;

    Outbox(Durability durability) {
        this.durability = durability;
    }

    /** The update into which messages are released. */
    Update update() {
        return update;
    }

    /**
     * Sends with the current update. The term must be durable, except for a {@link PreVote}, which carries a future
     * term.
     */
    void send(Message.Immediate message) {
        if (!(message instanceof PreVote) && !durability.isHardStateDurable()) {
            throw new ProtocolError("a message carries a term that is not durable: " + message);
        }
        update.messages.add(message);
    }

    /** Sends once the state that the message reveals is durable. Consecutive acknowledgements are merged. */
    void sendAfterPersist(Message.AfterPersist message) {
        int last = unflushed.size() - 1;
        if (message instanceof ReplicateAck ack && last >= 0 && unflushed.get(last) instanceof ReplicateAck before) {
            if (before.to() == ack.to() && before.term() == ack.term()) {
                unflushed.set(last, before.matchIndex() > ack.matchIndex() ? before : ack);
                return;
            }
        }
        unflushed.add(message);
        hasUnflushed = true;
    }

    /** Holds the acknowledgement of a write that {@link DeferredInputs} has issued. No later write may hold one. */
    void holdUntilDurable(ReplicateAck ack, long writeId) {
        hold(heldForWrite, new Held(ack, writeId));
        releasingWrite = Math.min(releasingWrite, writeId);
    }

    /** Whether a message waits for a write. Unlike {@link #heldCount}, it reads no queue. */
    boolean holdsMessages() {
        return releasingWrite != Long.MAX_VALUE;
    }

    /** The number of messages that wait for a write. */
    int heldCount() {
        return heldForTerm.size() + heldForWrite.size();
    }

    /** Whether an AfterPersist message was added since the last {@link #flush}. */
    boolean hasMessagesAwaitingPersist() {
        return hasUnflushed;
    }

    /** Whether a held message can be sent now. */
    boolean hasReleased() {
        return durability.isDurable(releasingWrite);
    }

    /**
     * Releases the messages whose writes are durable, and holds the rest. Call once per update, after its write has an
     * id.
     */
    void flush(long term) {
        if (!hasUnflushed && !hasReleased()) {
            return;
        }
        release(heldForTerm, term);
        release(heldForWrite, term);
        for (int i = 0; i < unflushed.size(); i++) {
            Message.AfterPersist message = unflushed.get(i);
            boolean aboutTerm = revealsOnlyTerm(message);
            long write = aboutTerm ? durability.hardStateWrite() : durability.newestWriteId();
            if (durability.isDurable(write)) {
                update.messages.add(message);
            } else {
                hold(aboutTerm ? heldForTerm : heldForWrite, new Held(message, write));
            }
        }
        unflushed.clear();
        hasUnflushed = false;
        releasingWrite = Math.min(firstWrite(heldForTerm), firstWrite(heldForWrite));
    }

    private void release(ArrayDeque<Held> held, long term) {
        while (durability.isDurable(firstWrite(held))) {
            Message message = held.removeFirst().message();
            if (message.term() >= term) {
                update.messages.add(message);
            }
        }
    }

    private static long firstWrite(ArrayDeque<Held> held) {
        Held first = held.peekFirst();
        return first == null ? Long.MAX_VALUE : first.write();
    }

    private static void hold(ArrayDeque<Held> held, Held message) {
        if (held.size() == MAX_HELD) {
            held.removeFirst();
        }
        held.addLast(message);
    }

    /** True if the message reveals only the sender's term; false if it reveals a vote or log entries. */
    private static boolean revealsOnlyTerm(Message.AfterPersist message) {
        if (message instanceof ReplicateAck || message instanceof Message.RequestVote) {
            return false;
        }
        return !(message instanceof VoteResponse response) || !response.granted();
    }

    private record Held(Message.AfterPersist message, long write) {}
}
