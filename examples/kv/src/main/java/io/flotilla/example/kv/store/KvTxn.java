package io.flotilla.example.kv.store;

import io.flotilla.FlotillaException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.agrona.DirectBuffer;

/**
 * A transaction within one group: it runs {@code then} if all comparisons hold, and else {@code otherwise}.
 * Big-endian, with the operations and results of a {@link KvBatch}:
 *
 * <pre>
 *   command     u8 version, u8 type 4, u16 comparisons, u16 operations in then, the comparisons, then, otherwise
 *   comparison  u16 key length, key, i64 revision
 * </pre>
 */
public record KvTxn(List<Comparison> comparisons, List<KvBatch.Op> then, List<KvBatch.Op> otherwise) {
    /** Result value: a comparison did not hold, and {@code otherwise} was applied. */
    public static final long OTHERWISE_APPLIED = -3;

    /**
     * The limit on the encoded results of the gets. It decides whether a transaction is applied, so it must not change.
     */
    public static final int MAX_RESULT_BYTES = 1_044_400;

    private static final byte VERSION = 1;
    private static final byte TYPE = 4;
    private static final int HEADER_BYTES = 6;

    /** Holds if the key has this revision; 0 means absent. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Comparison(byte[] key, long revision) {
        public Comparison {
            KvCommand.checkKey(key);
        }
    }

    /** The operations of both branches. */
    public List<KvBatch.Op> allOps() {
        return Stream.concat(then.stream(), otherwise.stream()).toList();
    }

    /** The keys of all comparisons and operations. */
    public List<byte[]> keys() {
        return Stream.concat(
                        comparisons.stream().map(Comparison::key),
                        allOps().stream().map(KvBatch.Op::key))
                .toList();
    }

    /** Returns the bytes to propose. */
    public byte[] encode() {
        List<KvBatch.Op> ops = allOps();
        int length =
                HEADER_BYTES + ops.stream().mapToInt(KvBatch.Op::encodedBytes).sum();
        for (Comparison each : comparisons) {
            length += Character.BYTES + each.key.length + Long.BYTES;
        }
        ByteBuffer out = ByteBuffer.allocate(length).put(VERSION).put(TYPE);
        out.putChar((char) comparisons.size()).putChar((char) then.size());
        comparisons.forEach(
                each -> out.putChar((char) each.key.length).put(each.key).putLong(each.revision));
        ops.forEach(op -> op.encode(out));
        return out.array();
    }

    static boolean isTxn(DirectBuffer buffer, int offset, int length) {
        return length >= HEADER_BYTES && buffer.getByte(offset) == VERSION && buffer.getByte(offset + 1) == TYPE;
    }

    static KvTxn decode(byte[] bytes) throws KvStoreException {
        try {
            ByteBuffer in = ByteBuffer.wrap(bytes).position(2);
            int comparisonCount = in.getChar();
            int thenCount = in.getChar();
            List<Comparison> comparisons = new ArrayList<>();
            while (comparisons.size() < comparisonCount) {
                comparisons.add(new Comparison(KvPage.readBytes(in, in.getChar()), in.getLong()));
            }
            List<KvBatch.Op> ops = new ArrayList<>();
            while (in.hasRemaining()) {
                ops.add(KvBatch.Op.decode(in));
            }
            return new KvTxn(comparisons, ops.subList(0, thenCount), ops.subList(thenCount, ops.size()));
        } catch (BufferUnderflowException | IndexOutOfBoundsException | FlotillaException e) {
            throw new KvStoreException("the log holds a malformed transaction of " + bytes.length + " bytes", e);
        }
    }
}
