package io.flotilla.shards.format;

import io.flotilla.rocksdb.ReadView;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The reads of a {@link Recording}: a list of rows and ranges, and one SHA-256 digest of all that they had. An absent
 * row and the end of a range count too. The leader makes the digest, and every replica compares it with its own rows.
 */
public final class RecordedReads {
    private static final int GET = 0;
    private static final int SCAN = 1;
    private static final int ABSENT = -1;
    private static final byte[] NOTHING = {};
    private static final ThreadLocal<MessageDigest> DIGESTS = ThreadLocal.withInitial(RowKeys::newDigest);

    /**
     * One read.
     *
     * @param found a row's value, or the keys and values of a range in turn
     */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Read(byte[] request, List<byte[]> found) {
        public static Read ofRow(byte[] row, byte @Nullable [] value) {
            return new Read(new Wire.Writer(GET).bytes(row).toBytes(), value == null ? List.of() : List.of(value));
        }

        /** @param limit the number of rows that were found, plus one if the range had no further row */
        public static Read ofRange(byte[] from, byte @Nullable [] to, int limit, List<byte[]> found) {
            Wire.Writer out = new Wire.Writer(SCAN).bytes(from).flag(to != null).bytes(to == null ? NOTHING : to);
            return new Read(out.number(limit).toBytes(), found);
        }
    }

    private RecordedReads() {}

    public static byte[] digestOf(List<Read> reads) {
        MessageDigest digest = newDigest();
        for (Read read : reads) {
            read.found.forEach(each -> add(digest, each));
            add(digest, ABSENT);
        }
        return reads.isEmpty() ? NOTHING : digest.digest();
    }

    /** Whether a partition has what the recording has read. It holds one row at a time. */
    public static boolean match(Recording recording, ReadView partition) {
        MessageDigest digest = newDigest();
        Wire.Reader in = new Wire.Reader(recording.reads());
        while (in.hasMore()) {
            if (in.unsignedByte() == GET) {
                byte[] value = partition.get(in.bytes());
                if (value != null) {
                    add(digest, value);
                }
            } else {
                addRange(digest, in, partition);
            }
            add(digest, ABSENT);
        }
        return recording.reads().length == 0 || Arrays.equals(digest.digest(), recording.readDigest());
    }

    private static void addRange(MessageDigest digest, Wire.Reader in, ReadView partition) {
        byte[] from = in.bytes();
        boolean hasEnd = in.flag();
        byte[] to = in.bytes();
        long[] left = {in.number(1, Integer.MAX_VALUE)};
        partition.scan(from, hasEnd ? to : null, (key, value) -> {
            add(digest, key);
            add(digest, value);
            return --left[0] > 0;
        });
    }

    /** An exception may have left the last digest unfinished. */
    private static MessageDigest newDigest() {
        MessageDigest digest = DIGESTS.get();
        digest.reset();
        return digest;
    }

    private static void add(MessageDigest digest, byte[] bytes) {
        add(digest, bytes.length);
        digest.update(bytes);
    }

    private static void add(MessageDigest digest, int length) {
        digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(length).array());
    }
}
