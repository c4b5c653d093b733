package io.flotilla.logdb.store;

import io.flotilla.buffer.ByteView;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * The byte layout of format version 4; see {@code FORMAT.md}. Numbers are little endian in values and big endian in
 * keys, so that keys sort numerically.
 *
 * <pre>
 * keys                                            values
 *   01                                              header of the store
 *   02 groupId(8) replicaId(8)                      state of a replica: term, vote and a log summary
 *   03 name in UTF-8                                metadata record
 *   10 sequence(7)                                  chunk, or continuation of one
 *
 * header                     state                          metadata record
 *   0  i64 magic               0  u8  version (3)             0  i32 CRC32C of key and content
 *   8  i32 version (3 or 4)    1  u8  flags (1 = removed)     4      content
 *  12  i32 CRC32C of [0,24)    2      zero
 *  16  i64 sum of all values   4  i32 CRC32C of the key and the rest
 *     version 4 only:          8  i64 groupUid
 *  24  i64 id of WAL files    16  i64 term
 *  32  i64 number of commit   24  i64 vote
 *  40  i32 CRC32C of [0,40)   32  i64 commit hint
 *                             40  i64 origin
 *                             48  i64 writeId
 *                             56  i64 base index
 *                             64  i64 base term
 *                             72  i64 last index
 *
 * chunk                                       continuation
 *   0  i32 magic                                0  i32 magic
 *   4  u8  version (3)                          4  i32 number, from 1
 *   5      zero                                 8  i64 sequence of the chunk
 *   8  i64 sequence                            16      bytes
 *  16  i32 record count
 *  20  i32 length of the chunk
 *  24  i32 number of values
 *  28  i32 CRC32C of [0,28) and [32, end of the records)
 *  32  i32 length of all records
 *  36      records, then their blocks in the same order
 *
 * record: v is a varint (7 bits a byte, the lowest first), z a varint of (n &lt;&lt; 1) ^ (n &gt;&gt; 63)
 *   u8  type
 *   z   groupId
 *   v   replicaId
 *   all but RELOCATE                    for RELOCATE
 *     i64 groupUid                        v   sequence of this chunk - origin
 *     v   writeId                         v   last index
 *     v   last index
 *     v   last index - base index
 *     v   base term
 *     z   last index - commit hint
 *   for APPEND and RELOCATE
 *     v   last index - first index
 *     v   term
 *     v   length of the block
 * </pre>
 */
public final class JournalLayout {
    public static final ByteOrder LE = ByteOrder.LITTLE_ENDIAN;
    public static final int VERSION = 4;

    /** The version of a store without a WAL. */
    static final int VERSION_WITHOUT_FILES = 3;

    /** The version in chunks and states: the last one that changed their layout. */
    public static final int VALUE_VERSION = 3;

    public static final byte HEADER_KEY = 0x01;
    public static final byte STATE_KEY = 0x02;
    public static final byte METADATA_KEY = 0x03;
    public static final byte CHUNK_KEY = 0x10;
    public static final int HEADER_KEY_LENGTH = 1;
    public static final int STATE_KEY_LENGTH = 17;
    public static final int CHUNK_KEY_LENGTH = 8;

    /** The maximum key length of the ordered store, in bytes. */
    public static final int MAX_KEY_LENGTH = 511;

    static final long STORE_MAGIC = 0x314C4E524A544C46L; // "FLTJRNL1"
    public static final int HEADER_VERSION = 8;
    public static final int HEADER_CRC = 12;
    public static final int HEADER_SUM = 16;
    /** The length of a header without a WAL. The WAL's fields follow it. */
    public static final int HEADER_LENGTH = 24;

    static final int HEADER_FILE_ID = 24;
    static final int HEADER_COMMIT = 32;
    static final int HEADER_FILES_CRC = 40;
    static final int HEADER_WITH_FILES_LENGTH = 44;

    /** The length of the header prefix that all versions share, which identifies the version. */
    static final int HEADER_MIN_LENGTH = 16;

    public static final int STATE_FLAGS = 1;
    public static final int STATE_CRC = 4;
    public static final int STATE_UID = 8;
    public static final int STATE_TERM = 16;
    public static final int STATE_VOTE = 24;
    public static final int STATE_COMMIT = 32;
    public static final int STATE_ORIGIN = 40;
    public static final int STATE_WRITE_ID = 48;
    public static final int STATE_BASE = 56;
    public static final int STATE_BASE_TERM = 64;
    public static final int STATE_LAST = 72;
    public static final int STATE_LENGTH = 80;
    public static final byte STATE_FLAG_REMOVED = 1;

