package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.shards.Scripts.Script;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.operator.ShardInspector;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls that would need heap in proportion to their key. The simulated hosts allow 200 KB for one call. */
@Tag("slow")
class LargeKeyTest extends ScriptedCluster {
    private static final int TOO_MANY_ROWS = 2_000;

    @Test
    void clearOfTooManyRowsIsRefusedAndChangesNothing() {
        cluster.bootstrap();
        run("big", "put kept;rows " + TOO_MANY_ROWS);

        assertThatThrownBy(() -> run("big", "put lost;clear"))
                .hasCauseInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("clearSome()");
        assertThat(read("big")).isEqualTo("kept");
    }

    @Test
    void timerThatCannotClearWaitsAndStopsNoOtherKey() {
        cluster.bootstrap();
        run("big", "put kept;rows " + TOO_MANY_ROWS + ";timer clear,put_cleared 10");
        cluster.stage.runFor(5_000);

        assertThat(read("big")).isEqualTo("kept");
        Workload.KEYS.forEach(key -> assertThat(run(key, "put 1")).isEqualTo("1"));

        run("big", "trim " + TOO_MANY_ROWS);
        cluster.stage.runFor(60_000);
        assertThat(read("big")).isEqualTo("cleared");
    }

    @Test
    void postponedTimerIsNamedAndIsNotGivenToOnTimerFailure() {
        cluster.machines = Scripts.Forgiving::new;
        cluster.bootstrap();
        run("big", "put kept;rows " + TOO_MANY_ROWS + ";timer clear,put_cleared 10");
        cluster.stage.runFor(600_000);
        assertThat(status().warnings())
                .anyMatch(line -> line.contains("a timer is postponed"))
                .noneMatch(line -> line.contains("big"));
        ShardInspector inspector = ShardInspector.of(cluster.client("ops"), cluster.scheduler);
        assertThat(cluster.await(inspector.backlog(null, 100, Duration.ofSeconds(30)))
                        .items())
                .map(ShardInspector.Found::item)
                .anyMatch(item -> item.note().startsWith("postponed") && new String(item.key(), UTF_8).equals("big"));

        run("big", "trim " + TOO_MANY_ROWS);
        cluster.stage.runFor(600_000);
        assertThat(read("big")).isEqualTo("cleared");
        assertThat(status().warnings()).isEmpty();
    }

    /** The second timer would succeed if it counted the key again. */
    @Test
    void timersOfALargeKeyShareOneCountAndItsOtherTimersFire() {
        cluster.bootstrap();
        run("big", "put kept;rows " + TOO_MANY_ROWS + ";timer clear,put_a 10;timer clear,put_b 9000;timer put_c 9500");
        cluster.stage.runFor(5_000);
        run("big", "trim " + TOO_MANY_ROWS);
        cluster.stage.runFor(10_000);
        assertThat(read("big")).isEqualTo("keptc");

        cluster.stage.runFor(60_000);
        assertThat(read("big")).isEqualTo("a");
    }

    @Test
    void statusNamesAKeyThatHasGrownBeforeTheUpgrade() {
        cluster.stateFormat = 3;
        cluster.bootstrap();
        run("big", "fill 300000");
        cluster.stage.runFor(5_000);
        cluster.stateFormat = ShardState.NEWEST_FORMAT;
        for (String id : ShardStage.HOSTS) {
            cluster.crash(id);
            cluster.start(id);
            cluster.stage.runFor(5_000);
        }
        cluster.stage.runFor(30_000);

        assertThat(status().warnings()).anyMatch(line -> line.contains("too large to move") && line.contains("big"));
    }

    @Test
    void messageThatCannotClearReturns() {
        cluster.bootstrap();
        run("big", "rows " + TOO_MANY_ROWS);
        run("a", "send big clear");
        cluster.stage.runFor(5_000);

        assertThat(backlog())
                .singleElement()
                .matches(item ->
                        item.kind() == ShardItem.Kind.RETURNED && item.note().contains("clearSome()"));
    }

    @Test
    void tooManyIndexTermsCannotBeListedButCanBeClearedInSteps() {
        cluster.bootstrap();
        run("big", "terms " + TOO_MANY_ROWS);
        assertThatThrownBy(() -> run("big", "list")).hasMessageContaining("too many to list");

        run("big", "shrink");
        cluster.stage.runFor(5_000);
        assertThat(run("big", "list")).isEqualTo("[] []");
        assertThat(total(ShardStatus.Hidden::bytes)).isZero();
    }

    @Test
    void groupWithFormat3ClearsAnyKeyAsRelease09Does() {
        cluster.stateFormat = 3;
        cluster.bootstrap();
        run("big", "put old;rows " + TOO_MANY_ROWS);

        assertThat(run("big", "clear")).isEmpty();
    }

    @Test
    void statusNamesALargeKeyAlsoAfterARestartUntilItHasShrunk() {
        cluster.bootstrap();
        run("small", "fill 90000");
        run("big", "fill 110000");
        cluster.stage.runFor(5_000);
        List.copyOf(cluster.up()).forEach(cluster::crash);
        ShardStage.HOSTS.forEach(cluster::start);
        cluster.stage.runFor(15_000);

        assertThat(status().warnings())
                .containsExactly("1 keys have grown too large to move in a resize; shrink them: \"big\"");
        assertThat(ShardStage.HOSTS.stream().flatMap(id -> cluster.service(id).health.warnings().stream()))
                .singleElement()
                .matches(line -> line.contains("too large to move") && !line.contains("big"));

        run("big", "clear");
        cluster.stage.runFor(25_000);
        assertThat(status().warnings()).isEmpty();
    }

    @Test
    void unitTestsHaveTheLimitOfAServer() {
        InMemoryShards memory = InMemoryShards.of(new Scripts());
        var shards = TypedShards.of(memory.shards(), Scripts.CODEC);
        shards.propose("big", new Script("put old;rows 240000"), TIMEOUT).join();

        CompletableFuture<String> cleared = shards.propose("big", new Script("clear"), TIMEOUT);
        assertThatThrownBy(cleared::join).hasCauseInstanceOf(FlotillaException.InvalidRequest.class);

        shards.propose("big", new Script("shrink"), TIMEOUT).join();
        memory.advance(Duration.ofSeconds(1));
        assertThat(shards.propose("big", new Script("clear"), TIMEOUT).join()).isEmpty();
    }
}
