package io.flotilla.example.kv.store;

import io.flotilla.FlotillaException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A command with several operations of one group, which are applied atomically and in order. Big-endian:
 *
 * <pre>
 *   command    u8 version, u8 type 3, i64 ifRevision, i32 maxResultBytes, then operations up to the end
 *   operation  u8 kind (0 put, 1 delete, 2 get, 3 put with TTL), u16 key length, key, i32 value length, value,
 *              and for kind 3, i64 TTL in ms
 * </pre>
 *
 * @param ifRevision the revision that the first operation's key must have: 0 for absent, or {@link #ANY_REVISION}
 * @param maxResultBytes the limit on the encoded results of the gets; above it, nothing is applied
 */
public record KvBatch(List<Op> ops, long ifRevision, int maxResultBytes) {
    /** The {@code ifRevision} of an unconditional batch. */
    public static final long ANY_REVISION = -1;
    /** Result value: the batch was applied. The data is a {@link KvPage} with one item per get. */
    public static final long APPLIED = -1;
    /**
     * Result value: the gets exceed {@code maxResultBytes}. A result of 0 or more instead means that {@code ifRevision}
     * did not match, and is the key's current revision.
     */
    public static final long RESULT_TOO_LARGE = -2;

    private static final byte VERSION = 1;
    private static final byte TYPE = 3;
    private static final int HEADER_BYTES = 14;
    private static final int OP_BYTES = 7;
    private static final int PUT_WITH_TTL = 3;

    /** The kinds of operation. Their order is part of the log format. */
    public enum Kind {
        PUT,
        DELETE,
        GET
    }

    /**
     * One operation. {@code value} is empty unless it is a put, and {@code ttlMs} is 0 unless it is a put with a TTL.
     */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Op(Kind kind, byte[] key, byte[] value, long ttlMs) {
        public Op {
            KvCommand.checkKey(key);
        }

        public Op(Kind kind, byte[] key) {
            this(kind, key, new byte[0]);
        }

        public Op(Kind kind, byte[] key, byte[] value) {
            this(kind, key, value, 0);
        }

        public boolean isGet() {
            return kind == Kind.GET;
        }

        int encodedBytes() {
            return OP_BYTES + key.length + value.length + (ttlMs == 0 ? 0 : Long.BYTES);
        }

        @SuppressWarnings("EnumOrdinal") // the order of Kind is part of the log format
        void encode(ByteBuffer out) {
            out.put((byte) (ttlMs == 0 ? kind.ordinal() : PUT_WITH_TTL));
            out.putChar((char) key.length).put(key).putInt(value.length).put(value);
            if (ttlMs != 0) {
                out.putLong(ttlMs);
            }
        }

        @SuppressWarnings("EnumOrdinal") // as above
        static Op decode(ByteBuffer in) {
            int kind = in.get();
            byte[] key = KvPage.readBytes(in, in.getChar());
            byte[] value = KvPage.readBytes(in, in.getInt());
            return kind == PUT_WITH_TTL
                    ? new Op(Kind.PUT, key, value, in.getLong())
                    : new Op(Kind.values()[kind], key, value);
        }
    }

    /** Returns a conditional put, or a conditional delete if {@code value} is null. */
    public static KvBatch conditional(byte[] key, byte @Nullable [] value, long ifRevision) {
        return new KvBatch(
                List.of(value == null ? new Op(Kind.DELETE, key) : new Op(Kind.PUT, key, value)), ifRevision, 0);
    }

    /** Returns the bytes to propose. */
    public byte[] encode() {
        int length = HEADER_BYTES;
        for (Op op : ops) {
            length += op.encodedBytes();
        }
        ByteBuffer out = ByteBuffer.allocate(length)
                .put(VERSION)
                .put(TYPE)
                .putLong(ifRevision)
                .putInt(maxResultBytes);
        for (Op op : ops) {
            op.encode(out);
        }
        return out.array();
    }

    static boolean isBatch(DirectBuffer buffer, int offset, int length) {
        return length > HEADER_BYTES && buffer.getByte(offset) == VERSION && buffer.getByte(offset + 1) == TYPE;
    }

    static KvBatch decode(byte[] bytes) throws KvStoreException {
        try {
            ByteBuffer in = ByteBuffer.wrap(bytes).position(2);
            long ifRevision = in.getLong();
            int maxResultBytes = in.getInt();

            List<Op> ops = new ArrayList<>();
            while (in.hasRemaining()) {
                ops.add(Op.decode(in));
            }
            return new KvBatch(ops, ifRevision, maxResultBytes);
        } catch (BufferUnderflowException | IndexOutOfBoundsException | FlotillaException e) {
            throw new KvStoreException("the log holds a malformed key-value batch of " + bytes.length + " bytes", e);
        }
    }
}
