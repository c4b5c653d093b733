package io.flotilla.shards;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.machine.MemoryStore;
import io.flotilla.shards.machine.ShardMachine;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.ReserveUse;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.TimedStateMachine;
import io.flotilla.statemachine.managed.Preparation;
import io.flotilla.statemachine.managed.Preparing;
import java.nio.ByteBuffer;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets a test see and change what one of the module's state machines does, on any store.
 *
 * @param onHotKey gets the hot key, if there is one, and the view: after each update, and before each lookup
 */
record ObservedMachine(
        long group,
        RocksDbStateMachine machine,
        Around around,
        AfterLookup afterLookup,
        AroundPreparing aroundPreparing,
        BiConsumer<byte[], ReadView> onHotKey)
        implements RocksDbStateMachine.Timed, LeaderAware, Preparing {
    /** The query for the whole store, which {@link MemoryStore#decode} reads. */
    static final byte DUMP = 99;

    /** Surrounds each update. It must be deterministic. */
    @FunctionalInterface
    interface Around {
        Result update(long group, Command command, WriteView store, Callable<Result> update) throws Exception;
    }

    /** Returns the answer to a query, given the right one. */
    @FunctionalInterface
    interface AfterLookup {
        @Nullable
        Object answer(long group, Object query, ReadView store, @Nullable Object right);
    }

    /** Surrounds the preparing of each batch, on the leader. */
    @FunctionalInterface
    interface AroundPreparing {
        void prepare(long group, Preparation batch, ReadView store, Prepare prepare) throws Exception;
    }

    @FunctionalInterface
    interface Prepare {
        void run(Preparation batch, ReadView store) throws Exception;
    }

    @Override
    public Result update(Command command, WriteView store) throws Exception {
        Result result = around.update(group, command, store, () -> machine.update(command, store));
        showHotKey(store);
        return result;
    }

    @Override
    public @Nullable Object lookup(Object query, ReadView store) throws Exception {
        showHotKey(store);
        if (query instanceof Preparation batch) {
            aroundPreparing.prepare(group, batch, store, machine::lookup);
            return null;
        }
        return query instanceof byte[] bytes && bytes.length == 1 && bytes[0] == DUMP
                ? MemoryStore.encode(store)
                : afterLookup.answer(group, query, store, machine.lookup(query, store));
    }

    @Override
    public boolean preparesCommands() {
        return Preparing.isUsedBy(machine);
    }

    @Override
    public ReserveUse reserveUse(ByteBuffer command) {
        return machine.reserveUse(command);
    }

    @Override
    public long nextDeadlineMs(ReadView store) {
        return machine instanceof Timed timed ? timed.nextDeadlineMs(store) : TimedStateMachine.NO_DEADLINE;
    }

    @Override
    public void onTimer(Command timer, WriteView store) throws Exception {
        ((Timed) machine).onTimer(timer, store);
    }

    @Override
    public boolean startsTimeAutomatically() {
        return machine instanceof Timed timed && timed.startsTimeAutomatically();
    }

    private void showHotKey(ReadView store) {
        if (machine instanceof ShardMachine) {
            onHotKey.accept(RowKeys.state(), store);
        }
    }

    @Override
    public void onLeaderStart(long term) throws Exception {
        ((LeaderAware) machine).onLeaderStart(term);
    }

    @Override
    public void onLeaderStop(long term) throws Exception {
        ((LeaderAware) machine).onLeaderStop(term);
    }
}