    public static final int METADATA_CONTENT = 4;

    public static final int CHUNK_MAGIC = 0x4B484346; // "FCHK"
    public static final int CHUNK_VERSION = 4;
    public static final int CHUNK_SEQUENCE = 8;
    public static final int CHUNK_RECORDS = 16;
    public static final int CHUNK_LENGTH = 20;
    public static final int CHUNK_VALUES = 24;
    public static final int CHUNK_CRC = 28;
    public static final int CHUNK_RECORDS_LENGTH = 32;
    public static final int CHUNK_HEAD_LENGTH = 36;

    public static final int CONTINUATION_MAGIC = 0x4E4F4346; // "FCON"
    public static final int CONTINUATION_NUMBER = 4;
    public static final int CONTINUATION_SEQUENCE = 8;
    public static final int CONTINUATION_HEAD_LENGTH = 16;

    /**
     * The maximum value length. With its page header, such a value fills 64 pages of 4 KiB, so reusing freed space
     * never needs more contiguous pages than that.
     */
    public static final int MAX_VALUE_LENGTH = 64 * 4096 - 16;

    static final int RECORD_UID_LENGTH = 8;

    /** The minimum length of a record. */
    public static final int MIN_RECORD_LENGTH = 8;

    /** The maximum length of a record: a type, a groupUid and ten varints. */
    public static final int MAX_RECORD_LENGTH = 1 + RECORD_UID_LENGTH + 10 * Varint.MAX_LENGTH;

    /** The estimated size of a record, which counts as live along with its block. */
    public static final int ESTIMATED_RECORD_BYTES = 24;

    /** Record type: a block that replaces all of the replica's entries from its first index on. */
    public static final byte APPEND = 1;
    /** Record type: a relocated block. The record gives only the new location. */
    public static final byte RELOCATE = 2;
    /** Record type: the log was emptied, and restarts after the base index. */
    public static final byte RESET = 3;
    /** Record type: the log was compacted up to the base index. */
    public static final byte COMPACT_PREFIX = 4;
    /** Record type: a tombstone, which invalidates all older records of the replica. */
    public static final byte REMOVE = 5;

    private JournalLayout() {}

    /** Writes the key of the chunk or continuation {@code sequence}. */
    public static void chunkKey(ByteView key, long sequence) {
        key.putLong(0, (long) CHUNK_KEY << 56 | sequence, ByteOrder.BIG_ENDIAN);
    }

    /** The sequence in a chunk's key. */
    public static long sequenceOf(long chunkKey) {
        return chunkKey & (1L << 56) - 1;
    }

    /** Writes the key of a replica's state. */
    public static void stateKey(ByteView key, long groupId, long replicaId) {
        key.putByte(0, STATE_KEY);
        key.putLong(1, groupId, ByteOrder.BIG_ENDIAN);
        key.putLong(9, replicaId, ByteOrder.BIG_ENDIAN);
    }

    /** Writes the key of a metadata record and returns its length. */
    public static int metadataKey(ByteView key, String name) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        if (bytes.length >= MAX_KEY_LENGTH) {
            throw new IllegalArgumentException(
                    "a record key may have at most " + (MAX_KEY_LENGTH - 1) + " bytes, not " + bytes.length);
        }
        key.putByte(0, METADATA_KEY);
        key.putBytes(1, bytes);
        return 1 + bytes.length;
    }

    /** CRC32C of {@code [0, skip)} and {@code [skip + 4, end)}: everything but the checksum itself. */
    public static int crcAround(byte[] bytes, int skip, int end) {
        CRC32C crc = new CRC32C();
        crcAround(crc, bytes, skip, end);
        return (int) crc.getValue();
    }

    /** Adds {@code [0, skip)} and {@code [skip + 4, end)} to an existing {@code crc}. */
    public static void crcAround(CRC32C crc, byte[] bytes, int skip, int end) {
        crc.update(bytes, 0, skip);
        crc.update(bytes, skip + Integer.BYTES, end - skip - Integer.BYTES);
    }
}
