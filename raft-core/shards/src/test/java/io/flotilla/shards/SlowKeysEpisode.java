package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** A steady load on keys with slow handlers, at 40 % of their capacity, through the faults of an {@link EntityRun}. */
final class SlowKeysEpisode {
    static final String RECOVERS = "a slow key answers every call from two timeouts after the last fault";

    private static final long STALL_MS = 5_000;
    private static final long LONGEST_TIMEOUT_MS = 4_000;

    @Kind("meter")
    static final class Meter extends Entity<Meter.State> {
        record State(int count) {}

        record Count(long workMs) implements Command<Integer> {}

        private final ShardStage cluster;

        Meter(ShardStage cluster) {
            this.cluster = cluster;
        }

        int on(Count count, Context<State> meter) {
            int before = meter.state().count;
            cluster.work(count.workMs);
            return meter.set(new State(before + 1)).count;
        }
    }

    private final ShardStage cluster;
    /** By the time of the key's handler. */
    private final Map<Long, SteadyCalls> loads = new TreeMap<>();

    private final Set<Long> stallsNext = new TreeSet<>();
    private final List<String> answers = new ArrayList<>();

    /** Starts the load. Every second call has a request id. */
    SlowKeysEpisode(ShardStage cluster, Shards client) {
        this.cluster = cluster;
        for (long workMs : new long[] {25, 80, 400}) {
            var meters = EntityClient.of(client, Meter.class).withTimeout(Duration.ofMillis(timeoutMs(workMs)));
            String id = "m" + workMs;
            loads.put(workMs, new SteadyCalls(cluster.scheduler, workMs * 5 / 2, number -> {
                var command = new Meter.Count(stallsNext.contains(workMs) ? STALL_MS : workMs);
                stallsNext.remove(workMs);
                return (number % 2 == 0 ? meters.call(id, command) : meters.call(id, "r" + number, command))
                        .thenAccept(count -> answers.add(id + ":" + count));
            }));
        }
    }

    /** Call it when all other faults have ended. A stall of each key is then the last one. */
    void checkRecovery() {
        stallsNext.addAll(loads.keySet());
        cluster.stage.runFor(1_000 + STALL_MS); // each key gets its next call within a second
        long endMs = cluster.stage.nowMs();
        cluster.stage.runFor(4 * LONGEST_TIMEOUT_MS);
        loads.values().forEach(SteadyCalls::stop);
        cluster.stage.runFor(2 * LONGEST_TIMEOUT_MS);
        loads.forEach((workMs, calls) -> {
            assertThat(calls.isIdle()).as("each call ends").isTrue();
            assertThat(calls.since(endMs + 2 * timeoutMs(workMs)))
                    .as("%s: a handler of %d ms", RECOVERS, workMs)
                    .isNotEmpty()
                    .allMatch(SteadyCalls.Ended::isAnswered);
        });
        assertThat(answers).as(EntityHistory.SERIAL).doesNotHaveDuplicates();
    }

    private static long timeoutMs(long workMs) {
        return Math.max(2_000, 10 * workMs);
    }
}
