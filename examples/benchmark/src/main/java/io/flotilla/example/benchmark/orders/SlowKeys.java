package io.flotilla.example.benchmark.orders;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.View;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.ShardStatus;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/** Measures the calls and timers of healthy keys, beside a hung key and ten slow ones in the same group. */
final class SlowKeys {
    private static final int SLOW_KEYS = 10;
    private static final int HEALTHY_KEYS = 100;
    private static final int RATE = 200;
    private static final long SLOW_MS = 5_000;
    private static final long TIMER_MS = 500;
    /** The key counts as hung for the last part of even a short run. */
    private static final int MIN_SECONDS = 15;

    @Kind("worker")
    static final class Worker extends Entity<Worker.State> {
        record State(int calls, int timers, long latestMs) {}

        record Work(long ms) implements Command<Void> {}

        /** Also sets a timer. */
        record Touch(int number) implements Command<Void> {}

        record Ring(long dueMs) implements Message {}

        record Get() implements Query<State> {}

        void on(Work work, Context<State> worker) {
            for (long endNs = System.nanoTime() + work.ms * 1_000_000; System.nanoTime() - endNs < 0; ) {
                LockSupport.parkNanos(endNs - System.nanoTime());
            }
        }

        void on(Touch touch, Context<State> worker) {
            State state = worker.state();
            worker.set(new State(state.calls + 1, state.timers, state.latestMs));
            worker.setTimer(
                    "t" + touch.number, new Ring(worker.now().toEpochMilli() + TIMER_MS), Duration.ofMillis(TIMER_MS));
        }

        void on(Ring ring, Context<State> worker) {
            State state = worker.state();
            long lateMs = worker.now().toEpochMilli() - ring.dueMs;
            worker.set(new State(state.calls, state.timers + 1, Math.max(state.latestMs, lateMs)));
        }

        State on(Get get, View<State> worker) {
            return worker.state();
        }
    }

    private final Load load;
    private final EntityClient<Worker> workers;
    private final Queue<Integer> latenciesUs = new ConcurrentLinkedQueue<>();
    private final AtomicInteger slowAnswers = new AtomicInteger();
    private volatile boolean ended;
    private int calls;

    SlowKeys(Load load) {
        this.load = load;
        this.workers = EntityClient.of(load.shards, Worker.class).withTimeout(Load.TIMEOUT);
    }

    /** Returns the figures as fields of JSON. The failed calls of healthy keys count in {@link Load#failed}. */
    String measure(int wantedSeconds) {
        int seconds = Math.max(MIN_SECONDS, wantedSeconds);
        List<String> ids = idsOfOneGroup(HEALTHY_KEYS + SLOW_KEYS + 1);
        List<String> healthy = ids.subList(0, HEALTHY_KEYS);
        load.openLoop(() -> callNext(healthy), RATE, wantedSeconds);
        latenciesUs.clear();

        keepCalling(ids.get(ids.size() - 1), (seconds + 2) * 1_000L);
        ids.subList(HEALTHY_KEYS, ids.size() - 1).forEach(id -> keepCalling(id, SLOW_MS));
        load.openLoop(() -> callNext(healthy), RATE, seconds);
        ended = true;

        int[] sortedUs = latenciesUs.stream().mapToInt(us -> us).sorted().toArray();
        long latestMs = healthy.stream().mapToLong(this::latestTimerMs).max().orElseThrow();
        return Load.describe("healthy", sortedUs) + ",\"timers_late_max_ms\":" + latestMs + ",\"slow_answers\":"
                + slowAnswers.get();
    }

    private List<String> idsOfOneGroup(int count) {
        ShardStatus.Group group =
                load.shards.status(Load.TIMEOUT).join().groups().get(0);
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "w" + i)
                .filter(id ->
                        group.ranges().stream().anyMatch(range -> range.contains(("worker/" + id).getBytes(UTF_8))))
                .limit(count)
                .toList();
    }

    /** Each key gets commands and queries in turns. */
    private CompletableFuture<?> callNext(List<String> ids) {
        int number = calls++;
        String id = ids.get(number / 2 % ids.size());
        long startNs = System.nanoTime();
        CompletableFuture<?> call =
                number % 2 == 0 ? workers.call(id, new Worker.Touch(number)) : workers.query(id, new Worker.Get());
        return call.whenComplete((answer, failure) -> latenciesUs.add((int) ((System.nanoTime() - startNs) / 1_000)));
    }

    /** The hung key's calls fail at once after 10 s, so each repetition follows a pause. */
    private void keepCalling(String id, long workMs) {
        var unused = workers.call(id, new Worker.Work(workMs)).whenComplete((answer, failure) -> {
            if (!ended) {
                slowAnswers.addAndGet(failure == null ? 1 : 0);
                ShardScheduler.SYSTEM.schedule(100, () -> keepCalling(id, workMs));
            }
        });
    }

    /** Waits for the key's last timer, so that the latest is not missed. */
    private long latestTimerMs(String id) {
        for (var inTime = Load.within(60); inTime.getAsBoolean(); LockSupport.parkNanos(50_000_000)) {
            Worker.State state = workers.query(id, new Worker.Get()).join();
            if (state.timers == state.calls) {
                return state.latestMs;
            }
        }
        throw new IllegalStateException("the timers of " + id + " have not fired within 60 s");
    }
}
