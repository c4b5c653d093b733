package io.flotilla.logdb.store;

import static io.flotilla.logdb.store.JournalLayout.LE;

import io.flotilla.buffer.ByteView;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;

/**
 * The first value of a store, with its magic number, version and checksum. The version is 3 until the store has a WAL.
 *
 * @param sum checksum over all other values
 * @param fileId identifies this store's WAL files; 0 without a WAL
 * @param commit number of the commit that wrote this header; 0 without a WAL
 */
public record StoreHeader(long sum, long fileId, long commit) {
    /** Writes this header into {@code to}, which has {@link #length} bytes. */
    public void encode(ByteView to) {
        ByteView bytes = new ByteView(new byte[length()]);
        bytes.putLong(0, JournalLayout.STORE_MAGIC, LE);
        bytes.putLong(JournalLayout.HEADER_SUM, sum, LE);
        bytes.putInt(
                JournalLayout.HEADER_VERSION,
                fileId == 0 ? JournalLayout.VERSION_WITHOUT_FILES : JournalLayout.VERSION,
                LE);
        if (fileId != 0) {
            bytes.putLong(JournalLayout.HEADER_FILE_ID, fileId, LE);
            bytes.putLong(JournalLayout.HEADER_COMMIT, commit, LE);
        }
        bytes.putInt(JournalLayout.HEADER_CRC, crc(bytes), LE);
        if (fileId != 0) {
            bytes.putInt(JournalLayout.HEADER_FILES_CRC, filesCrc(bytes), LE);
        }
        to.putBytes(0, bytes, 0, bytes.capacity());
    }

    /** The encoded length in bytes. */
    public int length() {
        return fileId == 0 ? JournalLayout.HEADER_LENGTH : JournalLayout.HEADER_WITH_FILES_LENGTH;
    }

    /**
     * Reads and checks a header.
     *
     * @throws LogDbException FOREIGN or CORRUPT, with the expected and actual values
     */
    public static StoreHeader check(DirectBuffer value, String store) throws LogDbException {
        if (value.capacity() < JournalLayout.HEADER_MIN_LENGTH || value.getLong(0, LE) != JournalLayout.STORE_MAGIC) {
            throw foreignStoreError(store, "an unknown header");
        }
        ByteView bytes = new ByteView(new byte[Math.min(value.capacity(), JournalLayout.HEADER_WITH_FILES_LENGTH)]);
        bytes.putBytes(0, value, 0, bytes.capacity());
        int stored = bytes.getInt(JournalLayout.HEADER_CRC, LE);
        if (stored != crc(bytes)) {
            throw corrupt(store, "checksum " + Integer.toHexString(crc(bytes)), Integer.toHexString(stored));
        }
        int version = bytes.getInt(JournalLayout.HEADER_VERSION, LE);
        if (version != JournalLayout.VERSION && version != JournalLayout.VERSION_WITHOUT_FILES) {
            throw new LogDbException(
                    Reason.FOREIGN,
                    store + ": the store has format version " + version + ", this program reads and writes version "
                            + JournalLayout.VERSION_WITHOUT_FILES + " and version " + JournalLayout.VERSION
                            + ": use the release that wrote it"
                            + (version > JournalLayout.VERSION ? ", or a newer one" : ""));
        }
        long sum = bytes.getLong(JournalLayout.HEADER_SUM, LE);
        if (version == JournalLayout.VERSION_WITHOUT_FILES) {
            return new StoreHeader(sum, 0, 0);
        }
        if (bytes.capacity() < JournalLayout.HEADER_WITH_FILES_LENGTH) {
            throw corrupt(store, JournalLayout.HEADER_WITH_FILES_LENGTH + " bytes", bytes.capacity());
        }
        int storedForFiles = bytes.getInt(JournalLayout.HEADER_FILES_CRC, LE);
        if (storedForFiles != filesCrc(bytes)) {
            String expected = "second checksum " + Integer.toHexString(filesCrc(bytes));
            throw corrupt(store, expected, Integer.toHexString(storedForFiles));
        }
        return new StoreHeader(
                sum, bytes.getLong(JournalLayout.HEADER_FILE_ID, LE), bytes.getLong(JournalLayout.HEADER_COMMIT, LE));
    }

    public static LogDbException foreignStoreError(String store, String found) {
        return new LogDbException(
                Reason.FOREIGN,
                store + ": expected a Flotilla log store or an empty directory, found " + found
                        + ": choose another directory");
    }

    private static LogDbException corrupt(String store, String expected, Object found) {
        return new LogDbException(
                Reason.CORRUPT, store + ": the store's header is corrupt: expected " + expected + ", found " + found);
    }

    /** Covers only the fields that all versions share, so that an older release can recognize a newer store. */
    private static int crc(ByteView bytes) {
        int end = Math.min(bytes.capacity(), JournalLayout.HEADER_LENGTH);
        return JournalLayout.crcAround(bytes.byteArray(), JournalLayout.HEADER_CRC, end);
    }

    private static int filesCrc(ByteView bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.byteArray(), 0, JournalLayout.HEADER_FILES_CRC);
        return (int) crc.getValue();
    }
}
