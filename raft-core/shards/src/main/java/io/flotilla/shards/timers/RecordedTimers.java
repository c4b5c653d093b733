package io.flotilla.shards.timers;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.HiddenTotals;
import io.flotilla.shards.partition.Replays;
import io.flotilla.shards.partition.Scope;
import io.flotilla.shards.partition.StoredTimer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The timers of a group that records its calls. The engine's timer entries pass over them. The leader lists those that
 * are due in its {@link Opcode#FIRE}, with their recordings.
 */
public final class RecordedTimers {
    private static final long FIRST_PAUSE_MS = 1_000;
    private static final long MAX_PAUSE_MS = 10 * 60_000;
    private static final int MAX_DOUBLINGS = 20;
    /** Bounds the search for the failed timers that status shows. */
    private static final int MAX_SEARCHED = 2_000;
    /** Bounds the timers of waiting keys that one search for due timers passes over. */
    private static final int MAX_PASSED = 20_000;

    /** A timer that the leader has found due. An entry acts on it only while it has this deadline and this message. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Due(byte[] row, long deadlineMs, byte[] message) {
        static Due of(ReadView store, byte[] row) {
            StoredTimer timer = StoredTimer.decode(valueOf(store, row));
            return new Due(row, timer.deadlineMs(), timer.message());
        }

        public byte[] key() {
            return HiddenKeys.routingKey(row);
        }

        public void write(Wire.Writer out) {
            out.key(key()).key(HiddenKeys.name(row)).number(deadlineMs).key(message);
        }

        static Due read(Wire.Reader in) {
            byte[] key = in.key();
            return new Due(HiddenKeys.row(RowKeys.hash(key), key, HiddenKeys.TIMER, in.key()), in.number(), in.key());
        }
    }

    private RecordedTimers() {}

    /** The first timers of the group that are due at this time, in their order. */
    public static List<Due> due(ReadView store, long nowMs, int limit) {
        return due(store, nowMs, limit, key -> false);
    }

    /** As {@link #due(ReadView, long, int)}, without the timers of keys that wait. */
    public static List<Due> due(ReadView store, long nowMs, int limit, Predicate<byte[]> waits) {
        long fromMs = HiddenTotals.read(store).timersFromMs;
        if (fromMs > nowMs) {
            return List.of();
        }
        List<byte[]> rows = new ArrayList<>();
        int[] passed = {0};
        store.scan(HiddenKeys.timerStart(fromMs), HiddenKeys.timerStart(nowMs + 1), (entry, empty) -> {
            byte[] row = HiddenKeys.rowOfDeadlineEntry(entry);
            return waits.test(HiddenKeys.routingKey(row))
                    ? ++passed[0] < MAX_PASSED
                    : rows.add(row) && rows.size() < limit;
        });
        return rows.stream().map(row -> Due.of(store, row)).toList();
    }

    /** Whether any key of the group has timers that wait behind a failed one. */
    public static boolean hasQueues(ReadView store) {
        return !store.scan(HiddenKeys.queuesStart(), ReadView.prefixEnd(HiddenKeys.queuesStart()), 1)
                .isEmpty();
    }

    /** The first timers in the queue of a timer's key. */
    public static List<Due> queueOf(ReadView store, byte[] timer, int limit) {
        byte[] start = HiddenKeys.queueStart(timer);
        return store.scan(start, ReadView.prefixEnd(start), limit).stream()
                .map(entry -> Due.of(store, entry.value()))
                .toList();
    }

    /** Applies the timers that follow the count in a prepared {@link Opcode#FIRE}. Returns how many have changed. */
    public static int fire(Scope scope, Wire.Reader in, Replays replays) {
        List<Due> timers = new ArrayList<>();
        while (in.hasMore()) {
            timers.add(Due.read(in));
        }
        Set<ByteBuffer> waitingKeys = new HashSet<>();
        boolean hasQueues = !timers.isEmpty() && hasQueues(scope.store);
        int changed = 0;
        for (int i = 0; i < timers.size() && scope.store.hasCapacity(); i++) {
            Due timer = timers.get(i);
            ByteBuffer key = ByteBuffer.wrap(timer.key());
            byte[] value = waitingKeys.contains(key) ? null : valueIfDue(scope, timer);
            List<Due> head = value != null && hasQueues ? queueOf(scope.store, timer.row, 1) : List.of();
            if (value != null && !head.isEmpty() && !Arrays.equals(head.get(0).row, timer.row)) {
                changed += joinQueue(scope, timer.row, value, head.get(0).deadlineMs) ? 1 : 0;
                continue;
            }
            if (value != null && run(scope, timer, value, replays, i) instanceof Replays.Outcome.Ended ended) {
                hasQueues |= !Envelope.isFinal(ended.result());
                changed++;
            } else {
                waitingKeys.add(key); // its later timers must not pass this one
            }
        }
        return changed;
    }

    private static byte @Nullable [] valueIfDue(Scope scope, Due timer) {
        byte[] value = scope.state.owns(RowKeys.hashOf(timer.row)) ? scope.store.get(timer.row) : null;
        return value != null
                        && HiddenKeys.deadline(value) == timer.deadlineMs
                        && timer.deadlineMs <= scope.entry.timeMs()
                        && Arrays.equals(StoredTimer.decode(value).message(), timer.message)
                ? value
                : null;
    }

    private static Replays.Outcome run(Scope scope, Due timer, byte[] value, Replays replays, int position) {
        scope.hidden.remove(timer.row, value); // first, because the call may set the timer again
        Replays.Outcome outcome = replays.replay(scope, RowKeys.hashOf(timer.row), timer.key(), position);
        if (!(outcome instanceof Replays.Outcome.Ended ended)) {
            scope.hidden.add(timer.row, value);
        } else if (!Envelope.isFinal(ended.result())) {
            StoredTimer old = StoredTimer.decode(value);
            long pauseMs = Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS << Math.min(old.failures(), MAX_DOUBLINGS));
            StoredTimer next = new StoredTimer(
                    scope.entry.timeMs() + pauseMs,
                    old.failures() + 1,
                    Math.max(1, old.position()),
                    old.message(),
                    Envelope.reasonOf(ended.result()));
            scope.hidden.add(timer.row, next.encode());
        } else {
            scope.hidden.wakeQueue(timer.row, value);
        }
        return outcome;
    }

    /** Returns whether the timer has changed. */
    private static boolean joinQueue(Scope scope, byte[] row, byte[] value, long headDeadlineMs) {
        StoredTimer old = StoredTimer.decode(value);
        int[] position = {old.position()};
        if (position[0] == 0) {
            byte[] start = HiddenKeys.queueStart(row);
            scope.store.scanBackward(start, ReadView.prefixEnd(start), (entry, last) -> {
                position[0] = StoredTimer.positionOf(valueOf(scope.store, last)) + 1;
                return false;
            });
        }
        byte[] next = new StoredTimer(
                        Math.max(old.deadlineMs(), headDeadlineMs),
                        old.failures(),
                        position[0],
                        old.message(),
                        old.failure())
                .encode();
        boolean changes = !Arrays.equals(next, value);
        if (changes) {
            scope.hidden.remove(row, value);
            scope.hidden.add(row, next);
        }
        return changes;
    }

    /** The rows of the first timers that have failed. */
    public static List<byte[]> failed(ReadView store, int limit) {
        List<byte[]> rows = new ArrayList<>();
        byte[] end = ReadView.prefixEnd(HiddenKeys.queuesStart());
        byte[] from = HiddenKeys.queuesStart();
        for (int searched = 0; from != null && rows.size() < limit && searched < MAX_SEARCHED; searched++) {
            List<ReadView.Entry> head = store.scan(from, end, 1);
            if (head.isEmpty()) {
                break;
            }
            byte[] row = head.get(0).value();
            if (StoredTimer.decode(valueOf(store, row)).failures() > 0) {
                rows.add(row);
            }
            from = ReadView.prefixEnd(HiddenKeys.queueStart(row));
        }
        return rows;
    }

    /**
     * Adds the rows of the failed timers of one type, from a hash on. Returns the hash at which the search continues.
     *
     * @param type the kind of an entity, a slash, and the name of a record
     */
    public static long failedOfType(ReadView store, String type, long fromHash, int limit, List<byte[]> rows) {
        String kind = type.substring(0, type.indexOf('/') + 1);
        String record = type.substring(kind.length()) + "/";
        byte[] end = ReadView.prefixEnd(HiddenKeys.queuesStart());
        byte[] from = HiddenKeys.queuesOf(fromHash);
        long lastHash = -1;
        for (int searched = 0; ; searched++) {
            List<ReadView.Entry> head = store.scan(from, end, 1);
            if (head.isEmpty()) {
                return Ranges.END;
            }
            byte[] row = head.get(0).value();
            if ((rows.size() >= limit || searched >= MAX_SEARCHED) && RowKeys.hashOf(row) != lastHash) {
                return RowKeys.hashOf(row);
            } else if (new String(HiddenKeys.routingKey(row), UTF_8).startsWith(kind)
                    && (new String(HiddenKeys.name(row), UTF_8) + "/").startsWith(record)
                    && StoredTimer.decode(valueOf(store, row)).failures() > 0) {
                rows.add(row);
            }
            lastHash = RowKeys.hashOf(row);
            from = Objects.requireNonNull(ReadView.prefixEnd(HiddenKeys.queueStart(row)));
        }
    }

    /** The id by which an operator skips a failed timer: its key's hash, and a digest of its row. */
    public static String idOf(byte[] row) {
        return RowKeys.hashOf(row) + "-"
                + Long.toUnsignedString(ByteBuffer.wrap(RowKeys.sha256(row)).getLong());
    }

    /** The row of the failed timer with this id; null if there is none. */
    public static byte @Nullable [] failedWithId(ReadView store, String id) {
        long hash = id.matches("[0-9]{1,10}-[0-9]{1,20}") ? Long.parseLong(id, 0, id.indexOf('-'), 10) : Ranges.END;
        if (hash >= Ranges.END) {
            return null;
        }
        byte[][] found = {null};
        store.scanPrefix(HiddenKeys.queuesOf(hash), (entry, row) -> {
            found[0] = idOf(row).equals(id) ? row : null;
            return found[0] == null;
        });
        return found[0] != null && StoredTimer.decode(valueOf(store, found[0])).failures() > 0 ? found[0] : null;
    }

    private static byte[] valueOf(ReadView store, byte[] row) {
        return Objects.requireNonNull(store.get(row));
    }
}
