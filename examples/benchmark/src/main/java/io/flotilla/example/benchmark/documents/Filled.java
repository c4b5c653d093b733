package io.flotilla.example.benchmark.documents;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Puts of eight-byte keys, and a command that generates many entries, so that a large state is quick to build. */
final class Filled implements RocksDbStateMachine {
    static final int VALUE_BYTES = 100;

    private static final int FILL_BYTES = Long.BYTES + 2 * Integer.BYTES;

    static byte[] fill(long firstKey, int count, int valueBytes) {
        return ByteBuffer.allocate(FILL_BYTES)
                .putLong(firstKey)
                .putInt(count)
                .putInt(valueBytes)
                .array();
    }

    static byte[] put(long key, SplittableRandom random) {
        byte[] command = new byte[Long.BYTES + VALUE_BYTES];
        random.nextBytes(command);
        return ByteBuffer.wrap(command).putLong(key).array();
    }

    @Override
    public Result update(Command command, WriteView store) {
        byte[] bytes = command.copyBytes();
        if (bytes.length != FILL_BYTES) {
            store.put(Arrays.copyOf(bytes, Long.BYTES), Arrays.copyOfRange(bytes, Long.BYTES, bytes.length));
            return Result.NONE;
        }
        ByteBuffer fields = ByteBuffer.wrap(bytes);
        long first = fields.getLong();
        int count = fields.getInt();
        byte[] value = new byte[fields.getInt()];
        SplittableRandom random = new SplittableRandom(first);
        for (long key = first; key < first + count; key++) {
            random.nextBytes(value); // does not compress
            store.put(ByteBuffer.allocate(Long.BYTES).putLong(key).array(), value);
        }
        return Result.NONE;
    }

    @Override
    public @Nullable Object lookup(Object query, ReadView store) {
        return store.get((byte[]) query);
    }
}
