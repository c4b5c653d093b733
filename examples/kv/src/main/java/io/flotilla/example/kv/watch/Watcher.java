package io.flotilla.example.kv.watch;

import static java.util.Objects.requireNonNull;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.HistoryGoneException;
import io.flotilla.example.kv.api.KeyGroups;
import io.flotilla.example.kv.api.Watch;
import io.flotilla.example.kv.api.WatchCursor;
import io.flotilla.example.kv.store.Change;
import io.flotilla.example.kv.store.Changes;
import io.flotilla.example.kv.store.KeyFilter;
import io.flotilla.example.kv.store.Positions;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One watch. In each group its log index is that of the feed, unless it is marked as behind. So a change that it does
 * not match costs it nothing, and still advances its cursor. The methods of {@link Watch} hand over to the hub's
 * thread, which owns all state.
 */
final class Watcher implements Watch {
    /** A client is disconnected if this many bytes of changes accumulate while it does not read its last burst. */
    private static final int MAX_BACKLOG_BYTES = 4 << 20;

    /** A client counts as stalled after this many of the hub's ticks without progress. */
    private static final int STALLED_TICKS = 10;

    /** A burst up to this size does not wait for memory, because the limit on watchers bounds the total. */
    private static final int SMALL_BURST_BYTES = 2048;

    /** Reserved during a fetch, whose result can be a command of the largest size. */
    private static final int FETCH_BYTES = 1 << 20;

    /** Matches no key, because keys are not empty. */
    private static final KeyFilter NO_KEY = new KeyFilter(new byte[0], true);

    final KeyFilter filter;
    private final KeyGroups.Range range;
    private final WatchHub hub;
    private final ChangeSource source;
    private final CompletableFuture<Boolean> started = new CompletableFuture<>();
    private final CompletableFuture<Boolean> evicted = new CompletableFuture<>();

    // These three are indexed by a group's offset in the range. An index is valid only while its bit is set.
    private final List<GroupFeed> feeds = new ArrayList<>();
    private final BitSet behind = new BitSet();
    private final long[] indexes;

    /**
     * Where the next burst begins, so that a busy group cannot starve the others. Random, as each poll has a new
     * watcher.
     */
    private int nextOffset;

    /** The read of {@link #withReservedMemory}, while it waits for memory. */
    private @Nullable Runnable queuedRead;

    private long clusterId;
    private @Nullable CompletableFuture<Burst> demand;
    private @Nullable Future<?> timeout;
    private @Nullable Throwable failure;
    private boolean fetching;
    private boolean waitIsOver;
    private long reservedBytes;
    private long backlogBytes;
    private int ticksSinceBurst;
    private int resumeHash;
    private volatile IntSupplier stalledSamples = () -> 0;

    Watcher(WatchHub hub, ChangeSource source, KeyFilter filter, KeyGroups.Range range) {
        this.hub = hub;
        this.source = source;
        this.filter = filter;
        this.range = range;
        this.indexes = new long[range.size()];
        this.nextOffset = ThreadLocalRandom.current().nextInt(range.size());
    }

    void open(@Nullable WatchCursor cursor) {
        // A wait for one key shows no cursor to its client, so it need not depend on the group that stores the id.
        whileOpen(filter.exact() ? CompletableFuture.completedFuture(0L) : source.clusterId(), id -> {
            if (cursor != null && cursor.clusterId() != id) {
                end(HistoryGoneException.ofAnotherCluster());
                return;
            }
            if (cursor != null && (!cursor.covers(range) || cursor.positions().length > hub.groupCount())) {
                end(new FlotillaException.InvalidRequest(
                        "the cursor belongs to another key tag; pass a cursor from a scan or watch of this prefix"));
                return;
            }
            clusterId = id;
            resumeHash = cursor == null ? 0 : hashOf(cursor.positions());
            ArrayDeque<CompletableFuture<Boolean>> confirmations = new ArrayDeque<>();
            for (int group = range.first(); group < range.end(); group++) {
                GroupFeed feed = hub.feed(group);
                feed.retain();
                feeds.add(feed);
                if (cursor == null || feed.index() < Positions.index(cursor.positionOf(group))) {
                    confirmations.add(feed.confirm());
                }
            }
            registerAfter(confirmations, cursor);
        });
    }

    /** Whether this watch depends on the group's current feed. While it waits for the cluster id, it has no feeds. */
    boolean follows(int group) {
        return !feeds.isEmpty() && range.contains(group);
    }

