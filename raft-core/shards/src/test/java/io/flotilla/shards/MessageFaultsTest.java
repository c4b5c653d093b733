package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.model.GroupFeatures;
import io.flotilla.shards.Scripts.Script;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.client.StatusReader;
import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Settlement;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.machine.Step;
import io.flotilla.shards.operator.ShardInspector;
import io.flotilla.shards.partition.HiddenTotals;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Messages, holds, request ids and the upgrade to format 3, on simulated hosts. */
@Tag("long")
@Tag("virtual")
class MessageFaultsTest extends ScriptedCluster {
    @Test
    void groupThatIsDownDelaysOnlyItsOwnMessages() {
        cluster.bootstrap().stage.runFor(3_000);
        pin(Map.of(FIRST, List.of("h1", "h2", "h3"), FIRST + 1, List.of("h4")));
        List<String> near = keysOf(FIRST);
        String far = keysOf(FIRST + 1).get(0);
        stop("h4");

        IntStream.range(0, 20).forEach(i -> run(near.get(0), ("send " + far + " put_" + i % 10 + ";").repeat(100)));
        run(near.get(0), "send " + near.get(1) + " put_x");
        cluster.stage.runFor(200);
        assertThat(read(near.get(1))).isEqualTo("x");
        cluster.stage.runFor(70_000);
        assertThat(cluster.problems(ProblemKind.MESSAGES_WAIT)).isNotEmpty();
        assertThat(status().warnings().toString()).contains("a message has waited for");
        assertThat(backlog())
                .hasSize(100)
                .allMatch(item ->
                        Arrays.equals(item.to(), bytes(far)) && !item.note().isEmpty());

        cluster.start("h4");
        cluster.stage.runFor(15_000);
        assertThat(read(far))
                .isEqualTo(IntStream.range(0, 20)
                        .mapToObj(i -> ("" + i % 10).repeat(100))
                        .collect(Collectors.joining()));
        assertThat(total(hidden -> hidden.messages() + hidden.messageIds())).isZero();
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void endlessChainStarvesNoOtherKey() {
        cluster.bootstrap();
        run("chain", "loop;".repeat(700));
        Workload.KEYS.forEach(key -> run("chain", "send " + key + " put_a"));
        cluster.stage.runFor(500);

        assertThat(Workload.KEYS).allMatch(key -> read(key).equals("a"));
        assertThat(total(ShardStatus.Hidden::messages)).isGreaterThanOrEqualTo(700);
    }

    @Test
    void chainThatFillsEveryEntryStarvesNoOtherKey() {
        cluster.machines = () -> new Scripts() {
            @Override
            protected String apply(Script script, Partition partition) {
                if (script.text().equals("loop")) {
                    partition.put(new byte[1], new byte[1 << 20]);
                }
                return super.apply(script, partition);
            }
        };
        cluster.bootstrap();
        List<String> keys = byHash(keysOf(FIRST));
        run(keys.get(0), "loop");
        run(keys.get(1), "send " + keys.get(2) + " put_a");
        cluster.stage.runFor(1_000);

        assertThat(read(keys.get(2))).isEqualTo("a");
        assertThat(cluster.await(inspector().key(bytes(keys.get(2)), null, 10, TIMEOUT))
                        .counts())
                .doesNotContainKey(ShardItem.Kind.MESSAGE_ID);
    }

    @Test
    void messageToAKeyInTransitDelaysNoOtherKeyOfItsSource() {
        cluster.bootstrap().stage.runFor(3_000);
        pin(Map.of(FIRST, List.of("h4"), FIRST + 1, List.of("h1", "h2", "h3")));
        List<String> keys = byHash(keysOf(FIRST + 1));
        keys.forEach(key -> run(key, "put " + "x".repeat(500)));
        String last = keys.get(keys.size() - 1);
        cluster.around = (group, command, store, update) -> {
            if (group == FIRST + 1 && command.copyBytes()[0] == Opcode.GIVE.code()) {
                cluster.stage.partition(List.of("h4"), List.of("h1", "h2", "h3"));
            }
            return update.call();
        };
        var unused = cluster.on("h1").resize(1, TIMEOUT);
        cluster.stage.runFor(10_000);

        run(last, "send " + keys.get(0) + " put_a;send " + last + " put_b");
        cluster.stage.runFor(5_000);
        assertThat(read(last)).endsWith("xb");

        cluster.around = (group, command, store, update) -> update.call();
        cluster.stage.heal();
        cluster.stage.runFor(60_000);
        assertThat(read(keys.get(0))).endsWith("xa");
    }

    @Test
    void messageWaitsForItsVersionAndHoldsBackOnlyItsPair() {
        cluster.applicationVersion = 3;
        cluster.bootstrap();
        List<String> senders = keysOf(FIRST);
        String to = keysOf(FIRST + 1).get(0);
        cluster.await(host("h1").groups().requireVersion(FIRST, 3, TIMEOUT));
        run(senders.get(0), "send " + to + " v3,put_a;send " + to + " put_b");
        run(senders.get(1), "send " + to + " put_c");
        cluster.stage.runFor(15_000);
        assertThat(read(to)).isEqualTo("c");
        assertThat(cluster.problems(ProblemKind.MESSAGES_WAIT).toString()).contains("require-version 3");

        cluster.await(host("h1").groups().requireVersion(FIRST + 1, 3, TIMEOUT));
        cluster.stage.runFor(3_000);
        assertThat(read(to)).isEqualTo("cab");
    }

    @Test
    void returnedMessageStaysThroughAMoveUntilItIsSkipped() {
        cluster.bootstrap();
        run("a", "send b timer_t_-1");
        cluster.stage.runFor(1_000);
        resize(5);
        resize(1);
        assertThat(status().warnings().toString()).contains("1 undeliverable");
        assertThat(backlog())
                .singleElement()
                .matches(item ->
                        item.kind() == ShardItem.Kind.RETURNED && item.note().contains("delay of a timer"));

        ShardInspector.Found found =
                cluster.await(inspector().find(new String(backlog().get(0).name(), UTF_8), TIMEOUT));
        assertThat(cluster.await(inspector().skip(found, TIMEOUT))).isTrue();
        assertThat(cluster.await(inspector().skip(found, TIMEOUT))).isFalse();
        assertThat(total(ShardStatus.Hidden::bytes)).isZero();
    }

    @Test
    void clientCannotSendTheEnvelopesOfMessages() {
        ClusterClient ops = cluster.bootstrap().client("ops");
        for (byte[] command : List.of(
                new Delivery(FIRST, 0, 0, List.of()).encode(),
                Settlement.encode(List.of()),
                new Step.Hold(1, Step.Hold.Action.BEGIN, 0).encode(),
                new Step.Upgrade(0, 1, 1).encode(),
                new Step.RaiseFormat(4).encode(),
                new Step.MarkSize(1, true).encode(),
                new Step.ForgetReleases(1).encode(),
                Opcode.RENEW.toBytes(),
                Opcode.FIRE.writer().number(1).toBytes())) {
            assertThatThrownBy(() -> cluster.await(ops.propose(FIRST, command, TIMEOUT, Routing.FORWARD)))
                    .hasCauseInstanceOf(FlotillaException.PermissionDenied.class);
        }
    }

    @Test
    void backupHoldPausesOnlyDeliveriesAndExpires() {
        cluster.bootstrap();
        run("a", "send a put_0");
        cluster.stage.runFor(3_000);
        String hold =
                cluster.await(cluster.service("h1").holdDeliveries(TIMEOUT)).orElseThrow();
        run("a", "send b put_1;emit e");
        for (int i = 0; i < 10; i++) {
            cluster.stage.runFor(1_000);
            cluster.await(cluster.service("h1").continueHold(hold, TIMEOUT));
        }
        assertThat(read("b")).isEmpty();
        assertThat(events).isEmpty();

        cluster.stage.runFor(10_000);
        assertThat(read("b")).isEqualTo("1");
        assertThat(events).hasSize(1);
        cluster.await(cluster.service("h1").continueHold(hold, TIMEOUT));
        assertThat(cluster.await(cluster.service("h1").endHold(hold, TIMEOUT)))
                .as("the hold has lapsed")
                .isFalse();
    }

    @Test
    void requestIdOutlastsAnOutageThatIsLongerThanItsRetention() {
        cluster.bootstrap();
        pin(Map.of(FIRST, List.of("h1", "h2", "h3"), FIRST + 1, List.of("h1", "h2", "h3")));
        var shards = TypedShards.of(cluster.on("h1").withRetention(Duration.ofSeconds(5)), Scripts.CODEC);
        cluster.await(shards.propose("k", "id", new Script("put a"), TIMEOUT));
        cluster.stage.partition(List.of("h1"), List.of("h2", "h3", "h4"));
        cluster.crash("h2");
        cluster.stage.runFor(60_000);
        cluster.stage.heal();
        cluster.stage.runFor(15_000);

        assertThat(cluster.await(shards.propose("k", "id", new Script("put a"), TIMEOUT)))
                .isEqualTo("a");
        cluster.stage.runFor(60_000);
        assertThat(total(ShardStatus.Hidden::requestIds)).isZero();
    }

    @Test
    void messagesWaitUntilTheirGroupHasFormat3() {
        cluster.stateFormat = 2;
        cluster.bootstrap();
        run("a", "emit old");
        CompletableFuture<String> waiting = typed().propose("a", new Script("put 1;emit new;send b put_2"), TIMEOUT);
        cluster.stage.runFor(40_000);
        assertThat(waiting).isNotDone();
        assertThat(cluster.await(cluster.service("h1").holdDeliveries(TIMEOUT))).isEmpty();
        assertThat(HOSTS.stream().flatMap(id -> cluster.service(id).health.warnings().stream()))
                .anyMatch(line -> line.contains("messages and consistent backups are not enabled"));

        cluster.stateFormat = ShardState.NEWEST_FORMAT;
        assertThat(cluster.await(waiting)).isEqualTo("1");
        cluster.stage.runFor(5_000);
        assertThat(read("b")).isEqualTo("2");
        assertThat(events.get(0).position()).isEqualTo(EventPosition.UNKNOWN);
        assertThat(events.get(events.size() - 1).id()).matches("(\\d+-){4}\\d+");
        assertThat(cluster.await(host("h1").groups().membership(FIRST, TIMEOUT))
                        .membership()
                        .features()
                        .supports(GroupFeatures.SHARD_MESSAGES))
                .isTrue();
    }

    @Test
    void rejectedMessagesReturnOnlyInFormat4() {
        cluster.machines = Scripts.Rejecting::new;
        cluster.stateFormat = 3;
        cluster.bootstrap();
        resize(3);
        run("a", "send b throw");
        cluster.stage.runFor(40_000);
        assertThat(read("a")).as("as in release 0.9").isEmpty();
        assertThat(HOSTS.stream().flatMap(id -> cluster.service(id).health.warnings().stream()))
                .anyMatch(line -> line.startsWith("rejected messages do not return yet, because"));

        cluster.stateFormat = ShardState.NEWEST_FORMAT;
        cluster.stage.runFor(10_000);
        cluster.crash("h3");
        resize(4);
        Workload.KEYS.forEach(key -> run("a", "send " + key + " throw"));
        cluster.stage.runFor(40_000);
        assertThat(read("a").split(";", 0)).hasSameSizeAs(Workload.KEYS);
        assertThat(cluster.up().stream().flatMap(id -> cluster.service(id).health.warnings().stream()))
                .isEmpty();
        assertThat(status().groups())
                .allMatch(group -> cluster.await(host("h1").groups().membership(group.id(), TIMEOUT))
                        .membership()
                        .features()
                        .supports(GroupFeatures.SHARD_FORMAT_4));
    }

    @Test
    void rejectionThatWritesIsCounted() {
        cluster.machines = Scripts.Forgiving::new;
        cluster.bootstrap();
        run("a", "send b throw;send b throw;send b put_1");
        cluster.stage.runFor(5_000);

        ShardCalls calls = new ShardCalls(host("h1"), TIMEOUT);
        assertThat(status().groups().stream()
                        .map(group -> cluster.await(calls.query(group.id(), Opcode.TOTALS.toBytes())))
                        .mapToLong(totals -> HiddenTotals.decode(totals).handledRejections)
                        .sum())
                .isEqualTo(2);
        assertThat(backlog()).isEmpty();
    }

    @Test
    void pausedEventsWaitWithAWarningAndArriveAfterTheResumption() {
        cluster.bootstrap();
        HOSTS.forEach(id -> cluster.await(cluster.service(id).pauseEvents()));
        run("a", "emit 1;emit 2");
        cluster.stage.runFor(30_000);
        assertThat(events).isEmpty();
        assertThat(HOSTS.stream().flatMap(id -> cluster.service(id).health.warnings().stream()))
                .singleElement()
                .asString()
                .contains("paused");

        HOSTS.forEach(id -> cluster.service(id).resumeEvents());
        cluster.stage.runFor(200);
        assertThat(payloads()).containsExactly("1", "2");
    }

    @Test
    void searchIsAnsweredByAReplicaWhoseServiceHasClosed() {
        cluster.bootstrap();
        run("a", "put 1;index t");
        var client = TypedShards.of(Shards.of(cluster.client("web"), cluster.scheduler), Scripts.CODEC);
        HOSTS.forEach(id -> cluster.service(id).close());

        assertThat(cluster.await(client.search("t").run("?")).matches()).hasSize(1);
    }

    @Test
    void positionsAreComparableAcrossMovesButNotAcrossARepair() {
        cluster.bootstrap().stage.runFor(3_000);
        for (int groups : List.of(5, 1, 3)) {
            Workload.KEYS.forEach(key -> run(key, "emit e"));
            resize(groups);
        }
        cluster.stage.runFor(3_000);
        Map<String, EventPosition> last = new HashMap<>();
        Set<String> ids = new HashSet<>();
        for (Event event : events) {
            EventPosition before = ids.add(event.id()) ? last.put(event.keyText(), event.position()) : null;
            assertThat(before == null || (before.isCoveredBy(event.position()) && !before.equals(event.position())))
                    .isTrue();
        }

        long group = status().groups().get(0).id();
        String key = keysOf(group).get(0);
        run(key, "send " + key + " put_a");
        cluster.stage.runFor(3_000);
        repair(hostsOf(group).get(0), id -> id == group);
        HOSTS.forEach(cluster::start);
        run(key, "emit e");
        cluster.stage.runFor(3_000);
        assertThat(events.get(events.size() - 1).position().isComparableTo(Objects.requireNonNull(last.get(key))))
                .isFalse();
        assertThat(cluster.awaitSettled().warnings()).containsExactly(StatusReader.MESSAGES_IN_DOUBT);
    }

    private static List<String> byHash(List<String> keys) {
        return keys.stream()
                .sorted(Comparator.comparingLong(key -> RowKeys.hash(bytes(key))))
                .toList();
    }
}
