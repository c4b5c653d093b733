package io.flotilla.model.internal;

import static io.flotilla.model.EntryBlock.ENTRY_HEADER_LENGTH;
import static io.flotilla.model.EntryBlock.ENTRY_KIND_OFFSET;
import static io.flotilla.model.EntryBlock.HEADER_LENGTH;

import io.flotilla.model.EntryBlock;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * The block codec for a run: consecutive commands of one session share one session header.
 *
 * <pre>
 *  0  the block's header. Its uncompressed length is that of the unpacked entries
 * 36  u8  the kind of all entries
 * 37  the {@link SessionEntry} header of the first command
 * 64  the entries, without their session headers
 * </pre>
 *
 * <p>Command i unpacks to a session entry whose sequence number is higher by i. All have the first one's lowest needed
 * sequence number.
 */
public final class PackedBlocks {
    /** This bit of a block's codec says that it is packed. */
    public static final byte CODEC = 2;

    public static final int SESSION_OFFSET = HEADER_LENGTH + 1;
    public static final int ENTRIES_OFFSET = SESSION_OFFSET + SessionEntry.HEADER_LENGTH;

    static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private PackedBlocks() {}

    /** The length of a packed block whose unpacked entries have that many bytes. */
    public static long length(int unpackedBytes, int count) {
        return ENTRIES_OFFSET + (long) unpackedBytes - (long) count * SessionEntry.HEADER_LENGTH;
    }

    /** The offset of a packed block's session header in its array. */
    public static int sessionOffset(EntryBlock packed) {
        return packed.offset() + SESSION_OFFSET;
    }

    /** The sequence number of the command at {@code index}. */
    public static long sequence(EntryBlock packed, long index) {
        return SessionEntry.sequence(packed.bytes(), sessionOffset(packed)) + index - packed.firstIndex();
    }

    /** Returns the block with ordinary session entries. It has no checksum. */
    public static EntryBlock unpack(EntryBlock packed) {
        byte[] bytes = new byte[packed.uncompressedLength()];
        System.arraycopy(packed.bytes(), packed.offset(), bytes, 0, HEADER_LENGTH);
        bytes[EntryBlock.CODEC_OFFSET] = 0;
        INT.set(bytes, EntryBlock.LENGTH_OFFSET, bytes.length);
        INT.set(bytes, EntryBlock.CRC_OFFSET, 0);
        new Writer(bytes, false, packed.kind(), -1).addRun(packed.bytes(), packed.offset(), packed.entryCount());
        return EntryBlock.unchecked(bytes, bytes.length, packed.entryCount(), packed.firstIndex(), packed.term());
    }

    /**
     * Turns a run's own array into a block, which leaves its commands unchanged. Call it once for a run.
     *
     * @return null if over an eighth of the array is unused, because the log's limits count only the block
     */
    public static @Nullable EntryBlock tryAdopt(RunCommands run, long firstIndex, long term, long groupUid) {
        byte[] bytes = run.bytes();
        int length = SESSION_OFFSET + run.length();
        return bytes.length - length > length / 8
                ? null
                : seal(bytes, length, EntryKind.SESSION, run.count(), firstIndex, term, groupUid);
    }

    private static EntryBlock seal(
            byte[] bytes, int length, byte kind, int count, long firstIndex, long term, long groupUid) {
        bytes[EntryBlock.CODEC_OFFSET] = CODEC;
        bytes[HEADER_LENGTH] = kind;
        int unpackedBytes = length - ENTRIES_OFFSET + count * SessionEntry.HEADER_LENGTH;
        return EntryBlockBuilder.withHeader(bytes, length, unpackedBytes, firstIndex, count, term, groupUid);
    }

    /** Builds one block of session entries and runs, packed or not. Copies each command once. */
    public static final class Writer {
        private final byte[] bytes;
        private final boolean packs;
        private final byte kind;
        private final long timeMs;
        private int at;
        private int count;

        private Writer(byte[] bytes, boolean packs, byte kind, long timeMs) {
            this.bytes = bytes;
            this.packs = packs;
            this.kind = kind;
            this.timeMs = timeMs;
            this.at = packs ? ENTRIES_OFFSET : HEADER_LENGTH;
        }

        /**
         * @param payloadBytes the total length of the {@code count} session entries that will be added
         * @param packs requires that each {@linkplain SessionEntry#continuesRun continues} the first one's run
         * @param timeMs the timestamp of all entries; -1 for none
         */
        public static Writer of(int count, int payloadBytes, boolean packs, long timeMs) {
            byte kind = timeMs < 0 ? EntryKind.SESSION : EntryKind.TIMED_SESSION;
            int size = payloadBytes + count * (ENTRY_HEADER_LENGTH + EntryKind.timestampLength(kind));
            return new Writer(new byte[packs ? (int) length(size, count) : HEADER_LENGTH + size], packs, kind, timeMs);
        }

        /** Adds the entry that fills the array from {@code offset} on. */
        public void add(byte[] source, int offset) {
            shareHeader(source, offset);
            int from = offset + (packs ? SessionEntry.HEADER_LENGTH : 0);
            beginEntry(source.length - from);
            endEntry(source, from, source.length - from);
        }

        public void add(RunCommands run) {
            shareHeader(run.bytes(), SESSION_OFFSET);
            if (packs && timeMs < 0) {
                int size = run.length() - SessionEntry.HEADER_LENGTH;
                System.arraycopy(run.bytes(), ENTRIES_OFFSET, bytes, at, size);
                at += size;
                count += run.count();
            } else {
                addRun(run.bytes(), 0, run.count());
            }
        }

        private void shareHeader(byte[] source, int offset) {
            if (packs && count == 0) {
                System.arraycopy(source, offset, bytes, SESSION_OFFSET, SessionEntry.HEADER_LENGTH);
            }
        }

        /** Adds the commands of the packed block at {@code start}. */
        private void addRun(byte[] source, int start, int commands) {
            int headerLength = packs ? 0 : SessionEntry.HEADER_LENGTH;
            for (int position = 0, next = start + ENTRIES_OFFSET; position < commands; position++) {
                int size = (int) INT.get(source, next);
                beginEntry(headerLength + size);
                if (!packs) {
                    SessionEntry.copyHeader(source, start + SESSION_OFFSET, position, bytes, at);
                    at += headerLength;
                }
                endEntry(source, next + ENTRY_HEADER_LENGTH, size);
                next += ENTRY_HEADER_LENGTH + size;
            }
        }

        private void beginEntry(int size) {
            INT.set(bytes, at, size + (timeMs < 0 ? 0 : Long.BYTES));
            bytes[at + ENTRY_KIND_OFFSET] = kind;
            at += ENTRY_HEADER_LENGTH;
            count++;
        }

        private void endEntry(byte[] source, int from, int size) {
            System.arraycopy(source, from, bytes, at, size);
            at += size;
            if (timeMs >= 0) {
                LONG.set(bytes, at, timeMs);
                at += Long.BYTES;
            }
        }

        public EntryBlock finish(long firstIndex, long term, long groupUid) {
            if (at != bytes.length) {
                throw new IllegalStateException("the entries end at byte " + at + " of " + bytes.length);
            }
            return packs
                    ? seal(bytes, at, kind, count, firstIndex, term, groupUid)
                    : EntryBlockBuilder.withHeader(bytes, firstIndex, count, term, groupUid);
        }
    }
}
