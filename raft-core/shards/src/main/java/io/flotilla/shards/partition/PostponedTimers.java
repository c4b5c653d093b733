package io.flotilla.shards.partition;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.Wire;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The keys whose timers wait, because a call in one of them has found the key too large. Counting such a key's rows
 * takes long, and the key may have many timers. So the rows are counted once for each wait, and the wait doubles. It is
 * part of format 4, and is stored with the {@link HiddenTotals}.
 */
public final class PostponedTimers {
    private static final long FIRST_WAIT_MS = 60_000;
    private static final long MAX_WAIT_MS = 3_600_000;
    private static final int MAX_WAITS = 32;

    /** @param timer the row of the timer that has counted the key */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Wait(byte[] timer, KeyTooLarge.Call call, long untilMs, long lengthMs) {}

    private final List<Wait> waits = new ArrayList<>(0);

    /** Whether this call of a timer fails without counting the key. */
    public boolean isWaiting(byte[] key, KeyTooLarge.Call call, long nowMs) {
        Wait wait = find(key, call);
        return wait != null && nowMs < wait.untilMs;
    }

    /** Returns when a timer whose call has failed runs again. */
    public long postpone(byte[] timer, KeyTooLarge.Call call, long nowMs) {
        waits.removeIf(each -> nowMs - each.untilMs > MAX_WAIT_MS);
        Wait last = find(HiddenKeys.routingKey(timer), call);
        if (last != null && nowMs < last.untilMs) {
            return last.untilMs;
        }
        waits.remove(last);
        if (waits.size() == MAX_WAITS) {
            return nowMs + MAX_WAIT_MS; // a replaced wait would have its key counted again, and would lose its length
        }
        long lengthMs = last == null ? FIRST_WAIT_MS : Math.min(MAX_WAIT_MS, 2 * last.lengthMs);
        waits.add(new Wait(timer, call, nowMs + lengthMs, lengthMs));
        return nowMs + lengthMs;
    }

    /** The key has been emptied, so its next timer counts it again. */
    void forget(byte[] key) {
        waits.removeIf(each -> Arrays.equals(HiddenKeys.routingKey(each.timer), key));
    }

    /** Has a line, without keys, if timers are postponed. */
    public List<String> warnings(ReadView store) {
        List<String> reasons = new ArrayList<>();
        forEach(store, (timer, reason) -> reasons.add(reason));
        return reasons.isEmpty()
                ? List.of()
                : List.of((reasons.size() == 1 ? "a timer is " : reasons.size() + " timers are ") + reasons.get(0)
                        + "; flotilla events names the key. Shrink it, for example with clearSome()");
    }

    /** Passes the row and the reason of each postponed timer that has not fired, been cancelled or moved since. */
    public void forEach(ReadView store, BiConsumer<byte[], String> action) {
        for (Wait wait : waits) {
            byte[] value = store.get(wait.timer);
            if (value != null && HiddenKeys.deadline(value) == wait.untilMs) {
                action.accept(wait.timer, "postponed, because the key is too large for " + wait.call.method);
            }
        }
    }

    boolean isEmpty() {
        return waits.isEmpty();
    }

    void writeTo(Wire.Writer out) {
        waits.forEach(wait -> out.bytes(wait.timer)
                .number(wait.call.code)
                .number(wait.untilMs)
                .number(wait.lengthMs));
    }

    /** Reads to the end. */
    void readFrom(Wire.Reader in) {
        while (in.hasMore()) {
            waits.add(new Wait(in.bytes(), KeyTooLarge.Call.of(in.number()), in.number(), in.number()));
        }
    }

    private @Nullable Wait find(byte[] key, KeyTooLarge.Call call) {
        return waits.stream()
                .filter(wait -> wait.call == call && Arrays.equals(HiddenKeys.routingKey(wait.timer), key))
                .findFirst()
                .orElse(null);
    }
}
