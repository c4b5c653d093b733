package io.flotilla.host.subscription;

import io.flotilla.FlotillaException;
import io.flotilla.engine.Engine;
import io.flotilla.request.Futures;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.EngineAgent;
import java.util.Comparator;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The event loop that runs the {@link LogServer} and every {@link LogFetcher} of a host. It may block on the log store,
 * and runs no user code. Its thread starts with the first task.
 */
final class FetchLoop implements EngineAgent {
    private static final int TASKS_PER_ITERATION = 256;

    /** A scheduled task. {@code number} orders the timers that have the same deadline. */
    record Timer(long deadlineNs, long number, Runnable task) {}

    private final Engine engine;
    /** Bounded, because each subscription has one fetch in flight, and each watched replica one notification. */
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    private final TreeSet<Timer> timers =
            new TreeSet<>(Comparator.comparingLong(Timer::deadlineNs).thenComparingLong(Timer::number));
    private long timerCount;
    private volatile AgentRunner.@Nullable Running running;
    private volatile boolean stopped;

    FetchLoop(Engine engine) {
        this.engine = engine;
    }

    /** Queues a task, unless the loop has stopped. Thread safe. */
    void execute(Runnable task) {
        AgentRunner.Running thread = running != null ? running : start();
        if (thread != null && !stopped) {
            tasks.add(task);
            thread.wake();
        }
    }

    private synchronized AgentRunner.@Nullable Running start() {
        if (running == null && !stopped) {
            running = engine.startAgent(this);
        }
        return running;
    }

    /** Passes the outcome of a future to one of two callbacks, on this loop. Thread safe. */
    <T> void whenComplete(CompletableFuture<T> future, Consumer<T> onValue, Consumer<FlotillaException> onFailure) {
        var unused = future.whenComplete((value, cause) -> execute(() -> {
            if (cause == null) {
                onValue.accept(value);
            } else {
                onFailure.accept(Futures.toFlotillaException(cause));
            }
        }));
    }

    /** Runs a task after a delay. Call on this loop. */
    Timer schedule(long delayMs, Runnable task) {
        Timer timer = new Timer(engine.clock().nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs), timerCount++, task);
        timers.add(timer);
        return timer;
    }

    /** Cancels a timer, if there is one. Call on this loop. */
    void cancel(@Nullable Timer timer) {
        if (timer != null) {
            timers.remove(timer);
        }
    }

    /** Stops the loop, and drops its tasks. Returns false if it is still running after {@code timeoutMs}. */
    boolean stop(long timeoutMs) {
        synchronized (this) {
            stopped = true;
        }
        AgentRunner.Running thread = running;
        return thread == null || thread.stop(timeoutMs);
    }

    boolean isStopped() {
        return stopped;
    }

    @Override
    public int doWork() {
        int done = 0;
        for (; done < TASKS_PER_ITERATION && !stopped && !tasks.isEmpty(); done++) {
            tasks.remove().run();
        }
        long nowNs = engine.clock().nanoTime();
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
        return "subscriptions";
    }
}
