package io.flotilla.example.kv.store;

import static java.util.Objects.requireNonNull;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot format of one group. Big-endian.
 *
 * <pre>
 *   header   magic "FKVS", version u16, reserved u16, applied index i64
 *   record   key length i32 (1..480), key, revision i64, value length i32, value         any number of them
 *   deadline -2 as i32, group time i64                                                  before a record that has a TTL
 *   offset   -4 as i32, revision offset i64                                             first, unless it is 0
 *   clock    -3 as i32, group time i64, changed index i64                               next, if group time is in use
 *   end      -1 as i32, number of records i64, CRC32C of all bytes before it i32
 * </pre>
 *
 * A backup has no clock, so its deadlines are remaining times. Nor has it an offset: its index includes that.
 */
final class SnapshotFormat {
    private static final int MAGIC = 0x464B5653;
    private static final int VERSION = 1;
    private static final int END = -1;
    private static final int DEADLINE = -2;
    private static final int CLOCK = -3;
    private static final int OFFSET = -4;

    /** Limit on the value size that a reader allocates. No log entry is larger. */
    private static final int MAX_VALUE_BYTES = 1 << 20;

    private SnapshotFormat() {}

    /** Writes a snapshot. It does not close the underlying stream. */
    static final class Writer {
        private final CRC32C checksum = new CRC32C();
        private final DataOutputStream out;
        private long count;

        Writer(OutputStream below, long appliedIndex) throws IOException {
            out = new DataOutputStream(new CheckedOutputStream(below, checksum));
            out.writeInt(MAGIC);
            out.writeShort(VERSION);
            out.writeShort(0);
            out.writeLong(appliedIndex);
        }

        /** Call before the first record. */
        void writeProgress(GroupRecord record) throws IOException {
            if (record.revisionOffset() != 0) {
                out.writeInt(OFFSET);
                out.writeLong(record.revisionOffset());
            }
            if (record.timeMs() != 0) {
                out.writeInt(CLOCK);
                out.writeLong(record.timeMs());
                out.writeLong(record.changedIndex());
            }
        }

        void write(byte[] key, KvValue value) throws IOException {
            if (value.hasTtl()) {
                out.writeInt(DEADLINE);
                out.writeLong(value.expiresMs());
            }
            write(key, value.revision(), requireNonNull(value.value()));
        }

        void write(byte[] key, long revision, byte[] value) throws IOException {
            out.writeInt(key.length);
            out.write(key);
            out.writeLong(revision);
            out.writeInt(value.length);
            out.write(value);
            count++;
        }

        void end() throws IOException {
            out.writeInt(END);
            out.writeLong(count);
            out.writeInt((int) checksum.getValue());
            out.flush();
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record Item(byte[] key, KvValue value) {}

    /** Reads a snapshot. Its items are unverified until {@link #next} returns null. */
    static final class Reader {
        private final CRC32C checksum = new CRC32C();
        private final DataInputStream in;
        private final long appliedIndex;
        private long timeMs;
        private long changedIndex;
        private long revisionOffset;
        private long count;

        Reader(InputStream below) throws IOException, KvStoreException {
            in = new DataInputStream(new CheckedInputStream(below, checksum));
            try {
                int magic = in.readInt();
                int version = in.readUnsignedShort();
                int reserved = in.readUnsignedShort();
                require(
                        magic == MAGIC && version == VERSION && reserved == 0,
                        "begins with " + Integer.toHexString(magic) + " version " + version + "; expected "
                                + Integer.toHexString(MAGIC) + " version " + VERSION);
                appliedIndex = in.readLong();
                changedIndex = appliedIndex;
                require(appliedIndex >= 0, "has the invalid applied index " + appliedIndex);
            } catch (EOFException e) {
                throw truncated(e);
            }
        }

        long appliedIndex() {
            return appliedIndex;
        }

        /** Returns the record of the snapshot's state. Call after {@link #next}. */
        GroupRecord record(int generation) {
            return new GroupRecord(generation, appliedIndex, timeMs, changedIndex, revisionOffset);
        }

        /** Returns the next item, or null after verifying the end of the stream. */
        @Nullable
        Item next() throws IOException, KvStoreException {
            try {
                int keyLength = in.readInt();
                if (keyLength == OFFSET && count == 0) {
                    revisionOffset = in.readLong();
                    keyLength = in.readInt();
                }
                if (keyLength == CLOCK && count == 0) {
                    timeMs = in.readLong();
                    changedIndex = in.readLong();
                    keyLength = in.readInt();
                }
                if (keyLength == END) {
                    checkEnd();
                    return null;
                }
                long deadlineMs = 0;
                if (keyLength == DEADLINE) {
                    deadlineMs = in.readLong();
                    require(deadlineMs > 0, "holds the deadline " + deadlineMs);
                    keyLength = in.readInt();
                }
                require(
                        keyLength >= 1 && keyLength <= KvCommand.MAX_KEY_BYTES,
                        "holds a key of " + keyLength + " bytes");
                byte[] key = new byte[keyLength];
                in.readFully(key);
                long revision = in.readLong();
                require(revision >= 0, "holds the revision " + revision);
                int valueLength = in.readInt();
                require(
                        valueLength >= 0 && valueLength <= MAX_VALUE_BYTES,
                        "holds a value of " + valueLength + " bytes");
                byte[] value = new byte[valueLength];
                in.readFully(value);
                count++;
                return new Item(key, new KvValue(value, revision, deadlineMs));
            } catch (EOFException e) {
                throw truncated(e);
            }
        }

        private void checkEnd() throws IOException, KvStoreException {
            long claimed = in.readLong();
            int computed = (int) checksum.getValue();
            int stored = in.readInt();
            require(claimed == count, "ends after " + count + " keys; " + claimed + " were written");
            require(
                    computed == stored,
                    "has the checksum " + Integer.toHexString(computed) + "; expected " + Integer.toHexString(stored));
        }

        private KvStoreException truncated(EOFException cause) {
            return new KvStoreException(
                    "the snapshot stream ends after " + count + " keys without its end mark", cause);
        }

        private static void require(boolean holds, String what) throws KvStoreException {
            if (!holds) {
                throw new KvStoreException("the snapshot stream " + what);
            }
        }
    }
}
