package io.flotilla.example.kv.rpc;

import io.flotilla.transport.internal.DirectMemory;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.thrift.protocol.TMessage;
import org.apache.thrift.protocol.TMessageType;
import org.jspecify.annotations.Nullable;

/**
 * Splits the input into frames: a four-byte big-endian length, then a message, which is emitted as {@code byte[]}. An
 * invalid length emits {@link BadLength}, and the rest of the input is discarded. Memory is reserved for the bytes
 * received, not for the announced length; if none is left, {@link NoMemory} is emitted.
 */
final class FrameDecoder extends ByteToMessageDecoder {
    private static final int LENGTH_BYTES = 4;
    private static final int STRICT_VERSION = 0x8001;
    /** Bytes from the start of a frame to the method name: frame length, version and type, name length. */
    private static final int NAME_OFFSET = 12;

    private static final int MAX_NAME_BYTES = 256;

    private final int maxBytes;
    private final DirectMemory.Share memory;
    /** Memory reserved for the incomplete frame. */
    private int heldBytes;

    private boolean discarding;

    /** A frame length that is out of range. */
    record BadLength(int length, TMessage call) {}

    /** A frame that was dropped for lack of memory. */
    record NoMemory(TMessage call) {}

    FrameDecoder(int maxBytes, DirectMemory.Share memory) {
        this.maxBytes = maxBytes;
        this.memory = memory;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (discarding) {
            in.skipBytes(in.readableBytes());
            return;
        }
        if (in.readableBytes() < LENGTH_BYTES) {
            return;
        }
        int length = in.getInt(in.readerIndex());
        if (length < 1 || length > maxBytes) {
            TMessage call = length < 1 ? new TMessage() : peekHeader(in);
            if (call == null) {
                return; // the error has to carry the method name and sequence id
            }
            discarding = true;
            in.skipBytes(in.readableBytes());
            out.add(new BadLength(length, call));
        } else if (in.readableBytes() >= LENGTH_BYTES + length) {
            release();
            byte[] frame = new byte[length];
            in.skipBytes(LENGTH_BYTES).readBytes(frame);
            out.add(frame);
        } else if (memory.take(in.readableBytes() - heldBytes)) {
            heldBytes = in.readableBytes();
        } else {
            TMessage call = peekHeader(in);
            discarding = true;
            release();
            in.skipBytes(in.readableBytes());
            out.add(new NoMemory(call == null ? new TMessage() : call));
        }
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext ctx) {
        release();
    }

    /** True if the frame holds a oneway message, whose sender reads no reply. */
    static boolean isOneway(byte[] frame) {
        return frame.length >= Integer.BYTES
                && ByteBuffer.wrap(frame).getChar() == STRICT_VERSION
                && frame[3] == TMessageType.ONEWAY;
    }

    /** Peeks at the message header of the next frame. Returns null if it is incomplete, an empty one if invalid. */
    private static @Nullable TMessage peekHeader(ByteBuf in) {
        ByteBuf frame = in.slice();
        if (frame.isReadable(LENGTH_BYTES + Short.BYTES) && frame.getUnsignedShort(LENGTH_BYTES) != STRICT_VERSION) {
            return new TMessage();
        }
        if (!frame.isReadable(NAME_OFFSET)) {
            return null;
        }
        byte type = (byte) frame.skipBytes(LENGTH_BYTES).readInt();
        int nameBytes = frame.readInt();
        if (nameBytes < 0 || nameBytes > MAX_NAME_BYTES) {
            return new TMessage();
        }
        if (!frame.isReadable(nameBytes + Integer.BYTES)) {
            return null;
        }
        String name = frame.readCharSequence(nameBytes, StandardCharsets.UTF_8).toString();
        return new TMessage(name, type, frame.readInt());
    }

    private void release() {
        memory.give(heldBytes);
        heldBytes = 0;
    }

    /**
     * Whether the frame calls a put or remove method, judging by the first letters of its name. Such calls have small
     * replies.
     */
    static boolean isPlainWrite(byte[] frame) {
        int name = NAME_OFFSET - LENGTH_BYTES;
        return frame.length > name + 1 && ((frame[name] == 'p' && frame[name + 1] == 'u') || frame[name] == 'r');
    }
}
