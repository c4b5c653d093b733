package io.flotilla.shards.recording;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.Threads;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the handlers of one server, and lets a group go on without one that is slow. Such a call is <i>detached</i>:
 * it keeps its thread and its snapshot, and holds its key until it returns. Changes and queries hold a key separately.
 * Thread safe.
 *
 * <p>The watchdog runs only while handlers do. It counts its own checks instead of time, so that a pause of the whole
 * process detaches nothing.
 */
public final class SlowCalls {
    /** From then on, a call loses its snapshot, and the other calls of its key fail. */
    static final long HUNG_MS = 10_000;

    /** About how long one key may hold its group. */
    static final long TURN_MS = 250;

    private static final Logger LOG = LoggerFactory.getLogger(SlowCalls.class);
    private static final long CHECK_MS = 10;
    private static final long CHECKS_TO_DETACH = TURN_MS / CHECK_MS;
    /** The limit for queries, which take no turns, and during {@link Crowding}, which ignores shorter calls. */
    private static final int CHECKS_IN_A_CROWD = 5;
    /** A key whose last call was slow gets less of its group's time. */
    private static final int CHECKS_TO_DETACH_AGAIN = 2;

    private static final int MAX_THREADS = 256;
    private static final int MAX_REMEMBERED = 4_096;
    private static final long REMEMBER_MS = 60_000;
    private static final int MAX_NAMED = 5;

    /** Whether a key's next handler may run. */
    sealed interface Turn {
        Turn RUNS = new Runs();
        Turn WAITS = new Waits();

        record Runs() implements Turn {}

        record Waits() implements Turn {}

        record Fails(String reason) implements Turn {}
    }

    private record Slot(ByteBuffer key, boolean forQueries) {
        static Slot of(RunningCall call) {
            return new Slot(ByteBuffer.wrap(call.key), call.isQuery());
        }
    }

    private final ShardScheduler scheduler;
    private final int maxThreads;
    private final Set<RunningCall> running = ConcurrentHashMap.newKeySet();
    /** The detached calls, oldest first. Queries of one key may have begun together. The lists are immutable. */
    private final Map<Slot, List<RunningCall>> held = new ConcurrentHashMap<>();
    /** When each slow key was last detached, oldest first. Guarded by itself. */
    private final Map<Slot, Long> slowAtMs = new LinkedHashMap<>();

    private volatile boolean hasSlowKeys;
    private final Crowding crowding = new Crowding();
    private final AtomicInteger threads = new AtomicInteger();
    private final AtomicBoolean watching = new AtomicBoolean();

    public SlowCalls(ShardScheduler scheduler) {
        this(scheduler, MAX_THREADS);
    }

    public SlowCalls(ShardScheduler scheduler, int maxThreads) {
        this.scheduler = scheduler;
        this.maxThreads = maxThreads;
    }

    /** The number of threads that detached calls hold. */
    public int threadCount() {
        return threads.get();
    }

    /** Names the keys that hang. */
    public List<Problem> problems() {
        long nowMs = scheduler.nowMs();
        List<Problem> problems = new ArrayList<>();
        inOrder().stream()
                .filter(call -> nowMs - call.startMs >= HUNG_MS)
                .limit(MAX_NAMED)
                .forEach(call -> problems.add(Problem.ofGroup(
                        ProblemKind.HANDLER_HUNG,
                        call.group,
                        "group " + call.group + ": " + describeHung(call, nowMs, false))));
        if (!problems.isEmpty() || isShortOfThreads()) {
            problems.add(
                    Problem.of(
                            ProblemKind.SLOW_CALLS,
                            "slow handlers hold " + threads.get() + " of " + maxThreads
                                    + " threads; once they hold all, the next one stops its group. Fix the handlers, and restart"));
        }
        return problems;
    }

    Turn turnOf(byte[] key, boolean forQuery) {
        if (held.isEmpty()) {
            return Turn.RUNS;
        }
        Slot slot = new Slot(ByteBuffer.wrap(key), forQuery);
        List<RunningCall> holders = held.get(slot);
        if (holders == null) {
            return isShortOfThreads() && wasSlow(slot) ? Turn.WAITS : Turn.RUNS;
        }
        long nowMs = scheduler.nowMs();
        RunningCall oldest = holders.get(0);
        return nowMs - oldest.startMs < HUNG_MS ? Turn.WAITS : new Turn.Fails(describeHung(oldest, nowMs, true));
    }

    boolean hadSlowChange(byte[] key) {
        return wasSlow(new Slot(ByteBuffer.wrap(key), false));
    }

    /** {@link #remove} must follow in a {@code finally} block. */
    void add(RunningCall call) {
        if (call.isOnPool()) {
            running.add(call);
            watch();
        }
    }

