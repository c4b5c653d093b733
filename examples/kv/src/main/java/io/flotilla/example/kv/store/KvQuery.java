package io.flotilla.example.kv.store;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A query for a {@link KvStateMachine}. */
public sealed interface KvQuery {
    /**
     * Reads one key. The result is a {@link KvValue}.
     *
     * @param key must not be modified
     */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record Get(byte[] key) implements KvQuery {
        /** Encodes the query for another node, which responds with an encoded {@link KvPage} of one item. */
        public byte[] encode() {
            return ByteBuffer.allocate(1 + key.length).put((byte) 'G').put(key).array();
        }
    }

    /**
     * As {@link Get}, but the result is an {@link Optional}, which is empty if the value is longer than
     * {@code maxBytes}.
     */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record SmallGet(int maxBytes, byte[] key) implements KvQuery {
        /** Another node responds with a {@link KvPage} of at most one item. */
        public byte[] encode() {
            return ByteBuffer.allocate(1 + Integer.BYTES + key.length)
                    .put((byte) 'g')
                    .putInt(maxBytes)
                    .put(key)
                    .array();
        }

        public boolean accepts(KvValue found) {
            byte[] value = found.value();
            return value == null || value.length <= maxBytes;
        }
    }

    /**
     * The first keys of a range in unsigned byte order; the result is an encoded {@link KvPage}.
     *
     * @param after exclusive; empty to start at the first key
     * @param before exclusive
     * @param limit the most items, at least 1
     * @param wantsPosition whether the page must have its position
     */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record Scan(byte[] prefix, byte[] after, byte[] before, int limit, boolean wantsPosition) implements KvQuery {
        /**
         * Returns a scan that covers only clients' keys. These are UTF-8, so they sort before internal keys, which
         * start with 0xFF.
         */
        public static Scan of(byte[] prefix, byte[] after, int limit) {
            return new Scan(prefix, after, new byte[] {(byte) 0xFF}, limit, false);
        }

        public byte[] encode() {
            ByteBuffer out = ByteBuffer.allocate(12 + prefix.length + after.length + before.length)
                    .put((byte) 'S');
            List.of(prefix, after, before)
                    .forEach(key -> out.putChar((char) key.length).put(key));
            return out.putInt(limit).put((byte) (wantsPosition ? 1 : 0)).array();
        }

        private static Scan decode(ByteBuffer in) {
            return new Scan(
                    KvPage.readBytes(in, in.getChar()),
                    KvPage.readBytes(in, in.getChar()),
                    KvPage.readBytes(in, in.getChar()),
                    in.getInt(),
                    in.hasRemaining() && in.get() == 1);
        }
    }

    /** A scan whose page is empty and has {@code more} set if its items would exceed {@code maxBytes}. */
    record SmallScan(int maxBytes, Scan scan) implements KvQuery {
        public byte[] encode() {
            byte[] whole = scan.encode();
            return ByteBuffer.allocate(Integer.BYTES + whole.length)
                    .put((byte) 's')
                    .putInt(maxBytes)
                    .put(whole, 1, whole.length - 1)
                    .array();
        }
    }

    /**
     * Several keys, read from one state; the result is an encoded {@link KvPage} with one item per key. If the items
     * exceed the limit, the page is empty and has {@code more} set.
     *
     * @param maxResultBytes the limit on the encoded items
     */
    record Gets(List<byte[]> keys, int maxResultBytes) implements KvQuery {
        public byte[] encode() {
            int length = 1
                    + Integer.BYTES
                    + keys.stream()
                            .mapToInt(key -> Character.BYTES + key.length)
                            .sum();
            ByteBuffer out = ByteBuffer.allocate(length).put((byte) 'M').putInt(maxResultBytes);
            keys.forEach(key -> out.putChar((char) key.length).put(key));
            return out.array();
        }

        private static Gets decode(ByteBuffer in) {
            int maxResultBytes = in.getInt();
            List<byte[]> keys = new ArrayList<>();
            while (in.hasRemaining()) {
                keys.add(KvPage.readBytes(in, in.getChar()));
            }
            return new Gets(keys, maxResultBytes);
        }
    }

    /** Reads a {@link Progress} from the local replica. */
    record ReadProgress() implements KvQuery {}

    /**
     * @param writtenIndex no command after this log index has changed a client's key. An expiry is no command
     * @param nowMs the estimated group time
     */
    record Progress(long writtenIndex, long nowMs) {}

    /** The result is the index of the last command or timer, and the revision offset, each as a big-endian i64. */
    record Offset() implements KvQuery {
        public byte[] encode() {
            return new byte[] {'O'};
        }
    }

    /** Reads an encoded query, and throws an unchecked exception for anything else. */
    static KvQuery decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return switch (in.get()) {
            case 'G' -> new Get(KvPage.readBytes(in, in.remaining()));
            case 'g' -> new SmallGet(in.getInt(), KvPage.readBytes(in, in.remaining()));
            case 'M' -> Gets.decode(in);
            case 'S' -> Scan.decode(in);
            case 's' -> new SmallScan(in.getInt(), Scan.decode(in));
            case 'A' -> new Applied();
            case 'O' -> new Offset();
            default -> throw new IllegalArgumentException("unknown query type " + bytes[0]);
        };
    }

    /** Reads the {@linkplain Positions position} of the replica's last command or timer, as a {@link Long}. */
    record Applied() implements KvQuery {
        /** Encodes the query for another node, which responds with an empty {@link KvPage} that has the position. */
        public byte[] encode() {
            return new byte[] {'A'};
        }
    }
}
