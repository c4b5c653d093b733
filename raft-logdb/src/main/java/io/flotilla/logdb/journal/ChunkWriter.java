package io.flotilla.logdb.journal;

import static io.flotilla.logdb.store.JournalLayout.LE;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.spi.LogDbException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Encodes the chunks of a write plan directly into the store's buffers. Owned by the writer thread. */
final class ChunkWriter {
    private static final int INITIAL_HEAD = 16 * 1024;

    private final OrderedStore store;
    private final ByteView head = new ByteView(new byte[INITIAL_HEAD]);
    private final ByteView key;

    /**
     * @param store provides the size of values on disk
     * @param key a scratch buffer for keys, in memory that the store accepts
     */
    ChunkWriter(OrderedStore store, ByteView key) {
        this.store = store;
        this.key = key;
    }

    /**
     * Appends records {@code [from, to)} of the plan as one chunk, and sets their locations. Its values get
     * consecutive sequence numbers from {@code sequence}.
     */
    Chunk write(OrderedStore.Write txn, WritePlan plan, int from, int to, long sequence) throws LogDbException {
        ReplicaLog[] owners = new ReplicaLog[to - from];
        int headLength = JournalLayout.CHUNK_HEAD_LENGTH;
        int length = 0;
        for (int i = from; i < to; i++) {
            DirectoryRecord record = plan.record(i);
            record.sequence = sequence;
            if (record.hasReplicaState()) {
                record.origin = sequence;
            }
            owners[i - from] = record.log();
            headLength = record.encode(ensureHeadCapacity(headLength), headLength);
            length += record.length;
        }
        length += headLength;
        int values = valuesFor(length);
        encodeHead(to - from, sequence, length, values, headLength);
        if (values == 1) {
            writeWhole(txn, plan, from, to, sequence, length, headLength);
        } else {
            writePieces(txn, plan.record(from), sequence, length, headLength);
        }
        return new Chunk(sequence, values, diskBytesOf(store, length, values), owners);
    }

    /** The number of store values that a chunk of this length needs. */
    static int valuesFor(int length) {
        int rest = length - JournalLayout.MAX_VALUE_LENGTH;
        int piece = JournalLayout.MAX_VALUE_LENGTH - JournalLayout.CONTINUATION_HEAD_LENGTH;
        return rest <= 0 ? 1 : 1 + (rest + piece - 1) / piece;
    }

    /** The size of a chunk on disk, in bytes. */
    static int diskBytesOf(OrderedStore store, int length, int values) {
        if (values == 1) {
            return store.diskBytes(JournalLayout.CHUNK_KEY_LENGTH, length);
        }
        int room = 0;
        int rest = length;
        for (int i = 0; i < values; i++) {
            int head = i == 0 ? 0 : JournalLayout.CONTINUATION_HEAD_LENGTH;
            int piece = Math.min(rest, JournalLayout.MAX_VALUE_LENGTH - head);
            room += store.diskBytes(JournalLayout.CHUNK_KEY_LENGTH, piece + head);
            rest -= piece;
        }
        return room;
    }

    /** Returns the head's array, grown if needed to fit a record at {@code at}. */
    private byte[] ensureHeadCapacity(int at) {
        byte[] bytes = head.byteArray();
        if (at + JournalLayout.MAX_RECORD_LENGTH > bytes.length) {
            bytes = Arrays.copyOf(bytes, bytes.length * 2);
            head.wrap(bytes);
        }
        return bytes;
    }

    private void encodeHead(int count, long sequence, int length, int values, int headLength) {
        head.putInt(0, JournalLayout.CHUNK_MAGIC, LE);
        head.putInt(JournalLayout.CHUNK_VERSION, JournalLayout.VALUE_VERSION, LE);
        head.putLong(JournalLayout.CHUNK_SEQUENCE, sequence, LE);
        head.putInt(JournalLayout.CHUNK_RECORDS, count, LE);
        head.putInt(JournalLayout.CHUNK_LENGTH, length, LE);
        head.putInt(JournalLayout.CHUNK_VALUES, values, LE);
        head.putInt(JournalLayout.CHUNK_RECORDS_LENGTH, headLength - JournalLayout.CHUNK_HEAD_LENGTH, LE);
        int crc = JournalLayout.crcAround(head.byteArray(), JournalLayout.CHUNK_CRC, headLength);
        head.putInt(JournalLayout.CHUNK_CRC, crc, LE);
    }

    private void writeWhole(
            OrderedStore.Write txn, WritePlan plan, int from, int to, long sequence, int length, int headLength)
            throws LogDbException {
        JournalLayout.chunkKey(key, sequence);
        ByteView value = txn.append(key, JournalLayout.CHUNK_KEY_LENGTH, length);
        value.putBytes(0, head, 0, headLength);
        int at = headLength;
        for (int i = from; i < to; i++) {
            DirectoryRecord record = plan.record(i);
            byte[] bytes = record.bytes;
            if (bytes != null) {
                record.offset = at;
                value.putBytes(at, bytes, record.bytesOffset, record.length);
                at += record.length;
            }
        }
    }

    /** Writes a chunk whose single block spans several values. */
    private void writePieces(OrderedStore.Write txn, DirectoryRecord record, long sequence, int length, int headLength)
            throws LogDbException {
        byte[] bytes = bytesOf(record.bytes);
        record.offset = headLength;
        JournalLayout.chunkKey(key, sequence);
        ByteView value = txn.append(key, JournalLayout.CHUNK_KEY_LENGTH, JournalLayout.MAX_VALUE_LENGTH);
        value.putBytes(0, head, 0, headLength);
        int done = JournalLayout.MAX_VALUE_LENGTH - headLength;
        value.putBytes(headLength, bytes, record.bytesOffset, done);
        int capacity = JournalLayout.MAX_VALUE_LENGTH - JournalLayout.CONTINUATION_HEAD_LENGTH;
        for (int number = 1; headLength + done < length; number++) {
            int piece = Math.min(capacity, length - headLength - done);
            JournalLayout.chunkKey(key, sequence + number);
            value = txn.append(key, JournalLayout.CHUNK_KEY_LENGTH, JournalLayout.CONTINUATION_HEAD_LENGTH + piece);
            value.putInt(0, JournalLayout.CONTINUATION_MAGIC, LE);
            value.putInt(JournalLayout.CONTINUATION_NUMBER, number, LE);
            value.putLong(JournalLayout.CONTINUATION_SEQUENCE, sequence, LE);
            value.putBytes(JournalLayout.CONTINUATION_HEAD_LENGTH, bytes, record.bytesOffset + done, piece);
            done += piece;
        }
    }

    private static byte[] bytesOf(byte @Nullable [] bytes) {
        if (bytes == null) {
            throw new IllegalStateException("a chunk of several values holds one block");
        }
        return bytes;
    }
}
