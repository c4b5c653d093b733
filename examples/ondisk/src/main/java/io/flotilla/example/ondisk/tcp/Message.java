package io.flotilla.example.ondisk.tcp;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The content of a frame between the Raft client and server: {@code [length u32 little-endian][command][payload]}. A
 * response's payload starts with {@code '1'}, or with {@code '0'} and a reason.
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
record Message(String command, byte[] payload) {
    static final char OK = '1';
    static final char FAILED = '0';

    /** @throws IllegalArgumentException if the frame is malformed */
    static Message decode(byte[] frame) {
        ByteBuffer buffer = ByteBuffer.wrap(frame).order(ByteOrder.LITTLE_ENDIAN);
        int length = buffer.remaining() < Integer.BYTES ? -1 : buffer.getInt();
        if (length < 0 || length > buffer.remaining()) {
            throw new IllegalArgumentException("a frame of " + frame.length + " bytes holds no command");
        }
        byte[] command = new byte[length];
        byte[] payload = new byte[buffer.remaining() - length];
        buffer.get(command).get(payload);
        return new Message(new String(command, UTF_8), payload);
    }

    byte[] encode() {
        byte[] name = command.getBytes(UTF_8);
        return ByteBuffer.allocate(Integer.BYTES + name.length + payload.length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(name.length)
                .put(name)
                .put(payload)
                .array();
    }

    /** Creates the response to this message. */
    Message response(char sign, byte[] body) {
        return new Message(
                command,
                ByteBuffer.allocate(1 + body.length).put((byte) sign).put(body).array());
    }
}
