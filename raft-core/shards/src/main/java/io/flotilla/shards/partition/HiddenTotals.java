package io.flotilla.shards.partition;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.format.Wire;
import io.flotilla.statemachine.TimedStateMachine;
import org.jspecify.annotations.Nullable;

/** What a group's lookup tables hold. It is stored with them, so that no reader has to scan them. */
public final class HiddenTotals {
    /**
     * The most by which the next deadline lies ahead. An idle leader records the time after a quarter of that, which
     * bounds what crashes of all replicas in turn can take from a timer.
     */
    static final long MAX_WINDOW_MS = 20 * 60_000;

    private static final int FORMAT = 1;

    /** No entry has an earlier deadline. A timer entry at this time may find nothing due. */
    public long nextDeadlineMs = TimedStateMachine.NO_DEADLINE;
    /** How far ahead the last timer entry has looked for the next deadline. */
    long windowMs = MAX_WINDOW_MS;

    public long timers;
    long requestIds;
    public long events;
    long terms;
    /** The size of the hidden rows' keys and values. */
    long bytes;

    /** Whether the following fields are stored. True from format 3 on. */
    boolean extended;

    public long messages;
    /** The release records of senders, and the receipts of receivers. */
    long messageIds;

    public long returnedMessages;
    /** Whether the group has ever sent or received a message. */
    public boolean usesMessages;

    /** Rises with each batch of release records; see {@code Inbox}. */
    public long fence;
    /** An attempt that has noted a lower {@link #fence} is refused. */
    public long horizon;

    /** No request id expires before this time. */
    public long keepIdsUntilMs;
    /** The term and the time of the last timer entry, by which the next one detects an election or a stall. */
    public long lastTimerTerm;

    public long lastTimerMs;

    /** The rejected messages that did not return, because the rejection wrote something. Only format 4 counts them. */
    public long handledRejections;

    /**
     * No {@link StoredTimer} has an earlier deadline. Timer entries pass over those timers, so {@link #nextDeadlineMs}
     * concerns only the ones that were not due yet.
     */
    public long timersFromMs = TimedStateMachine.NO_DEADLINE;

    public final PostponedTimers postponed = new PostponedTimers();

    public static HiddenTotals read(ReadView store) {
        return decode(store.get(HiddenKeys.totals()));
    }

    /** Null stands for empty tables. */
    public static HiddenTotals decode(byte @Nullable [] stored) {
        HiddenTotals totals = new HiddenTotals();
        if (stored != null) {
            Wire.Reader in = new Wire.Reader(stored);
            in.unsignedByte();
            totals.nextDeadlineMs = in.number();
            totals.windowMs = in.number();
            totals.timers = in.number();
            totals.requestIds = in.number();
            totals.events = in.number();
            totals.terms = in.number();
            totals.bytes = in.number();
            totals.extended = in.hasMore();
            if (totals.extended) {
                totals.messages = in.number();
                totals.messageIds = in.number();
                totals.returnedMessages = in.number();
                totals.fence = in.number();
                totals.horizon = in.number();
                totals.keepIdsUntilMs = in.number();
                totals.lastTimerTerm = in.number();
                totals.lastTimerMs = in.number();
                totals.usesMessages = in.flag();
                totals.handledRejections = in.hasMore() ? in.number() : 0;
                totals.timersFromMs = in.hasMore() ? in.number() : totals.timersFromMs;
                totals.postponed.readFrom(in);
            }
        }
        return totals;
    }

    public byte[] encode() {
        Wire.Writer out = new Wire.Writer(FORMAT)
                .number(nextDeadlineMs)
                .number(windowMs)
                .number(timers)
                .number(requestIds)
                .number(events)
                .number(terms)
                .number(bytes);
        if (extended) {
            out.number(messages)
                    .number(messageIds)
                    .number(returnedMessages)
                    .number(fence)
                    .number(horizon)
                    .number(keepIdsUntilMs)
                    .number(lastTimerTerm)
                    .number(lastTimerMs)
                    .flag(usesMessages);
        }
        if (handledRejections > 0 || timersFromMs != TimedStateMachine.NO_DEADLINE || !postponed.isEmpty()) {
            postponed.writeTo(out.number(handledRejections).number(timersFromMs));
        }
        return out.toBytes();
    }

    /** @param change 1 for a new entry, or -1 for a deleted one */
    public void count(byte[] row, byte[] value, int change) {
        switch (HiddenKeys.kind(row)) {
            case HiddenKeys.TIMER -> timers += change;
            case HiddenKeys.REQUEST -> requestIds += change;
            case HiddenKeys.EVENT -> events += change;
            case HiddenKeys.MESSAGE -> {
                if (StoredMessage.isReleased(value)) {
                    messageIds += change;
                } else {
                    messages += change;
                }
            }
            case HiddenKeys.RECEIPT -> messageIds += change;
            case HiddenKeys.RETURNED -> returnedMessages += change;
            default -> terms += change;
        }
        usesMessages |= messages + messageIds + returnedMessages > 0;
        bytes += (long) change * (row.length + value.length);
        if (timers == 0) {
            timersFromMs = TimedStateMachine.NO_DEADLINE;
        } else if (change > 0 && HiddenKeys.kind(row) == HiddenKeys.TIMER && StoredTimer.isLayoutOf(value)) {
            timersFromMs = Math.min(timersFromMs, HiddenKeys.deadline(value));
        }
        if (timers + requestIds == 0) {
            nextDeadlineMs = TimedStateMachine.NO_DEADLINE;
        } else if (change > 0 && HiddenKeys.hasDeadline(row)) {
            nextDeadlineMs = Math.min(nextDeadlineMs, HiddenKeys.deadline(value));
        }
    }

    /** Whether a timer entry has passed over a {@link StoredTimer} that may still be due. */
    public boolean hasPassedTimers() {
        return timersFromMs <= lastTimerMs;
    }

    public ShardStatus.Hidden toStatus() {
        return new ShardStatus.Hidden(timers, events, requestIds, terms, bytes, messages, messageIds, returnedMessages);
    }
}
