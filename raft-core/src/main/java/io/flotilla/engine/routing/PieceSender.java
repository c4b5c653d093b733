package io.flotilla.engine.routing;

import io.flotilla.codec.Piece;
import io.flotilla.config.Limits;
import io.flotilla.engine.flow.PeerSender;
import io.flotilla.engine.flow.Priority;
import io.flotilla.engine.flow.Waiter;

/**
 * Sends a large request or result one piece per turn, as bulk data, so that small messages pass it. Owned by the step
 * worker.
 */
abstract class PieceSender implements Waiter {
    private final PeerSender sender;
    private final long groupId;
    private final byte[] message;
    private final boolean isResponse;
    private int offset;

    PieceSender(PeerSender sender, long groupId, byte[] message, boolean isResponse) {
        this.sender = sender;
        this.groupId = groupId;
        this.message = message;
        this.isResponse = isResponse;
    }

    abstract void send(Piece piece);

    /** Queues the next piece for credit. */
    final void await() {
        if (isResponse) {
            sender.awaitToRespond(Priority.BULK, groupId, nextLength(), this);
        } else {
            sender.await(Priority.BULK, groupId, nextLength(), this);
        }
    }

    @Override
    public final void onCredit() {
        int length = nextLength();
        sender.tryAcquire(Priority.BULK, length);
        send(Piece.of(message, offset, length));
        offset += length;
        if (offset < message.length) {
            await();
        }
    }

    private int nextLength() {
        return Math.min(message.length - offset, Math.min(Limits.MAX_BLOCK_BYTES, sender.frameBytes()));
    }
}
