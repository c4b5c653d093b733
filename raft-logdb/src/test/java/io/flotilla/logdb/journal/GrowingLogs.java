package io.flotilla.logdb.journal;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.Logs;
import java.util.List;
import java.util.Random;

/**
 * Logs that grow by an entry a write and are given up from their beginning, for tests of the space that they take. All
 * from one source of chance.
 */
final class GrowingLogs {
    private final Random random;
    private final long[] last;
    private final long[] writeId;

    GrowingLogs(Random random, int replicas) {
        this.random = random;
        last = new long[replicas];
        writeId = new long[replicas];
    }

    int replicas() {
        return last.length;
    }

    ReplicaKey key(int replica) {
        return new ReplicaKey(replica, 1);
    }

    /** Some logs grow, each by an entry of up to {@code maxBytes}. */
    WriteBatch grow(int maxBytes) {
        WriteBatch batch = new WriteBatch();
        for (int replica = 0; replica < last.length; replica++) {
            if (random.nextBoolean()) {
                batch.writes().add(grow(replica, 1 + random.nextInt(maxBytes), 0));
            }
        }
        return batch;
    }

    /**
     * Appends an entry of {@code bytes} to one log, and compacts all but the last {@code kept} entries; 0 compacts
     * nothing.
     */
    LogWrite grow(int replica, int bytes, int kept) {
        ReplicaKey key = key(replica);
        EntryBlock block = Logs.large(key, ++last[replica], 1, bytes);
        long compactTo = kept == 0 ? 0 : Math.max(0, last[replica] - kept);
        return new LogWrite(key, Logs.uid(key), ++writeId[replica], null, 0, List.of(block), compactTo);
    }

    /** A batch was refused, and is not tried again. */
    void takeBack(WriteBatch batch) {
        batch.writes().forEach(write -> last[(int) write.key().groupId()]--);
    }

    /** Of all logs but one in so many all entries are given up. */
    WriteBatch giveUp(int keptOneIn) {
        WriteBatch batch = new WriteBatch();
        for (int replica = 0; replica < last.length; replica++) {
            if (random.nextInt(keptOneIn) != 0) {
                batch.writes().add(Logs.compact(key(replica), ++writeId[replica], last[replica]));
            }
        }
        return batch;
    }

    /** All but the first are removed. */
    WriteBatch removeOthers() {
        WriteBatch batch = new WriteBatch();
        for (int replica = 1; replica < last.length; replica++) {
            batch.removals().add(key(replica));
        }
        return batch;
    }

    /** Bytes of all blocks in a batch. */
    static long blockBytes(WriteBatch batch) {
        return batch.writes().stream()
                .flatMap(write -> write.blocks().stream())
                .mapToLong(EntryBlock::length)
                .sum();
    }
}
