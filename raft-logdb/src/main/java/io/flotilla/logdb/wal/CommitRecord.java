package io.flotilla.logdb.wal;

import static io.flotilla.logdb.store.JournalLayout.LE;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.spi.LogDbException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A WAL record with all changes of one transaction. It is page-aligned and padded with zeros, so a write never touches
 * an earlier record.
 *
 * <pre>
 *   0  i32 magic
 *   4  i32 CRC32C of [8, length)
 *   8  i64 id of the store's WAL files
 *  16  i64 number of the commit
 *  24  i32 length
 *  28  i32 number of changes
 *  32      changes by key: i32 length of the key, i32 length of the value (-1: the key is deleted), key, value
 * </pre>
 *
 * @param number the commit number
 * @param position byte offset in its file
 * @param length bytes, excluding padding
 */
public record CommitRecord(long number, int position, int length) {
    static final int PAGE_BYTES = 4096;

    private static final int MAGIC = 0x544D4346; // "FCMT"
    private static final int CRC = 4;
    private static final int FILE_ID = 8;
    private static final int NUMBER = 16;
    private static final int LENGTH = 24;
    private static final int COUNT = 28;
    private static final int HEAD_LENGTH = 32;
    private static final int CHANGE_HEAD_LENGTH = 8;
    private static final int DELETED = -1;

    /** The size of the record for these changes, padded to a whole page. */
    static long paddedLength(Changes changes) {
        return toPageEnd(HEAD_LENGTH + changes.bytes() + (long) changes.count() * CHANGE_HEAD_LENGTH);
    }

    /**
     * Encodes the record at the start of {@code to}, which must hold {@link #paddedLength} bytes, and flips the buffer
     * for reading.
     */
    static void encode(Changes changes, long fileId, long number, ByteBuffer to) throws LogDbException {
        ByteView record = new ByteView(to);
        to.clear().position(HEAD_LENGTH);
        changes.forEach((key, value) -> {
            to.putInt(Integer.reverseBytes(key.length));
            to.putInt(Integer.reverseBytes(value == null ? DELETED : value.capacity()));
            to.put(key);
            if (value != null) {
                value.getBytes(0, to, value.capacity());
            }
        });
        int length = to.position();
        record.putInt(0, MAGIC, LE);
        record.putLong(FILE_ID, fileId, LE);
        record.putLong(NUMBER, number, LE);
        record.putInt(LENGTH, length, LE);
        record.putInt(COUNT, changes.count(), LE);
        record.putInt(CRC, crc(to, 0, length), LE);
        int end = (int) toPageEnd(length);
        record.setMemory(length, end - length, (byte) 0);
        to.limit(end).position(0);
    }

    /** The record at a page boundary of a file's content. Null if it is missing, torn, or has another file id. */
    public static @Nullable CommitRecord at(ByteBuffer file, int position, long fileId) {
        ByteView content = new ByteView(file);
        int available = content.capacity() - position;
        if (available < HEAD_LENGTH
                || content.getInt(position, LE) != MAGIC
                || content.getLong(position + FILE_ID, LE) != fileId) {
            return null;
        }
        int length = content.getInt(position + LENGTH, LE);
        boolean whole = length >= HEAD_LENGTH
                && length <= available
                && content.getInt(position + CRC, LE) == crc(file, position, length);
        return whole ? new CommitRecord(content.getLong(position + NUMBER, LE), position, length) : null;
    }

    /** Where the next record can begin. */
    public int end() {
        return position + (int) toPageEnd(length);
    }

    /** Adds the record's changes to {@code changes}. Returns false if it is malformed despite its valid checksum. */
    boolean addTo(Changes changes, ByteBuffer file) {
        ByteView content = new ByteView(file);
        int end = position + length;
        int at = position + HEAD_LENGTH;
        int count = content.getInt(position + COUNT, LE);
        for (int i = 0; i < count; i++) {
            if (end - at < CHANGE_HEAD_LENGTH) {
                return false;
            }
            int keyLength = content.getInt(at, LE);
            int valueLength = content.getInt(at + Integer.BYTES, LE);
            at += CHANGE_HEAD_LENGTH;
            long needed = (long) keyLength + Math.max(0, valueLength);
            if (keyLength < 1
                    || keyLength > JournalLayout.MAX_KEY_LENGTH
                    || valueLength < DELETED
                    || needed > end - at) {
                return false;
            }
            byte[] key = new byte[keyLength];
            content.getBytes(at, key);
            at += keyLength;
            if (valueLength == DELETED) {
                changes.delete(key);
            } else {
                changes.put(key, new ByteView(content, at, valueLength));
                at += valueLength;
            }
        }
        return at == end;
    }

    private static long toPageEnd(long length) {
        return (length + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
    }

    private static int crc(ByteBuffer bytes, int position, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate().limit(position + length).position(position + FILE_ID));
        return (int) crc.getValue();
    }
}
