package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardLimits;
import io.flotilla.shards.format.ShardState;
import io.flotilla.sim.Setting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Prints the rate of a move of 4 KB partitions, its longest pause and the longest write, in simulated time. */
class MoveBenchmark {
    private static final int KEYS = 20_000;
    private static final int BYTES = 4_000;
    private static final int AT_ONCE = 500;

    @ParameterizedTest
    @ValueSource(ints = {0, 80})
    void move(int roundTripMs) {
        ShardStage cluster = new ShardStage(
                1,
                2,
                shape -> shape.with(Setting.TCP, 1)
                        .with(Setting.ROUND_TRIP_US, 1_000L * roundTripMs)
                        .with(Setting.LINK_KBIT, 1_000_000));
        cluster.limits = ShardLimits.DEFAULT;
        Shards shards = cluster.bootstrap().on("h1");
        List<byte[]> keys = IntStream.iterate(0, number -> number + 1)
                .mapToObj(number -> Lists.bytes("key" + number))
                .filter(key -> RowKeys.hash(key) >= Ranges.END / 2)
                .limit(KEYS)
                .toList();
        for (int first = 0; first < KEYS; first += AT_ONCE) {
            keys.subList(first, first + AT_ONCE).stream()
                    .map(key -> shards.propose(key, new byte[BYTES], TIMEOUT))
                    .toList()
                    .forEach(cluster::await);
        }
        Map<Long, Long> pausesMs = watchPauses(cluster);
        long restMs = cluster.await(timedWrite(cluster, shards, keys.get(0)));
        long startMs = cluster.stage.nowMs();
        var resize = shards.resize(1, Duration.ofHours(1));
        List<CompletableFuture<Long>> writes = new ArrayList<>();
        while (!resize.isDone()) {
            writes.add(timedWrite(cluster, shards, keys.get(writes.size() % KEYS)));
            cluster.stage.runFor(5);
        }
        long ms = cluster.stage.nowMs() - startMs;
        assertThat(resize.join().groups()).hasSize(1);
        System.out.printf(
                Locale.ROOT,
                "round trip %d ms: %.1f MB/s; keys pause for at most %d ms; a write takes %d ms at rest, and at most %d ms%n",
                roundTripMs,
                KEYS * (BYTES / 1e3) / ms,
                Collections.max(pausesMs.values()),
                restMs,
                writes.stream().mapToLong(cluster::await).max().orElseThrow());
        cluster.close();
    }

    /** By the end of each step: the time for which no group has served its keys. */
    private static Map<Long, Long> watchPauses(ShardStage cluster) {
        Map<Long, Long> givenMs = new TreeMap<>();
        Map<Long, Long> pausesMs = new TreeMap<>();
        cluster.around = (group, command, store, update) -> {
            var result = update.call();
            int kind = command.copyBytes()[0];
            long nowMs = cluster.stage.nowMs();
            if (kind == Opcode.GIVE.code()) {
                givenMs.putIfAbsent(ShardState.decode(store.get(RowKeys.state())).given, nowMs);
            } else if (kind == Opcode.TAKE.code()) {
                long taken = ShardState.decode(store.get(RowKeys.state())).taken;
                pausesMs.putIfAbsent(taken, nowMs - givenMs.getOrDefault(taken, nowMs));
            }
            return result;
        };
        return pausesMs;
    }

    private static CompletableFuture<Long> timedWrite(ShardStage cluster, Shards shards, byte[] key) {
        long startMs = cluster.stage.nowMs();
        return shards.propose(key, new byte[1], TIMEOUT).thenApply(result -> cluster.stage.nowMs() - startMs);
    }
}
