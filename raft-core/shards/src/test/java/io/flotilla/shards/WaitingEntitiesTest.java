package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Query;
import io.flotilla.entities.View;
import io.flotilla.statemachine.NotYet;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Queries of entities that wait. The campaign has {@code -Dentities.seeds} seeds, from {@code -Dentities.first}. */
@Tag("long")
@Tag("virtual")
class WaitingEntitiesTest {
    private static final Duration LONG = Duration.ofHours(1);
    private static final int KEYS = 10;

    @Kind("bell")
    static final class Bell extends Entity<Bell.State> {
        record State(int rings) {}

        record Ring() implements Command<Integer> {}

        record RingLater() implements Command<Integer> {}

        record Alarm() implements Message {}

        record Remove() implements Command<Integer> {}

        record After(int rings) implements Query<Integer> {}

        record UntilRemoved() implements Query<Integer> {}

        private final AtomicInteger lookups;

        Bell(AtomicInteger lookups) {
            this.lookups = lookups;
        }

        @Override
        protected State initialState() {
            return new State(0);
        }

        Integer on(Ring ring, Context<State> bell) {
            return bell.set(new State(bell.state().rings + 1)).rings;
        }

        Integer on(RingLater later, Context<State> bell) {
            bell.setTimer(new Alarm(), Duration.ofSeconds(5));
            return 0;
        }

        void on(Alarm alarm, Context<State> bell) {
            bell.set(new State(bell.state().rings + 1));
        }

        Integer on(Remove remove, Context<State> bell) {
            bell.delete();
            return 0;
        }

        Integer on(After after, View<State> bell) {
            lookups.incrementAndGet();
            if (bell.state().rings <= after.rings) {
                throw NotYet.signal();
            }
            return bell.state().rings;
        }

        Integer on(UntilRemoved until, View<State> bell) {
            if (bell.exists()) {
                throw NotYet.signal();
            }
            return 0;
        }
    }

    /** @param floor the rings that were acknowledged before the call */
    private record Waiter(int key, int after, int floor, CompletableFuture<Integer> answer) {}

    private final AtomicInteger lookups = new AtomicInteger();

    private ShardStage stageOf(long seed) {
        ShardStage cluster = new ShardStage(seed, 2);
        cluster.machinesOf = _ -> Entities.of(new Bell(lookups)).get();
        return cluster;
    }

    private static EntityClient<Bell> clientOf(ShardStage cluster) {
        return EntityClient.of(Shards.of(cluster.client("web"), cluster.scheduler), Bell.class)
                .withTimeout(LONG);
    }

