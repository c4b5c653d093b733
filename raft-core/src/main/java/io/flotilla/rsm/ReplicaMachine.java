package io.flotilla.rsm;

import io.flotilla.FlotillaException;
import io.flotilla.ProposalResult;
import io.flotilla.codec.StoredRecord;
import io.flotilla.config.Limits;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.AwaitedChange;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.MemoryBudget;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.SnapshotAbortedException;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.StorageFullException;
import io.flotilla.statemachine.TimedStateMachine;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import io.flotilla.statemachine.directory.StateHome;
import io.flotilla.statemachine.managed.LookupHold;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import io.flotilla.statemachine.managed.ManagedStorage;
import io.flotilla.statemachine.managed.StoreFailedException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.agrona.collections.LongLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One replica's state machine and its applied index.
 *
 * <p>Threading: {@link #apply} and {@link #sync} are called by one thread at a time, because the engine has at most
 * one apply task per replica in flight. Any thread may call lookups. One other thread calls {@link #prepareSnapshot}
 * and saves the view. The engine applies nothing while {@code prepareSnapshot} runs, and for an
 * {@code IN_MEMORY} state machine, until {@code saveSnapshot} has returned.
 */
public final class ReplicaMachine {
    /** A query that {@link #lookup} answers with the applied index, without calling the state machine. */
    public static final Object APPLIED_INDEX_QUERY = new Object();

    /** Receives the results of a batch, in index order. */
    public interface Results {
        void onResult(long index, long value, byte @Nullable [] data);

        /** Follows the results of each call of the state machine. */
        default void afterResults() {}

        /**
         * Whether a caller waits for the result at {@code index}. If not, {@link #onResult} may get placeholder data.
         * Called in index order.
         */
        default boolean isAwaited(long index) {
            return true;
        }

        /**
         * Reports a session command that did not run: a duplicate gets the {@code first} result, and any other skipped
         * command gets a {@code failure}.
         */
        default void onSkipped(long index, @Nullable ProposalResult first, @Nullable FlotillaException failure) {}
    }

    /** Replaced when closed, so that later calls fail and the user's state can be garbage collected. */
    private volatile ManagedStateMachine machine;

    private volatile @Nullable ManagedStorage storage;

    /** A reference count: the number of lookups in flight, plus one until the state machine is closed. */
    private final AtomicInteger users = new AtomicInteger(1);

    private final CompletableFuture<@Nullable Void> released = new CompletableFuture<>();
    private final StateMachineKind kind;
    private final @Nullable TimerState timers;
    private final int maxSessions;
    private final MemoryBudget resultMemory;
    /** The command view that is reused for each batch; null until it is needed, and while the replica sleeps. */
    private @Nullable BlockCommands reused;
    /** The filter with the session table; null until the group uses sessions. */
    private volatile @Nullable SessionFilter sessions;

    /** The actions that wait for markers; null until the first consistency check. */
    private volatile @Nullable Markers markers;
    /** The hashes in progress; null until the first consistency check. Guarded by {@code this}. */
    private @Nullable StateHashes hashes;

    private boolean sessionsChanged;
    private int applicationVersion;

    /** The state at the last {@link #advanceDurableState}, if it was not durable then. */
    private SyncPoint awaitingFlush = SyncPoint.NONE;

    private volatile long appliedIndex;
    /** The index of the last command applied. An on-disk state machine returns it when it is opened again. */
    private volatile long commandIndex;

    /** The index of the snapshot that the state was restored from; 0 for none. Set before the replica starts. */
    private long restoredIndex;

    /** Null unless the library manages the storage. Set before the replica starts. */
    private @Nullable Home home;

    private Supplier<List<String>> warnings = List::of;

    private volatile boolean busy;
    private volatile boolean saving;
    private volatile boolean stopping;
    private volatile boolean syncFailed;
    /** Whether applying has thrown, so that the state may be half updated. */
    private volatile boolean failed;

    private volatile long failedIndex;

    private final BatchReading reading = new BatchReading();
    private final StateDamage damage = new StateDamage();

    private final AtomicBoolean closed = new AtomicBoolean();
    /** The pending close, which runs once no call is in progress; null if there is none. */
    private final AtomicReference<@Nullable Runnable> closing = new AtomicReference<>();

    /** @param appliedIndex the last command that the state machine has applied; 0 for none */
    public ReplicaMachine(ManagedStateMachine machine, long appliedIndex) {
        this(machine, appliedIndex, appliedIndex, Limits.MAX_SESSIONS, new MemoryBudget(Long.MAX_VALUE));
    }

    /**
     * Wraps a recovered state machine.
     *
     * @param appliedIndex the last entry that its state includes
     * @param commandIndex the last command at or below {@code appliedIndex}
     * @param maxSessions the number of sessions above which one is evicted
     * @param resultMemory limits the cached results of sessions
     */
    public ReplicaMachine(
            ManagedStateMachine machine,
            long appliedIndex,
            long commandIndex,
            int maxSessions,
            MemoryBudget resultMemory) {
        this.resultMemory = resultMemory;
        this.maxSessions = maxSessions;
        this.machine = machine;
        this.kind = machine.kind();
        TimedStateMachine timedMachine = machine.timed();
        this.timers = timedMachine == null ? null : new TimerState(timedMachine);
        this.appliedIndex = appliedIndex;
        this.commandIndex = commandIndex;
    }

    /**
     * Records that the state is that of a snapshot, and so is durable if it is on disk. Call before the first apply.
     */
    public void onRestored() {
        restoredIndex = appliedIndex;
    }

    /**
     * Connects the state machine to the record of how its replica reads batches. Call before the first apply.
     *
     * @param hasRead whether an earlier state machine of the replica has read a batch
     * @param recorder is called when the replica first reads a batch, and when {@code update} fails. It gets the first
     *     incomplete command that a stored state may cover, or 0
     */
    public void restoreReading(boolean hasRead, LongConsumer recorder) {
        reading.restore(hasRead, recorder);
    }

    private record Home(StateHome place, long openedBytes) {}

    /** @param openedBytes see {@link #openedBytes} */
    public void setHome(@Nullable StateHome place, long openedBytes) {
        home = place == null ? null : new Home(place, openedBytes);
    }

    /** The size of the state when it was opened; {@link Long#MAX_VALUE} if the library does not manage the storage. */
    public long openedBytes() {
        return home == null ? Long.MAX_VALUE : home.openedBytes();
    }

    public @Nullable StateHome home() {
        return home == null ? null : home.place();
    }

    public boolean isInSharedStore() {
        return home != null && !(home.place() instanceof ReplicaDirectory);
    }

    /** Null unless this is a directory state machine. */
    public @Nullable ReplicaDirectory directory() {
        return home() instanceof ReplicaDirectory directory ? directory : null;
    }

    /**
     * Sets the problems that the state machine has tolerated when it opened, and the source of its later ones. Call
     * before the replica starts.
     */
    public void setWarnings(List<String> lines, Supplier<List<String>> later) {
        List<String> first = List.copyOf(lines);
        warnings = () -> Stream.concat(first.stream(), later.get().stream()).toList();
    }

    public List<String> warnings() {
        return warnings.get();
    }

    /** Call before the replica starts. */
    public void setStorage(ManagedStorage managed) {
        storage = managed;
    }

    /** Null unless the library manages the storage. Only its thread-safe methods may be called. */
    public @Nullable ManagedStorage storage() {
        return storage;
    }

    /** True also for a replica without a state machine, whose restore then decides. */
    public boolean mayLoadRows() {
        ManagedStorage managed = storage;
        return managed == null || managed.rowLoader() != null;
    }

    public StateDamage damage() {
        return damage;
    }

    public long restoredIndex() {
        return restoredIndex;
    }

    public StateMachineKind kind() {
        return kind;
    }

    /** The time and the next deadline of the state machine; null if it does not use group time. */
    public @Nullable TimerState timers() {
        return timers;
    }

    /** See {@link io.flotilla.statemachine.managed.Preparing}. */
    public boolean preparesCommands() {
        return machine.preparesCommands();
    }

    /** Whether a session command would run if it were the next entry. Threading as for {@link #apply}. */
    public boolean wouldRun(byte[] sessionEntry, int offset) {
        SessionFilter filter = sessions;
        return filter != null && filter.table().wouldRun(sessionEntry, offset);
    }

    public boolean isLeaderAware() {
        return machine.leaderAware() != null;
    }

    /**
     * Calls {@code onLeaderStart} or {@code onLeaderStop}, unless the state machine is closed. Threading as for
     * {@link #apply}.
     */
    public void notifyLeadership(long term, boolean started) throws Exception {
        LeaderAware callbacks = machine.leaderAware();
        if (callbacks == null) {
            return;
        }
        busy = true;
        try {
            if (started) {
                callbacks.onLeaderStart(term);
            } else {
                callbacks.onLeaderStop(term);
            }
        } finally {
            busy = false;
            onReturn();
        }
    }

    /**
     * Whether an update, a leader callback, a sync or a snapshot is in progress, so that closing would have to wait.
     * Thread safe.
     */
    public boolean isBusy() {
        return busy || saving;
    }

    /** Sets the version that the next commands report. Call only while nothing is being applied. */
    public void setApplicationVersion(int version) {
        applicationVersion = version;
    }

    /** Index of the last entry applied. Thread safe. */
    public long appliedIndex() {
        return appliedIndex;
    }

    /** Index of the last command applied. Later applied entries are not commands. Thread safe. */
    public long commandIndex() {
        return commandIndex;
    }

    /**
     * Applies the committed entries {@code [low, high)}, which must follow the applied index, and reports the results.
     *
     * @param results null if no caller waits
     * @throws Exception from the user's state machine, which must then get no further entries
     */
    public void apply(List<EntryBlock> blocks, long low, long high, @Nullable Results results) throws Exception {
        Markers awaited = markers;
        if (awaited == null || awaited.isEmpty()) {
            applyRange(blocks, low, high, results);
            return;
        }
        long next = low;
        for (Map.Entry<Long, Markers.Action> marker :
                awaited.take(blocks, low, high).entrySet()) {
            applyPart(blocks, next, marker.getKey() + 1, results);
            marker.getValue().run(marker.getKey());
            next = marker.getKey() + 1;
        }
        if (next < high) {
            applyPart(blocks, next, high, results);
        }
    }

    /**
     * Registers an action to run when this replica applies the consistency check's log entry (the marker) with {@code
     * token}. Call before that entry is proposed, on any thread.
     */
    public synchronized void atMarker(long token, Markers.Action action) {
        Markers awaited = Objects.requireNonNullElseGet(markers, Markers::new);
        awaited.add(token, action);
        markers = awaited;
    }

    /**
     * Runs {@code prepare}, which may return a hash computation for a background thread, and returns a task that runs
     * the computation. The state machine is not closed until both have run: if it closes before the task starts, the
     * closing thread runs the hash, and the task does nothing. Neither {@code prepare} nor the computation may throw.
     *
     * @return null if there is no hash, or {@code prepare} was not run because the state machine is stopping
     */
    public @Nullable Runnable prepareHash(Supplier<@Nullable Runnable> prepare) {
        StateHashes all = enterHashes();
        if (all == null) {
            return null;
        }
        try {
            Runnable hash = prepare.get();
            if (hash == null) {
                return null;
            }
            all.add(hash);
            return () -> runHash(all, hash);
        } finally {
            all.allowClose();
            onReturn();
        }
    }

    private synchronized @Nullable StateHashes enterHashes() {
        if (stopping) {
            return null;
        }
        hashes = Objects.requireNonNullElseGet(hashes, StateHashes::new);
        return hashes.tryDelayClose() ? hashes : null;
    }

    private void runHash(StateHashes all, Runnable hash) {
        if (all.tryStartQueued(hash)) {
            try {
                hash.run();
            } finally {
                all.allowClose();
                onReturn();
            }
        }
    }

    /** Prevents new hash tasks from starting, and returns whether none is running. {@link #stopping} must be set. */
    private synchronized boolean hashesEnded() {
        return hashes == null || hashes.beginClose();
    }

    private synchronized List<Runnable> takeQueuedHashes() {
        return hashes == null ? List.of() : hashes.takeQueued();
    }

    private void applyPart(List<EntryBlock> blocks, long low, long high, @Nullable Results results) throws Exception {
        applyRange(
                blocks.stream()
                        .filter(block -> block.lastIndex() >= low && block.firstIndex() < high)
                        .toList(),
                low,
                high,
                results);
    }

    private void applyRange(List<EntryBlock> blocks, long low, long high, @Nullable Results results) throws Exception {
        if (low != appliedIndex + 1) {
            throw new IllegalStateException("asked to apply from " + low + " after " + appliedIndex);
        }
        BlockCommands commands = reused == null ? new BlockCommands() : reused;
        reused = commands;
        commands.setApplicationVersion(applicationVersion);
        try {
            // Timers and commands go to different state machine methods, so each block of timers is a separate batch.
            int first = 0;
            for (int i = 1; i < blocks.size() && blocks.get(i).firstIndex() < high; i++) {
                if (isTimer(blocks.get(i - 1)) || isTimer(blocks.get(i))) {
                    applyBatch(
                            commands,
                            blocks.subList(first, i),
                            appliedIndex + 1,
                            blocks.get(i).firstIndex(),
                            results);
                    first = i;
                }
            }
            applyBatch(
                    commands,
                    first == 0 ? blocks : blocks.subList(first, blocks.size()),
                    appliedIndex + 1,
                    high,
                    results);
        } finally {
            // Release the blocks even after a failure, because a quarantined replica keeps this object.
            commands.release();
        }
    }

    private static boolean isTimer(EntryBlock block) {
        return block.kind() == EntryKind.TIMER;
    }

    private void applyBatch(
            BlockCommands commands, List<EntryBlock> blocks, long low, long high, @Nullable Results results)
            throws Exception {
        SessionFilter filter = filterSessions(blocks, low, high);
        if (commands.wrap(blocks, low, high, results, filter) > 0 || timers != null) {
            busy = true;
            try {
                execute(commands, isTimer(blocks.get(0)));
            } catch (Throwable e) {
                failed = true;
                failedIndex = commands.reachedIndex();
                throw e;
            } finally {
                busy = false;
                onReturn();
            }
            commandIndex = Math.max(commandIndex, commands.lastIndex());
        }
        appliedIndex = high - 1;
        if (filter != null) {
            filter.finish(blocks, commands, results);
        } else if (results != null) {
            for (long index = low; index < high; index++) {
                results.onResult(index, commands.value(index), commands.data(index));
            }
        }
        if (results != null) {
            results.afterResults();
        }
    }

    private void execute(BlockCommands commands, boolean areTimers) throws Exception {
        TimedStateMachine timed = timers == null ? null : machine.timed();
        if (timed == null || timers == null) {
            if (areTimers && !isClosed()) {
                throw new IllegalStateException(
                        "the log has a timer entry, but this state machine does not implement TimedStateMachine; deploy the leader's version of it");
            }
            reading.update(machine, commands);
            return;
        }
        commands.startTimeAt(TimerState.storedTimeMs(timed));
        if (areTimers) {
            while (commands.next()) {
                timed.onTimer(commands);
            }
        } else if (commands.count() > 0) {
            reading.update(machine, commands);
        }
        timers.update(timed, commands);
    }

    private @Nullable SessionFilter filterSessions(List<EntryBlock> blocks, long low, long high) {
        for (int i = 0; i < blocks.size(); i++) {
            if (EntryKind.isSession(blocks.get(i).kind())) {
                SessionFilter filter = sessions;
                if (filter == null) {
                    filter = new SessionFilter(decodeSessions(new byte[0], 0), resultMemory);
                    sessions = filter;
                }
                sessionsChanged = true;
                filter.decide(blocks, low, high);
                return filter;
            }
        }
        return null;
    }

    /** Frees the buffers of the last batch. Call only while nothing is being applied. */
    public void shrink() {
        reused = null;
        SessionFilter filter = sessions;
        if (filter != null) {
            filter.cache().shrink();
        }
    }

    /**
     * Sets the session table before the first apply. The entries from the applied index to {@code index} are not
     * commands.
     */
    public void restoreSessions(SessionTable table, long index) {
        sessions = new SessionFilter(table, resultMemory);
        sessionsChanged = true;
        appliedIndex = index;
    }

    /** Decodes the session table as of {@code index}, and gives it this replica's limit on the number of sessions. */
    public SessionTable decodeSessions(byte[] encoded, long index) {
        SessionTable table = new SessionTable(encoded, maxSessions);
        table.skippedEntries().discardBefore(index + 1);
        return table;
    }

    /** The session commands that did not run; null until the group uses sessions. Thread safe. */
    public @Nullable SkippedEntries skippedEntries() {
        SessionFilter filter = sessions;
        return filter == null ? null : filter.table().skippedEntries();
    }

    /** The number of open sessions. Thread safe. */
    public int sessionCount() {
        SessionFilter filter = sessions;
        return filter == null ? 0 : filter.table().size();
    }

    /** See {@link SessionTable#forUnused}. Call only while nothing is being applied. */
    public void forUnusedSessions(long index, LongLongConsumer action) {
        SessionFilter filter = sessions;
        if (filter != null) {
            filter.table().forUnused(index, action);
        }
    }

    /** The encoded session table at the applied index. Call only while nothing is being applied. */
    public byte[] encodeSessions() {
        SessionFilter filter = sessions;
        return filter == null ? new byte[0] : filter.table().encode();
    }

    /**
     * Returns a checkpoint of the session table; null if the table has not changed since the last checkpoint. Store it
     * only once its commands are durable.
     */
    public StoredRecord.@Nullable SessionsRecord checkpointSessions() {
        boolean changed = sessionsChanged;
        sessionsChanged = false;
        return changed ? new StoredRecord.SessionsRecord(appliedIndex, commandIndex, encodeSessions()) : null;
    }

    /** Whether {@link #apply} might block now. */
    public boolean applyMayBlock() {
        Markers awaited = markers;
        return machine.updateMayBlock() || (awaited != null && !awaited.isEmpty());
    }

    /** Whether {@link #lookup} might have to wait now. Thread safe. */
    public boolean lookupMayBlock(Object query) {
        return !APPLIED_INDEX_QUERY.equals(query) && machine.lookupMayBlock(query);
    }

    /** The entry that a running update has reached. Any thread may call it, and may get an outdated value. */
    public long readingIndex() {
        BlockCommands commands = reused;
        return commands == null ? 0 : commands.cursorIndex();
    }

    /** The index of the last batch's command, if that batch had only one; otherwise 0. Call it after {@link #apply}. */
    public long loneCommandIndex() {
        BlockCommands commands = reused;
        return commands != null && commands.count() == 1 ? commands.lastIndex() : 0;
    }

    /** Answers a query from the present state, and never asks the state machine to end early. */
    public @Nullable Object lookup(Object query) throws Exception {
        return lookup(query, LookupHold.NEVER);
    }

    /**
     * Answers a query from the present state.
     *
     * @param unwanted tells whether nobody waits for the answer
     * @throws StoppedException if the state machine has seen that signal, so that its answer may be partial
     */
    public @Nullable Object lookup(Object query, StopSignal unwanted) throws Exception {
        if (APPLIED_INDEX_QUERY.equals(query)) {
            return appliedIndex;
        }
        if (failed) {
            throw new IllegalStateException("the state machine has failed in an update");
        }
        users.incrementAndGet();
        LookupStop stop = new LookupStop(unwanted);
        LookupHold hold = LookupHold.enter(this::releaseReference, stop);
        try {
            Object answer = machine.lookup(query);
            stop.throwIfSeen();
            return answer;
        } catch (AwaitedChange e) {
            throw e; // the caller must release it
        } catch (Exception e) {
            damage.onFailure(e);
            stop.throwIfSeen();
            throw hold.isReleased() ? new IllegalStateException("the query ran too long, and lost its snapshot", e) : e;
        } finally {
            hold.leave();
        }
    }

    /**
     * Returns a durable state, and syncs unless the reported durable index makes that unnecessary. Two calls in a row
     * make all applied commands durable. Threading as for {@link #apply}.
     *
     * <p>Safety argument. The session table cannot be computed for a past index, so each call captures the table, and
     * the next call returns it together with its index, once that is durable. A stored table is thus never ahead of the
     * durable state, and the log keeps every later change of the table.
     */
    public SyncPoint advanceDurableState() throws Exception {
        SyncPoint earlier = awaitingFlush;
        long durable = reportedDurableIndex();
        if (durable < earlier.commandIndex()) {
            durable = sync();
        }
        SyncPoint now = new SyncPoint(commandIndex, checkpointSessions());
        if (durable < now.commandIndex()) {
            awaitingFlush = now;
            return earlier;
        }
        awaitingFlush = SyncPoint.NONE;
        return now.sessions() != null ? now : new SyncPoint(now.commandIndex(), earlier.sessions());
    }

    private long reportedDurableIndex() {
        busy = true;
        try {
            return machine.durableIndex();
        } finally {
            busy = false;
            onReturn();
        }
    }

    /**
     * Makes the applied state durable.
     *
     * @return the index of the last command. The state machine knows no later entries and resumes from here, so the
     *     log must not be compacted further
     */
    public long sync() throws Exception {
        long index = commandIndex;
        busy = true;
        syncFailed = true;
        try {
            machine.sync();
            syncFailed = false;
        } catch (StorageFullException e) {
            syncFailed = false;
            throw e;
        } catch (Exception e) {
            syncFailed = restartCondition(e) == null;
            throw e;
        } finally {
            busy = false;
            onReturn();
        }
        return index;
    }

    /**
     * What a new instance must wait for, if managed storage has failed and left the state as it was: a full disk, or a
     * shared store that has failed. Null for any other failure.
     */
    public @Nullable String restartCondition(@Nullable Throwable failure) {
        if (home != null && Causes.find(failure, StorageFullException.class) != null) {
            return "its disk has room";
        }
        return Causes.find(failure, StoreFailedException.class) != null ? "its store takes writes" : null;
    }

    /**
     * Whether a sync failed, so that its data may be lost even if a later sync succeeds. May be called on any thread
     * once the state machine is idle.
     */
    public boolean hasFailedSync() {
        return syncFailed;
    }

    /**
     * Captures the current state. The caller must close the view.
     *
     * @throws SnapshotAbortedException if the replica is stopping
     */
    public SnapshotView prepareSnapshot() throws Exception {
        saving = true; // before the check, so that either this call or a close sees the other
        try {
            if (stopping) {
                throw new SnapshotAbortedException("the replica is stopping");
            }
            ManagedStateMachine open = machine;
            return new SnapshotView(open, open.prepareSnapshot(), this::isStopping, this::endSnapshot);
        } catch (Throwable e) {
            endSnapshot();
            throw e;
        }
    }

    private void endSnapshot() {
        saving = false;
        onReturn();
    }

    /**
     * Signals a running snapshot or hash to stop, and lets no new one start. Managed storage also ends its
     * waits. Called when the replica stops. Thread safe.
     */
    public void stopSaving() {
        stopping = true;
        ManagedStorage managed = storage;
        if (managed != null) {
            managed.onStopping();
        }
    }

    /** True once {@link #stopSaving} was called. Thread safe. */
    public boolean isStopping() {
        return stopping;
    }

    /**
     * Runs {@code close} once: immediately if the state machine is idle, otherwise when the call in progress returns,
     * on that call's thread. No further calls may be made to the state machine.
     *
     * @return false if the close is still pending
     */
    public boolean closeWhenIdle(Runnable close) {
        stopSaving();
        closing.set(close);
        onReturn();
        return closing.get() == null;
    }

    private void onReturn() {
        if (closing.get() != null && hashesEnded() && !isBusy()) {
            Runnable close = closing.getAndSet(null);
            if (close != null) {
                close.run();
            }
        }
    }

    /** Closes the state machine. Idempotent. */
    public void close() throws Exception {
        if (closed.compareAndSet(false, true)) {
            stopping = true;
            SessionFilter filter = sessions;
            if (filter != null) {
                filter.cache().close();
            }
            takeQueuedHashes().forEach(Runnable::run);
            ManagedStateMachine open = machine;
            machine = new NoMachine(kind, "it is closed");
            try {
                open.close();
            } finally {
                releaseReference();
            }
        }
    }

    private void releaseReference() {
        if (users.decrementAndGet() == 0) {
            released.complete(null);
        }
    }

    /** The command that a failed update had reached; 0 if none has failed. Thread safe. */
    public long failedIndex() {
        return failedIndex;
    }

    /** Whether an update has failed, so that lookups are refused. Thread safe. */
    public boolean hasFailed() {
        return failed || machine.hasFailed();
    }

    /** Whether there is no state machine, because it was never opened or is closed. Thread safe. */
    public boolean isAbsent() {
        return machine instanceof NoMachine;
    }

    /** Whether {@link #close} was called. Thread safe. */
    public boolean isClosed() {
        return closed.get();
    }

    /**
     * Completes when the state machine is closed and every call has returned. Only then may its successor be created.
     */
    public CompletableFuture<@Nullable Void> released() {
        return released;
    }
}
