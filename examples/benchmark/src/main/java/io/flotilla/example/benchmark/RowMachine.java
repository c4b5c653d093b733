package io.flotilla.example.benchmark;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.SharedRocksDb;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;

/** Stores each command in RocksDB, under one of 4,096 scattered keys. A command from {@link #fill} adds many rows. */
final class RowMachine implements RocksDbStateMachine {
    /** The query that reads every row. */
    static final String SCAN = "scan";

    private static final int KEY_BITS = 12;
    private static final long BYTES_PER_GROUP = 256 << 10;
    private static final long MIN_MEMORY_BYTES = 64 << 20;

    private static final long SHARED_MEMORY_BYTES = 128 << 20;
    private static final int FILL_BYTES = 2 * Integer.BYTES + 1;

    private final CountingMachine counter;

    /** @param counter gets the number of commands that this instance has applied */
    RowMachine(CountingMachine counter) {
        this.counter = counter;
    }

    /** Opens a host's stores, with the least memory that the manual allows for that many groups. */
    static RocksDbStores stores(Path directory, int groups) {
        return new RocksDbStores(directory, Math.max(MIN_MEMORY_BYTES, groups * BYTES_PER_GROUP));
    }

    static SharedRocksDb sharedStore(Path directory) {
        return SharedRocksDb.open(directory, SHARED_MEMORY_BYTES);
    }

    /** The command that adds rows with values that do not compress. */
    static byte[] fill(int rows, int valueBytes) {
        return ByteBuffer.allocate(FILL_BYTES).putInt(rows).putInt(valueBytes).array();
    }

    private static void addRows(ByteBuffer fill, WriteView store) {
        int rows = fill.getInt();
        byte[] value = new byte[fill.getInt()];
        SplittableRandom random = new SplittableRandom(rows);
        for (int row = 0; row < rows; row++) {
            random.nextBytes(value);
            store.put(ByteBuffer.allocate(Integer.BYTES).putInt(row).array(), value);
        }
    }

    @Override
    public Result update(Command command, WriteView store) {
        if (command.length() == FILL_BYTES) {
            addRows(ByteBuffer.wrap(command.copyBytes()), store);
        }
        long key = (command.index() * 0x9e3779b97f4a7c15L) >>> (Long.SIZE - KEY_BITS);
        store.put(ByteBuffer.allocate(Long.BYTES).putLong(key).array(), command.copyBytes());
        counter.restoreCount(counter.count() + 1);
        return Result.of(command.index());
    }

    @Override
    public Object lookup(Object query, ReadView store) {
        if (SCAN.equals(query)) {
            store.scan(new byte[0], null, (key, value) -> true);
        }
        return counter.count();
    }
}