    private void registerAfter(ArrayDeque<CompletableFuture<Boolean>> confirmations, @Nullable WatchCursor cursor) {
        while (!confirmations.isEmpty()) {
            CompletableFuture<Boolean> next = confirmations.removeLast();
            if (!next.isDone() || next.isCompletedExceptionally()) {
                whileOpen(next, confirmed -> registerAfter(confirmations, cursor));
                return;
            }
        }
        for (int i = 0; cursor != null && i < indexes.length; i++) {
            GroupFeed feed = feeds.get(i);
            long position = cursor.positionOf(feed.group);
            if (Positions.repairCount(position) != feed.repairCount()) {
                end(HistoryGoneException.afterRepair(feed.group));
                return;
            }
            advance(i, Positions.index(position));
            if (indexes[i] > feed.index()) {
                end(new HistoryGoneException(feed.group, indexes[i]));
                return;
            }
        }
        hub.index().add(this);
        started.complete(true);
    }

    /** Continues with the result of a future, unless the watch has ended. A failure ends it. */
    private <T> void whileOpen(CompletableFuture<T> future, Consumer<T> then) {
        hub.onComplete(
                future,
                value -> {
                    if (failure == null) {
                        then.accept(value);
                    }
                },
                this::end);
    }

    @Override
    public CompletableFuture<Burst> start() {
        return request(() -> verifyHistory(0));
    }

    @Override
    public CompletableFuture<Burst> next(Duration wait) {
        return request(() -> {
            timeout = hub.schedule(this::onTimeout, wait);
            if (!behind.isEmpty()) {
                hub.markReady(this);
            }
        });
    }

    @Override
    public <T> CompletableFuture<T> withReservedMemory(Supplier<CompletableFuture<T>> read) {
        CompletableFuture<T> result = new CompletableFuture<>();
        return request(() -> {
                    queuedRead = () -> startRead(read, result);
                    hub.markReady(this);
                })
                .thenCompose(empty -> result);
    }

    private <T> void startRead(Supplier<CompletableFuture<T>> read, CompletableFuture<T> result) {
        queuedRead = null;
        fetching = true;
        reserve(FETCH_BYTES);
        whileOpen(CompletableFuture.completedFuture(read).thenCompose(Supplier::get), value -> {
            fetching = false;
            result.complete(value);
            respond(List.of(), FETCH_BYTES);
        });
    }

    private CompletableFuture<Burst> request(Runnable serve) {
        CompletableFuture<Burst> result = new CompletableFuture<>();
        hub.onComplete(
                started,
                isStarted -> {
                    reserve(0);
                    if (failure != null) {
                        result.completeExceptionally(failure);
                    } else {
                        demand = result;
                        waitIsOver = false;
                        serve.run();
                    }
                },
                result::completeExceptionally);
        return result;
    }

    /** Checks the groups from an offset on, and then responds without changes. */
    private void verifyHistory(int from) {
        for (int i = behind.nextSetBit(from); i >= 0; i = behind.nextSetBit(i + 1)) {
            ChangeQuery probe = new ChangeQuery(range.first() + i, indexes[i], indexes[i] + 1, 0, NO_KEY);
            if (feeds.get(i).readLocally(probe) == null) {
                int next = i + 1;
                fetching = true;
                whileOpen(source.fetch(probe), found -> verifyHistory(next));
                return;
            }
        }
        fetching = false;
        respond(List.of(), 0);
    }

    private void onTimeout() {
        waitIsOver = true;
        if (!fetching) {
            respond(List.of(), 0);
        }
    }

    /** Notes a matching change that follows the log index {@code after}. */
    void onChange(int group, long after, int bytes) {
        int offset = group - range.first();
        backlogBytes += bytes;
        if (!behind.get(offset)) {
            advance(offset, after);
            if (demand != null) {
                hub.markReady(this);
            }
        }
    }

    private void advance(int offset, long index) {
        indexes[offset] = index;
        behind.set(offset, index < feeds.get(offset).index());
    }

