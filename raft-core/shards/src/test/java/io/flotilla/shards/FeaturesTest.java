package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ClientAccess;
import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.shards.Scripts.Script;
import io.flotilla.shards.format.FindQuery;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.machine.MemoryStore;
import io.flotilla.shards.machine.Step;
import io.flotilla.shards.partition.EventTable;
import io.flotilla.shards.partition.HiddenKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Timers, events, search and request ids on simulated hosts. */
@Tag("long")
@Tag("virtual")
class FeaturesTest {
    private static final long FIRST = Shards.MAP_GROUP + 1;
    private static final List<String> KEYS = Workload.KEYS.subList(0, 20);

    private final ShardStage cluster = new ShardStage(1, 1);
    private final List<String> events = new ArrayList<>();

    FeaturesTest() {
        cluster.machines = Scripts::new;
        cluster.sink = EventSink.forEach(event -> events.add(new String(event.payload(), UTF_8)));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void timersKeepTheirRemainingTimeThroughMovesBetweenGroupsOfDifferentAge() {
        cluster.bootstrap();
        run("old", "timer put_a 60000");
        cluster.stage.runFor(120_000);
        long startMs = cluster.stage.nowMs();
        KEYS.forEach(key -> run(key, "timer emit_e 30000"));
        cluster.stage.runFor(10_000);
        resize(4);
        resize(2);

        assertThat(cluster.stage.runUntil(() -> !events.isEmpty(), 60_000)).isTrue();
        assertThat(cluster.stage.nowMs() - startMs).isGreaterThanOrEqualTo(30_000);
        cluster.stage.runFor(2_000);
        assertThat(events).hasSameSizeAs(KEYS);
    }

    @Test
    void groupsWithOnlyDistantTimersSleep() {
        cluster.bootstrap();
        resize(4);
        cluster.stage.runFor(60_000);
        long idle = asleep();
        KEYS.forEach(key -> run(key, "timer put_a 86400000;emit e"));
        assertThat(cluster.stage.runUntil(() -> asleep() < idle, 5_000)).isTrue();

        cluster.stage.runFor(60_000);

        assertThat(asleep()).isEqualTo(idle);
        assertThat(hidden()).extracting(ShardStatus.Hidden::events).containsOnly(0L);
        assertThat(hidden().stream().mapToLong(ShardStatus.Hidden::timers).sum())
                .isEqualTo(KEYS.size());
    }

    @Test
    void failingSinkIsRetriedWithBackoffAndReportedWithoutItsMessage() {
        int[] calls = {0};
        boolean[] down = {true};
        cluster.sink = EventSink.forEach(event -> {
            calls[0]++;
            if (down[0]) {
                throw new ArithmeticException("secret");
            }
        });
        cluster.bootstrap();

        for (int i = 0; i < 300; i++) {
            run("k", "emit e");
            cluster.stage.runFor(100);
        }

        assertThat(calls[0]).isBetween(5, 12);
        assertThat(cluster.problems()).isEmpty();
        assertThat(cluster.awaitSettled().warnings().toString())
                .contains("the events of 1 key wait", "ArithmeticException")
                .doesNotContain("secret");
        down[0] = false;
        cluster.stage.runFor(11_000);
        assertThat(cluster.awaitSettled().warnings()).isEmpty();
        assertThat(hidden()).extracting(ShardStatus.Hidden::events).containsOnly(0L);
    }

    @Test
    void slowSinkWorksOffABacklog() {
        cluster.sink = batch -> {
            CompletableFuture<Boolean> done = new CompletableFuture<>();
            cluster.scheduler.schedule(40L * batch.events().size(), () -> done.complete(true));
            return done;
        };
        cluster.bootstrap();
        run("k", "emit e;".repeat(500));

        cluster.stage.runFor(3 * 40 * 500);

        assertThat(hidden()).extracting(ShardStatus.Hidden::events).containsOnly(0L);
    }

    @Test
    void eventsBeforeABadOneAreDeleted() {
        cluster.sink = EventSink.forEach(event -> assertThat(event.payload()).isNotEqualTo(bytes("bad")));
        cluster.bootstrap();
        run("k", "emit e;".repeat(20) + "emit bad;emit e");

        cluster.stage.runFor(30_000);

        assertThat(hidden()).extracting(ShardStatus.Hidden::events).containsOnly(2L);
    }

    @Test
    void idsOfTheEventsBehindABadOneStayUntilItIsAccepted() {
        boolean[] broken = {true};
        cluster.sink = batch -> {
            var others = TypedShards.of(batch.shards().withRetention(Duration.ofMinutes(1)), Scripts.CODEC);
            return CompletableFuture.allOf(batch.events().stream()
                    .map(event -> broken[0] && Arrays.equals(event.payload(), bytes("bad"))
                            ? CompletableFuture.failedFuture(new ArithmeticException())
                            : others.propose("count", event.id(), new Script("put a"), TIMEOUT))
                    .toArray(CompletableFuture<?>[]::new));
        };
        cluster.bootstrap();
        run("k", "emit bad" + ";emit e".repeat(19));
        cluster.stage.runFor(180_000);

        broken[0] = false;
        cluster.stage.runFor(15_000);

        assertThat(run("count", "put b")).isEqualTo("a".repeat(20) + "b");
    }

    @Test
    void commandsOfTheSinkAreChecked() {
        cluster.sink = batch -> batch.shards().propose(bytes("k"), new byte[1], TIMEOUT);
        cluster.bootstrap();

        run("k", "emit e");
        cluster.stage.runFor(15_000);

        assertThat(cluster.awaitSettled().warnings().toString()).contains("the sink has failed with", "InvalidRequest");
        assertThat(run("k", "put a")).isEqualTo("a");
    }

    @Test
    void crashesOfAllHostsInTurnDelayADistantTimerByMinutesAtMost() {
        cluster.bootstrap();
        long startMs = cluster.stage.nowMs();
        run("k", "timer emit_e 2400000");
        cluster.stage.runFor(540_000);

        HOSTS.forEach(this::restart);

        assertThat(cluster.stage.runUntil(() -> !events.isEmpty(), 2_400_000)).isTrue();
        assertThat(cluster.stage.nowMs() - startMs).isBetween(2_400_000L, 2_400_000L + 330_000);
    }

    @Test
    void newServiceLeavesAllVersionsToTheApplication() {
        cluster.applicationVersion = 1;
        cluster.bootstrap();
        resize(2);

        assertThat(hidden()).hasSize(2);
        assertThat(cluster.stage.hosts().values().stream().flatMap(host -> host.info().groups().stream()))
                .allMatch(group -> group.membership().features().applicationVersion() == 0);
    }

    @Test
    void missingSinkIsAProblemOnlyOnceThereAreEvents() {
        cluster.sink = null;
        cluster.bootstrap().stage.runFor(15_000);
        assertThat(cluster.problems()).isEmpty();

        run("k", "emit e");
        cluster.stage.runFor(15_000);

        assertThat(cluster.problems(ProblemKind.EVENTS_WAIT).toString()).contains("has no sink");
    }

    @Test
    void searchReturnsOnlyTheKeysThatTheClientMayRead() {
        cluster.keys = (request, key) -> {
            if (request.client().equals("web") && !new String(key, UTF_8).startsWith("key1")) {
                throw new FlotillaException.PermissionDenied("not yours");
            }
        };
        cluster.bootstrap();
        resize(3);
        KEYS.forEach(key -> run(key, "put a;index t"));
        ClusterClient web = cluster.client("web");

        assertThat(find(web, "t")).hasSize(11).allMatch(key -> key.startsWith("key1"));
        assertThat(find(cluster.client("ops"), "t")).containsExactlyInAnyOrderElementsOf(KEYS);
        assertThatThrownBy(() -> find(web, null)).hasCauseInstanceOf(FlotillaException.PermissionDenied.class);
        for (String claimed : List.of("ops", "")) {
            byte[] query = new FindQuery(claimed, bytes("t"), 0, 100, bytes("?"), false).encode();
            assertThatThrownBy(() -> cluster.await(web.query(FIRST, query, TIMEOUT)))
                    .hasCauseInstanceOf(FlotillaException.PermissionDenied.class);
        }
    }

    @Test
    void serverRefusesWhatItCannotDecodeOrAClientMayNotSend() {
        cluster.clients = ClientAccess.writers("web").readers("viewer");
        ClusterClient web = cluster.bootstrap().client("web");
        Shards shards = Shards.of(web, cluster.scheduler);

        assertThatThrownBy(() -> cluster.await(shards.propose(bytes("k"), "id", new byte[1], TIMEOUT)))
                .hasCauseInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("cannot accept the command");
        for (CompletableFuture<?> call : List.<CompletableFuture<?>>of(
                web.propose(FIRST, EventTable.deletion(List.of()), TIMEOUT, Routing.FORWARD),
                web.propose(FIRST, new Step.Enable(1).encode(), TIMEOUT, Routing.FORWARD),
                web.query(FIRST, EventTable.query(new byte[0], 1), TIMEOUT),
                TypedShards.of(Shards.of(cluster.client("viewer"), cluster.scheduler), Scripts.CODEC)
                        .propose("k", "id", new Script("put a"), TIMEOUT))) {
            assertThatThrownBy(() -> cluster.await(call)).hasCauseInstanceOf(FlotillaException.PermissionDenied.class);
        }
        assertThat(run("k", "put b")).isEqualTo("b");
    }

    @Test
    void commandsThatFormat1UndoesApplyOnceWhenTheServiceHasRaisedItself() {
        cluster.stateFormat = 1;
        cluster.machines = Scripts.Forgiving::new;
        cluster.bootstrap();
        run("k", "put a");
        byte[] before = dump();

        List<CompletableFuture<String>> waiting = new ArrayList<>();
        for (String script : List.of("put b;index t", "put b;timer emit_e 1", "put b;quietly")) {
            waiting.add(typed().propose("k", new Script(script), TIMEOUT));
        }
        waiting.add(typed().propose("k", "id", new Script("put b"), TIMEOUT));
        cluster.stage.runFor(5_000);
        assertThat(waiting).noneMatch(CompletableFuture::isDone);
        assertThat(dump()).isEqualTo(before);
        assertThat(MemoryStore.decode(before).state().format()).isEqualTo(1);

        cluster.stateFormat = ShardState.NEWEST_FORMAT;
        waiting.forEach(cluster::await);
        HOSTS.forEach(this::restart);

        assertThat(run("k", "put c")).isEqualTo("abbbbc");
        assertThat(MemoryStore.decode(dump()).state().format()).isEqualTo(4);
    }

    @Test
    void oldServiceRaisesItselfWithoutACallWhileAServerIsDown() {
        cluster.stateFormat = 1;
        cluster.bootstrap();
        KEYS.forEach(key -> run(key, "put a"));
        resize(3);
        HOSTS.forEach(cluster::crash);

        cluster.stateFormat = ShardState.NEWEST_FORMAT;
        List.of("h1", "h2", "h3").forEach(cluster::start);
        cluster.stage.runFor(30_000);

        assertThat(hidden()).hasSize(3);
        assertThat(cluster.await(cluster.service("h1").holdDeliveries(TIMEOUT))).isPresent();
        assertThat(KEYS).allMatch(key -> run(key, "put b").equals("ab"));
    }

    @Test
    void deletionOfAnotherEventWithTheSameArrivalDeletesNothing() {
        cluster.sink = null;
        cluster.bootstrap();
        run("k", "emit e");
        MemoryStore store = MemoryStore.decode(dump());
        byte[] receipt = EventTable.decode(EventTable.read(store, store.state(), new byte[0], 1))
                .receipts()
                .get(0);
        byte[] ofAnotherTerm = receipt.clone();
        ofAnotherTerm[HiddenKeys.ARRIVAL_BYTES + Long.BYTES]++;

        cluster.await(cluster.stage
                .host("h1")
                .propose(FIRST, EventTable.deletion(List.of(ofAnotherTerm)), TIMEOUT, Routing.FORWARD));
        assertThat(hidden().get(0).events()).isEqualTo(1);
        cluster.await(cluster.stage
                .host("h1")
                .propose(FIRST, EventTable.deletion(List.of(receipt)), TIMEOUT, Routing.FORWARD));
        assertThat(hidden().get(0).events()).isZero();
    }

    @Test
    void deletionsAndExpiryAddFewLogEntries() {
        cluster.bootstrap();
        var shards = TypedShards.of(cluster.on("h1").withRetention(Duration.ofSeconds(1)), Scripts.CODEC);
        long before = cluster.await(cluster.stage.host("h1").endPosition(FIRST, TIMEOUT))
                .nextIndex();

        IntStream.range(0, 1_000).forEach(i -> {
            var unused = shards.propose("k" + i, "id", new Script("index t;timer put_a 600000;emit e"), TIMEOUT);
            cluster.stage.runFor(8);
        });
        cluster.stage.runFor(3_000);

        assertThat(events).hasSize(1_000);
        assertThat(hidden().get(0).requestIds()).isZero();
        assertThat(cluster.await(cluster.stage.host("h1").endPosition(FIRST, TIMEOUT))
                                .nextIndex()
                        - before)
                .isBetween(1_000L, 1_100L);
    }

    private TypedShards<Script, String, String> typed() {
        return TypedShards.of(cluster.on("h1"), Scripts.CODEC);
    }

    private String run(String key, String script) {
        return cluster.await(typed().propose(key, new Script(script), TIMEOUT));
    }

    private List<String> find(ClusterClient client, @Nullable String term) {
        var shards = TypedShards.of(Shards.of(client, cluster.scheduler), Scripts.CODEC);
        return cluster.await(shards.find(term, "?", null, 100, TIMEOUT)).matches().stream()
                .map(MatchPage.Match::keyText)
                .toList();
    }

    private void resize(int groups) {
        cluster.await(cluster.on("h1").resize(groups, TIMEOUT));
    }

    private void restart(String id) {
        cluster.crash(id);
        cluster.start(id);
        cluster.stage.runFor(5_000);
    }

    private byte[] dump() {
        return Objects.requireNonNull(
                cluster.await(cluster.stage.host("h1").query(FIRST, new byte[] {ObservedMachine.DUMP}, TIMEOUT)));
    }

    private List<ShardStatus.Hidden> hidden() {
        return cluster.awaitSettled().groups().stream()
                .map(group -> Objects.requireNonNull(group.hidden()))
                .toList();
    }

    private long asleep() {
        return cluster.stage.hosts().values().stream()
                .mapToLong(host -> host.info().counters().getOrDefault("replicas_asleep", 0L))
                .sum();
    }
}
