package io.flotilla.shards.partition;

import io.flotilla.shards.ShardItem;
import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.RowKeys;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the application's calls that take over a second on one replica, and its rejected messages that do not return. It
 * remembers the slow calls. Thread safe.
 */
public final class CallWatch {
    private static final Logger LOG = LoggerFactory.getLogger(CallWatch.class);

    private static final long SLOW_MS = 1_000;
    private static final long LOG_EVERY_MS = 10_000;
    private static final long REMEMBER_MS = 5 * 60_000;
    private static final int MAX_REMEMBERED = 3;
    private static final byte[] NOTHING = {};

    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Slow(String what, byte[] key, long tookMs, long endMs) {}

    private final long group;
    private final LongSupplier clockMs;
    private final ArrayDeque<Slow> recent = new ArrayDeque<>();
    private long nextLogMs = Long.MIN_VALUE;
    private long nextRejectionLogMs = Long.MIN_VALUE;
    private long unloggedRejections;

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

    boolean isSlow(long startMs) {
        return nowMs() - startMs > SLOW_MS;
    }

    void end(String what, byte[] key, long startMs) {
        if (isSlow(startMs)) {
            note(new Slow(what, key, nowMs() - startMs, nowMs()));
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
    void onTimerPostponed(byte[] key, KeyTooLarge reason) {
        LOG.warn("a timer of key {} is postponed: {}", RowKeys.describe(key), reason.getMessage());
    }

    private synchronized void note(Slow slow) {
        recent.removeIf(each -> Arrays.equals(each.key, slow.key));
        recent.add(slow);
        if (recent.size() > MAX_REMEMBERED) {
            recent.remove();
        }
        if (slow.endMs >= nextLogMs) {
            nextLogMs = slow.endMs + LOG_EVERY_MS;
            LOG.warn(
                    "a {} of key {} took {} ms, and all keys of group {} waited for it",
                    slow.what,
                    RowKeys.describe(slow.key),
                    slow.tookMs,
                    group);
        }
    }
}
