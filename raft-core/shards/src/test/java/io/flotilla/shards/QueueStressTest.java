package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.operator.ShardInspector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Sinks that fail, hang or are slow, and timers that are late or costly, on simulated hosts. */
@Tag("long")
@Tag("virtual")
class QueueStressTest extends ScriptedCluster {
    private final List<EventBatch> held = new ArrayList<>();

    @Test
    void eventThatFailsOrHangsHoldsBackOnlyItsKey() {
        boolean[] broken = {true};
        cluster.sink = batch -> {
            List<String> keys = batch.events().stream().map(Event::keyText).toList();
            if (broken[0] && keys.contains("hangs")) {
                return new CompletableFuture<>();
            } else if (broken[0] && keys.contains("fails")) {
                throw new ArithmeticException("the reason");
            }
            return CompletableFuture.completedFuture(events.addAll(batch.events()));
        };
        cluster.bootstrap();
        resize(1);
        List.of("fails", "hangs").forEach(key -> run(key, "emit 1;emit 2"));
        Workload.KEYS.forEach(key -> run(key, "emit e"));
        cluster.stage.runFor(30_000);
        for (int i = 0; i < 20; i++) {
            run("fails", "emit " + (3 + i));
            run("other", "emit e");
            cluster.stage.runFor(300);
            assertThat(events).hasSize(Workload.KEYS.size() + i + 1);
        }
        assertThat(cluster.problems()).isEmpty();
        assertThat(status().warnings().toString())
                .contains("the events of 2 keys wait")
                .doesNotContain("the reason");
        assertThat(backlog().get(0).note()).contains("the reason");

        broken[0] = false;
        events.clear();
        cluster.stage.runFor(15_000);
        assertThat(events.stream()
                        .filter(event -> event.keyText().equals("fails"))
                        .map(event -> Integer.valueOf(new String(event.payload(), UTF_8))))
                .containsExactlyElementsOf(IntStream.rangeClosed(1, 22).boxed().toList());
        assertThat(total(ShardStatus.Hidden::events)).isZero();
    }

    @Test
    void keyThatHasCaughtUpGetsNoOlderEventAfterAnotherKeyFails() {
        CompletableFuture<Boolean> other = new CompletableFuture<>();
        boolean[] broken = {true};
        cluster.sink = batch -> {
            if (batch.events().get(0).keyText().equals("other")) {
                broken[0] = false;
                return other;
            } else if (batch.events().get(0).keyText().equals("fine")) {
                return CompletableFuture.completedFuture(true);
            } else if (broken[0]) {
                throw new ArithmeticException();
            }
            boolean repeated = payloads().contains("3");
            events.addAll(batch.events());
            if (payloads().contains("3")) {
                other.completeExceptionally(new ArithmeticException());
            }
            CompletableFuture<Boolean> done = new CompletableFuture<>();
            cluster.scheduler.schedule(repeated ? 500 : 0, () -> done.complete(true));
            return done;
        };
        cluster.bootstrap().stage.runFor(3_000);
        resize(1);
        run("k", "emit 1");
        cluster.stage.runFor(500);
        run("fine", "emit e;emit e"); // lets the batches grow again
        cluster.stage.runFor(1_500);
        String hold =
                cluster.await(cluster.service("h1").holdDeliveries(TIMEOUT)).orElseThrow();
        run("other", "emit e");
        run("k", "emit 2;emit 3");
        cluster.await(cluster.service("h1").endHold(hold, TIMEOUT));
        cluster.stage.runFor(15_000);

        assertThat(payloads()).containsExactly("1", "2", "3");
    }

    @Test
    void sinkThatFailsForAllKeysBacksOffAndIsAProblem() {
        int[] calls = {0};
        cluster.sink = EventSink.forEach(event -> {
            calls[0]++;
            throw new ArithmeticException();
        });
        cluster.bootstrap();
        resize(1);
        Workload.KEYS.forEach(key -> run(key, "emit e"));
        for (int minute = 0; minute < 2; minute++) {
            calls[0] = 0;
            cluster.stage.runFor(60_000);
            assertThat(calls[0]).isLessThan(130);
            assertThat(cluster.problems(ProblemKind.EVENTS_WAIT)).isNotEmpty();
        }
    }

    @Test
    void handlerGetsOnlyTheEventThatKeepsFailing() {
        List<String> handled = new ArrayList<>();
        cluster.adjust = builder -> builder.undeliverableEvents(
                Duration.ofSeconds(20), (event, failure) -> handled.add(event.keyText() + " " + failure.getMessage()));
        cluster.sink = EventSink.forEach(event -> {
            if (Arrays.equals(event.payload(), bytes("bad"))) {
                throw new ArithmeticException("why");
            }
            events.add(event);
        });
        cluster.bootstrap();
        run("k", "emit 1;emit bad;emit 2");
        cluster.stage.runFor(19_000);
        assertThat(handled).isEmpty();

        cluster.stage.runFor(30_000);
        assertThat(handled).containsExactly("k why");
        assertThat(payloads()).containsExactly("1", "2");
        assertThat(total(ShardStatus.Hidden::events)).isZero();
    }

