package io.flotilla.rocksdb;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractWalFilter;
import org.rocksdb.RocksDBException;
import org.rocksdb.WalProcessingOption;
import org.rocksdb.WriteBatch;

/**
 * Ends the replay of the WAL at a gap in the sequence numbers. RocksDB does not notice if a WAL file has lost whole
 * records at its end, as in a power failure during a flush. It would continue with the next file, so that the state
 * would have the newest index, but lack some batches.
 */
final class WalSequence extends AbstractWalFilter {
    private static final LogRecordFoundResult STOP = new LogRecordFoundResult(WalProcessingOption.STOP_REPLAY, false);

    private static final LogRecordFoundResult SKIP =
            new LogRecordFoundResult(WalProcessingOption.IGNORE_CURRENT_RECORD, false);

    private final long latestStart;
    private final LogRecordFoundResult inSequence;
    private byte @Nullable [] lastBatch;
    private long first;
    private long next;

    private WalSequence(long latestStart, LogRecordFoundResult inSequence) {
        this.latestStart = latestStart;
        this.inSequence = inSequence;
    }

    /** @param recorded the last sequence number in the manifest */
    static WalSequence replayAfter(long recorded) {
        return new WalSequence(recorded + 1, LogRecordFoundResult.CONTINUE_UNCHANGED);
    }

    /** Reads the batches that {@link #replayAfter} would apply, without the time and memory for a memtable. */
    static WalSequence readAfter(long recorded) {
        return new WalSequence(recorded + 1, SKIP);
    }

    static WalSequence replayNothing() {
        return new WalSequence(0, STOP);
    }

    /** The sequence number of the first write that the manifest does not record as flushed; 0 if there is none. */
    long first() {
        return first;
    }

    /** The progress of the last batch that {@link #readAfter} has read; null if there was none. */
    @Nullable
    LastApplied lastProgress() {
        return lastBatch == null ? null : LastApplied.atEndOf(lastBatch);
    }

    @Override
    public LogRecordFoundResult logRecordFound(long number, String file, WriteBatch batch, WriteBatch replacement) {
        if (batch.count() == 0) {
            return LogRecordFoundResult.CONTINUE_UNCHANGED; // RocksDB's marker of an earlier recovery
        }
        byte[] data;
        try {
            data = batch.data();
        } catch (RocksDBException e) {
            return STOP; // the batches so far are a valid state
        }
        long sequence = ByteBuffer.wrap(data).order(ByteOrder.LITTLE_ENDIAN).getLong();
        if (first == 0) {
            first = sequence;
            next = sequence;
        }
        if (first > latestStart || sequence != next) {
            return STOP;
        }
        next += batch.count();
        if (inSequence.equals(SKIP)) {
            lastBatch = data;
        }
        return inSequence;
    }

    @Override
    public void columnFamilyLogNumberMap(Map<Integer, Long> logNumbers, Map<String, Integer> ids) {}

    @Override
    public String name() {
        return "WalSequence";
    }
}
