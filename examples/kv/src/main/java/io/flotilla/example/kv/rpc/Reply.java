package io.flotilla.example.kv.rpc;

import io.flotilla.example.kv.api.ResponseMemory;
import io.netty.buffer.ByteBuf;
import org.apache.thrift.TApplicationException;
import org.apache.thrift.TException;
import org.apache.thrift.TSerializable;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.protocol.TMessage;
import org.apache.thrift.protocol.TMessageType;
import org.apache.thrift.transport.TIOStreamTransport;

/**
 * The reply to a Thrift call.
 *
 * @param head identifies the call
 * @param body a result or a {@link TApplicationException}
 * @param bodyBytes estimated size of the body
 * @param last whether to close the connection afterwards, because the start of the next call is unknown
 * @param release frees the reserved memory; the server runs it when the write has ended
 */
record Reply(TMessage head, TSerializable body, int bodyBytes, boolean last, Runnable release)
        implements ResponseMemory.Sized<Reply> {
    private static final int LENGTH_BYTES = 4;
    private static final int HEAD_BYTES = 128;

    static Reply result(TMessage call, TSerializable result, int bytes) {
        return new Reply(new TMessage(call.name, TMessageType.REPLY, call.seqid), result, bytes, false, () -> {});
    }

    /** An error for a call that was not started. */
    static Reply refusal(TMessage call, int type, String message) {
        return error(call, type, message, false);
    }

    /** An error for input that is not a call. It closes the connection. */
    static Reply fatalError(int type, String message) {
        return error(new TMessage(), type, message, true);
    }

    private static Reply error(TMessage call, int type, String message, boolean last) {
        TMessage head = new TMessage(call.name, TMessageType.EXCEPTION, call.seqid);
        return new Reply(head, new TApplicationException(type, message), message.length(), last, () -> {});
    }

    @Override
    public long heapBytes() {
        return bodyBytes;
    }

    @Override
    public Reply withRelease(Runnable task) {
        return new Reply(head, body, bodyBytes, last, task);
    }

    /** Encodes the reply as a frame. */
    ByteBuf encodeFramed() {
        ByteBuf frame = encode(new byte[LENGTH_BYTES]);
        return frame.setInt(0, frame.readableBytes() - LENGTH_BYTES);
    }

    /** Encodes the reply without a frame, for a client that uses the unframed transport. */
    ByteBuf encodeUnframed() {
        return encode(new byte[0]);
    }

    private ByteBuf encode(byte[] before) {
        try {
            SegmentedBuffer out = new SegmentedBuffer(HEAD_BYTES + bodyBytes);
            out.write(before, 0, before.length);
            TBinaryProtocol protocol = new TBinaryProtocol(new TIOStreamTransport(out));
            protocol.writeMessageBegin(head);
            body.write(protocol);
            protocol.writeMessageEnd();
            return out.toByteBuf();
        } catch (TException e) {
            throw new IllegalStateException("cannot serialize the reply", e);
        }
    }
}
