package io.flotilla.rocksdb;

import io.flotilla.StateHash;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.TimedStateMachine;
import io.flotilla.statemachine.testkit.CommandList;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** One open database without a host. Its updates, timers and lookups run the test's functions. */
final class Replica implements AutoCloseable {
    interface Query<T> {
        T run(ReadView store) throws Exception;
    }

    interface Update {
        void run(WriteView store) throws Exception;
    }

    private static final class Scripted implements RocksDbStateMachine.Timed {
        Update update = store -> {};
        Consumer<ReadView> deadline = store -> {};

        @Override
        public Result update(Command command, WriteView store) throws Exception {
            update.run(store);
            return Result.NONE;
        }

        @Override
        public Object lookup(Object query, ReadView store) throws Exception {
            return ((Query<?>) query).run(store);
        }

        @Override
        public long nextDeadlineMs(ReadView store) {
            deadline.accept(store);
            return TimedStateMachine.NO_DEADLINE;
        }

        @Override
        public void onTimer(Command timer, WriteView store) throws Exception {
            update.run(store);
        }
    }

    final RocksDbAdapter adapter;
    final Path directory;
    long index;

    private final Scripted machine = new Scripted();

    Replica(RocksDbStores stores, Path directory) throws IOException {
        this.adapter = new RocksDbAdapter(machine, stores);
        this.directory = Files.createDirectories(directory);
        try {
            index = adapter.open(directory, () -> false);
        } catch (IOException | RuntimeException e) {
            adapter.close();
            throw e;
        }
    }

    static byte[] key(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    /** Bytes that do not compress. */
    static byte[] noise(long seed, int size) {
        byte[] value = new byte[size];
        new SplittableRandom(seed).nextBytes(value);
        return value;
    }

    void update(Update update) throws Exception {
        update(1, update);
    }

    /** Runs one batch of this many commands. */
    void update(int commands, Update update) throws Exception {
        machine.update = update;
        adapter.update(new CommandList(index + 1, Collections.nCopies(commands, new byte[0])));
        index += commands;
    }

    /** Puts the keys {@code [from, to)} in one batch. */
    void fill(long from, long to, int valueBytes) throws Exception {
        update(store -> {
            for (long number = from; number < to; number++) {
                store.put(key(number), noise(number, valueBytes));
            }
        });
    }

    void onTimer(Update update) throws Exception {
        machine.update = update;
        CommandList timer = new CommandList(index + 1, List.of(new byte[0]));
        timer.next();
        adapter.onTimer(timer.command());
        index++;
    }

    void nextDeadline(Consumer<ReadView> deadline) {
        machine.deadline = deadline;
        adapter.nextDeadlineMs();
    }

    @SuppressWarnings("unchecked") // the lookup returns the query's result
    <T> T read(Query<T> query) throws Exception {
        return (T) Objects.requireNonNull(adapter.lookup(query));
    }

    int count() throws Exception {
        return read(store -> store.scan(new byte[0], null, Integer.MAX_VALUE).size());
    }

    byte[] hash() throws Exception {
        return ((StateHash) Objects.requireNonNull(adapter.lookup(StateHash.QUERY))).compute(() -> false);
    }

    Path checkpoint(Path target) throws Exception {
        adapter.sync();
        adapter.checkpoint(target);
        adapter.finishCheckpoint(target, () -> false);
        return target;
    }

    @Override
    public void close() {
        adapter.close();
    }
}
