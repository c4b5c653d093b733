package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.shards.Scripts.Script;
import io.flotilla.statemachine.CommandFailedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The rules of timers, events, index terms and request ids in one group. */
class PartitionTest {
    private InMemoryShards memory = InMemoryShards.of(new Scripts());

    @Test
    void timerFiresOnceAtItsDeadlineUnlessItIsReplacedOrCancelled() {
        run("k", "timer put_a 100;timer put_b 50;timer put_c 70;timer put_b 200;cancel put_c");

        advance(99);
        assertThat(read("k")).isEqualTo("k=");
        advance(1);
        assertThat(read("k")).isEqualTo("k=a");
        advance(1_000);
        assertThat(read("k")).isEqualTo("k=ab");
    }

    @Test
    void timerCanCancelOrPostponeOneWithTheSameDeadline() {
        run("k", "timer cancel_throw 10;timer throw 10");
        run("j", "timer a,timer_throw_5 10;timer throw 10");

        advance(14);

        assertThatThrownBy(() -> advance(1)).hasRootCauseInstanceOf(ArithmeticException.class);
        run("j", "cancel throw");
        advance(100);
    }

    @Test
    void timersBeyondTheWindowOfAScanFireOnTime() {
        run("k", "timer put_a 1;timer put_b 2001;timer put_c 86400000");

        advance(2_000);
        assertThat(read("k")).isEqualTo("k=a");
        advance(86_400_000 - 2_001);
        assertThat(read("k")).isEqualTo("k=ab");
        advance(1);
        assertThat(read("k")).isEqualTo("k=abc");
    }

    @Test
    void moreTimersThanOneEntryHandlesAllFire() {
        IntStream.range(0, 2_500).forEach(i -> run("k" + i, "timer emit_e 0"));

        advance(1);

        assertThat(memory.takeEvents()).extracting(Event::id).hasSize(2_500).doesNotHaveDuplicates();
    }

    @Test
    void timersThatWriteMuchAreSpreadOverEntries() {
        List<Long> revisions = new ArrayList<>();
        memory = InMemoryShards.of(new Scripts() {
            @Override
            public void onTimer(String name, Partition partition) {
                revisions.add(partition.revision());
                super.onTimer(name, partition);
            }
        });
        IntStream.range(0, 42).forEach(i -> run("k" + i, "timer fill_300000 " + (5 + i % 2)));

        advance(10);

        assertThat(revisions).hasSize(42).allMatch(each -> Collections.frequency(revisions, each) <= 4);
    }

    @Test
    void requestIdReturnsTheFirstResultUntilItsLastUseHasExpired() {
        var shards = TypedShards.of(memory.shards().withRetention(Duration.ofSeconds(10)), Scripts.CODEC);
        Script put = new Script("put a");
        shards.propose("k", "id", put, TIMEOUT).join();
        run("k", "put b");
        advance(10_000);

        assertThat(shards.propose("k", "id", put, TIMEOUT).join()).isEqualTo("a");
        assertThat(shards.propose("other key", "id", new Script("put c"), TIMEOUT)
                        .join())
                .isEqualTo("c");
        assertThatThrownBy(() ->
                        shards.propose("k", "id", new Script("put c"), TIMEOUT).join())
                .hasCauseInstanceOf(FlotillaException.RequestIdReused.class)
                .hasMessageContaining("another command under the same request id");
        advance(10_000);
        assertThat(shards.propose("k", "id", put, TIMEOUT).join()).isEqualTo("a");
        advance(11_000);
        assertThat(shards.propose("k", "id", put, TIMEOUT).join()).isEqualTo("aba");
    }

    @Test
    void listingAndExportSkipHiddenRows() {
        run("hidden", "index t;timer put_a 5;emit e");
        run("both", "index t;put a");

        assertThat(memory.shards().keys(null, 10, TIMEOUT).join().keys()).containsExactly(bytes("both"));
        assertThat(findAll(null, "?", 1)).containsExactly("both=a");
        assertThat(findAll("t", "?", 1)).containsExactlyInAnyOrder("both=a", "hidden=");
    }

