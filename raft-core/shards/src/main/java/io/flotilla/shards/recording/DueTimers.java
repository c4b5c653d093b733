package io.flotilla.shards.recording;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.Names;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.timers.RecordedTimers;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the timers of one {@link Opcode#FIRE}, in an order that {@link RecordedTimers#fire} accepts. A key's queue
 * comes before its other timers. After a failure, the key's further timers are listed without running, so that they
 * join the queue.
 */
final class DueTimers {
    private static final int MAX_TIMER_BYTES = 3 * (1 + Names.MAX_BYTES) + Long.BYTES + 1;

    /** @param runs false if the timer only waits behind another */
    record Step(RecordedTimers.Due timer, boolean runs) {}

    private enum KeyState {
        RUNS,
        /** The key's further timers join its queue. */
        QUEUES,
        /** A pending call concerns one of the key's timers, so the next entry decides. */
        WAITS
    }

    private final ReadView store;
    private final Overlay overlay;
    private final long nowMs;
    private final int limit;
    private final ArrayDeque<RecordedTimers.Due> rest;
    private final boolean hasQueues;
    private final Map<ByteBuffer, KeyState> keys = new HashMap<>();
    private final Set<ByteBuffer> listed = new HashSet<>();
    private final Wire.Writer command;

    /** @param due has the timers of each key in their order */
    DueTimers(ReadView store, Overlay overlay, long nowMs, int limit, List<RecordedTimers.Due> due) {
        this.store = store;
        this.overlay = overlay;
        this.nowMs = nowMs;
        this.limit = limit;
        this.rest = new ArrayDeque<>(due);
        this.hasQueues = !rest.isEmpty() && RecordedTimers.hasQueues(store);
        this.command = Opcode.FIRE.writer().number(limit);
    }

    static long maxCommandBytes(int limit) {
        return 1 + Long.BYTES + (long) limit * MAX_TIMER_BYTES;
    }

    /** Returns null at the end. */
    @Nullable
    Step next() {
        while (listed.size() < limit && !rest.isEmpty()) {
            RecordedTimers.Due timer = rest.remove();
            ByteBuffer key = ByteBuffer.wrap(timer.key());
            if (keys.putIfAbsent(key, KeyState.RUNS) == null && hasQueues) {
                rest.addFirst(timer);
                List<RecordedTimers.Due> queue = RecordedTimers.queueOf(store, timer.row(), limit);
                for (int i = queue.size() - 1; i >= 0; i--) {
                    rest.addFirst(queue.get(i));
                }
                continue;
            } else if (listed.contains(ByteBuffer.wrap(timer.row()))) {
                continue;
            }
            Layer pending = overlay.of(timer.key());
            if (pending != null && pending.decides(timer.row())) {
                keys.put(key, KeyState.WAITS);
            } else if (timer.deadlineMs() > nowMs) {
                keys.replace(key, KeyState.RUNS, KeyState.QUEUES);
            } else if (keys.get(key) != KeyState.WAITS) {
                return new Step(timer, keys.get(key) == KeyState.RUNS);
            }
        }
        return null;
    }

    /** Adds a timer of {@link #next} to the command. */
    void list(RecordedTimers.Due timer) {
        listed.add(ByteBuffer.wrap(timer.row()));
        timer.write(command);
    }

    void onFailed(RecordedTimers.Due timer) {
        keys.put(ByteBuffer.wrap(timer.key()), KeyState.QUEUES);
    }

    byte[] command() {
        return command.toBytes();
    }
}
