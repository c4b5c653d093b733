package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.GroupFeatures;
import io.flotilla.shards.Scripts.Script;
import io.flotilla.shards.format.ShardState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@link Partition#now}, on hosts whose wall clocks are a day apart. */
@Tag("long")
@Tag("virtual")
class DateTest extends ScriptedCluster {
    private static final long DAY_MS = Duration.ofDays(1).toMillis();

    private long jumpMs;

    DateTest() {
        cluster.skewMs = id -> HOSTS.indexOf(id) * DAY_MS + jumpMs;
    }

    @Test
    void dateIsTheClockOfEachLeader() {
        cluster.bootstrap();
        String key = keysOf(FIRST).get(0);
        checkDate(key);
        cluster.crash(leader());
        cluster.stage.runFor(10_000);
        checkDate(key);

        cluster.up().forEach(cluster::crash);
        cluster.stage.runFor(3_600_000);
        HOSTS.forEach(cluster::start);
        cluster.stage.runFor(10_000);
        checkDate(key);
    }

    @Test
    void idleGroupFollowsAJumpOfTheClockAndOtherwiseWritesNothing() {
        cluster.bootstrap();
        String key = keysOf(FIRST).get(0);
        checkDate(key);
        long committed = host(leader()).info(FIRST).commitIndex();
        cluster.stage.runFor(60_000);
        assertThat(host(leader()).info(FIRST).commitIndex()).isEqualTo(committed);

        jumpMs = -3_600_000;
        cluster.stage.runFor(1_500);
        checkDate(key);
    }

    @Test
    void groupThatAsksForNoDateStartsNoClock() {
        cluster.bootstrap();
        run(keysOf(FIRST).get(0), "put a");

        assertThat(host(leader()).info(FIRST).membership().features().supports(GroupFeatures.TIME))
                .isFalse();
    }

    @Test
    void timersAndMessagesWaitForTheClockInTheirOrder() {
        cluster.bootstrap();
        String sender = keysOf(FIRST).get(0);
        String receiver = keysOf(FIRST + 1).get(0);

        run(
                sender,
                "timer emit_1,date 100;timer emit_2 101;send " + receiver + " emit_3,date;send " + receiver
                        + " emit_4");
        cluster.stage.runFor(5_000);

        assertThat(payloads())
                .containsExactlyInAnyOrder("1", "2", "3", "4")
                .containsSubsequence("1", "2")
                .containsSubsequence("3", "4");
        assertThat(Long.parseLong(read(receiver))).isPositive();
    }

    @Test
    void returnedMessageWaitsForTheClock() {
        cluster.machines = () -> new Scripts() {
            @Override
            public boolean onUndeliverable(ReturnedMessage message, Partition partition) {
                return !apply(new Script("emit returned;date"), partition).isEmpty();
            }
        };
        cluster.bootstrap();

        run("a", "send b timer_t_-1");
        cluster.stage.runFor(10_000);

        assertThat(payloads()).containsExactly("returned");
        assertThat(total(hidden -> hidden.messages() + hidden.messageIds() + hidden.returnedMessages()))
                .isZero();
    }

    @Test
    void dateAndSortKeyWaitForTheUpgrade() {
        cluster.stateFormat = 2;
        cluster.bootstrap();
        CompletableFuture<String> dated = client().propose("a", new Script("date"), TIMEOUT);
        CompletableFuture<String> sorted = client().propose("b", new Script("sort t 1"), TIMEOUT);
        run("c", "index t");
        cluster.stage.runFor(3_000);
        assertThat(List.of(dated, sorted)).noneMatch(CompletableFuture::isDone);

        cluster.stateFormat = ShardState.NEWEST_FORMAT;
        for (String id : HOSTS) {
            cluster.crash(id);
            cluster.start(id);
            cluster.stage.runFor(3_000);
        }

        cluster.await(CompletableFuture.allOf(dated, sorted));
        assertThat(cluster.await(typed().search("t").run("?")).answers()).containsExactly("c=", "b=");
    }

    @Test
    void firstDateNeedsOnlyAQuorum() {
        cluster.bootstrap();
        String key = keysOf(FIRST).get(0);
        String leader = leader();
        cluster.crash(hostsOf(FIRST).stream()
                .filter(id -> !id.equals(leader))
                .findFirst()
                .orElseThrow());
        long startMs = cluster.stage.nowMs();
        run(key, "date");
        assertThat(cluster.stage.nowMs() - startMs).isLessThan(5_000);
    }

    @Test
    void commandsKeepTheirOrderLongAfterARestart() {
        cluster.bootstrap();
        String key = keysOf(FIRST).get(0);
        run(key, "date");
        cluster.stage.runFor(60_000);
        hostsOf(FIRST).forEach(id -> cluster.await(host(id).snapshot(FIRST, TIMEOUT))); // no replay asks
        cluster.up().forEach(cluster::crash);
        HOSTS.forEach(cluster::start);
        cluster.stage.runFor(60_000);
        TypedShards<Script, String, String> client = client();
        cluster.await(client.propose(key, new Script("put a"), TIMEOUT));

        cluster.await(CompletableFuture.allOf(
                client.propose(key, new Script("date;emit 1"), TIMEOUT),
                client.propose(key, new Script("emit 2"), TIMEOUT)));
        cluster.stage.runFor(2_000);

        assertThat(payloads()).containsExactly("1", "2");
    }

    @Test
    void repetitionReturnsTheFirstDate() {
        InMemoryShards memory = InMemoryShards.of(new Scripts());
        TypedShards<Script, String, String> shards = TypedShards.of(memory.shards(), Scripts.CODEC);
        memory.advance(Duration.ofSeconds(5));
        memory.setNow(Instant.ofEpochMilli(1_000));
        assertThat(shards.propose("k", "id", new Script("date"), TIMEOUT).join())
                .isEqualTo("1000");

        memory.advance(Duration.ofSeconds(2));

        assertThat(shards.propose("k", "id", new Script("date"), TIMEOUT).join())
                .isEqualTo("1000");
        assertThat(shards.propose("k", new Script("date"), TIMEOUT).join()).isEqualTo("3000");
    }

    private TypedShards<Script, String, String> client() {
        return TypedShards.of(Shards.of(cluster.client("web"), cluster.scheduler), Scripts.CODEC);
    }

    private void checkDate(String key) {
        long startMs = cluster.stage.nowMs();
        long date = Long.parseLong(run(key, "date"));
        assertThat(date - cluster.skewMs.applyAsLong(leader())).isBetween(startMs - 2, cluster.stage.nowMs() + 2);
    }

    private String leader() {
        return host(hostsOf(FIRST).get(0)).leader(FIRST).hostId();
    }
}