    @Test
    void searchPagesHaveEachKeyWithTheTermOnce() {
        IntStream.range(0, 50).forEach(i -> run("k" + i, "put " + i % 2 + ";index t;index tt;index u" + i));
        run("k1", "unindex t");

        assertThat(findAll("t", "0", 7))
                .as("a null answer is left out")
                .containsExactlyInAnyOrderElementsOf(IntStream.range(1, 25)
                        .mapToObj(i -> "k" + (2 * i + 1) + "=1")
                        .toList());
        assertThat(findAll("u1", "?", 7)).containsExactly("k1=1");
        assertThat(findAll("none", "?", 7)).isEmpty();
    }

    @Test
    void pagesOfLargeAnswersAndEventsAreBounded() {
        IntStream.range(0, 12).forEach(i -> run("k" + i, "fill 400000;large " + Partition.MAX_EVENT_BYTES));

        assertThat(typed().find(null, "?", null, 100, TIMEOUT).join().matches()).hasSize(3);
        assertThat(findAll(null, "?", 100)).hasSize(12);
        List<Integer> batches = new ArrayList<>();
        memory.deliverTo(batch -> {
            batches.add(batch.events().size());
            return CompletableFuture.completedFuture(true);
        });
        assertThat(batches).hasSize(12).containsOnly(1);
    }

    @Test
    void failedCommandIsUndoneBeforeItIsRejected() {
        memory = InMemoryShards.of(new Scripts.Forgiving());
        run("k", "put a;index old;timer put_t 5");
        String script = "put b;unindex old;index new;cancel put_t;timer put_u 5;emit e;throw";

        assertThat(run("k", script)).isEqualTo("rejected " + script);

        advance(5);
        assertThat(findAll("old", "?", 9)).containsExactly("k=at");
        assertThat(findAll("new", "?", 9)).isEmpty();
        assertThat(events()).containsExactly("rejected");
    }

    @Test
    void failedTimerIsUndoneAlone() {
        memory = InMemoryShards.of(new Scripts.Forgiving());
        run("k", "timer a,put_a,emit_a 5;timer b,put_b,emit_b,throw 5;timer c,put_c 5");

        advance(5);

        assertThat(read("k")).isEqualTo("k=ac");
        assertThat(events()).containsExactly("a", "failed timer");
    }

    @Test
    void errorIsNeverRejectedAndTheDefaultRethrows() {
        assertThatThrownBy(() -> run("k", "put a;throw")).hasCauseInstanceOf(CommandFailedException.class);
        memory = InMemoryShards.of(new Scripts.Forgiving());
        assertThatThrownBy(() -> run("k", "put a;error")).hasCauseInstanceOf(CommandFailedException.class);
        assertThat(read("k")).isEqualTo("k=");
    }

