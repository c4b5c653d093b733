package io.flotilla.shards.partition;

import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.PartitionReader;
import io.flotilla.shards.format.BusyKeys;
import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardItem;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the application's calls that take over a second on one replica, and its rejected messages that do not return. It
 * remembers the slow calls, and the keys that take most of the time while the replica is busy. Thread safe.
 *
 * <p>The clock has whole milliseconds, so a shorter call counts as one with a probability equal to its duration. That
 * samples the time without bias, and most cheap calls take no lock.
 */
public final class CallWatch {
    private static final Logger LOG = LoggerFactory.getLogger(CallWatch.class);

    private static final long SLOW_MS = 1_000;
    private static final long LOG_EVERY_MS = 10_000;
    private static final long REMEMBER_MS = 5 * 60_000;
    private static final int MAX_REMEMBERED = 3;
    private static final byte[] NOTHING = {};

    /** The time of calls is summed over periods of this length. A replica is busy if they take half of one. */
    private static final long PERIOD_MS = 5_000;
    /** A key of a busy replica is named if it takes this much of the calls' time. */
    private static final int BUSY_KEY_PERCENT = 10;

    private static final long LOG_BUSY_EVERY_MS = 60_000;

    /** The types of the application's calls. */
    public enum Kind {
        COMMAND,
        MESSAGE,
        TIMER,
        READ;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** A period in which the replica was busy, and these keys took much of the time. */
    private record Busy(List<KeyTimes.Counter> keys, long callsMs, long lengthMs, long endMs) {
        String describe(KeyTimes.Counter key) {
            return key.msByKind.entrySet().stream()
                            .map(each -> each.getKey().text() + "s took " + each.getValue() + " ms")
                            .collect(Collectors.joining(", "))
                    + "; the calls of all keys took " + callsMs + " ms in " + lengthMs + " ms";
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Slow(String what, byte[] key, long tookMs, long endMs) {}

    private final long group;
    private final LongSupplier clockMs;
    private final ArrayDeque<Slow> recent = new ArrayDeque<>();
    private long nextLogMs = Long.MIN_VALUE;
    private long nextRejectionLogMs = Long.MIN_VALUE;
    private long unloggedRejections;
    /** Null unless a call was measured in the current period. */
    private @Nullable KeyTimes period;
    /** The last such period; null if there was none in the past minutes. */
    private @Nullable Busy busy;

    public CallWatch(long group, LongSupplier clockMs) {
        this.group = group;
        this.clockMs = clockMs;
    }

    public long nowMs() {
        return clockMs.getAsLong();
    }

    /** The last slow calls of the past minutes. */
    public synchronized List<ShardItem> recent() {
        long nowMs = nowMs();
        recent.removeIf(slow -> nowMs - slow.endMs > REMEMBER_MS);
        return recent.stream()
                .map(slow -> new ShardItem(
                        ShardItem.Kind.SLOW,
                        slow.key,
                        NOTHING,
                        nowMs - slow.endMs,
                        0,
                        NOTHING,
                        NOTHING,
                        "a " + slow.what + " took " + slow.tookMs + " ms",
                        NOTHING))
                .toList();
    }

    /** The keys that took most of the last busy period, if that was in the past minutes. */
    public synchronized List<ShardItem> busyKeys() {
        long nowMs = nowMs();
        Busy last = lastBusy(nowMs);
        return last == null
                ? List.of()
                : last.keys.stream()
                        .map(key -> BusyKeys.item(key.key, nowMs - last.endMs, last.describe(key)))
                        .toList();
    }

    /** Says that a few keys keep the replica busy now, without naming them. */
    public synchronized Optional<String> busyWarning() {
        long nowMs = nowMs();
        return Optional.ofNullable(lastBusy(nowMs))
                .filter(last -> nowMs - last.endMs < 2 * PERIOD_MS)
                .map(last -> BusyKeys.warning(
                        last.keys.size(),
                        100 * last.keys.stream().mapToLong(key -> key.ms).sum() / last.callsMs));
    }

    /** Runs and measures a query. */
    public byte @Nullable [] lookUp(PartitionMachine application, byte[] query, PartitionReader partition)
            throws Exception {
        long startMs = nowMs();
        try {
            return application.lookup(query, partition);
        } finally {
            end(Kind.READ, partition, startMs);
        }
    }

    /** Records a call that began at {@code startMs}, and has just ended. */
    public void end(Kind kind, PartitionReader partition, long startMs) {
        long endMs = nowMs();
        if (endMs > startMs) {
            record(kind, partition.key(), startMs, endMs);
        }
    }

    public void end(Kind kind, byte[] key, long startMs) {
        long endMs = nowMs();
        if (endMs > startMs) {
            record(kind, key, startMs, endMs);
        }
    }

    /** Records a call that has just ended, and for which only its own key has waited. */
    public synchronized void endDetached(Kind kind, byte[] key, long startMs) {
        long endMs = nowMs();
        if (endMs - startMs > SLOW_MS) {
            note(new Slow(kind.text(), key, endMs - startMs, endMs), "only that key of group ");
        }
    }

    synchronized void record(Kind kind, byte[] key, long startMs, long endMs) {
        endPeriodIfOver(startMs);
        KeyTimes times = period != null ? period : new KeyTimes(startMs);
        period = times;
        times.add(kind, key, endMs - startMs);
        if (endMs - times.startMs >= PERIOD_MS) {
            endPeriod(times, endMs);
        }
        if (endMs - startMs > SLOW_MS && kind != Kind.READ) { // other keys need not wait for a read
            note(new Slow(kind.text(), key, endMs - startMs, endMs), "all keys of group ");
        }
    }

    private @Nullable Busy lastBusy(long nowMs) {
        endPeriodIfOver(nowMs);
        if (busy != null && nowMs - busy.endMs > REMEMBER_MS) {
            busy = null;
        }
        return busy;
    }

    private void endPeriodIfOver(long nowMs) {
        if (period != null && nowMs - period.startMs >= PERIOD_MS) {
            endPeriod(period, period.startMs + PERIOD_MS);
        }
    }

    private void endPeriod(KeyTimes times, long endMs) {
        period = null;
        long lengthMs = endMs - times.startMs;
        // A single long call is reported as slow, and says nothing about the load.
        List<KeyTimes.Counter> keys = times.heaviest().stream()
                .filter(key -> key.calls > 1 && 100 * key.ms >= BUSY_KEY_PERCENT * times.totalMs)
                .toList();
        if (2 * times.totalMs < lengthMs || keys.isEmpty()) {
            return;
        }
        Busy previous = busy;
        Busy found = new Busy(keys, times.totalMs, lengthMs, endMs);
        busy = found;
        if (previous == null
                || Math.floorDiv(previous.endMs, LOG_BUSY_EVERY_MS) != Math.floorDiv(endMs, LOG_BUSY_EVERY_MS)) {
            LOG.warn(
                    "group {} is busy, most of all with key {}: {}",
                    group,
                    RowKeys.describe(keys.get(0).key),
                    found.describe(keys.get(0)));
        }
    }

    /** Reports a rejected message that does not return to its sender. */
    synchronized void onUnreturned(Delivery.Item message, String failure, String why) {
        unloggedRejections++;
        if (nowMs() >= nextRejectionLogMs) {
            nextRejectionLogMs = nowMs() + LOG_EVERY_MS;
            LOG.warn(
                    "key {} has rejected message {} of key {} with {}. It does not return, because {}; group {} has had {} such messages since the last warning",
                    RowKeys.describe(message.to()),
                    message.id().text(),
                    RowKeys.describe(message.from()),
                    failure,
                    why,
                    group,
                    unloggedRejections);
            unloggedRejections = 0;
        }
    }

    /** Reports a timer that was undone, because it has tried to list or clear too large a key. */
    public void onTimerPostponed(byte[] key, KeyTooLarge reason) {
        LOG.warn("a timer of key {} is postponed: {}", RowKeys.describe(key), reason.getMessage());
    }

    private void note(Slow slow, String waiting) {
        recent.removeIf(each -> Arrays.equals(each.key, slow.key));
        recent.add(slow);
        if (recent.size() > MAX_REMEMBERED) {
            recent.remove();
        }
        if (slow.endMs >= nextLogMs) {
            nextLogMs = slow.endMs + LOG_EVERY_MS;
            LOG.warn(
                    "a {} of key {} took {} ms, and {} waited for it",
                    slow.what,
                    RowKeys.describe(slow.key),
                    slow.tookMs,
                    waiting + group);
        }
    }
}
