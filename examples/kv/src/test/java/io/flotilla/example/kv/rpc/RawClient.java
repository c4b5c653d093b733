package io.flotilla.example.kv.rpc;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.thrift.TApplicationException;
import org.apache.thrift.TException;
import org.apache.thrift.TSerializable;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.protocol.TMessage;
import org.apache.thrift.protocol.TMessageType;
import org.apache.thrift.protocol.TProtocol;
import org.apache.thrift.transport.TMemoryBuffer;
import org.apache.thrift.transport.TMemoryInputTransport;

/** Sends any bytes and reads frames, on one connection. */
final class RawClient implements AutoCloseable {
    private static final int PATIENCE_MS = 30_000;

    private final Socket socket;
    private final DataInputStream in;

    /** A reply; the protocol is positioned after the message header. */
    record Reply(TMessage head, TProtocol body) {
        /** The error that it is. */
        TApplicationException error() throws TException {
            if (head.type != TMessageType.EXCEPTION) {
                throw new AssertionError("no error but " + head);
            }
            return TApplicationException.readFrom(body);
        }
    }

    /** Writes a message. */
    @FunctionalInterface
    interface Writing {
        void to(TProtocol protocol) throws TException;
    }

    RawClient(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(PATIENCE_MS);
        in = new DataInputStream(socket.getInputStream());
    }

    /** A stock call. */
    void call(String method, int sequence, TSerializable arguments) throws Exception {
        send(frame(message(protocol -> {
            protocol.writeMessageBegin(new TMessage(method, TMessageType.CALL, sequence));
            arguments.write(protocol);
        })));
    }

    /** The bytes in the strict binary protocol. */
    static byte[] message(Writing writing) throws TException {
        TMemoryBuffer out = new TMemoryBuffer(64);
        writing.to(new TBinaryProtocol(out));
        return java.util.Arrays.copyOf(out.getArray(), out.length());
    }

    static byte[] frame(byte[] message) {
        return ByteBuffer.allocate(4 + message.length)
                .putInt(message.length)
                .put(message)
                .array();
    }

    void send(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
        socket.getOutputStream().flush();
    }

    void endOutput() throws IOException {
        socket.shutdownOutput();
    }

    Reply reply() throws Exception {
        byte[] frame = new byte[in.readInt()];
        in.readFully(frame);
        TProtocol protocol = new TBinaryProtocol(new TMemoryInputTransport(frame), true, true);
        return new Reply(protocol.readMessageBegin(), protocol);
    }

    /** True if the server has closed its side and sent nothing more. */
    boolean ended() throws IOException {
        return in.read() < 0;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
