package io.flotilla.shards.partition;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.TimedStateMachine;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Changes hidden rows together with their entries in the lookup tables, during one log entry. Call {@link #flush} at
 * its end.
 *
 * <p>The tables have an entry for each hidden row of the hashes that the group owns. Only an unfinished
 * {@code Step.Resolve} leaves entries of other hashes, whose rows it has yet to delete. So the first entry of a table
 * is the next one to handle, however many rows are in transit.
 */
public final class HiddenRows {
    /** Request ids expire together, so that they need few timer entries. */
    private static final long EXPIRY_STEP_MS = 1_000;

    /** How long request ids stay after an election or a stall. It is part of format 3. */
    public static final long KEEP_IDS_MS = 30_000;

    private static final long FIRST_WINDOW_MS = 2 * EXPIRY_STEP_MS;
    private static final int WINDOW_GROWTH = 8;

    private final WriteView store;
    private final Command entry;
    /** The totals with this entry's changes; null if there are none to store. */
    private @Nullable HiddenTotals changed;

    private int arrivals;
    private boolean hasEvents;
    private boolean hasMessages;
    private boolean hasReturns;

    public HiddenRows(WriteView store, Command entry) {
        this.store = store;
        this.entry = entry;
    }

    /** Whether this entry may have put an event into the table. */
    public boolean hasEvents() {
        return hasEvents;
    }

    /** Whether this entry may have stored a message. */
    public boolean hasMessages() {
        return hasMessages;
    }

    /** Whether this entry may have stored a returned message. */
    public boolean hasReturns() {
        return hasReturns;
    }

    /** Starts to store the totals of format 3. */
    public void extendTotals() {
        totals().extended = true;
    }

    /**
     * Invalidates all delivery attempts with an earlier fence, because this group may get keys whose receipts another
     * group has deleted.
     */
    public void raiseHorizon() {
        HiddenTotals totals = totals();
        totals.horizon = ++totals.fence;
    }

    /** Lets no request id expire for this long, so that callers have time to return. */
    public void keepRequestIds(long ms) {
        HiddenTotals totals = totals();
        totals.keepIdsUntilMs = Math.max(totals.keepIdsUntilMs, entry.timeMs() + ms);
    }

    /** With the entry's index, it gives a position after all events and messages that the group has stored. */
    int nextOrdinal() {
        return arrivals++;
    }

    byte[] nextArrival() {
        return HiddenKeys.arrival(entry.index(), nextOrdinal());
    }

    /** The deadline of a request id that must stay this long. */
    long expiryAfter(long ms) {
        return ((entry.timeMs() + ms) / EXPIRY_STEP_MS + 1) * EXPIRY_STEP_MS;
    }

    /** Adds a row that does not exist. */
    public void add(byte[] row, byte[] value) {
        store.put(row, value);
        if (HiddenKeys.hasEntry(row)) {
            store.put(HiddenKeys.entry(row, value), HiddenKeys.entryValue(row));
        }
        ReadView.Entry second = HiddenKeys.secondEntry(row, value);
        if (second != null) {
            store.put(second.key(), second.value());
        }
        hasEvents |= HiddenKeys.kind(row) == HiddenKeys.EVENT;
        hasReturns |= HiddenKeys.kind(row) == HiddenKeys.RETURNED;
        hasMessages |= HiddenKeys.kind(row) == HiddenKeys.MESSAGE || HiddenKeys.kind(row) == HiddenKeys.RETURNED;
        HiddenTotals totals = totals();
        if (totals.requestIds == 0) {
            totals.lastTimerTerm = entry.term(); // an earlier election concerns no id
        }
        totals.count(row, value, 1);
        if (HiddenKeys.hasDeadline(row)) {
            totals.nextDeadlineMs = Math.min(totals.nextDeadlineMs, entry.timeMs() + HiddenTotals.MAX_WINDOW_MS);
        }
    }

    /** Removes a row of an owned hash, and returns whether it existed. */
    public boolean remove(byte[] row) {
        byte[] value = store.get(row);
        if (value != null) {
            remove(row, value);
        }
        return value != null;
    }

    /** As {@link #remove(byte[])}. The timers that have waited behind this one need not wait for its pause. */
    public boolean removeTimer(byte[] row) {
        byte[] value = store.get(row);
        if (value != null) {
            remove(row, value);
            wakeQueue(row, value);
        }
        return value != null;
    }

    /** Makes the first timer of a queue due, once another has left that queue, unless it has failed itself. */
    public void wakeQueue(byte[] left, byte[] leftValue) {
        if (StoredTimer.positionOf(leftValue) == 0) {
            return;
        }
        byte[] start = HiddenKeys.queueStart(left);
        for (ReadView.Entry head : store.scan(start, ReadView.prefixEnd(start), 1)) {
            byte[] value = Objects.requireNonNull(store.get(head.value()));
            if (StoredTimer.decode(value).failures() == 0 && HiddenKeys.deadline(value) > entry.timeMs()) {
                postpone(head.value(), value, entry.timeMs());
            }
        }
    }

    public void remove(byte[] row, byte[] value) {
        store.delete(row);
        removeEntry(row, value);
    }

    /** Turns a pending message into a release record, which keeps its entry in the outbox. */
    public void replace(byte[] row, byte[] before, byte[] after) {
        store.put(row, after);
        deleteSecondEntry(row, before);
        totals().count(row, before, -1);
        totals().count(row, after, 1);
    }

    /**
     * Ends the return of a refused message.
     *
     * @param row of the pending message, or of the kept one that has waited for a handler
     * @param keptFor the refusal, if the partition keeps the message; null if the application has handled it
     */
    void endReturn(byte[] row, byte[] value, @Nullable String keptFor, boolean awaitsHandler) {
        StoredMessage message = StoredMessage.decode(value);
        boolean wasKept = HiddenKeys.kind(row) == HiddenKeys.RETURNED;
        if (wasKept) {
            remove(row, value);
        } else {
            replace(row, value, message.toRelease().encode());
        }
        if (keptFor != null) {
            add(
                    wasKept
                            ? row
                            : HiddenKeys.row(
                                    RowKeys.hashOf(row),
                                    HiddenKeys.routingKey(row),
                                    HiddenKeys.RETURNED,
                                    nextArrival()),
                    message.returnedFor(keptFor, awaitsHandler).encode());
        }
    }

    /** Gives a timer or a request id another deadline. It changes {@code value}. */
    public void postpone(byte[] row, byte[] value, long deadlineMs) {
        remove(row, value);
        HiddenKeys.setDeadline(value, deadlineMs);
        add(row, value);
    }

    /**
     * Takes the rows of these hashes out of the tables, because the group gives them away. A request id keeps its
     * remaining retention, including any extension by this group.
     */
    public void release(long from, long to) {
        long keepIdsUntilMs = HiddenTotals.read(store).keepIdsUntilMs;
        store.scan(RowKeys.start(from), RowKeys.start(to), (row, value) -> {
            if (HiddenKeys.isHidden(row)) {
                removeEntry(row, value);
                if (HiddenKeys.kind(row) == HiddenKeys.REQUEST && HiddenKeys.deadline(value) < keepIdsUntilMs) {
                    HiddenKeys.setDeadline(value, keepIdsUntilMs);
                    store.put(row, value);
                }
            }
            return true;
        });
    }

    /** Stores a row from another group, whose deadline is the time that remained. Call it in the order of the keys. */
    public void take(byte[] row, byte[] value) {
        if (HiddenKeys.hasDeadline(row)) {
            long remainingMs = HiddenKeys.deadline(value);
            HiddenKeys.setDeadline(
                    value,
                    HiddenKeys.kind(row) == HiddenKeys.REQUEST
                            ? expiryAfter(remainingMs)
                            : entry.timeMs() + remainingMs + 1); // group time is rounded down
        }
        addAsNew(row, value);
    }

    /**
     * As {@link #take}, for all timers of one key in format 3. An overdue timer has a negative remainder. This group's
     * clock may not reach back that far, so each deadline is raised only as far as their order needs.
     */
    public void takeTimers(List<ReadView.Entry> timers) {
        long lastRemainingMs = Long.MIN_VALUE;
        long deadlineMs = -1;
        for (ReadView.Entry timer : timers.stream()
                .sorted(Comparator.comparingLong(each -> HiddenKeys.deadline(each.value())))
                .toList()) {
            long remainingMs = HiddenKeys.deadline(timer.value());
            if (remainingMs > lastRemainingMs) {
                deadlineMs = Math.max(deadlineMs + 1, entry.timeMs() + remainingMs + 1);
            }
            lastRemainingMs = remainingMs;
            HiddenKeys.setDeadline(timer.value(), deadlineMs);
            add(timer.key(), timer.value());
        }
    }

    /** Deletes the receipts of released hashes. They have no entry that would show later that they are not counted. */
    public void deleteReleasedReceipts(long from, long to) {
        store.scan(RowKeys.start(from), RowKeys.start(to), (row, value) -> {
            if (HiddenKeys.isHidden(row) && !HiddenKeys.hasEntry(row)) {
                store.delete(row);
            }
            return true;
        });
    }

    /** Undoes {@link #release}. */
    public void regain(long from, long to) {
        List<ReadView.Entry> rows = store.scan(RowKeys.start(from), RowKeys.start(to), Integer.MAX_VALUE);
        for (ReadView.Entry row : rows) {
            if (HiddenKeys.isHidden(row.key())) {
                store.delete(row.key());
                addAsNew(row.key(), row.value());
            }
        }
    }

    /** As {@link WriteView#deleteRange}, for the rows of hashes. Those that were released have no entry. */
    public int deleteRange(long from, long to, int limit) {
        int[] deleted = {0};
        if (limit > 0) {
            store.scan(RowKeys.start(from), RowKeys.start(to), (row, value) -> {
                if (HiddenKeys.isHidden(row)
                        && (!HiddenKeys.hasEntry(row) || store.get(HiddenKeys.entry(row, value)) != null)) {
                    removeEntry(row, value);
                }
                store.delete(row);
                return ++deleted[0] < limit;
            });
        }
        return deleted[0];
    }

    /**
     * Looks for the next deadline within a window, and takes the window's end if there is none. A scan must pass the
     * entries of replaced timers, so the window is short while timers fire, and then grows.
     *
     * @param fromMs no entry has an earlier deadline
     */
    public void findNextDeadline(long fromMs, boolean fired) {
        HiddenTotals totals = totals();
        if (totals.timers + totals.requestIds == 0) {
            return;
        }
        totals.windowMs =
                fired ? FIRST_WINDOW_MS : Math.min(HiddenTotals.MAX_WINDOW_MS, WINDOW_GROWTH * totals.windowMs);
        long endMs = Math.max(fromMs, entry.timeMs() + totals.windowMs);
        totals.nextDeadlineMs = firstDeadline(HiddenKeys::deadlineStart, fromMs, endMs);
        if (totals.timersFromMs != TimedStateMachine.NO_DEADLINE) {
            long laterMs = entry.timeMs() + 1;
            totals.timersFromMs =
                    Math.max(totals.timersFromMs, firstDeadline(HiddenKeys::timerStart, totals.timersFromMs, laterMs));
            totals.nextDeadlineMs = firstDeadline(HiddenKeys::timerStart, laterMs, totals.nextDeadlineMs);
        }
    }

    /** Returns {@code endMs} if a table has no deadline in this window. */
    private long firstDeadline(LongFunction<byte[]> table, long fromMs, long endMs) {
        List<ReadView.Entry> first =
                fromMs >= endMs ? List.of() : store.scan(table.apply(fromMs), table.apply(endMs), 1);
        return first.isEmpty() ? endMs : HiddenKeys.deadlineOfEntry(first.get(0).key());
    }

    public void setSavepoint() {
        flush();
        store.setSavepoint();
    }

    public void rollbackToSavepoint() {
        store.rollbackToSavepoint();
        changed = null;
    }

    public void flush() {
        if (changed != null) {
            store.put(HiddenKeys.totals(), changed.encode());
            changed = null;
        }
    }

    /** An event or a message arrives after all others, so a reader that has passed a position never has to return. */
    private void addAsNew(byte[] row, byte[] value) {
        add(
                HiddenKeys.hasArrival(row)
                        ? HiddenKeys.row(
                                RowKeys.hashOf(row), HiddenKeys.routingKey(row), HiddenKeys.kind(row), nextArrival())
                        : row,
                value);
    }

    private void removeEntry(byte[] row, byte[] value) {
        if (HiddenKeys.hasEntry(row)) {
            store.delete(HiddenKeys.entry(row, value));
        }
        deleteSecondEntry(row, value);
        totals().count(row, value, -1);
    }

    private void deleteSecondEntry(byte[] row, byte[] value) {
        ReadView.Entry second = HiddenKeys.secondEntry(row, value);
        if (second != null) {
            store.delete(second.key());
        }
    }

    /** Returns the mutable totals. Do not keep the result across a savepoint or a rollback. */
    public HiddenTotals totals() {
        if (changed == null) {
            changed = HiddenTotals.read(store);
        }
        return changed;
    }
}
