package io.flotilla.shards;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Lets event handlers block on simulated time, and ignore interrupts. Each call has a thread, which runs only while the
 * simulation waits for it, so a run stays repeatable.
 */
final class BlockingCalls implements AutoCloseable {
    static final long FOREVER = Long.MAX_VALUE;

    private record Call(String host, ShardScheduler time, Semaphore resumed) {}

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Semaphore yielded = new Semaphore(0);
    private final List<Call> blocked = new ArrayList<>();
    private @Nullable Call current;
    private boolean closed;

    /** Call it before the cluster starts. */
    BlockingCalls(ShardStage cluster) {
        BiFunction<String, ShardScheduler, ShardService> services = cluster.services;
        cluster.services = (id, time) -> services.apply(id, wrap(id, time));
    }

    /** The host of the calling handler. */
    String host() {
        return Objects.requireNonNull(current).host;
    }

    /** Blocks the calling handler. If its host crashes meanwhile, it returns only at {@link #close}. */
    void block(long ms) {
        Call call = Objects.requireNonNull(current);
        if (closed || ms == 0) {
            return;
        } else if (ms != FOREVER) {
            call.time.schedule(ms, () -> resume(call));
        }
        blocked.add(call);
        yielded.release();
        call.resumed.acquireUninterruptibly();
    }

    @Override
    public void close() {
        closed = true;
        List.copyOf(blocked).forEach(this::resume);
        threads.shutdown();
    }

    private void resume(Call call) {
        blocked.remove(call);
        current = call;
        call.resumed.release();
        yielded.acquireUninterruptibly();
    }

    private void start(Call call, Runnable task) {
        current = call;
        threads.execute(() -> {
            task.run(); // a FutureTask throws nothing
            yielded.release();
        });
        yielded.acquireUninterruptibly();
    }

    /** The calls of the sink are the service's only tasks of the type {@link FutureTask}. */
    private ShardScheduler wrap(String host, ShardScheduler time) {
        return new ShardScheduler() {
            @Override
            public long nowMs() {
                return time.nowMs();
            }

            @Override
            public long wallClockMs() {
                return time.wallClockMs();
            }

            @Override
            public long random() {
                return time.random();
            }

            @Override
            public void schedule(long delayMs, Runnable task) {
                time.schedule(
                        delayMs,
                        task instanceof FutureTask ? () -> start(new Call(host, time, new Semaphore(0)), task) : task);
            }
        };
    }
}