    @Test
    void batchIsCancelledByItsTimeoutAChangeOfLeaderAndAMove() {
        cluster.sink = batch -> {
            held.add(batch);
            return new CompletableFuture<>();
        };
        cluster.adjust = builder -> builder.sinkTimeout(Duration.ofMinutes(1));
        cluster.bootstrap();
        run(keysOf(FIRST + 1).get(0), "emit e");
        expectCancellation(() -> cluster.stage.runFor(60_000));
        expectCancellation(() -> {
            String follower = hostsOf(FIRST + 1).stream()
                    .filter(id -> host(id).info(FIRST + 1).replicaRole() == ReplicaRole.FOLLOWER)
                    .findFirst()
                    .orElseThrow();
            cluster.await(host("h1").groups().transferLeadership(FIRST + 1, follower, TIMEOUT));
        });
        expectCancellation(() -> resize(1));
    }

    @Test
    void sinkThatReturnsFromACancelledBatchLosesNoEvent() {
        CompletableFuture<Boolean> first = new CompletableFuture<>();
        cluster.sink = batch -> {
            held.add(batch);
            return held.size() == 1 ? first : CompletableFuture.completedFuture(events.addAll(batch.events()));
        };
        cluster.adjust = builder -> builder.sinkTimeout(Duration.ofMinutes(5));
        cluster.bootstrap().stage.runFor(3_000);
        resize(1);
        run("a", "send a put_0");
        String hold =
                cluster.await(cluster.service("h1").holdDeliveries(TIMEOUT)).orElseThrow();
        List<String> keys = Workload.KEYS.subList(0, 12);
        keys.forEach(key -> run(key, "emit e"));
        cluster.await(cluster.service("h1").endHold(hold, TIMEOUT));
        cluster.stage.runFor(500);
        resize(2);
        assertThat(held.get(0).isCancelled()).isTrue();

        first.complete(true);
        cluster.stage.runFor(3_000);
        assertThat(events.stream().map(Event::keyText)).containsAll(keys);
    }

    @Test
    void slowSinkRepeatsNothingAndRaisesNoAlarm() {
        cluster.adjust = builder -> builder.sinkTimeout(Duration.ofSeconds(30));
        cluster.sink = batch -> {
            CompletableFuture<Boolean> done = new CompletableFuture<>();
            cluster.scheduler.schedule(
                    200L * batch.events().size(), () -> done.complete(events.addAll(batch.events())));
            return done;
        };
        cluster.bootstrap();
        run("k", "emit e;".repeat(900));
        for (int second = 0; second < 200; second++) {
            cluster.stage.runFor(1_000);
            assertThat(cluster.problems()).isEmpty();
        }
        assertThat(events).hasSize(900);
    }

    @Test
    void commandsRunBetweenCostlyTimersWhoseDelayIsReported() {
        cluster.close();
        cluster = new ShardStage(1, 1, true);
        cluster.machines = () -> new Scripts() {
            @Override
            public void onTimer(String name, Partition partition) {
                cluster.work(name.equals("slow") ? 1_100 : 20);
            }
        };
        cluster.bootstrap();
        run(
                "tenant",
                IntStream.range(0, 1_000).mapToObj(i -> "timer t" + i + " 10;").collect(Collectors.joining()));
        for (long endMs = cluster.stage.nowMs() + 12_000; cluster.stage.nowMs() < endMs; ) {
            long startMs = cluster.stage.nowMs();
            run("other", "put a");
            assertThat(cluster.stage.nowMs() - startMs).isLessThan(500);
        }
        assertThat(status().warnings().toString()).contains("s overdue");
        assertThat(backlog())
                .allMatch(item -> Arrays.equals(item.key(), bytes("tenant")))
                .extracting(ShardItem::kind)
                .containsOnly(ShardItem.Kind.TIMER, ShardItem.Kind.SLOW);

        run("sleeper", "timer slow 1");
        cluster.stage.runFor(15_000);
        assertThat(total(ShardStatus.Hidden::timers)).isZero();
        assertThat(backlog())
                .filteredOn(item -> !Arrays.equals(item.key(), bytes("tenant"))) // it is named for a while as busy
                .singleElement()
                .matches(item -> item.kind() == ShardItem.Kind.SLOW && Arrays.equals(item.key(), bytes("sleeper")));
    }

    @Test
    void hostChecksItsOwnCommands() {
        cluster.bootstrap();
        assertThatThrownBy(() -> cluster.await(cluster.on("h1").propose(bytes("k"), new byte[1], TIMEOUT)))
                .hasCauseInstanceOf(FlotillaException.InvalidRequest.class);
        assertThat(run("k", "put a")).isEqualTo("a");
    }

    @Test
    void inspectionRequiresTheAdministratorRole() {
        ShardInspector web = ShardInspector.of(cluster.bootstrap().client("web"), cluster.scheduler);
        run("k", "send j timer_t_-1");
        cluster.stage.runFor(1_000);
        String id = new String(backlog().get(0).name(), UTF_8);
        ShardInspector.Found found = cluster.await(
                ShardInspector.of(cluster.client("ops"), cluster.scheduler).find(id, TIMEOUT));

        for (CompletableFuture<?> call : List.of(
                web.key(bytes("k"), null, 1, TIMEOUT), web.backlog(null, 1, TIMEOUT), web.skip(found, TIMEOUT))) {
            assertThatThrownBy(() -> cluster.await(call)).hasCauseInstanceOf(FlotillaException.PermissionDenied.class);
        }
    }

    private void expectCancellation(Runnable cause) {
        cluster.stage.runFor(2_000);
        EventBatch batch = held.get(held.size() - 1);
        assertThat(batch.isCancelled()).isFalse();
        cause.run();
        cluster.stage.runFor(500);
        assertThat(batch.isCancelled()).isTrue();
        assertThatThrownBy(() -> EventSink.forEach(events::add).deliver(batch))
                .isInstanceOf(CancellationException.class);
    }
}
