package io.flotilla.shards.partition;

import io.flotilla.FlotillaException;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Settlement;
import io.flotilla.shards.format.ShardState;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A local query for the returned messages that an earlier leader has kept for lack of a handler, and for which this
 * build has one. A further {@link Settlement} runs that handler, and removes the mark in the same entry.
 *
 * @param from an arrival, or empty for the first
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record UnhandledReturns(byte[] from, Handlers handlers, ParkedMessages parked) {
    /** The rejection by which a recording says that its leader had no handler. */
    private static final String NO_HANDLER = "flotilla.no-handler";

    private static final int MAX_READ_ENTRIES = 1_000;
    private static final int MAX_SETTLEMENTS = 128;

    /** The handlers of this build. */
    @FunctionalInterface
    public interface Handlers {
        boolean takesBack(byte[] sender, byte[] receiver, byte[] message);
    }

    /**
     * @param due those whose handler may run now
     * @param firstOpen the arrival of the first one that has a handler, even if that has just failed; null for none
     * @param next where the next page starts
     */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Page(List<Settlement> due, byte @Nullable [] firstOpen, byte[] next, boolean isLast) {}

    public static FlotillaException.Rejected lackOfHandler() {
        return new FlotillaException.Rejected(NO_HANDLER);
    }

    static boolean isLackOfHandler(byte[] result) {
        return Arrays.equals(result, Envelope.rejection(lackOfHandler()));
    }

    public Page read(ReadView store, ShardState state) {
        if (!state.isFormat5() || HiddenTotals.read(store).returnedMessages == 0) {
            return new Page(List.of(), null, from, true);
        }
        List<Settlement> due = new ArrayList<>();
        byte[] firstOpen = null;
        byte[] next = from;
        List<ReadView.Entry> entries =
                store.scan(HiddenKeys.messageEntry(from), HiddenKeys.messagesEnd(), MAX_READ_ENTRIES);
        for (ReadView.Entry entry : entries) {
            if (due.size() == MAX_SETTLEMENTS) {
                return new Page(due, firstOpen, next, false);
            }
            byte[] row = entry.value();
            next = HiddenKeys.afterArrival(HiddenKeys.name(row));
            if (HiddenKeys.kind(row) != HiddenKeys.RETURNED || !state.owns(RowKeys.hashOf(row))) {
                continue;
            }
            byte[] value = Objects.requireNonNull(store.get(row));
            StoredMessage message = StoredMessage.decode(value);
            if (message.awaitsHandler()
                    && handlers.takesBack(HiddenKeys.routingKey(row), message.to(), message.payload())) {
                firstOpen = firstOpen == null ? HiddenKeys.name(row) : firstOpen;
                if (!parked.isParked(HiddenKeys.outboxEntry(row, value))) {
                    due.add(new Settlement(row, message.id(), false, message.reason()));
                }
            }
        }
        return new Page(due, firstOpen, next, entries.size() < MAX_READ_ENTRIES);
    }
}
