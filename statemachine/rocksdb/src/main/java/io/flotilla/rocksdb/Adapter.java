package io.flotilla.rocksdb;

import io.flotilla.StateHash;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.CommandFailedException;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.ReserveUse;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.managed.LookupHold;
import io.flotilla.statemachine.managed.Preparing;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link RocksDbStateMachine} on the views of a store. Its public methods are those that the interfaces of both
 * stores' state machines have in common.
 */
abstract class Adapter implements Preparing {
    private final RocksDbStateMachine machine;
    private final RowBudget budget;
    private long index;
    private long timeMs;

    Adapter(RocksDbStateMachine machine, RowBudget budget) {
        this.machine = machine;
        this.budget = budget;
    }

    abstract BatchView newBatch();

    abstract SnapshotView newSnapshot();

    abstract StateHash newHash();

    void afterCommit() {}

    /** A batch is committed in parts, each of which ends once its writes exceed this size. */
    long partBytes() {
        return budget.partBytes();
    }

    /** A lookup has reported damage, which may be the application's own finding. */
    void onDamagedLookup() {}

    final void startAt(LastApplied progress) {
        index = progress.index();
        timeMs = progress.timeMs();
    }

    final LastApplied progress() {
        return new LastApplied(index, timeMs);
    }

    @Override
    public final boolean preparesCommands() {
        return Preparing.isUsedBy(machine);
    }

    public ReserveUse reserveUse(ByteBuffer command) {
        return machine.reserveUse(command);
    }

    public final void update(CommandBatch batch) throws Exception {
        budget.countBatch(1);
        try {
            boolean more = batch.next();
            do {
                more = updatePart(batch, more);
            } while (more);
        } finally {
            budget.countBatch(-1);
        }
    }

    /**
     * Applies and commits commands until their writes take much heap, because the engine limits a batch only by the
     * size of its commands. Takes and returns whether the batch is at a command that is not applied yet.
     */
    private boolean updatePart(CommandBatch batch, boolean atCommand) {
        BatchView view = newBatch();
        try {
            long startBytes = view.changed().heapBytes();
            View.Call<Result, Exception> update = () -> machine.update(batch.command(), view);
            long applied = index;
            boolean more = atCommand;
            while (more && view.changed().heapBytes() - startBytes <= partBytes()) {
                applied = batch.command().index();
                timeMs = batch.command().timeMs();
                batch.result(run(view, update));
                more = batch.next();
            }
            // The batch has moved on, so a failure from here does not count against a command that is stored.
            commit(view, more ? applied : batch.lastIndex());
            return more;
        } finally {
            view.release();
        }
    }

    /**
     * Tells the application's failures, after which the database has only earlier commands, from those of the storage.
     */
    private static Result run(BatchView view, View.Call<Result, Exception> call) {
        try {
            view.setSavepoint();
            return view.guard(call);
        } catch (CommandFailedException | DamagedStateException e) {
            throw e;
        } catch (Throwable e) { // user code may throw anything
            view.requireUsable();
            throw new CommandFailedException("", e);
        }
    }

    private void commit(BatchView view, long lastIndex) {
        view.commit(new LastApplied(lastIndex, timeMs));
        index = lastIndex;
        afterCommit();
    }

    public @Nullable Object lookup(Object query) throws Exception {
        if (StateHash.QUERY.equals(query)) {
            return newHash();
        }
        SnapshotView view = newSnapshot();
        LookupHold hold = LookupHold.enter(view::release);
        try {
            return view.guard(() -> Optional.ofNullable(machine.lookup(query, view)))
                    .orElse(null);
        } catch (DamagedStateException e) {
            onDamagedLookup();
            throw e;
        } finally {
            hold.leave();
        }
    }

    /** RocksDB stalls writes while its compactions are behind. */
    public final boolean updateMayBlock() {
        return true;
    }

    public final boolean lookupMayBlock(Object query) {
        return true;
    }

    // The subclasses in OptionalInterfaces expose the following methods.

    public final long lastTimeMs() {
        return timeMs;
    }

    public final boolean startsTimeAutomatically() {
        return timed().startsTimeAutomatically();
    }

    public final long timerGraceMs() {
        return timed().timerGraceMs();
    }

    public final long nextDeadlineMs() {
        SnapshotView view = newSnapshot();
        try {
            return view.guard(() -> timed().nextDeadlineMs(view));
        } finally {
            view.release();
        }
    }

    public final void onTimer(Command timer) throws Exception {
        BatchView view = newBatch();
        try {
            timeMs = timer.timeMs();
            run(view, () -> {
                timed().onTimer(timer, view);
                return Result.NONE;
            });
            commit(view, timer.index());
        } finally {
            view.release();
        }
    }

    private RocksDbStateMachine.Timed timed() {
        return (RocksDbStateMachine.Timed) machine;
    }

    public final void onLeaderStart(long term) throws Exception {
        ((LeaderAware) machine).onLeaderStart(term);
    }

    public final void onLeaderStop(long term) throws Exception {
        ((LeaderAware) machine).onLeaderStop(term);
    }
}