    static LongStream seeds() {
        long first = Long.getLong("entities.first", 1);
        return LongStream.range(first, first + Math.max(1, Integer.getInteger("entities.seeds", 20) / 4));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void waitersAreAnsweredAfterMovesAndFaults(long seed, @TempDir Path directory) {
        SplittableRandom random = new SplittableRandom(seed);
        try (ShardStage cluster = stageOf(seed)) {
            if (seed % 4 == 0) {
                cluster.useRocksDb(directory);
            }
            EntityClient<Bell> bells = clientOf(cluster.bootstrap());
            cluster.stage.setDelays(random.nextInt(3) * 10L);
            int[] rings = new int[KEYS];
            List<Waiter> waiters = new ArrayList<>();
            for (int round = 0; round < 8; round++) {
                injectFault(cluster, random);
                for (int step = 0; step < 15; step++) {
                    int key = random.nextInt(KEYS);
                    int after = rings[key] + random.nextInt(3);
                    waiters.add(new Waiter(key, after, rings[key], bells.query("b" + key, new Bell.After(after))));
                    if (random.nextInt(8) == 0) {
                        waiters.get(random.nextInt(waiters.size())).answer.cancel(false);
                    }
                    cluster.stage.runFor(random.nextInt(30));
                    rings[key] = cluster.await(bells.call("b" + key, round + "/" + step, new Bell.Ring()));
                }
                cluster.stage.heal();
                ShardStage.HOSTS.stream()
                        .filter(id -> !cluster.up().contains(id))
                        .forEach(cluster::start);
                cluster.awaitSettled();
                cluster.stage.runFor(8_000);
                waiters.removeIf(waiter -> waiter.answer.isCancelled());
                waiters.forEach(waiter -> check(waiter, rings[waiter.key]));
            }
        }
    }

    private static void injectFault(ShardStage cluster, SplittableRandom random) {
        String host = "h" + (2 + random.nextInt(3)); // the client shares the links of h1
        if (random.nextBoolean()) {
            var _ = cluster.on(host).startResize(1 + random.nextInt(4), ShardRun.SHORT);
            cluster.stage.runFor(random.nextInt(600));
        }
        switch (random.nextInt(3)) {
            case 0 -> cluster.crash(host);
            case 1 ->
                cluster.stage.partition(
                        List.of(host),
                        cluster.up().stream().filter(id -> !id.equals(host)).toList());
            default -> cluster.stage.runFor(random.nextInt(70_000));
        }
    }

    private static void check(Waiter waiter, int rings) {
        if (rings <= waiter.after) {
            assertThat(waiter.answer).as("%s", waiter).isNotDone();
        } else {
            assertThat(waiter.answer).as("%s", waiter).isCompleted();
            assertThat(waiter.answer.resultNow()).isBetween(Math.max(waiter.after + 1, waiter.floor), rings);
        }
    }

    @Test
    void onlyAChangeOfItsKeyRunsAQueryAgain() {
        try (ShardStage cluster = stageOf(1)) {
            EntityClient<Bell> bells = clientOf(cluster.bootstrap());
            cluster.await(bells.call("busy", new Bell.Ring()));
            cluster.awaitSettled();
            var waiters = IntStream.range(0, 50)
                    .mapToObj(i -> bells.query("b" + i, new Bell.After(0)))
                    .toList();
            var removal = bells.query("busy", new Bell.UntilRemoved());
            cluster.stage.runFor(1_000);
            lookups.set(0);

            IntStream.range(0, 20).forEach(_ -> cluster.await(bells.call("busy", new Bell.Ring())));
            cluster.stage.runFor(1_000);
            assertThat(lookups).hasValue(0);

            cluster.await(bells.call("busy", new Bell.Remove()));
            cluster.await(bells.call("b7", new Bell.RingLater()));
            cluster.stage.runFor(8_000);
            assertThat(removal).isCompleted();
            assertThat(waiters).filteredOn(CompletableFuture::isDone).containsExactly(waiters.get(7));
        }
    }

    @Test
    void deadlineIsNoOutage() {
        try (ShardStage cluster = stageOf(1)) {
            var waiter = clientOf(cluster.bootstrap())
                    .withTimeout(Duration.ofSeconds(100))
                    .query("b", new Bell.After(0));

            cluster.stage.runFor(99_000);
            assertThat(waiter).isNotDone();
            assertThat(cluster.problems()).isEmpty();
            cluster.stage.runFor(1_100);
            assertThat(waiter.exceptionNow()).isInstanceOf(FlotillaException.StillWaiting.class);
        }
    }

    @Test
    void queryWaitsInMemoryOnTheTestsClockButAnExportCannot() {
        var memory = InMemoryShards.of(Entities.of(new Bell(lookups)));
        var bells = EntityClient.of(memory.shards(), Bell.class).withTimeout(Duration.ofSeconds(10));
        var first = bells.query("b", new Bell.After(0));
        var second = bells.query("b", new Bell.After(1));

        bells.call("b", new Bell.RingLater()).join();
        memory.advance(Duration.ofSeconds(9));
        assertThat(first).isCompletedWithValue(1);
        assertThat(second).isNotDone();
        memory.advance(Duration.ofSeconds(1));

        assertThat(second.exceptionNow()).isInstanceOf(FlotillaException.StillWaiting.class);
        assertThatThrownBy(() -> bells.export(new Bell.After(1)).toList()).hasMessageContaining("can wait");
    }
}
