package io.flotilla.engine.runtime;

import io.flotilla.FlotillaException;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.config.Limits;
import io.flotilla.replica.GroupWork;
import io.flotilla.replica.LookupTask;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.EngineThreads;
import io.flotilla.request.TaskThread;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.snapshot.MeteredWork;
import io.flotilla.snapshot.SnapshotMeter;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import io.flotilla.spi.EngineAgent;
import io.flotilla.statemachine.StateMachineKind;
import java.lang.invoke.VarHandle;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jctools.queues.atomic.MpmcAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * A thread pool with a shared queue for user code. Separate pools apply entries, complete futures, run lookups, and
 * take snapshots. A replica submits one task at a time, so any thread can run any task.
 *
 * <p>{@link #checkForStuckTasks} detects a task that hangs, reports its owner as STUCK, and starts a replacement
 * thread, up to a limit. A replaced thread exits when its task returns. {@link #replaceBlockedThreads} does so much
 * sooner if other tasks are waiting, and {@link #replaceSlowThreads} for saves and restores that do not load the disk.
 * {@link SlowReplicas} limits the threads of replicas whose tasks block.
 * A {@linkplain TaskThread#tryDetach detached} thread leaves the pool at once, and its caller limits their number.
 */
public final class TaskPool {
    private static final Logger LOG = LoggerFactory.getLogger(TaskPool.class);
    /** The maximum number of queued tasks. The step workers buffer any further tasks. */
    private static final int QUEUE_CAPACITY = 1 << 12;

    /** A task that has run for this long gives up its place in the pool if other tasks wait. */
    private static final long BLOCKED_NS = 200_000_000L;

    /** A save or a restore counts as stuck after this long without progress, because a large state can take long. */
    private static final long SNAPSHOT_STUCK_NS = 600_000_000_000L;

    /** The shortest and the longest time after which a slow save or restore gives up its place. */
    private static final long MIN_SLOW_NS = 500_000_000L;

    private static final int MAX_SLOW_DOUBLINGS = 6;

    /** The limit for pools that run the tasks of replicas: about this many can hang before others must wait. */
    private static final int MAX_REPLACED_FOR_REPLICAS = 256;

    private final String role;
    /** The name used to report a stuck task that belongs to no replica, or a save or restore. */
    private final String taskName;

    private final long stuckNs;
    private final int threads;
    private final int maxReplaced;
    /** Whether the threads start with the first task, and a stop drops the queued tasks. */
    private final boolean onDemand;

    private final Clock clock;
    /** Its relaxed calls do not spin for a thread that was descheduled in the middle of its own. */
    private final MpmcAtomicArrayQueue<Runnable> queue = new MpmcAtomicArrayQueue<>(QUEUE_CAPACITY);

    private final AtomicInteger idle = new AtomicInteger();
    /** Copy on write, under this pool's lock. */
    private volatile ApplyWorker[] workers;
    /** The number of threads that were started to replace stuck threads. */
    private volatile int replaced;

    /** Guarded by this pool's lock. */
    private final SlowReplicas slow;

    /**
     * How many further tasks of replicas get a thread of their own at once if others wait. Tasks that block come in
     * bursts, and each would otherwise delay the queue again. Written under this pool's lock.
     */
    private volatile int earlyReplacements;

    /** Detached threads that have returned, and may have costly thread-locals. Guarded by this pool's lock. */
    private final ArrayDeque<ApplyWorker> spares = new ArrayDeque<>(0);

    private int started;
    private boolean hasThreads;
    private volatile boolean stopped;
    /** Set when the workers have stopped. From then on, the thread that adds to the queue also empties it. */
    private volatile @Nullable FlotillaException ended;

    private @Nullable AgentRunner runner;
    private AgentRunner.@Nullable FailureListener onFailure;

    public TaskPool(String role, int count, long stuckNs, Clock clock) {
        this(role, count, stuckNs, clock, "a caller's callback");
    }

    public TaskPool(String role, int count, long stuckNs, Clock clock, String taskName) {
        this(role, count, stuckNs, clock, taskName, Limits.MAX_REPLACED_THREADS, false);
    }

    /**
     * A pool for tasks with a {@link MeteredWork#meter}. {@code taskName} says what they do, as in "saving a snapshot".
     */
    public static TaskPool forSnapshots(String role, int count, Clock clock, String taskName) {
        return new TaskPool(role, count, SNAPSHOT_STUCK_NS, clock, taskName, MAX_REPLACED_FOR_REPLICAS, false);
    }

    /** A pool for updates or lookups. */
    static TaskPool forReplicas(String role, int count, long stuckNs, Clock clock) {
        return new TaskPool(role, count, stuckNs, clock, "a caller's callback", MAX_REPLACED_FOR_REPLICAS, false);
    }

    /** A pool for rare, slow work. Its threads start with the first task, and {@link #stop} drops queued tasks. */
    static TaskPool onDemand(String role, int count, long stuckNs, Clock clock, String taskName) {
        return new TaskPool(role, count, stuckNs, clock, taskName, Limits.MAX_REPLACED_THREADS, true);
    }

    private TaskPool(
            String role, int count, long stuckNs, Clock clock, String taskName, int maxReplaced, boolean onDemand) {
        this.onDemand = onDemand;
        this.threads = count;
        this.maxReplaced = maxReplaced;
        this.role = role;
        this.taskName = taskName;
        this.stuckNs = stuckNs;
        this.clock = clock;

        slow = new SlowReplicas(count);
        workers = new ApplyWorker[count];
        for (int i = 0; i < count; i++) {
            workers[i] = new ApplyWorker(started++);
        }
    }

    public synchronized void start(AgentRunner by, AgentRunner.FailureListener listener) {
        runner = by;
        onFailure = listener;
        if (!onDemand) {
            startThreads();
        }
    }

    private void startThreads() {
        if (!hasThreads && !stopped && runner != null && onFailure != null) {
            for (ApplyWorker worker : workers) {
                worker.running = runner.start(worker, onFailure);
            }
            hasThreads = true;
        }
    }

    public String role() {
        return role;
    }

    /** Queues a task; false if the queue is full or the pool has stopped. Thread safe. */
    public boolean offer(Runnable work) {
        return onDemand ? offerOnDemand(work) : enqueue(work);
    }

    private synchronized boolean offerOnDemand(Runnable work) {
        startThreads();
        // A pool that stops runs its queued tasks on the closing thread, which must not wait for these.
        return enqueue(() -> {
            if (!stopped) {
                work.run();
            }
        });
    }

    private boolean enqueue(Runnable work) {
        if (stopped || !queue.relaxedOffer(work)) {
            return false;
        }
        onQueued();
        return true;
    }

    /**
     * Moves as many tasks as fit from {@code batch} to the queue, and wakes one thread for all of them. Thread safe.
     */
    void offerAll(ArrayDeque<Runnable> batch) {
        int before = batch.size();
        while (!batch.isEmpty() && !stopped && queue.relaxedOffer(batch.getFirst())) {
            batch.removeFirst();
        }
        if (batch.size() < before) {
            onQueued();
        }
    }

    private void onQueued() {
        VarHandle.fullFence(); // either a worker that goes idle sees the task, or this thread sees that worker
        FlotillaException cause = ended;
        if (cause != null) {
            abandonQueued(cause);
        } else {
            wakeOne();
        }
    }

    /**
     * Stops the threads, and fails the requests of queued and stuck tasks. Returns false if a thread did not stop in
     * time.
     */
    public boolean stop(long timeoutMs, FlotillaException cause) {
        ApplyWorker[] all;
        synchronized (this) {
            stopped = true;
            all = Stream.concat(Stream.of(workers), spares.stream()).toArray(ApplyWorker[]::new);
        }
        long untilNs = clock.nanoTime() + timeoutMs * 1_000_000;
        for (ApplyWorker worker : all) {
            worker.stop(0);
        }
        boolean inTime = true;
        for (ApplyWorker worker : all) {
            if (!Uninterruptible.await(
                    clock, Math.max(0, (untilNs - clock.nanoTime()) / 1_000_000), worker::awaitEnd)) {
                inTime = false;
                if (worker.current instanceof MeteredWork metered) {
                    metered.abandon(cause);
                }
            }
        }
        ended = cause;
        takeDeferred().forEach(work -> abandon(work, cause));
        // Either this thread sees a concurrently offered task, or the offering thread sees that the pool has ended.
        VarHandle.fullFence();
        abandonQueued(cause);
        return inTime;
    }

    private void abandonQueued(FlotillaException cause) {
        for (Runnable work = queue.relaxedPoll(); work != null; work = queue.relaxedPoll()) {
            abandon(work, cause);
        }
    }

    /** Fails the requests of a task that will not run. A task that only completes futures runs instead. */
    static void abandon(Runnable work, FlotillaException cause) {
        try {
            if (work instanceof MeteredWork metered) {
                metered.abandon(cause);
            } else {
                work.run();
            }
        } catch (RuntimeException e) { // the callers of the remaining tasks must still be answered
            LOG.error("a task failed during shutdown", e);
        }
    }

    /** Gives each worker whose task has thrown a new thread, so that a failed host still completes its futures. */
    public synchronized void restartDeadThreads() {
        for (ApplyWorker worker : workers) {
            if (worker.dead && !stopped && runner != null && onFailure != null) {
                worker.current = null;
                worker.running = runner.start(worker, onFailure);
                worker.dead = false;
            }
        }
    }

    /** Looks for tasks that have made no progress for too long. Called periodically by step workers. */
    public synchronized void checkForStuckTasks(long nowNs) {
        for (ApplyWorker worker : workers) {
            worker.checkForStuckTasks(nowNs);
        }
        if (slow.expire(nowNs)) { // last, because a read that has timed out since the last check was blocked too
            wakeOne();
        }
    }

    /** Replaces the threads whose task keeps other tasks waiting. Called by step workers, several times a second. */
    public synchronized void replaceBlockedThreads(long nowNs) {
        int before = replaced;
        for (ApplyWorker worker : workers) {
            worker.observe(nowNs);
            if (worker.seen != null && nowNs - worker.blocksSinceNs >= BLOCKED_NS) {
                if (worker.seen instanceof GroupWork work) {
                    slow.onBlocked(work.handle(), nowNs);
                }
                if (idle.get() == 0 && (!queue.isEmpty() || slow.hasWaiting())) {
                    worker.retire();
                }
                worker.blockedOutsidePool =
                        worker.retired && worker.seen instanceof GroupWork work ? work.handle() : null;
            }
        }
        earlyReplacements = replaced > before ? 2 * replaced : Math.min(earlyReplacements, 2 * replaced);
    }

    /**
     * Replaces the threads whose save or restore keeps others waiting without loading the disk, which the size of the
     * pool protects. Such a task may be using a processor instead, so the delay doubles with each pool-full of replaced
     * ones that do not hang. Called by step workers, several times a second. Returns whether a thread was replaced.
     *
     * @param othersWait whether tasks wait outside the pool's queue
     */
    public synchronized boolean replaceSlowThreads(long nowNs, boolean othersWait) {
        int recentlyReplaced = 0;
        for (ApplyWorker worker : workers) {
            worker.samplePace(nowNs);
            SnapshotPace pace = worker.pace;
            if (worker.retired
                    && pace != null
                    && !worker.hangs(pace)
                    && pace.slowNs() < MIN_SLOW_NS << (MAX_SLOW_DOUBLINGS + 1)) {
                recentlyReplaced++;
            }
        }
        long delayNs = MIN_SLOW_NS << Math.min(recentlyReplaced / threads, MAX_SLOW_DOUBLINGS);
        for (ApplyWorker worker : workers) {
            SnapshotPace pace = worker.pace;
            if ((othersWait || (idle.get() == 0 && !queue.isEmpty()))
                    && !worker.retired
                    && pace != null
                    && pace.slowNs() >= delayNs
                    && worker.current instanceof MeteredWork work) {
                worker.retire();
                if (worker.retired) {
                    work.releaseThread();
                }
                return worker.retired;
            }
        }
        return false;
    }

    /** Replaces the thread that runs this task, unless the limit of replaced threads is reached. Thread safe. */
    public synchronized void replaceThreadOf(MeteredWork work) {
        for (ApplyWorker worker : workers) {
            if (work.equals(worker.current)) {
                worker.retire();
                if (worker.retired) {
                    work.releaseThread();
                }
            }
        }
    }

    /**
     * Describes each save or restore that has made no progress for {@code stalledNs}, but is not stuck yet. Thread
     * safe.
     */
    public synchronized List<Problem> describeStalledTasks(long stalledNs) {
        List<Problem> problems = new ArrayList<>(0);
        for (ApplyWorker worker : workers) {
            SnapshotPace pace = worker.pace;
            if (worker.current instanceof GroupWork work
                    && worker.stuck == null
                    && pace != null
                    && pace.meter == work.meter()
                    && pace.stalledNs() >= stalledNs) {
                problems.add(problemOf(
                        ProblemKind.NO_PROGRESS,
                        work,
                        work.handle().key() + " has made no progress in " + taskName + " for "
                                + pace.stalledNs() / 1_000_000 + " ms; it waits for "
                                + (pace.meter.isInStorage() ? "the snapshot storage" : "the state machine")
                                + " (thread "
                                + worker.roleName() + ")"));
            }
        }
        return problems;
    }

    private static Problem problemOf(ProblemKind kind, Runnable task, String text) {
        return task instanceof GroupWork work
                ? Problem.ofReplica(
                        kind, work.handle().key().groupId(), work.handle().key().replicaId(), text)
                : Problem.of(kind, text);
    }

    /** The replica of each running task that has one. Requires this pool's lock. */
    private List<ReplicaHandle> runningReplicas(Predicate<ApplyWorker> filter) {
        List<ReplicaHandle> running = new ArrayList<>();
        for (ApplyWorker worker : workers) {
            if (worker.current instanceof GroupWork work && filter.test(worker)) {
                running.add(work.handle());
            }
        }
        return running;
    }

    private synchronized List<GroupWork> takeDeferred() {
        return slow.takeAll();
    }

    /** Names the groups whose slow tasks keep those of other slow groups waiting. Thread safe. */
    synchronized List<Problem> describeSlowGroups() {
        List<Long> groups = slow.fillingGroups(runningReplicas(any -> true));
        return groups.isEmpty()
                ? List.of()
                : List.of(Problem.of(
                        ProblemKind.SLOW_CALLS,
                        "slow calls of groups " + groups + " hold at least " + slow.maxThreads + " " + role
                                + " threads, so further calls of slow groups may wait; shorten those calls"));
    }

    /** The number of queued tasks. Thread safe. */
    public int queuedCount() {
        return queue.size();
    }

    /** Describes each stuck task. Thread safe. */
    public List<Problem> describeStuckTasks() {
        return Stream.of(workers)
                .flatMap(worker -> Stream.ofNullable(worker.stuck))
                .toList();
    }

    /** Wakes an idle worker. If there is none, the busy ones check the queue before they park. */
    private void wakeOne() {
        if (idle.get() == 0) {
            return;
        }
        for (ApplyWorker worker : workers) {
            if (worker.isIdle) {
                AgentRunner.Running handle = worker.running;
                if (handle != null) {
                    handle.wake();
                }
                return;
            }
        }
    }

    private synchronized boolean startReplacementThread() {
        return replaced < maxReplaced && startExtraThread();
    }

    private synchronized boolean startExtraThread() {
        AgentRunner by = runner;
        AgentRunner.FailureListener listener = onFailure;
        if (stopped || by == null || listener == null) {
            return false;
        }
        replaced++;
        ApplyWorker fresh = spares.isEmpty() ? new ApplyWorker(started++) : spares.removeLast();
        List<ApplyWorker> all = new ArrayList<>(List.of(workers));
        all.add(fresh);
        workers = all.toArray(new ApplyWorker[0]);
        AgentRunner.Running parked = fresh.running;
        if (parked != null) {
            fresh.seen = null;
            fresh.retired = false;
            parked.wake();
            return true;
        }
        try {
            fresh.running = by.start(fresh, listener);
        } catch (OutOfMemoryError e) { // the operating system has no thread left
            removeWorker(fresh);
            throw e;
        }
        return true;
    }

    private synchronized void removeWorker(ApplyWorker worker) {
        List<ApplyWorker> all = new ArrayList<>(List.of(workers));
        if (all.remove(worker)) {
            replaced--;
            workers = all.toArray(new ApplyWorker[0]);
        }
    }

    /** Runs user code. */
    private final class ApplyWorker implements EngineAgent, TaskThread {
        private static final int TASKS_PER_ITERATION = 64;
        private static final long STOP_SLICE_MS = 20;

        private final int number;
        private volatile AgentRunner.@Nullable Running running;
        private volatile boolean isIdle;
        /** The running task. */
        private volatile @Nullable Runnable current;
        /** Describes the running task if it is stuck. */
        private volatile @Nullable Problem stuck;
        /** Whether that task keeps its owner from other work. Guarded by the pool's lock. */
        private boolean stopsItsOwner;
        /** Whether a replacement thread was started. If so, this thread exits when its task returns. */
        private volatile boolean retired;
        /** The replica whose task has blocked this thread, once it is replaced. Guarded by the pool's lock. */
        private @Nullable ReplicaHandle blockedOutsidePool;
        /** Whether the thread has ended with an exception. Guarded by the pool's lock. */
        private boolean dead;
        /** The task that ran at the last check, with its start and progress. Guarded by the pool's lock. */
        private @Nullable Runnable seen;

        private long seenNs;
        private long seenProgress;
        /** Whether a slow lookup keeps the thread, which nothing waits for. */
        private volatile boolean detached;
        /** Since when the task keeps others waiting. Only a save or a restore is excused by its progress. */
        private long blocksSinceNs;
        /** Null unless the task is a save or a restore. Guarded by the pool's lock. */
        private @Nullable SnapshotPace pace;

        ApplyWorker(int number) {
            this.number = number;
        }

        @Override
        public int doWork() {
            EngineThreads.markCurrentThread();
            EngineThreads.setTaskThread(this);
            try {
                return runIteration();
            } catch (Throwable e) {
                synchronized (TaskPool.this) {
                    dead = true;
                }
                throw e;
            } finally {
                EngineThreads.setTaskThread(null);
                EngineThreads.unmarkCurrentThread();
            }
        }

        private int runIteration() {
            if (retired) {
                setIdle(false);
                boolean stays = leaveOrBecomeSpare();
                wakeOne(); // this thread may have been woken for a task, or a slow replica may wait for it
                if (!stays) {
                    stop(0);
                }
                return 0;
            }
            int done = poll();
            if (done == 0 && !isIdle && !retired) {
                // Mark as idle first, then check again: a task that is offered in between is seen here, or wakes this
                // worker.
                setIdle(true);
                done = poll();
            }
            if (done > 0) {
                setIdle(false);
            }
            return done;
        }

        /** Returns whether the thread stays. A spare may have rejoined the pool since it has seen itself retired. */
        private boolean leaveOrBecomeSpare() {
            synchronized (TaskPool.this) {
                if (blockedOutsidePool != null) {
                    slow.onThreadReturned(number, blockedOutsidePool);
                    blockedOutsidePool = null;
                }
                if (detached && !stopped && spares.size() < threads) {
                    detached = false;
                    spares.add(this);
                } else if (retired) {
                    removeWorker(this);
                }
                return !retired || spares.contains(this);
            }
        }

        private int poll() {
            int done = 0;
            while (done < TASKS_PER_ITERATION && !retired) {
                Runnable work = slow.isEmpty() ? queue.relaxedPoll() : takeBesideSlowReplicas();
                if (work == null) {
                    break;
                }
                setIdle(false);
                current = work;
                if (!queue.isEmpty() || slow.hasWaiting()) {
                    wakeOne(); // this task may hang, and the next need not wait for it
                }
                if (earlyReplacements > 0 && work instanceof GroupWork && idle.get() == 0 && !queue.isEmpty()) {
                    retireEarly();
                }
                work.run();
                // An interrupt flag set by user code must not reach another group's code.
                Thread.interrupted();
                current = null;

                if (stuck != null) {
                    publishReturn(work);
                }
                done++;
            }
            return done;
        }

        /** Sets {@link #current} under the lock, so that no other thread exceeds a limit meanwhile. */
        private @Nullable Runnable takeBesideSlowReplicas() {
            synchronized (TaskPool.this) {
                Runnable work = stopped
                        ? queue.relaxedPoll()
                        : slow.next(queue::relaxedPoll, () -> runningReplicas(any -> true));
                current = work;
                if (work != null && idle.get() == (isIdle ? 1 : 0) && slow.onLastFreeThread(number, work)) {
                    retire();
                }
                return work;
            }
        }

        private void retireEarly() {
            synchronized (TaskPool.this) {
                earlyReplacements = Math.max(0, earlyReplacements - 1);
                retire();
            }
        }

        @Override
        public @Nullable BooleanSupplier tryDetach(Runnable beforeHandOver) {
            if (!(current instanceof GroupWork work) || !work.canDetach()) {
                return null;
            }
            ReplicaMachine machine = work.handle().machine();
            if (machine.kind() == StateMachineKind.IN_MEMORY || !tryLeavePool(work)) { // such a lookup holds a lock
                return null;
            }
            beforeHandOver.run();
            if (work.detach()) {
                var unused = offer(work); // if the queue is full, the step worker moves the remaining reads
            }
            return machine::isStopping;
        }

        /** Waits in slices, because the thread can be detached meanwhile. */
        boolean awaitEnd(long timeoutMs) {
            long leftMs = timeoutMs;
            while (!detached && leftMs > STOP_SLICE_MS) {
                if (stop(STOP_SLICE_MS)) {
                    return true;
                }
                leftMs -= STOP_SLICE_MS;
            }
            return detached || stop(leftMs);
        }

        private boolean tryLeavePool(Runnable work) {
            synchronized (TaskPool.this) {
                if (!retired && !stopped && !startExtraThread()) {
                    return false;
                }
                retired = true;
                detached = true;
                removeWorker(this);
                publishReturn(work);
                return true;
            }
        }

        private void retire() {
            if (!retired && startReplacementThread()) {
                retired = true;
                AgentRunner.Running handle = running;
                if (handle != null && current == null) {
                    handle.wake(); // the task has just returned, and the thread may be parked
                }
            }
        }

        private boolean hangs(SnapshotPace sampled) {
            AgentRunner.Running handle = running;
            return sampled.stalledNs() >= MIN_SLOW_NS && handle != null && handle.isBlocked();
        }

        private void samplePace(long nowNs) {
            SnapshotMeter meter = current instanceof MeteredWork work ? work.meter() : null;
            if (meter == null) {
                pace = null;
            } else if (pace == null || pace.meter != meter) {
                pace = new SnapshotPace(meter, nowNs);
            } else {
                pace.sample(nowNs);
            }
        }

        /** Returns the running task if it has made no progress since the last check; otherwise null. */
        @SuppressWarnings("ReferenceEquality") // identity is meant
        private @Nullable Runnable observe(long nowNs) {
            Runnable now = current;
            long progress = now instanceof MeteredWork work ? work.progress() : 0;
            if (now == null || now != seen || progress != seenProgress) {
                if (now != seen || (now instanceof MeteredWork work && work.meter() != null)) {
                    blocksSinceNs = nowNs;
                }
                if (now != null && now == seen) {
                    publishReturn(now); // a task can consist of several calls
                }
                seen = now;
                seenNs = nowNs;
                seenProgress = progress;
                return null;
            }
            return now;
        }

        @SuppressWarnings("ReferenceEquality") // identity is meant
        private void checkForStuckTasks(long nowNs) {
            Runnable now = observe(nowNs);
            if (now == null || stopsItsOwner || nowNs - seenNs < stuckNs) {
                return;
            }
            // Other calls can pass a lookup, unless such lookups hold all threads of the pool or of their replica.
            stopsItsOwner = !(now instanceof LookupTask lookup)
                    || (!queue.isEmpty() && Stream.of(workers).allMatch(other -> other.stuck != null))
                    || slow.waitsFor(lookup.handle(), runningReplicas(other -> other.stuck != null));
            if (stuck != null && !stopsItsOwner) {
                return;
            }
            String whose = now instanceof GroupWork work
                    ? (stopsItsOwner ? "the state machine of " : "a lookup of ")
                            + work.handle().key()
                    : taskName;
            String text = (stopsItsOwner ? "STUCK: " : "") + whose + " has not returned for "
                    + (nowNs - seenNs) / 1_000_000 + " ms (thread " + roleName() + ")";
            stuck = problemOf(stopsItsOwner ? ProblemKind.STUCK : ProblemKind.SLOW_CALLS, now, text);
            if (stopsItsOwner && now instanceof GroupWork work) {
                work.handle().publishStuck(text);
            }
            retire();
            if (retired && now instanceof GroupWork work) {
                work.releaseThread();
            }
            LOG.atLevel(stopsItsOwner ? Level.ERROR : Level.WARN)
                    .log(
                            "{}; {}",
                            text,
                            retired ? "started a replacement thread" : "the limit of replacement threads is reached");
            if (current != now) {
                // The task has returned in the meantime, possibly before it was marked as stuck.
                publishReturn(now);
            }
        }

        private void publishReturn(Runnable work) {
            synchronized (TaskPool.this) {
                if (stuck != null) {
                    LOG.info("the stuck call has returned: {}", stuck.text());
                    stuck = null;
                    if (stopsItsOwner && work instanceof GroupWork ofGroup) {
                        ofGroup.handle().publishStuck(null);
                        // The next check decides again whether the replica's remaining tasks stop it.
                        Stream.of(workers)
                                .filter(other -> other.current instanceof GroupWork task
                                        && task.handle().equals(ofGroup.handle()))
                                .forEach(other -> {
                                    other.stuck = null;
                                    other.stopsItsOwner = false;
                                });
                    }
                    stopsItsOwner = false;
                }
            }
        }

        private boolean stop(long timeoutMs) {
            AgentRunner.Running handle = running;
            return handle == null || handle.stop(timeoutMs);
        }

        private void setIdle(boolean value) {
            if (isIdle != value) {
                isIdle = value;
                idle.addAndGet(value ? 1 : -1);
            }
        }

        @Override
        public String roleName() {
            return role + "-" + number;
        }
    }
}
