package io.flotilla.rocksdb;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;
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

    private final long latestStart;
    private long first;
    private long next;

    private WalSequence(long latestStart) {
        this.latestStart = latestStart;
    }

    /** @param recorded the last sequence number in the manifest */
    static WalSequence replayAfter(long recorded) {
        return new WalSequence(recorded + 1);
    }

    static WalSequence replayNothing() {
        return new WalSequence(0);
    }

    /** The sequence number of the first write that the manifest does not record as flushed; 0 if there is none. */
    long first() {
        return first;
    }

    @Override
    public LogRecordFoundResult logRecordFound(long number, String file, WriteBatch batch, WriteBatch replacement) {
        if (batch.count() == 0) {
            return LogRecordFoundResult.CONTINUE_UNCHANGED; // RocksDB's marker of an earlier recovery
        }
        long sequence;
        try {
            sequence =
                    ByteBuffer.wrap(batch.data()).order(ByteOrder.LITTLE_ENDIAN).getLong();
        } catch (RocksDBException e) {
            return STOP; // the batches so far are a valid state
        }
        if (first == 0) {
            first = sequence;
        } else if (sequence != next) {
            return STOP;
        }
        next = sequence + batch.count();
        return first <= latestStart ? LogRecordFoundResult.CONTINUE_UNCHANGED : STOP;
    }

    @Override
    public void columnFamilyLogNumberMap(Map<Integer, Long> logNumbers, Map<String, Integer> ids) {}

    @Override
    public String name() {
        return "WalSequence";
    }
}
