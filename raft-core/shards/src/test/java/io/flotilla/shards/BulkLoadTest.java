package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.shards.Scripts.Script;
import io.flotilla.shards.client.BulkLoad;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BulkLoadTest {
    private final TypedShards<Script, String, String> shards =
            TypedShards.of(InMemoryShards.of(new Scripts()).shards(), Scripts.CODEC);

    @Test
    void loadReportsEachResultAndFailure() {
        List<String> results = new ArrayList<>();
        List<KeyedCommand<Script>> commands = List.of(
                new KeyedCommand<>("k", "id", new Script("put a")),
                new KeyedCommand<>("", new Script("put b")),
                new KeyedCommand<>("k", "id", new Script("put a")),
                new KeyedCommand<>("k", new Script("timer t -1")),
                new KeyedCommand<>("k", new Script("put c")));

        LoadReport<Script> report = shards.proposeAll(commands, 3, TIMEOUT, (command, result) -> results.add(result));

        assertThat(results).containsExactly("a", "a", "ac");
        assertThat(report.applied()).isEqualTo(3);
        assertThat(report.complete()).isTrue();
        assertThat(report.failures())
                .allMatch(failure -> failure.cause() instanceof FlotillaException.InvalidRequest)
                .extracting(LoadReport.Failure::index)
                .containsExactly(1L, 3L);
    }

    @Test
    void endlessFailuresStopTheLoad() {
        LoadReport<Script> report =
                shards.proposeAll(Stream.generate(() -> new KeyedCommand<>("", new Script(""))), 10);

        assertThat(report.complete()).isFalse();
        assertThat(report.failures()).hasSize(LoadReport.MAX_FAILURES + 9);
        assertThatThrownBy(() -> shards.proposeAll(List.of(), 0)).isInstanceOf(FlotillaException.InvalidRequest.class);
    }

    @Test
    void commandNeverOvertakesAnUnresolvedCommandOfItsKey() {
        List<Integer> sent = new ArrayList<>();
        BulkLoad<Integer, Boolean> load = new BulkLoad<>(
                IntStream.range(0, 6)
                        .mapToObj(i -> new KeyedCommand<>("k" + i % 2, i))
                        .iterator(),
                3,
                TIMEOUT,
                ShardScheduler.SYSTEM,
                (each, left) -> {
                    sent.add(each.command());
                    return each.command() == 0
                            ? CompletableFuture.failedFuture(
                                    new FlotillaException.DeadlineExceeded(Outcome.UNKNOWN, "late"))
                            : CompletableFuture.completedFuture(true);
                },
                (each, result) -> {});
        boolean running = true;
        while (running) {
            running = load.advance().join();
        }

        assertThat(sent).containsExactly(0, 1, 3, 5);
        assertThat(load.report().failures())
                .extracting(failure -> failure.index() + " " + failure.cause().outcome())
                .containsExactly("0 UNKNOWN", "2 NOT_APPLIED", "4 NOT_APPLIED");
    }

    @Test
    void windowBoundsTheCallsAndBusyKeepsTheOrderOfAKey() {
        Map<Integer, CompletableFuture<Boolean>> calls = new TreeMap<>();
        List<Runnable> timers = new ArrayList<>();
        ShardScheduler scheduler = new ShardScheduler() {
            @Override
            public long nowMs() {
                return 0;
            }

            @Override
            public void schedule(long delayMs, Runnable task) {
                timers.add(task);
            }
        };
        BulkLoad<Integer, Boolean> load = new BulkLoad<>(
                IntStream.range(0, 9)
                        .mapToObj(i -> new KeyedCommand<>(i < 2 ? "same" : "k" + i, i))
                        .iterator(),
                3,
                TIMEOUT,
                scheduler,
                (each, left) -> calls.computeIfAbsent(each.command(), any -> new CompletableFuture<>()),
                (each, result) -> {});
        assertThat(load.advance()).isNotDone();
        assertThat(calls).containsOnlyKeys(0, 2);

        Objects.requireNonNull(calls.remove(0)).completeExceptionally(new FlotillaException.Busy("full"));
        assertThat(load.advance()).isNotDone();
        assertThat(calls).containsOnlyKeys(2);
        timers.forEach(Runnable::run);
        assertThat(load.advance()).isNotDone();
        assertThat(calls).containsOnlyKeys(0, 2);

        Objects.requireNonNull(calls.remove(0)).complete(true);
        assertThat(load.advance()).isNotDone();
        assertThat(calls).containsOnlyKeys(1, 2, 3);
    }
}
