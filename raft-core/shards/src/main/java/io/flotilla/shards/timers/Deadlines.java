package io.flotilla.shards.timers;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.partition.CallWatch;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.HiddenRows;
import io.flotilla.shards.partition.HiddenTotals;
import io.flotilla.shards.partition.KeyTooLarge;
import io.flotilla.shards.partition.PartitionChanges;
import io.flotilla.shards.partition.PostponedTimers;
import io.flotilla.shards.partition.Scope;
import io.flotilla.statemachine.CommandFailedException;
import io.flotilla.statemachine.DamagedStateException;
import java.util.ArrayList;
import java.util.List;

/**
 * Fires the timers that are due, and deletes expired request ids. It passes over {@link RecordedTimers}.
 */
public record Deadlines(PartitionMachine application, CallWatch watch) {
    /** The most timers that one of the engine's timer entries fires, in format 3. */
    public static final int TIMERS_PER_ENTRY = 4;

    /** @param more whether timers are still due */
    public record Fired(int timers, boolean more) {}

    /** The most deadlines that one timer entry handles. */
    private static final int PER_ENTRY = 1_000;
    /** A timer entry that comes this much too late shows that the group has not served callers meanwhile. */
    private static final long STALL_MS = 2_000;

    private static final long UPGRADE_WAIT_MS = 1_000;

    private enum Outcome {
        FIRED,
        /** The timer is undone, because it needs format 3 or the leader's clock. */
        MUST_WAIT,
        /** The timer is undone, and set again. The key's size is no bug, so it must not stop the group. */
        POSTPONED
    }

    /** Handles the first deadlines that are due. */
    public Fired handle(Scope scope, int maxTimers) {
        long nextMs = HiddenTotals.read(scope.store).nextDeadlineMs;
        long nowMs = scope.entry.timeMs();
        long keepIdsUntilMs = scope.state.isFormat3() ? noticeOutage(scope, nextMs) : 0;
        List<byte[]> due = new ArrayList<>();
        boolean complete = nextMs > nowMs || findDue(scope, nextMs, maxTimers, due);
        int handled = 0;
        int fired = 0;
        while (handled < due.size() && scope.store.hasCapacity()) {
            byte[] entry = due.get(handled++);
            byte[] row = HiddenKeys.rowOfDeadlineEntry(entry);
            byte[] value = scope.store.get(row);
            // An earlier timer of this entry may have cancelled it, or set it again.
            if (value == null || HiddenKeys.deadline(value) != HiddenKeys.deadlineOfEntry(entry)) {
                continue;
            }
            boolean isTimer = HiddenKeys.kind(row) == HiddenKeys.TIMER;
            if (!isTimer && nowMs < keepIdsUntilMs) {
                scope.hidden.postpone(row, value, keepIdsUntilMs);
                continue;
            }
            scope.hidden.remove(row, value);
            Outcome outcome =
                    isTimer && scope.state.owns(RowKeys.hashOf(row)) ? fire(scope, row, value) : Outcome.FIRED;
            if (outcome != Outcome.MUST_WAIT) {
                fired += isTimer ? 1 : 0;
            } else if (scope.state.isFormat3()) {
                scope.hidden.add(row, value); // it stays the first due timer until the leader has committed its clock
                complete = false;
                break;
            } else {
                HiddenKeys.setDeadline(value, nowMs + UPGRADE_WAIT_MS);
                scope.hidden.add(row, value);
            }
        }
        boolean more = handled < due.size() || !complete;
        long fromMs = !more ? Math.max(nextMs, nowMs + 1) : HiddenKeys.deadlineOfEntry(due.get(handled - 1));
        scope.hidden.findNextDeadline(fromMs, !due.isEmpty());
        return new Fired(fired, more && fired > 0);
    }

    /** Adds the first entries that are due, and returns whether there are no others. */
    private static boolean findDue(Scope scope, long fromMs, int maxTimers, List<byte[]> due) {
        int[] timers = {0};
        scope.store.scan(
                HiddenKeys.deadlineStart(fromMs),
                HiddenKeys.deadlineStart(scope.entry.timeMs() + 1),
                (entry, empty) -> {
                    timers[0] += HiddenKeys.kind(HiddenKeys.rowOfDeadlineEntry(entry)) == HiddenKeys.TIMER ? 1 : 0;
                    if (timers[0] > maxTimers) {
                        return false;
                    }
                    due.add(entry);
                    return due.size() < PER_ENTRY;
                });
        return timers[0] <= maxTimers && due.size() < PER_ENTRY;
    }

    /** Group time also counts the time without a quorum, in which no caller could renew an id. */
    private static long noticeOutage(Scope scope, long dueMs) {
        HiddenTotals totals = scope.hidden.totals();
        long nowMs = scope.entry.timeMs();
        if (totals.lastTimerTerm != scope.entry.term() || nowMs - STALL_MS > Math.max(dueMs, totals.lastTimerMs)) {
            scope.hidden.keepRequestIds(HiddenRows.KEEP_IDS_MS);
        }
        totals.lastTimerTerm = scope.entry.term();
        totals.lastTimerMs = nowMs;
        return totals.keepIdsUntilMs;
    }

    private Outcome fire(Scope scope, byte[] row, byte[] value) {
        byte[] key = HiddenKeys.routingKey(row);
        String name = new String(HiddenKeys.name(row), UTF_8);
        PartitionChanges partition = new PartitionChanges(application, scope, RowKeys.hashOf(row), key, null);
        partition.onTimer();
        scope.hidden.setSavepoint();
        long startMs = watch.nowMs();
        try {
            fireOrReject(scope, name, partition);
        } catch (DamagedStateException e) {
            throw e;
        } catch (KeyTooLarge e) {
            scope.hidden.rollbackToSavepoint();
            PostponedTimers postponed = scope.hidden.totals().postponed;
            if (!postponed.isWaiting(key, e.call, scope.entry.timeMs())) {
                watch.onTimerPostponed(key, e);
            }
            HiddenKeys.setDeadline(value, postponed.postpone(row, e.call, scope.entry.timeMs()));
            scope.hidden.add(row, value);
            return Outcome.POSTPONED;
        } catch (Throwable e) { // user code may throw anything
            if (e instanceof Error || !partition.mustWait()) {
                throw new CommandFailedException(
                        "timer " + RowKeys.describe(HiddenKeys.name(row)) + " of key " + RowKeys.describe(key), e);
            }
        }
        watch.end(CallWatch.Kind.TIMER, partition, startMs);
        if (partition.mustWait()) {
            scope.hidden.rollbackToSavepoint();
        }
        return partition.mustWait() ? Outcome.MUST_WAIT : Outcome.FIRED;
    }

    private void fireOrReject(Scope scope, String name, PartitionChanges partition) throws Exception {
        try {
            application.onTimer(name, partition);
        } catch (DamagedStateException | KeyTooLarge e) {
            throw e;
        } catch (Exception e) {
            if (partition.mustWait()) {
                throw e;
            }
            scope.hidden.rollbackToSavepoint(); // throws if the storage has failed
            application.onTimerFailure(name, e, partition);
        }
    }
}