    static List<String> outsideLimits() {
        return List.of(
                "index ",
                "index " + "x".repeat(256),
                "index " + "\u00e9".repeat(128),
                "unindex \ud800",
                "timer t -1",
                "timer t " + Long.MAX_VALUE,
                "cancel ",
                "send  put_a",
                "send " + "x".repeat(256) + " put_a",
                "large " + (Partition.MAX_EVENT_BYTES + 1));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("outsideLimits")
    void argumentOutsideItsLimitsRejectsTheCommandAndStopsNothing(String step) {
        assertThatThrownBy(() -> run("k", "put a;emit e;" + step))
                .hasCauseInstanceOf(FlotillaException.InvalidRequest.class);

        assertThat(read("k")).isEqualTo("k=");
        assertThat(events()).isEmpty();
    }

    @Test
    void badCallsFailBeforeTheyAreSent() {
        Script script = new Script("put a");
        assertThat(List.of(
                        typed().propose("", script, TIMEOUT),
                        typed().propose("k", "", script, TIMEOUT),
                        typed().propose("k", "x".repeat(256), script, TIMEOUT),
                        typed().propose("k", new Script("x".repeat(70_000)), TIMEOUT),
                        typed().read("k", "!", TIMEOUT),
                        typed().find("", "?", null, 1, TIMEOUT),
                        typed().find("t", "?", null, 0, TIMEOUT),
                        typed().find("t", "?", new byte[3], 1, TIMEOUT),
                        memory.shards().propose(bytes("k"), new byte[1], TIMEOUT)))
                .allSatisfy(call ->
                        assertThatThrownBy(call::join).hasCauseInstanceOf(FlotillaException.InvalidRequest.class));
        assertThatThrownBy(() -> memory.shards().withRetention(Duration.ofDays(31)))
                .isInstanceOf(FlotillaException.InvalidRequest.class);
    }

    @Test
    void commandIsRejectedBelowItsVersion() throws Exception {
        memory.setApplicationVersion(2);
        assertThatThrownBy(() -> run("k", "v3;throw"))
                .hasCauseInstanceOf(FlotillaException.Unsupported.class)
                .hasMessageContaining("require-version 3");
        byte[] withoutVersion = Scripts.CODEC.commands().encode(new Script("v3;throw"));
        assertThatThrownBy(() -> memory.shards()
                        .propose(bytes("k"), withoutVersion, TIMEOUT)
                        .join())
                .hasCauseInstanceOf(FlotillaException.InvalidRequest.class);

        memory.setApplicationVersion(3);
        assertThat(run("k", "v3;put a")).isEqualTo("a");
    }

    @Test
    void callWithOtherBytesRenewsTheRequestId() {
        var shards = TypedShards.of(memory.shards().withRetention(Duration.ofSeconds(10)), Scripts.CODEC);
        shards.propose("k", "id", new Script("put a"), TIMEOUT).join();
        for (int i = 0; i < 10; i++) {
            advance(9_000);
            assertThatThrownBy(shards.propose("k", "id", new Script("put b"), TIMEOUT)::join)
                    .hasCauseInstanceOf(FlotillaException.RequestIdReused.class);
        }
    }

    @Test
    void partitionListsAndClearsItsTimersAndTerms() {
        run("k2", "timer put_x 5;index x");
        assertThat(run("k", "timer put_b 5;timer put_a 9;index t;emit e;list")).isEqualTo("[put_a, put_b] [t]");
        assertThat(run("k", "clear")).isEmpty();
        advance(10);

        assertThat(findAll("t", "?", 9)).isEmpty();
        assertThat(findAll(null, "?", 9)).containsExactly("k2=x");
        assertThat(events()).containsExactly("e");
    }

    @Test
    @SuppressWarnings("NullAway") // the null is the bad input
    void nullTermIsRefusedLikeAnEmptyOne() {
        memory = InMemoryShards.of(new Scripts() {
            @Override
            protected String apply(Script script, Partition partition) {
                partition.index(null);
                return "";
            }
        });
        assertThatThrownBy(() -> run("k", "")).hasCauseInstanceOf(FlotillaException.InvalidRequest.class);
    }

    @Test
    void searchReportsAFailingKeyAndCanContinueAfterIt() {
        memory = InMemoryShards.of(new Scripts() {
            @Override
            protected String query(String query, PartitionReader partition) {
                return partition.keyText().equals("k3")
                        ? "!"
                        : "" + Integer.parseInt(partition.keyText().substring(1));
            }
        });
        List.of("k1", "k2", "k3", "kx", "k4").forEach(key -> run(key, "put a"));
        assertThatThrownBy(() -> findAll(null, "?", 9))
                .hasCauseInstanceOf(FlotillaException.LookupFailed.class)
                .hasMessageContaining("\"kx\"");

        List<String> seen = new ArrayList<>();
        byte[] from = null;
        do {
            MatchPage<String> page =
                    typed().findReportingFailures(null, "?", from, 1, TIMEOUT).join();
            page.matches().forEach(match -> seen.add(match.answer()));
            page.failures().forEach(failure -> seen.add("failed " + failure.keyText()));
            from = page.next();
        } while (from != null);
        assertThat(seen).containsExactlyInAnyOrder("1", "2", "4", "failed k3", "failed kx");
    }

    private TypedShards<Script, String, String> typed() {
        return TypedShards.of(memory.shards(), Scripts.CODEC);
    }

    private String run(String key, String script) {
        return typed().propose(key, new Script(script), TIMEOUT).join();
    }

    private @Nullable String read(String key) {
        return typed().read(key, "?", TIMEOUT).join();
    }

    private void advance(long ms) {
        memory.advance(Duration.ofMillis(ms));
    }

    private List<String> events() {
        return memory.takeEvents().stream()
                .map(event -> new String(event.payload(), UTF_8))
                .toList();
    }

    private List<String> findAll(@Nullable String term, String query, int limit) {
        List<String> answers = new ArrayList<>();
        byte[] from = null;
        do {
            MatchPage<String> page =
                    typed().find(term, query, from, limit, TIMEOUT).join();
            assertThat(page.matches()).hasSizeLessThanOrEqualTo(limit);
            page.matches().forEach(match -> answers.add(match.answer()));
            from = page.next();
        } while (from != null);
        return answers;
    }
}
