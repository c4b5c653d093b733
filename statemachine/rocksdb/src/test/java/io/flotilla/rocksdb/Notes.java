package io.flotilla.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;

/** Commands are {@code key=value} and {@code key}, which deletes. Their result and every answer list all entries. */
class Notes implements RocksDbStateMachine {
    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    static String list(ReadView store, String from, String to, int limit) {
        return store.scan(bytes(from), to.isEmpty() ? null : bytes(to), limit).stream()
                .map(entry -> new String(entry.key(), UTF_8) + "=" + new String(entry.value(), UTF_8))
                .collect(joining(" "));
    }

    @Override
    public Result update(Command command, WriteView store) {
        String[] words = new String(command.copyBytes(), UTF_8).split("=", -1);
        boolean existed = store.get(bytes(words[0])) != null;
        if (words.length == 1) {
            store.delete(bytes(words[0]));
        } else {
            store.put(bytes(words[0]), bytes(words[1]));
        }
        return new Result(existed ? 1 : 0, bytes(list(store, "", "", 100)));
    }

    @Override
    public Object lookup(Object query, ReadView store) {
        return list(store, "", "", 100);
    }
}
