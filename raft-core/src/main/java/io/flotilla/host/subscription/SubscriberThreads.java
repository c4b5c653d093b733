package io.flotilla.host.subscription;

import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import io.flotilla.spi.EngineAgent;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The threads that call subscribers. Subscribers may block, so a supervisor adds a thread whenever a task waits
 * too long. Threads start on demand, and exit when they have been idle for a minute. Thread safe: all state is guarded
 * by {@link #lock}.
 */
public final class SubscriberThreads {
    private static final int MAX_THREADS = 256;
    /** A thread is added if a task stays queued between two checks, which are this far apart. */
    private static final long STALL_NS = 10_000_000L;

    private static final long KEEP_ALIVE_NS = 60_000_000_000L;

    private final Clock clock;
    private final Function<EngineAgent, AgentRunner.Running> workers;
    private final Function<EngineAgent, AgentRunner.Running> supervisors;
    private final Object lock = new Object();
    /** Holds at most one task per subscription. */
    private final ArrayDeque<Runnable> queue = new ArrayDeque<>();
    /** A stack, so that surplus threads stay idle and exit. */
    private final ArrayDeque<Worker> idle = new ArrayDeque<>();

    private final CompletableFuture<Boolean> terminated = new CompletableFuture<>();
    private AgentRunner.@Nullable Running supervisor;
    /** When the supervisor checks the queue next; {@code Long.MAX_VALUE} for never. */
    private long checkAtNs = Long.MAX_VALUE;

    /** The number of tasks that were queued at the last check, and still are. */
    private int queuedSinceCheck;

    private int threadCount;
    private int nextThreadNumber;
    private boolean closed;

    /**
     * @param workers starts an agent that may block
     * @param supervisors starts an agent that never blocks
     */
    public SubscriberThreads(
            Clock clock,
            Function<EngineAgent, AgentRunner.Running> workers,
            Function<EngineAgent, AgentRunner.Running> supervisors) {
        this.clock = clock;
        this.workers = workers;
        this.supervisors = supervisors;
    }

    /** Queues a task that does not throw. After {@link #close}, runs it on the calling thread. */
    void execute(Runnable task) {
        synchronized (lock) {
            if (!closed) {
                queue.add(task);
                assignThread();
                return;
            }
        }
        task.run();
    }

    private void assignThread() {
        if (!idle.isEmpty()) {
            idle.pop().wake();
        } else if (threadCount == 0) {
            addThread();
        } else if (checkAtNs == Long.MAX_VALUE) {
            scheduleCheck();
            supervisor = supervisor == null ? supervisors.apply(new Supervisor()) : supervisor;
            supervisor.wake();
        }
    }

    private void scheduleCheck() {
        checkAtNs = queue.isEmpty() ? Long.MAX_VALUE : clock.nanoTime() + STALL_NS;
        queuedSinceCheck = queue.size();
    }

    private void addThread() {
        Worker worker = new Worker(nextThreadNumber++);
        worker.running = workers.apply(worker);
        threadCount++;
        worker.wake();
    }

    /** Lets the threads exit once the queue is empty. The future completes when all have done so. */
    public CompletableFuture<Boolean> close() {
        synchronized (lock) {
            closed = true;
            while (!idle.isEmpty()) {
                idle.pop().wake();
            }
            terminateIfDone();
        }
        return terminated;
    }

    private void terminateIfDone() {
        if (closed && queue.isEmpty() && supervisor != null) {
            supervisor.stop(0);
            supervisor = null;
        }
        if (closed && threadCount == 0) {
            terminated.complete(true);
        }
    }

    private final class Supervisor implements EngineAgent {
        @Override
        public int doWork() {
            synchronized (lock) {
                if (clock.nanoTime() >= checkAtNs) {
                    if (queuedSinceCheck > 0 && threadCount < MAX_THREADS) {
                        addThread();
                    }
                    scheduleCheck();
                }
                return 0;
            }
        }

        @Override
        public long nextDeadlineNs() {
            synchronized (lock) {
                return checkAtNs;
            }
        }

        @Override
        public String roleName() {
            return "subscriber-supervisor";
        }
    }

    private final class Worker implements EngineAgent {
        private final int number;
        private AgentRunner.@Nullable Running running;
        /** When this thread exits; {@code Long.MAX_VALUE} unless it is in {@link #idle}. */
        private long exitAtNs = Long.MAX_VALUE;

        Worker(int number) {
            this.number = number;
        }

        void wake() {
            exitAtNs = Long.MAX_VALUE;
            Objects.requireNonNull(running).wake();
        }

        @Override
        public int doWork() {
            Runnable task;
            synchronized (lock) {
                task = takeTask();
            }
            if (task == null) {
                return 0;
            }
            task.run();
            // An interrupt flag that one subscriber has set must not reach the next.
            Thread.interrupted();
            return 1;
        }

        private @Nullable Runnable takeTask() {
            if (exitAtNs != Long.MAX_VALUE) {
                if (clock.nanoTime() >= exitAtNs) {
                    idle.remove(this);
                    exit();
                }
            } else if (!queue.isEmpty()) {
                queuedSinceCheck = Math.max(0, queuedSinceCheck - 1);
                return queue.remove();
            } else if (closed) {
                exit();
            } else {
                exitAtNs = clock.nanoTime() + KEEP_ALIVE_NS;
                idle.push(this);
            }
            return null;
        }

        private void exit() {
            threadCount--;
            Objects.requireNonNull(running).stop(0);
            terminateIfDone();
        }

        @Override
        public long nextDeadlineNs() {
            synchronized (lock) {
                return exitAtNs;
            }
        }

        @Override
        public String roleName() {
            return "subscriber-" + number;
        }
    }
}
