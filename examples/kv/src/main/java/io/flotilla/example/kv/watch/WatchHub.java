package io.flotilla.example.kv.watch;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.KeyGroups;
import io.flotilla.example.kv.api.Watch;
import io.flotilla.example.kv.api.WatchCursor;
import io.flotilla.example.kv.store.Change;
import io.flotilla.example.kv.store.ChangeHistory;
import io.flotilla.example.kv.store.KeyFilter;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The watchers and feeds of a node, and their thread. Public methods are thread safe; the others run on that thread.
 */
public final class WatchHub implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(WatchHub.class);
    private static final long TICK_MS = 100;

    private final KeyGroups groups;
    private final ChangeSource source;
    private final ChangeHistory history;
    private final WatchLimits limits;
    private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(
            1, new DefaultThreadFactory("kv-watch", true), new ThreadPoolExecutor.DiscardPolicy());

    private final Map<Integer, GroupFeed> feeds = new ConcurrentHashMap<>();
    private final Set<Watcher> watchers = new HashSet<>();
    private final WatcherIndex index = new WatcherIndex();
    private final AtomicInteger open = new AtomicInteger();
    private final AtomicLong evictions = new AtomicLong();

    /** The watchers that have changes to deliver, and a client that waits for them. */
    private final Set<Watcher> ready = new LinkedHashSet<>();

    private final MemoryQueue queue;

    /** The memory of the bursts that are being fetched or sent. */
    private long reservedBytes;

    public WatchHub(KeyGroups groups, ChangeSource source, ChangeHistory history, WatchLimits limits) {
        this.groups = groups;
        this.source = source;
        this.history = history;
        this.limits = limits;
        this.queue = new MemoryQueue(limits.watchers());
        thread.setRemoveOnCancelPolicy(true);
        var unused = thread.scheduleWithFixedDelay(() -> run(this::tick), TICK_MS, TICK_MS, TimeUnit.MILLISECONDS);
    }

    /** See {@link io.flotilla.example.kv.api.KvService#watch}. */
    public Watch open(KeyFilter filter, @Nullable WatchCursor cursor) {
        KeyGroups.Range range = groups.groupsOf(filter);
        if (range.size() > WatchCursor.MAX_GROUPS) {
            throw new FlotillaException.InvalidRequest(
                    "a watch can cover at most " + WatchCursor.MAX_GROUPS + " groups, but this prefix covers "
                            + range.size() + "; watch a prefix with a key tag, or wait for single keys");
        }

        if (open.incrementAndGet() > limits.watchers()) {
            open.decrementAndGet();
            throw new FlotillaException.Busy(
                    "this node has reached its limit of " + limits.watchers() + " watchers; use another node");
        }
        Watcher watcher = new Watcher(this, source, filter, range);
        execute(() -> {
            watchers.add(watcher);
            watcher.open(cursor);
        });
        return watcher;
    }

    public int watcherCount() {
        return open.get();
    }

    public int followedGroups() {
        return feeds.size();
    }

    public long evictionCount() {
        return evictions.get();
    }

    int groupCount() {
        return groups.count();
    }

    /** Runs a task on the hub's thread. Thread safe. */
    void execute(Runnable task) {
        thread.execute(() -> run(task));
    }

    Future<?> schedule(Runnable task, Duration delay) {
        return thread.schedule(() -> run(task), delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Passes the result of a future to one of two callbacks, in a new task on the hub's thread. */
    <T> void onComplete(CompletableFuture<T> future, Consumer<T> onValue, Consumer<Throwable> onFailure) {
        var unused = future.whenComplete((value, failure) -> execute(
                failure == null ? () -> onValue.accept(value) : () -> onFailure.accept(Failure.unwrap(failure))));
    }

    private void run(Runnable task) {
        try {
            task.run();
            while (!queue.isEmpty() && hasMemory()) {
                queue.removeFirst().deliver(true);
            }
            while (!ready.isEmpty()) {
                Watcher first = ready.iterator().next();
                ready.remove(first);
                if (!first.deliver(hasMemory())) {
                    queue.add(first);
                }
            }
        } catch (RuntimeException e) {
            LOG.error("ending all watches after an unexpected failure", e); // a watch must not continue with a gap
            watchers.forEach(watcher -> watcher.end(e));
        }
    }

    private boolean hasMemory() {
        return reservedBytes < limits.sendBytes();
    }

    void savePlace(Watcher watcher) {
        queue.savePlace(watcher);
    }

    GroupFeed feed(int group) {
        return feeds.computeIfAbsent(group, id -> new GroupFeed(id, this, source, history));
    }

    void removeFeed(int group, Throwable cause) {
        feeds.remove(group);
        watchers.stream().filter(watcher -> watcher.follows(group)).forEach(watcher -> watcher.end(cause));
    }

    /** Marks the watchers that match the changes, which follow the log index {@code after}. */
    void publish(int group, long after, List<Change> changes) {
        for (Change change : changes) {
            index.forEachMatch(change.key(), watcher -> watcher.onChange(group, after, change.bytes()));
        }
    }

    WatcherIndex index() {
        return index;
    }

    void markReady(Watcher watcher) {
        ready.add(watcher);
    }

    void addReservedBytes(long delta) {
        reservedBytes += delta;
    }

    void remove(Watcher watcher) {
        if (watchers.remove(watcher)) {
            ready.remove(watcher);
            queue.remove(watcher);
            open.decrementAndGet();
        }
    }

    private void tick() {
        long nowNs = System.nanoTime();
        feeds.values().forEach(feed -> feed.tick(nowNs));
        if (reservedBytes > 0) {
            boolean othersWait = !queue.isEmpty();
            for (Watcher watcher : watchers) {
                if (watcher.evictIfStalled(othersWait)) {
                    evictions.incrementAndGet();
                }
            }
        }
    }

    /** Stops the thread. Call after the servers have closed their connections. */
    @Override
    public void close() {
        thread.shutdownNow();
    }
}
