package io.flotilla.example.tutorial;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;

/** Counts how often each key was proposed. A command and a query are both a key. */
final class Totals implements RocksDbStateMachine {
    @Override
    public Result update(Command command, WriteView store) {
        byte[] key = command.copyBytes();
        byte[] row = store.get(key);
        long total = row == null ? 1 : ByteBuffer.wrap(row).getLong() + 1;
        store.put(key, ByteBuffer.allocate(Long.BYTES).putLong(total).array());
        return Result.of(total);
    }

    @Override
    public byte[] lookup(Object key, ReadView store) {
        byte[] row = store.get((byte[]) key);
        return row == null ? new byte[Long.BYTES] : row;
    }
}
