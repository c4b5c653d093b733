package io.flotilla.example.documents;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A command is a name, a line feed and the document; a name alone deletes. A query is a name. */
public final class Documents implements RocksDbStateMachine {
    @Override
    public Result update(Command command, WriteView store) {
        byte[] bytes = command.copyBytes();
        int end = 0;
        while (end < bytes.length && bytes[end] != '\n') {
            end++;
        }
        byte[] name = Arrays.copyOf(bytes, end);
        if (end == bytes.length) {
            store.delete(name);
        } else {
            store.put(name, Arrays.copyOfRange(bytes, end + 1, bytes.length));
        }
        return Result.NONE;
    }

    @Override
    public byte @Nullable [] lookup(Object query, ReadView store) {
        return store.get(query instanceof byte[] name ? name : query.toString().getBytes(UTF_8));
    }
}
