package io.flotilla.logdb.journal;

import static io.flotilla.logdb.store.JournalLayout.LE;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.WriteBatch;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;

/** Reads and writes metadata records: named byte arrays, each stored as one checksummed value. */
final class MetadataRecords {
    private MetadataRecords() {}

    /** Refuses keys that are too long. */
    static void checkKeyLengths(ByteView key, List<WriteBatch.RecordWrite> writes) {
        for (int i = 0; i < writes.size(); i++) {
            JournalLayout.metadataKey(key, writes.get(i).key());
        }
    }

    /** Applies the record writes and deletions in order. */
    static void write(OrderedStore.Write txn, ByteView key, List<WriteBatch.RecordWrite> writes, StoreChecksum sum)
            throws LogDbException {
        for (int i = 0; i < writes.size(); i++) {
            WriteBatch.RecordWrite write = writes.get(i);
            int keyLength = JournalLayout.metadataKey(key, write.key());
            byte[] content = write.value();
            sum.removeValue(txn, key, keyLength, 0);
            if (content == null) {
                txn.delete(key, keyLength);
            } else {
                byte[] name = write.key().getBytes(StandardCharsets.UTF_8);
                ByteView value = txn.put(key, keyLength, JournalLayout.METADATA_CONTENT + content.length);
                int crc = crc(name, content);
                value.putInt(0, crc, LE);
                sum.add(JournalLayout.METADATA_KEY, crc);
                value.putBytes(JournalLayout.METADATA_CONTENT, content);
            }
        }
    }

    /** Returns the records among {@code names} that exist. */
    static SortedMap<String, byte[]> read(OrderedStore.Read txn, ByteView key, List<String> names, String storeName)
            throws LogDbException {
        TreeMap<String, byte[]> found = new TreeMap<>();
        for (String name : names) {
            DirectBuffer value = txn.get(key, JournalLayout.metadataKey(key, name));
            if (value != null) {
                found.put(name, verifiedContent(name.getBytes(StandardCharsets.UTF_8), value, storeName));
            }
        }
        return found;
    }

    /**
     * Returns a value's content.
     *
     * @throws LogDbException if the checksum over name and content does not match
     */
    static byte[] verifiedContent(byte[] name, DirectBuffer value, String storeName) throws LogDbException {
        String what = "record " + new String(name, StandardCharsets.UTF_8);
        if (value.capacity() < JournalLayout.METADATA_CONTENT) {
            throw Recovery.corrupt(storeName, what, "at least 4 bytes", value.capacity());
        }
        byte[] content = new byte[value.capacity() - JournalLayout.METADATA_CONTENT];
        value.getBytes(JournalLayout.METADATA_CONTENT, content);
        int computed = crc(name, content);
        int stored = value.getInt(0, LE);
        if (stored != computed) {
            throw Recovery.corrupt(
                    storeName, what, "checksum " + Integer.toHexString(computed), Integer.toHexString(stored));
        }
        return content;
    }

    static int crc(byte[] name, byte[] content) {
        CRC32C crc = new CRC32C();
        crc.update(name, 0, name.length);
        crc.update(content, 0, content.length);
        return (int) crc.getValue();
    }
}
