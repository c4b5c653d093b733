package io.flotilla.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Result;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;

/**
 * Appends each command to its partition, as a row of its own. A query returns them all. The result has the revision as
 * its value, and the application version as its data.
 */
final class Lists implements PartitionMachine {
    private static final byte[] COUNT = {};

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    @Override
    public Result update(PartitionCommand command, WriteView partition) {
        byte[] stored = partition.get(COUNT);
        byte[] next = ByteBuffer.allocate(Integer.BYTES)
                .putInt(stored == null ? 1 : ByteBuffer.wrap(stored).getInt() + 1)
                .array();
        partition.put(COUNT, next);
        partition.put(next, command.payload());
        return new Result(command.revision(), new byte[] {(byte) command.applicationVersion()});
    }

    @Override
    public byte[] lookup(byte[] query, ReadView partition) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        partition.scan(new byte[] {0}, new byte[] {1}, (key, value) -> {
            all.writeBytes(value);
            return true;
        });
        return all.toByteArray();
    }
}
