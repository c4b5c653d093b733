package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.shards.Scripts.Script;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Searches of many groups, in the simulator. */
@Tag("long")
@Tag("virtual")
class SearchFaultsTest extends ScriptedCluster {
    private static final long ROUND_TRIP_MS = 20;

    @Test
    void firstPageQueries64GroupsInParallel() {
        cluster = new ShardStage(1, 64);
        cluster.machines = Scripts::new;
        cluster.bootstrap();
        fill(100);
        run("rare", "index u");
        TypedShards<Script, String, String> client = client();
        cluster.await(client.search("t").run("?")); // learns the routes and the leaders
        cluster.stage.setDelays(ROUND_TRIP_MS / 2);

        long startMs = cluster.stage.nowMs();
        MatchPage<String> page = cluster.await(client.search("t").limit(20).run("?"));
        long orderedMs = cluster.stage.nowMs() - startMs;
        assertThat(cluster.await(client.find("u", "?", null, 20, TIMEOUT)).answers())
                .containsExactly("rare=");
        long unorderedMs = cluster.stage.nowMs() - startMs - orderedMs;

        assertThat(page.matches()).extracting(MatchPage.Match::keyText).isEqualTo(keys(20));
        assertThat(orderedMs / ROUND_TRIP_MS).as("round trips").isLessThan(3);
        assertThat(unorderedMs / ROUND_TRIP_MS).as("round trips").isLessThan(5);
    }

    @Test
    void cursorSurvivesResizesAndTheLossOfAHost() {
        cluster.bootstrap();
        fill(60);
        Search<String, String> search = client().search("t").limit(10);
        List<String> found = new ArrayList<>();
        byte[] cursor = null;
        cluster.crash("h4");
        for (int groups : List.of(5, 1, 7, 3, 2, 4)) {
            cluster.await(cluster.on("h1").startResize(groups, TIMEOUT));
            cluster.stage.runFor(200L * groups);
            MatchPage<String> page = cluster.await(search.after(cursor).run("?"));
            page.matches().forEach(match -> found.add(match.keyText()));
            cursor = page.next();
        }

        assertThat(found).isEqualTo(keys(60));
        assertThat(cursor).isNull();
    }

    @Test
    void cursorShowsNoKeyThatTheClientMayNotRead() {
        cluster.keys = (request, key) -> {
            if (new String(key, UTF_8).startsWith("secret")) {
                throw new FlotillaException.PermissionDenied("no");
            }
        };
        cluster.bootstrap();
        fill(6);
        IntStream.range(0, 30).forEach(i -> run("secret" + i, "sort t " + i / 4));
        Search<String, String> search = client().search("t").limit(1);

        List<String> found = new ArrayList<>();
        for (MatchPage<String> page = cluster.await(search.run("?"));
                ;
                page = cluster.await(search.after(page.next()).run("?"))) {
            page.matches().forEach(match -> found.add(match.keyText()));
            if (page.next() == null) {
                break;
            }
            assertThat(new String(page.next(), ISO_8859_1)).doesNotContain("secret");
        }

        assertThat(found).isEqualTo(keys(6));
    }

    @Test
    void searchFailsInsteadOfOmittingKeysWhileAGroupIsDown() {
        cluster.bootstrap();
        pin(Map.of(
                FIRST,
                List.of("h1", "h2", "h3"),
                FIRST + 1,
                List.of("h2", "h3", "h4"),
                Shards.MAP_GROUP,
                List.of("h1", "h2", "h3")));
        fill(20);
        Search<String, String> search = client().search("t").timeout(Duration.ofSeconds(8));
        List.of("h3", "h4").forEach(cluster::crash);

        assertThatThrownBy(() -> cluster.await(search.run("?")))
                .hasCauseInstanceOf(FlotillaException.DeadlineExceeded.class);
    }

    private TypedShards<Script, String, String> client() {
        return TypedShards.of(Shards.of(cluster.client("web"), cluster.scheduler), Scripts.CODEC);
    }

    private void fill(int count) {
        TypedShards<Script, String, String> shards = typed();
        cluster.await(CompletableFuture.allOf(IntStream.range(0, count)
                .mapToObj(i -> shards.propose("k" + i, new Script("sort t " + i), TIMEOUT))
                .toArray(CompletableFuture<?>[]::new)));
    }

    private static List<String> keys(int count) {
        return IntStream.range(0, count).mapToObj(i -> "k" + i).toList();
    }
}
