package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.config.Limits;
import io.flotilla.shards.Scripts.Script;
import io.flotilla.shards.client.BulkLoad;
import io.flotilla.shards.client.LoadShare;
import io.flotilla.shards.format.Ranges;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BulkLoadTest {
    private final TypedShards<Script, String, String> shards =
            TypedShards.of(InMemoryShards.of(new Scripts()).shards(), Scripts.CODEC);
    /** Group 1 has the hash 0, and group 2 the hash 1. */
    private Ranges owners = Ranges.EMPTY.with(0, 1, 1).with(1, Ranges.END, 2);

    private final LoadShare share = new LoadShare(() -> owners, 4 << 20);
    /** The commands in flight of {@link #load}. */
    private final Map<Integer, CompletableFuture<Boolean>> inFlight = new TreeMap<>();

    private final List<Runnable> timers = new ArrayList<>();
    private long nowMs;
    private final ShardScheduler scheduler = new ShardScheduler() {
        @Override
        public long nowMs() {
            return nowMs;
        }

        @Override
        public void schedule(long delayMs, Runnable task) {
            timers.add(task);
        }
    };

    private static LoadReport<?> reportOfFailed(Executable load) {
        return assertThrows(LoadFailedException.class, load).report();
    }

    @Test
    void loadReportsEachResultAndFailure() {
        List<String> results = new ArrayList<>();
        List<KeyedCommand<Script>> commands = List.of(
                new KeyedCommand<>("k", "id", new Script("put a")),
                new KeyedCommand<>("", new Script("put b")),
                new KeyedCommand<>("k", "id", new Script("put a")),
                new KeyedCommand<>("k", new Script("timer t -1")),
                new KeyedCommand<>("k", new Script("put c")));

        LoadReport<?> report =
                reportOfFailed(() -> shards.proposeAll(commands, 3, TIMEOUT, (command, result) -> results.add(result)));

        assertThat(results).containsExactly("a", "a", "ac");
        assertThat(report.applied()).isEqualTo(3);
        assertThat(report.complete()).isFalse();
        assertThat(report.inputLeft()).isFalse();
        assertThat(report.failures())
                .allMatch(failure -> failure.cause() instanceof FlotillaException.InvalidRequest)
                .extracting(LoadReport.Failure::index)
                .containsExactly(1L, 3L);
    }

    @Test
    void endlessFailuresStopTheLoad() {
        LoadReport<?> report = reportOfFailed(() ->
                shards.proposeAll(Stream.generate(() -> new KeyedCommand<>("", new Script(""))), 10));

        assertThat(report.complete()).isFalse();
        assertThat(report.inputLeft()).isTrue();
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
                share,
                each -> new BulkLoad.Request<>(0, 0, left -> {
                    sent.add(each.command());
                    return each.command() == 0
                            ? CompletableFuture.failedFuture(
                                    new FlotillaException.DeadlineExceeded(Outcome.UNKNOWN, "late"))
                            : CompletableFuture.completedFuture(true);
                }),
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
        BulkLoad<Integer, Boolean> load = new BulkLoad<>(
                IntStream.range(0, 9)
                        .mapToObj(i -> new KeyedCommand<>(i < 2 ? "same" : "k" + i, i))
                        .iterator(),
                3,
                TIMEOUT,
                scheduler,
                share,
                each -> new BulkLoad.Request<>(
                        0, 0, left -> calls.computeIfAbsent(each.command(), any -> new CompletableFuture<>())),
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

    @Test
    void loadsTogetherLeaveHalfOfEachSessionWindow() {
        var first = load(0, 4_096, 1, 2);
        var second = load(10_000, 4_096, 1, 2);

        assertThat(first.advance()).isNotDone();
        var secondWaits = second.advance();
        assertThat(inFlight).hasSize(Limits.SESSION_WINDOW);
        assertThat(secondWaits).isNotDone();

        succeed(0);
        assertThat(secondWaits).isCompletedWithValue(true);
        assertThat(second.advance()).isNotDone();
        assertThat(inFlight).hasSize(Limits.SESSION_WINDOW).containsKey(10_000);
    }

    @Test
    void commandsWithoutARouteCountForEveryGroup() {
        Ranges known = owners;
        owners = Ranges.EMPTY;
        var load = load(0, 4_096, 1, 2);
        assertThat(load.advance()).isNotDone();

        owners = known;
        assertThat(load.advance()).isNotDone();

        assertThat(inFlight).hasSize(Limits.SESSION_WINDOW / 2);
    }

    @ParameterizedTest
    @CsvSource({"65536, 16", "3000000, 1"})
    void loadHoldsAQuarterOfTheCallersMemoryOrOneCommand(int bytes, int fitting) {
        assertThat(load(0, 256, bytes, 2).advance()).isNotDone();

        assertThat(inFlight).hasSize(fitting);
    }

    @Test
    void outageEndsTheLoadAfterOneTimeout() {
        var load = load(0, 600, 1, 1);
        assertThat(load.advance()).isNotDone();

        nowMs += TIMEOUT.toMillis();
        List.copyOf(inFlight.keySet()).forEach(this::timeOut);

        LoadReport<Integer> report = finish(load);
        assertThat(report.complete()).isFalse();
        assertThat(report.failures()).hasSize(600);
        assertThat(report.failures().subList(0, 512))
                .allMatch(each -> each.cause().outcome() == Outcome.UNKNOWN);
        assertThat(report.failures().subList(512, 600))
                .allMatch(each -> each.cause().outcome() == Outcome.NOT_APPLIED)
                .allSatisfy(each -> assertThat(each.cause()).hasMessageContainingAll("not sent", "outage: late"));
    }

    @Test
    void outageOfOneGroupEndsTheLoadToo() {
        var load = load(0, 2, 1, 2);
        assertThat(load.advance()).isNotDone();

        nowMs += TIMEOUT.toMillis();
        succeed(1);
        timeOut(0);

        LoadReport<Integer> report = finish(load);
        assertThat(report.complete()).isFalse();
        assertThat(report.applied()).isEqualTo(1);
    }

    @Test
    void timeoutInAGroupThatAppliesOtherCommandsIsNoOutage() {
        var load = load(0, 2, 1, 1);
        assertThat(load.advance()).isNotDone();

        nowMs += TIMEOUT.toMillis();
        succeed(1);
        timeOut(0);

        assertThat(load.advance()).isNotDone();
        assertThat(inFlight).containsOnlyKeys(2, 3);
    }

    @Test
    void groupThatStaysBusyEndsTheLoad() {
        var load = load(0, 1, 1, 1);
        assertThat(load.advance()).isNotDone();

        nowMs += TIMEOUT.toMillis() - 1;
        Objects.requireNonNull(inFlight.remove(0)).completeExceptionally(new FlotillaException.Busy("disk full"));

        assertThat(finish(load).complete()).isFalse();
    }

    /** An endless load of different keys, which go to the groups in turn. */
    private BulkLoad<Integer, Boolean> load(int first, int window, int bytes, int groups) {
        return new BulkLoad<>(
                Stream.iterate(first, i -> i + 1)
                        .map(i -> new KeyedCommand<>("k" + i, i))
                        .iterator(),
                window,
                TIMEOUT,
                scheduler,
                share,
                each -> new BulkLoad.Request<>(
                        each.command() % groups,
                        bytes,
                        left -> inFlight.computeIfAbsent(each.command(), any -> new CompletableFuture<>())),
                (each, result) -> {});
    }

    private void succeed(int command) {
        Objects.requireNonNull(inFlight.remove(command)).complete(true);
    }

    private void timeOut(int command) {
        Objects.requireNonNull(inFlight.remove(command))
                .completeExceptionally(new FlotillaException.DeadlineExceeded(Outcome.UNKNOWN, "late"));
    }

    /** Ends a load that has nothing in flight, and must send nothing more. */
    private LoadReport<Integer> finish(BulkLoad<Integer, Boolean> load) {
        for (boolean running = true; running; ) {
            CompletableFuture<Boolean> next = load.advance();
            assertThat(inFlight).isEmpty();
            assertThat(next).isDone();
            running = next.join();
        }
        return load.report();
    }
}