    /**
     * Reads the groups in which this watch is behind, and responds if they have matching changes.
     *
     * @return false if it must be called again with memory
     */
    boolean deliver(boolean hasMemory) {
        if (demand == null || fetching) {
            return true;
        }
        if (queuedRead != null) {
            if (hasMemory) {
                queuedRead.run();
            }
            return hasMemory;
        }
        List<Change> burst = new ArrayList<>();
        int bytes = 0;
        while (!behind.isEmpty() && bytes < ChangeQuery.RESULT_BYTES) {
            int offset = behind.nextSetBit(nextOffset < behind.length() ? nextOffset : 0);
            GroupFeed feed = feeds.get(offset);
            ChangeQuery query = new ChangeQuery(feed.group, indexes[offset], feed.index(), 0, filter);
            Changes changes = feed.readLocally(query);
            boolean small = changes != null && (filter.exact() || bytes + changes.bytes() <= SMALL_BURST_BYTES);
            if ((changes == null && !burst.isEmpty()) || (!hasMemory && !small)) {
                break;
            }
            nextOffset = offset + 1;
            if (changes == null) {
                fetch(offset, query);
                return true;
            }
            advance(offset, changes.through());
            burst.addAll(changes.list());
            bytes += changes.bytes();
        }
        if (!burst.isEmpty()) {
            sendChanges(burst, bytes);
        }
        return !burst.isEmpty() || behind.isEmpty();
    }

    private void fetch(int offset, ChangeQuery query) {
        fetching = true;
        reserve(FETCH_BYTES);
        whileOpen(source.fetch(query), changes -> {
            fetching = false;
            reserve(0);
            advance(offset, changes.through());
            if (waitIsOver || !changes.list().isEmpty()) {
                sendChanges(changes.list(), changes.bytes());
            } else {
                hub.markReady(this);
            }
        });
    }

    /** A wait for one key discards the changes and reads the key. It must not be evicted if that read is slow. */
    private void sendChanges(List<Change> changes, int bytes) {
        respond(changes, filter.exact() ? 0 : bytes);
    }

    private void respond(List<Change> changes, int bytes) {
        long[] current = new long[indexes.length];
        Arrays.setAll(
                current,
                i -> Positions.of(
                        feeds.get(i).repairCount(),
                        behind.get(i) ? indexes[i] : feeds.get(i).index()));
        reserve(bytes);
        backlogBytes = 0;
        ticksSinceBurst = 0;
        resumeHash = hashOf(current);
        if (changes.isEmpty()) {
            hub.savePlace(this);
        }
        requireNonNull(takeDemand())
                .complete(new Burst(changes, new WatchCursor(clusterId, range.first(), current).encode()));
    }

    /** Identifies the prefix and the client's latest cursor. */
    int resumeHash() {
        return resumeHash;
    }

    private int hashOf(long[] positions) {
        return 31 * Arrays.hashCode(filter.prefix()) + Arrays.hashCode(positions);
    }

    private @Nullable CompletableFuture<Burst> takeDemand() {
        if (timeout != null) {
            timeout.cancel(false);
            timeout = null;
        }
        CompletableFuture<Burst> taken = demand;
        demand = null;
        return taken;
    }

    private void reserve(long bytes) {
        hub.addReservedBytes(bytes - reservedBytes);
        reservedBytes = bytes;
    }

    /**
     * Evicts a client that does not read, if its backlog is too large or others wait for its memory. Returns whether it
     * did.
     */
    boolean evictIfStalled(boolean othersWait) {
        if (reservedBytes == 0 || fetching) {
            return false;
        }
        ticksSinceBurst++;
        boolean stalled = stalledSamples.getAsInt() >= STALLED_TICKS && ticksSinceBurst > STALLED_TICKS;
        return stalled && (othersWait || backlogBytes > MAX_BACKLOG_BYTES) && evicted.complete(true);
    }

    @Override
    public CompletableFuture<?> evicted(IntSupplier samples) {
        stalledSamples = samples;
        return evicted;
    }

    @Override
    public void fail(RuntimeException cause) {
        hub.execute(() -> end(cause));
    }

    /**
     * Stops following. The watch counts against the limits until it is closed, because its connection is still open.
     */
    void end(Throwable cause) {
        if (failure != null) {
            return;
        }
        failure = cause;
        long nowNs = System.nanoTime();
        feeds.forEach(feed -> feed.release(nowNs));
        hub.index().remove(this);
        if (fetching) {
            reserve(0);
        }
        started.completeExceptionally(cause);
        CompletableFuture<Burst> waiting = takeDemand();
        if (waiting != null) {
            waiting.completeExceptionally(cause);
        }
    }

    @Override
    public void close() {
        hub.execute(() -> {
            end(new FlotillaException.Stopped(
                    Outcome.NOT_APPLIED,
                    "the client has closed its side of the connection; keep it open during a watch or wait"));
            reserve(0);
            hub.remove(this);
        });
    }
}
