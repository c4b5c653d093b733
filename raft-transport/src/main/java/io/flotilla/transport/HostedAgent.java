package io.flotilla.transport;

import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import io.flotilla.spi.EngineAgent;
import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadEventLoop;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.ScheduledFuture;
import java.lang.invoke.VarHandle;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One agent on an event loop. Any thread wakes it; only the loop runs it.
 *
 * <pre>
 *          wake                  loop               wake
 *  IDLE ─────────▶ SCHEDULED ─────────▶ RUNNING ─────────▶ WOKEN
 *   ▲                  ▲                 │   ▲               │
 *   └──── no work ─────┼─────────────────┘   └── run again ──┘
 *                      └── iteration limit: let the loop poll the network first
 *  any ── closed on the loop ──▶ ENDED
 * </pre>
 */
final class HostedAgent implements AgentRunner.Running, Runnable {
    private static final Logger LOGGER = LoggerFactory.getLogger(HostedAgent.class);
    private static final int IDLE = 0;
    private static final int SCHEDULED = 1;
    private static final int RUNNING = 2;
    private static final int WOKEN = 3;
    private static final int ENDED = 4;

    /** The maximum number of consecutive agent iterations before the event loop polls the network again. */
    private static final int MAX_ITERATIONS = 4;

    /** The minimum timer delay, so that a deadline that stays in the past does not cause a busy loop. */
    private static final long MIN_PAUSE_NS = 50_000;

    private final EngineAgent agent;
    private final AgentRunner.FailureListener onFailure;
    private final EventLoop loop;
    private final Clock clock;
    private final AtomicInteger state = new AtomicInteger(IDLE);
    private final Promise<Boolean> ended = ImmediateEventExecutor.INSTANCE.newPromise();
    private final Runnable later = this::runLater;
    private final Runnable onTimer = this::onTimer;
    private volatile boolean stopping;
    /** The thread of the loop; null until the agent has run. */
    private volatile @Nullable Thread thread;

    private boolean started;
    private boolean inIteration;
    private long deadlineNs = Long.MAX_VALUE;
    private @Nullable ScheduledFuture<?> timer;
    private long timerAtNs;

    HostedAgent(EngineAgent agent, AgentRunner.FailureListener onFailure, EventLoop loop, Clock clock) {
        this.agent = agent;
        this.onFailure = onFailure;
        this.loop = loop;
        this.clock = clock;
    }

    @Override
    public void wake() {
        // Queues publish with release stores, so a fence must order the caller's writes before the read of the state.
        VarHandle.fullFence();
        while (true) {
            int seen = state.get();
            if (seen == IDLE) {
                if (state.compareAndSet(IDLE, SCHEDULED)) {
                    execute(this);
                    return;
                }
            } else if (seen == RUNNING) {
                if (state.compareAndSet(RUNNING, WOKEN)) {
                    return;
                }
            } else {
                return;
            }
        }
    }

    /**
     * {@inheritDoc} This method cannot wait when called on the event loop. If called from the agent's own iteration, it
     * returns false, and the agent stops after that iteration.
     */
    @Override
    public boolean stop(long timeoutMs) {
        stopping = true;
        if (loop.inEventLoop()) {
            if (!inIteration) {
                end();
            }
            return ended.isDone();
        }
        if (hasEnded()) {
            return true;
        }
        try {
            loop.execute(this::end);
        } catch (RejectedExecutionException e) {
            return ended.isDone(); // the event loop has stopped, and closed its agents first
        }
        return ended.awaitUninterruptibly(timeoutMs, TimeUnit.MILLISECONDS);
    }

    @Override
    public boolean hasEnded() {
        Thread loopThread = thread;
        return loopThread != null && !loopThread.isAlive();
    }

    /** Runs a few iterations of the agent. Event loop only. */
    @Override
    public void run() {
        try {
            runIterations();
        } catch (Throwable cause) {
            // The next run could not be scheduled, so the agent would stop unnoticed.
            stopping = true;
            reportFailure(cause);
            end();
        }
    }

    private void runIterations() {
        for (int i = 0; i < MAX_ITERATIONS; i++) {
            if (state.get() == ENDED) {
                return;
            }
            if (stopping) {
                end();
                return;
            }
            state.set(RUNNING);
            int work = runIteration();
            if (stopping) {
                end();
                return;
            }
            if (work == 0 && state.compareAndSet(RUNNING, IDLE)) {
                scheduleTimer();
                return;
            }
        }
        state.set(SCHEDULED);
        if (loop instanceof SingleThreadEventLoop single) {
            single.executeAfterEventLoopIteration(later);
        } else {
            execute(this);
        }
    }

    /** Runs after the loop's current tasks, so that the loop polls the network before it runs this agent again. */
    private void runLater() {
        execute(this);
    }

    private int runIteration() {
        inIteration = true;
        try {
            if (!started) {
                thread = Thread.currentThread();
                started = true;
                agent.onStart();
            }
            int work = agent.doWork();
            deadlineNs = work == 0 ? agent.nextDeadlineNs() : Long.MAX_VALUE;
            return work;
        } catch (Throwable cause) {
            stopping = true;
            reportFailure(cause);
            return 0;
        } finally {
            inIteration = false;
        }
    }

    private void reportFailure(Throwable cause) {
        try {
            onFailure.onFailure(agent, cause);
        } catch (Throwable second) {
            LOGGER.error("the failure listener of agent {} failed too", agent.roleName(), second);
        }
    }

    /**
     * Sets a timer for the agent's next deadline. If an earlier timer is set, that timer stays and sets the next one
     * when it fires.
     */
    private void scheduleTimer() {
        if (deadlineNs == Long.MAX_VALUE) {
            return;
        }
        if (timer != null) {
            if (timerAtNs - deadlineNs <= 0) {
                return;
            }
            timer.cancel(false);
        }
        long pause = Math.max(deadlineNs - clock.nanoTime(), MIN_PAUSE_NS);
        timerAtNs = deadlineNs;
        try {
            timer = loop.schedule(onTimer, pause, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            LOGGER.debug("agent {} outlives its event loop", agent.roleName());
        }
    }

    private void onTimer() {
        timer = null;
        if (state.compareAndSet(IDLE, SCHEDULED)) {
            run();
        }
    }

    private void end() {
        if (state.getAndSet(ENDED) == ENDED) {
            return;
        }
        if (timer != null) {
            timer.cancel(false);
        }
        try {
            if (started) {
                agent.onClose();
            }
        } catch (Throwable cause) {
            LOGGER.error("agent {} failed while closing", agent.roleName(), cause);
        } finally {
            ended.trySuccess(true);
        }
    }

    private void execute(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            LOGGER.debug("agent {} outlives its event loop", agent.roleName());
        } catch (Throwable cause) {
            // The agent stays SCHEDULED without a task, so nothing can run it again.
            stopping = true;
            reportFailure(cause);
        }
    }
}
