package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.shards.Scripts.Script;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.operator.ShardInspector;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One group whose calls take virtual time: the query {@code work}, and the commands that start with that word. */
@Tag("slow")
@Tag("virtual")
class CostlyCallsTest {
    private static final long WORK_MS = 20;

    private final ShardStage cluster = new ShardStage(1, 1, true);
    private int queries;

    @BeforeEach
    void start() {
        cluster.machines = () -> new Scripts() {
            @Override
            protected String apply(Script script, Partition partition) {
                cluster.work(script.text().startsWith("work") ? WORK_MS : 0);
                return super.apply(script, partition);
            }

            @Override
            protected @Nullable String query(String query, PartitionReader partition) {
                if (query.equals("work")) {
                    queries++;
                    cluster.work(new String(partition.key(), UTF_8).startsWith("large") ? 50 * WORK_MS : WORK_MS);
                }
                return super.query(query, partition);
            }
        };
        cluster.bootstrap();
    }

    @AfterEach
    void end() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void costlySearchRunsEachQueryOnceAndLetsOtherReadsPass(boolean ordered) {
        var client = client("web");
        IntStream.range(0, 200).forEach(i -> cluster.await(propose(client, "k" + i, "put a;sort t " + i)));

        CompletableFuture<MatchPage<String>> page =
                ordered ? client.search("t").limit(1_000).run("work") : client.find(null, "work", null, 1_000, TIMEOUT);
        while (!page.isDone()) {
            long startMs = cluster.stage.nowMs();
            cluster.await(client.read("k1", "?", TIMEOUT));
            assertThat(cluster.stage.nowMs() - startMs).isLessThan(250);
        }

        assertThat(page.join().matches())
                .extracting(MatchPage.Match::keyText)
                .hasSize(200)
                .doesNotHaveDuplicates();
        assertThat(queries).isEqualTo(200);
    }

    /** The group of the large key has no other, so each of its answers begins with that key. */
    @Test
    void orderedSearchRunsEachQueryOnceWhileAnotherGroupCatchesUp() {
        cluster.await(cluster.on("h1").resize(2, TIMEOUT));
        List<ShardStatus.Group> groups = cluster.awaitSettled().groups();
        List<String> keys = new ArrayList<>(keysOf(groups.get(0), "k", 200));
        keys.addAll(keysOf(groups.get(1), "large", 1));
        var client = client("web");
        IntStream.range(0, keys.size())
                .forEach(i -> cluster.await(propose(client, keys.get(i), "put a;sort t " + (1_000 + i))));

        MatchPage<String> page = cluster.await(client.search("t").limit(1_000).run("work"));

        assertThat(queries).isEqualTo(keys.size());
        assertThat(page.matches()).extracting(MatchPage.Match::keyText).isEqualTo(keys);
        assertThat(page.next()).isNull();
    }

    @ParameterizedTest
    @CsvSource({"commands, hot, work", "messages, other, send hot work", "timers, hot, timer work 0", "reads, hot,"})
    void statusNamesTheKeyThatKeepsItsGroupBusy(String calls, String key, @Nullable String script) {
        var client = client("web");
        for (int i = 0; i < 300; i++) {
            var unused = script == null ? client.read(key, "work", TIMEOUT) : propose(client, key, script);
            if (i % 3 == 0) {
                var unusedOther = propose(client, "key" + i, "work");
            }
            cluster.stage.runFor(WORK_MS * 3 / 2);
        }

        assertThat(warnings("ops")).singleElement().asString().contains("busy with key \"hot\": " + calls + " took");
        assertThat(warnings("web"))
                .singleElement()
                .asString()
                .contains("one key takes")
                .doesNotContain("hot");
        assertThat(slowKeys()).containsExactly("hot");

        cluster.stage.runFor(20_000);
        assertThat(warnings("ops")).isEmpty();
        assertThat(slowKeys()).containsExactly("hot");
        cluster.stage.runFor(300_000);
        assertThat(slowKeys()).isEmpty();
    }

    @Test
    void neitherEvenLoadNorLightLoadNamesAKey() {
        var client = client("web");
        for (int i = 0; i < 300; i++) {
            cluster.await(propose(client, "key" + i % 40, "work"));
        }
        cluster.stage.runFor(5_000);
        for (int i = 0; i < 100; i++) {
            cluster.await(propose(client, "hot", "work"));
            cluster.stage.runFor(3 * WORK_MS);
        }

        assertThat(warnings("ops")).isEmpty();
        assertThat(slowKeys()).isEmpty();
    }

    private static List<String> keysOf(ShardStatus.Group group, String prefix, int count) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> prefix + i)
                .filter(key -> group.ranges().stream().anyMatch(range -> range.contains(key.getBytes(UTF_8))))
                .limit(count)
                .toList();
    }

    private TypedShards<Script, String, String> client(String name) {
        return TypedShards.of(Shards.of(cluster.client(name), cluster.scheduler), Scripts.CODEC);
    }

    private static CompletableFuture<String> propose(
            TypedShards<Script, String, String> client, String key, String script) {
        return client.propose(key, new Script(script), TIMEOUT);
    }

    private List<String> warnings(String client) {
        return cluster.await(
                        Shards.of(cluster.client(client), cluster.scheduler).status(TIMEOUT))
                .warnings();
    }

    private List<String> slowKeys() {
        List<String> keys = new ArrayList<>();
        var inspector = ShardInspector.of(cluster.client("ops"), cluster.scheduler);
        for (ShardInspector.Found found :
                cluster.await(inspector.backlog(null, 10, TIMEOUT)).items()) {
            if (found.item().kind() == ShardItem.Kind.SLOW) {
                keys.add(new String(found.item().key(), UTF_8));
            }
        }
        return keys;
    }
}
