package io.flotilla.codec;

import io.flotilla.model.internal.MessageKind;
import io.flotilla.spi.BadFrameException;
import java.nio.ByteOrder;
import org.agrona.DirectBuffer;

/**
 * Iterates over the messages of a frame without allocating, for checkers that examine all traffic. It is a flyweight
 * whose getters describe the current message. Not thread safe.
 */
public final class MessageScan {
    private static final ByteOrder LE = ByteOrder.LITTLE_ENDIAN;

    /** Takes each message in turn. */
    @FunctionalInterface
    public interface Sink {
        void onMessage(MessageScan message);
    }

    private final RecordWalker records = new RecordWalker();
    private DirectBuffer buffer = records.buffer();
    private int at;
    private MessageKind kind = MessageKind.HEARTBEAT;

    /** Hands every message of a MESSAGES or CONTROL frame to {@code sink}; unknown kinds are skipped. */
    public void scan(DirectBuffer frame, int offset, int length, Sink sink) throws BadFrameException {
        buffer = frame;
        records.wrapFrame(frame, offset, length);
        while (records.next()) {
            MessageKind known = MessageKind.of(records.kind());
            if (known == null) {
                continue;
            }
            kind = known;
            int end = records.bodyOffset() + records.bodyLength();
            int size = kind == MessageKind.REPLICATE ? records.bodyLength() : kind.length();
            for (at = records.bodyOffset(); at < end; at += size) {
                sink.onMessage(this);
            }
        }
    }

    public MessageKind kind() {
        return kind;
    }

    public long groupId() {
        return buffer.getLong(at + MessageLayout.GROUP_ID, LE);
    }

    public long groupUid() {
        return buffer.getLong(at + MessageLayout.GROUP_UID, LE);
    }

    public long from() {
        return buffer.getLong(at + MessageLayout.FROM, LE);
    }

    public long to() {
        return buffer.getLong(at + MessageLayout.TO, LE);
    }

    public long term() {
        return buffer.getLong(at + MessageLayout.TERM, LE);
    }

    /** First field of its own, such as matchIndex, lastIndex, previousIndex, a heartbeat's commit. */
    public long first() {
        long field = buffer.getLong(at + MessageLayout.FIRST, LE);
        return kind() == MessageKind.REPLICATE_ACK ? field & ~MessageLayout.RESTORING_BIT : field;
    }

    /** Second field of its own. */
    public long second() {
        return buffer.getLong(at + MessageLayout.SECOND, LE);
    }

    /** Third field of its own, such as a Replicate's commit. */
    public long third() {
        return buffer.getLong(at + MessageLayout.THIRD, LE);
    }

    /** The truth value of a vote response. */
    public boolean granted() {
        return buffer.getByte(at + MessageLayout.FIRST) == 1;
    }
}