    /** Frees the key of a call. Requires {@link RunningCall#end}. */
    void remove(RunningCall call) {
        running.remove(call);
        if (call.isDetached() && !call.isQuery() && call.checks <= CHECKS_TO_DETACH) {
            // Without crowding, it would run in place.
            crowding.add(call, call.checks * CHECK_MS, scheduler.nowMs());
        }
        if (hasSlowKeys && !isOverLimit(call)) {
            synchronized (slowAtMs) {
                slowAtMs.remove(Slot.of(call));
                hasSlowKeys = !slowAtMs.isEmpty();
            }
        }
        if (call.isDetached()) {
            held.computeIfPresent(Slot.of(call), (slot, calls) -> {
                List<RunningCall> rest =
                        calls.stream().filter(each -> !each.equals(call)).toList();
                return rest.isEmpty() ? null : rest;
            });
            threads.decrementAndGet();
        }
    }

    void schedule(long delayMs, Runnable task) {
        scheduler.schedule(delayMs, task);
    }

    private void watch() {
        if (!watching.get() && watching.compareAndSet(false, true)) {
            scheduler.schedule(CHECK_MS, this::checkAll);
        }
    }

    private void checkAll() {
        try {
            long nowMs = scheduler.nowMs();
            inOrder().forEach(call -> check(call, nowMs));
        } finally {
            watching.set(false);
            if (!running.isEmpty()) {
                watch();
            }
        }
    }

    /** The order does not depend on identity hashes, so that a simulation repeats. */
    private List<RunningCall> inOrder() {
        List<RunningCall> calls = new ArrayList<>(running);
        calls.sort(Comparator.<RunningCall>comparingLong(call -> call.startMs)
                .thenComparingLong(call -> call.group)
                .thenComparing(call -> call.kind)
                .thenComparing(call -> ByteBuffer.wrap(call.key)));
        return calls;
    }

    private boolean isOverLimit(RunningCall call) {
        return call.checks > CHECKS_TO_DETACH
                || (call.checks >= CHECKS_IN_A_CROWD
                        && (call.isQuery() || crowding.isCrowded(call.group, scheduler.nowMs())));
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // only the watchdog writes
    private void check(RunningCall call, long nowMs) {
        call.checks++;
        HeapGrowth.check(call);
        if (!call.isDetached() && !call.isQuery() && call.checks >= CHECKS_IN_A_CROWD) {
            crowding.add(call, (call.checks == CHECKS_IN_A_CROWD ? call.checks : 1) * CHECK_MS, nowMs);
        }
        boolean isSlow = isOverLimit(call) || (call.checks >= CHECKS_TO_DETACH_AGAIN && wasSlow(Slot.of(call)));
        if (!call.isDetached() && isSlow && threads.get() < maxThreads) {
            call.tryDetach(() -> hold(call, nowMs));
        }
        boolean hangs = isSlow && nowMs - call.startMs >= HUNG_MS;
        if (hangs && !call.loggedHung) {
            call.loggedHung = true;
            Throwable stack = new Throwable("the stack of thread " + call.thread.getName());
            stack.setStackTrace(call.thread.getStackTrace());
            LOG.error("group {}: {}", call.group, describeHung(call, nowMs, true), stack);
        }
        if (call.isDetached() && !call.revoking && (hangs || call.isStateStopping())) {
            call.revoking = true;
            Threads.leaveTimer(() -> revoke(call));
        }
    }

    private void hold(RunningCall call, long nowMs) {
        Slot slot = Slot.of(call);
        threads.incrementAndGet();
        held.compute(slot, (any, earlier) -> with(earlier, call));
        synchronized (slowAtMs) {
            slowAtMs.remove(slot);
            slowAtMs.put(slot, nowMs);
            hasSlowKeys = true;
            if (slowAtMs.size() > MAX_REMEMBERED) {
                slowAtMs.remove(slowAtMs.keySet().iterator().next());
            }
        }
    }

    private static List<RunningCall> with(@Nullable List<RunningCall> earlier, RunningCall call) {
        List<RunningCall> all = new ArrayList<>(earlier == null ? List.of() : earlier);
        all.add(call);
        return List.copyOf(all);
    }

    private static void revoke(RunningCall call) {
        try {
            call.view.revoke();
        } catch (Exception e) { // the replica has stopped, so no caller waits for this close
            LOG.error("the state of group {} could not be closed", call.group, e);
        }
    }

    /** The last quarter of the threads is kept for keys that turn slow. */
    private boolean isShortOfThreads() {
        return 4 * threads.get() >= 3 * maxThreads;
    }

    private boolean wasSlow(Slot slot) {
        synchronized (slowAtMs) {
            Long atMs = slowAtMs.get(slot);
            return atMs != null && scheduler.nowMs() - atMs < REMEMBER_MS;
        }
    }

    private static String describeHung(RunningCall call, long nowMs, boolean withKey) {
        String effect = !call.isDetached()
                ? ", and other keys wait for it"
                : call.isQuery()
                        ? ", so the key's queries fail on this server until it returns"
                        : ", so the key's changes fail on this server until it returns";
        return call.describe(nowMs, withKey) + effect
                + "; the server's log has the key and the stack. Fix the handler, and restart";
    }
}
