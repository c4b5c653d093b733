package io.flotilla.logdb.journal;

import static io.flotilla.logdb.store.JournalLayout.LE;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.JournalLayout;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.NavigableMap;

/**
 * Recomputes the checksums of values that a test has changed, so that the checks after them are reached. Values too
 * short for a checksum are left unchanged.
 */
final class Checksums {
    private Checksums() {}

    /** Of a value by itself. */
    static void repair(byte[] key, byte[] value) {
        ByteView buffer = new ByteView(value);
        switch (key[0]) {
            case JournalLayout.HEADER_KEY -> {
                if (value.length == JournalLayout.HEADER_LENGTH) {
                    int crc = JournalLayout.crcAround(value, JournalLayout.HEADER_CRC, value.length);
                    buffer.putInt(JournalLayout.HEADER_CRC, crc, LE);
                }
            }
            case JournalLayout.STATE_KEY -> {
                if (key.length >= JournalLayout.STATE_KEY_LENGTH && value.length >= JournalLayout.STATE_LENGTH) {
                    ByteView name = new ByteView(key);
                    long groupId = name.getLong(1, ByteOrder.BIG_ENDIAN);
                    long replicaId = name.getLong(1 + Long.BYTES, ByteOrder.BIG_ENDIAN);
                    buffer.putInt(JournalLayout.STATE_CRC, StateRecord.crc(value, groupId, replicaId), LE);
                }
            }
            case JournalLayout.METADATA_KEY -> {
                if (value.length >= JournalLayout.METADATA_CONTENT) {
                    byte[] content = Arrays.copyOfRange(value, JournalLayout.METADATA_CONTENT, value.length);
                    buffer.putInt(0, MetadataRecords.crc(Arrays.copyOfRange(key, 1, key.length), content), LE);
                }
            }
            case JournalLayout.CHUNK_KEY -> repairChunk(value, buffer);
            default -> {
                // nothing of ours
            }
        }
    }

    private static void repairChunk(byte[] value, ByteView buffer) {
        if (!isChunk(buffer)) {
            return;
        }
        int records = buffer.getInt(JournalLayout.CHUNK_RECORDS_LENGTH, LE);
        if (records >= 1 && records <= value.length - JournalLayout.CHUNK_HEAD_LENGTH) {
            int end = JournalLayout.CHUNK_HEAD_LENGTH + records;
            buffer.putInt(JournalLayout.CHUNK_CRC, JournalLayout.crcAround(value, JournalLayout.CHUNK_CRC, end), LE);
        }
    }

    /** Of the whole store: the sum in its header. */
    static void repairSum(NavigableMap<byte[], byte[]> content) {
        byte[] headerKey = {JournalLayout.HEADER_KEY};
        byte[] header = content.get(headerKey);
        if (header == null || header.length != JournalLayout.HEADER_LENGTH) {
            return;
        }
        StoreChecksum sum = new StoreChecksum(0);
        content.forEach((key, value) -> add(sum, new ByteView(key), new ByteView(value)));
        byte[] repaired = header.clone();
        new ByteView(repaired).putLong(JournalLayout.HEADER_SUM, sum.value(), LE);
        repair(headerKey, repaired);
        content.put(headerKey, repaired);
    }

    private static void add(StoreChecksum sum, ByteView key, ByteView value) {
        byte kind = key.getByte(0);
        if (kind == JournalLayout.STATE_KEY && value.capacity() == JournalLayout.STATE_LENGTH) {
            sum.add(kind, value.getInt(JournalLayout.STATE_CRC, LE));
        } else if (kind == JournalLayout.METADATA_KEY && value.capacity() >= JournalLayout.METADATA_CONTENT) {
            sum.add(kind, value.getInt(0, LE));
        } else if (kind == JournalLayout.CHUNK_KEY
                && key.capacity() == JournalLayout.CHUNK_KEY_LENGTH
                && isChunk(value)) {
            sum.add(kind, JournalLayout.sequenceOf(key.getLong(0, ByteOrder.BIG_ENDIAN)));
        }
    }

    /** Whether the value begins a chunk; others continue one. */
    static boolean isChunk(ByteView value) {
        return value.capacity() >= JournalLayout.CHUNK_HEAD_LENGTH && value.getInt(0, LE) == JournalLayout.CHUNK_MAGIC;
    }
}
