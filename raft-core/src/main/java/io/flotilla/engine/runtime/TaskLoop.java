package io.flotilla.engine.runtime;

import io.flotilla.FlotillaException;
import io.flotilla.request.EngineThreads;
import io.flotilla.request.Futures;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import io.flotilla.spi.EngineAgent;
import java.util.Comparator;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An event loop that runs tasks in order, and timers. It starts with the first task. */
public final class TaskLoop implements EngineAgent {
    private static final int TASKS_PER_ITERATION = 256;

    /** A scheduled task. {@code number} orders the timers that have the same deadline. */
    public record Timer(long deadlineNs, long number, Runnable task) {}

    private final String roleName;
    private final Clock clock;
    private final Function<EngineAgent, AgentRunner.Running> starter;
    /** The users of the loop bound it, with a few tasks for each subscription, connection or request. */
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    private final TreeSet<Timer> timers =
            new TreeSet<>(Comparator.comparingLong(Timer::deadlineNs).thenComparingLong(Timer::number));
    private long timerCount;
    private volatile AgentRunner.@Nullable Running running;
    private volatile boolean stopped;
    private volatile Runnable lastTask = () -> {};

    public TaskLoop(String roleName, Clock clock, Function<EngineAgent, AgentRunner.Running> starter) {
        this.roleName = roleName;
        this.clock = clock;
        this.starter = starter;
    }

    /** Queues a task, unless the loop has stopped. Thread safe. */
    public void execute(Runnable task) {
        AgentRunner.Running thread = running != null ? running : start();
        if (thread != null && !stopped) {
            tasks.add(task);
            thread.wake();
        }
    }

    private synchronized AgentRunner.@Nullable Running start() {
        if (running == null && !stopped) {
            running = starter.apply(this);
        }
        return running;
    }

    /** Passes the outcome of a future to one of two callbacks, on this loop. Thread safe. */
    public <T> void whenComplete(
            CompletableFuture<T> future, Consumer<T> onValue, Consumer<FlotillaException> onFailure) {
        var unused = future.whenComplete((value, cause) -> execute(() -> {
            if (cause == null) {
                onValue.accept(value);
            } else {
                onFailure.accept(Futures.toFlotillaException(cause));
            }
        }));
    }

    /** Runs a task after a delay. Call on this loop. */
    public Timer schedule(long delayMs, Runnable task) {
        Timer timer = new Timer(clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs), timerCount++, task);
        timers.add(timer);
        return timer;
    }

    /** Cancels a timer, if there is one. Call on this loop. */
    public void cancel(@Nullable Timer timer) {
        if (timer != null) {
            timers.remove(timer);
        }
    }

    /** Stops the loop, and drops its tasks. Returns false if it is still running after {@code timeoutMs}. */
    public boolean stop(long timeoutMs) {
        synchronized (this) {
            stopped = true;
        }
        AgentRunner.Running thread = running;
        return thread == null || thread.stop(timeoutMs);
    }

    /** As {@link #stop}. The loop runs {@code last} when it ends, even if that is after the timeout or by a failure. */
    public void stopWith(Runnable last, long timeoutMs) {
        lastTask = last;
        stop(timeoutMs);
    }

    @Override
    public void onClose() {
        lastTask.run();
    }

    public boolean isStopped() {
        return stopped;
    }

    @Override
    public int doWork() {
        EngineThreads.markCurrentThread();
        try {
            return runDue();
        } finally {
            EngineThreads.unmarkCurrentThread();
        }
    }

    private int runDue() {
        int done = 0;
        for (; done < TASKS_PER_ITERATION && !stopped && !tasks.isEmpty(); done++) {
            tasks.remove().run();
        }
        long nowNs = clock.nanoTime();
        for (; !stopped && nextDeadlineNs() <= nowNs; done++) {
            Objects.requireNonNull(timers.pollFirst()).task().run();
        }
        return done;
    }

    @Override
    public long nextDeadlineNs() {
        return timers.isEmpty() ? Long.MAX_VALUE : timers.first().deadlineNs();
    }

    @Override
    public String roleName() {
        return roleName;
    }
}
