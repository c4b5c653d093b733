package io.flotilla.example.kv.store;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The recent changes of all groups, in memory and within one budget. The oldest changes are evicted first, whatever
 * their group. Thread safe; one lock guards all groups.
 */
public final class ChangeHistory {
    /** A sixteenth of the heap, and at most 64 MiB. */
    public static final int DEFAULT_BYTES =
            (int) Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 16);

    private static final int CHUNK_OVERHEAD_BYTES = 128;

    /** Bounds how long a read holds the lock. */
    private static final int MAX_EXAMINED = 4096;

    /** The changes of one applied batch; {@code index} is that of the last. */
    private record Chunk(Group group, List<Change> changes, long index, int bytes) {}

    private final Map<Long, Group> replicas = new ConcurrentHashMap<>();
    private final ArrayDeque<Chunk> oldestFirst = new ArrayDeque<>();
    private long maxBytes = DEFAULT_BYTES;
    private long bytes;
    private volatile LongToIntFunction repairCounts = groupId -> 0;

    /** Sets the function that returns the repair count of a group with a local replica. */
    public void setRepairCounts(LongToIntFunction byGroup) {
        repairCounts = byGroup;
    }

    /** Converts a log index of the local replica to a {@linkplain Positions position}. */
    long positionOf(long groupId, long index) {
        return Positions.of(repairCounts.applyAsInt(groupId), index);
    }

    public synchronized void setMaxBytes(long limit) {
        maxBytes = limit;
    }

    public synchronized long bytes() {
        return bytes;
    }

    /** Returns the history of this node's replica of a group. Without a replica, it covers nothing. */
    public Group ofReplica(long groupId) {
        return replicas.computeIfAbsent(groupId, id -> new Group());
    }

    /** Returns a new history that covers nothing yet, for changes that are read from another node. */
    public Group newCache() {
        return new Group();
    }

    private void evict() {
        while (bytes > maxBytes) {
            Chunk oldest = oldestFirst.remove();
            bytes -= oldest.bytes;
            if (oldest.group.chunks.remove(oldest.index) != null) {
                oldest.group.floor = Math.max(oldest.group.floor, oldest.index);
            }
        }
    }

    /** All changes of one group with a log index above {@code floor}, up to {@code through}. */
    public final class Group {
        private final TreeMap<Long, Chunk> chunks = new TreeMap<>();
        private final List<CompletableFuture<Boolean>> waiters = new ArrayList<>();
        private long floor = Long.MAX_VALUE;
        private long through = -1;

        private Group() {}

        /** Starts again at {@code appliedIndex}, in a state where no key has changed after {@code changedIndex}. */
        void reset(long changedIndex, long appliedIndex) {
            synchronized (ChangeHistory.this) {
                chunks.clear();
                floor = changedIndex;
                through = appliedIndex;
            }
            wakeWaiters();
        }

        /** Discards all changes. The history then covers no index. */
        void clear() {
            reset(Long.MAX_VALUE, -1);
        }

        /**
         * Adds the changes that follow the index {@code after}. If that leaves a gap, the older changes are discarded.
         */
        public void append(long after, Changes changes) {
            List<Change> list = List.copyOf(changes.list());
            int size = CHUNK_OVERHEAD_BYTES + changes.bytes();
            synchronized (ChangeHistory.this) {
                if (after != through) {
                    chunks.clear();
                    floor = after;
                }
                through = changes.through();
                if (!list.isEmpty()) {
                    Chunk chunk =
                            new Chunk(this, list, list.get(list.size() - 1).index(), size);
                    chunks.put(chunk.index, chunk);
                    oldestFirst.add(chunk);
                    bytes += size;
                    evict();
                }
                if (waiters.isEmpty()) {
                    return;
                }
            }
            wakeWaiters();
        }

        private void wakeWaiters() {
            List<CompletableFuture<Boolean>> woken;
            synchronized (ChangeHistory.this) {
                woken = List.copyOf(waiters);
                waiters.clear();
            }
            woken.forEach(waiter -> waiter.complete(true));
        }

        /**
         * Completes when the history may have advanced beyond {@code index}, or no longer covers it. Callbacks run on
         * an apply thread. The caller stops waiting by completing the future.
         */
        public CompletableFuture<Boolean> whenAdvanced(long index) {
            synchronized (ChangeHistory.this) {
                if (index < through || index < floor) {
                    return CompletableFuture.completedFuture(true);
                }
                CompletableFuture<Boolean> waiter = new CompletableFuture<>();
                waiters.removeIf(CompletableFuture::isDone);
                waiters.add(waiter);
                return waiter;
            }
        }

        /**
         * Returns the first matching changes after one index and up to another. If the history has not advanced beyond
         * {@code after}, the result ends there.
         *
         * @param limitBytes exceeded only if the result is the changes of a single command
         * @return null if changes after that index are missing
         */
        public @Nullable Changes read(long after, long upTo, KeyFilter filter, int limitBytes) {
            synchronized (ChangeHistory.this) {
                return after < floor
                        ? null
                        : collect(after, Math.max(after, Math.min(upTo, through)), filter, limitBytes);
            }
        }

        private Changes collect(long after, long end, KeyFilter filter, int limitBytes) {
            List<Change> found = new ArrayList<>();
            long index = after; // of the command that is being read
            int commandStart = 0; // the position of its first change in the result
            long foundBytes = 0;
            int examined = 0;
            for (Chunk chunk : chunks.tailMap(after, false).values()) {
                for (Change change : chunk.changes) {
                    if (change.index() <= after) {
                        continue;
                    }
                    if (change.index() != index) {
                        if (change.index() > end || examined >= MAX_EXAMINED) {
                            return new Changes(found, Math.min(end, change.index() - 1));
                        }
                        index = change.index();
                        commandStart = found.size();
                    }
                    examined++;
                    if (filter.matches(change.key())) {
                        foundBytes += change.bytes();
                        if (foundBytes > limitBytes && commandStart > 0) {
                            return new Changes(found.subList(0, commandStart), index - 1);
                        }
                        found.add(change);
                    }
                }
            }
            return new Changes(found, end);
        }
    }
}
