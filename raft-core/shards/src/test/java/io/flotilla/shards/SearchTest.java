package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.Scripts.Script;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.statemachine.Result;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Ordered searches and streams, in one group. */
class SearchTest {
    private final InMemoryShards memory = InMemoryShards.of(new Scripts() {
        @Override
        protected @Nullable String query(String query, PartitionReader partition) {
            lookups++;
            if (partition.keyText().equals("bad")) {
                throw new ArithmeticException("a bug");
            }
            return super.query(query, partition);
        }
    });
    private final TypedShards<Script, String, String> shards = TypedShards.of(memory.shards(), Scripts.CODEC);
    private int lookups;

    /** A command is the key's sort key, and the answer is empty. */
    private static final class Sorted implements PartitionMachine {
        @Override
        public Result update(PartitionCommand command, WriteView view) {
            if (command.payload().length == 0) {
                Partition.of(view).index("t");
            } else {
                Partition.of(view).index("t", SortKey.of(command.payload()));
            }
            return Result.NONE;
        }

        @Override
        public byte[] lookup(byte[] query, ReadView partition) {
            return query;
        }
    }

    @Provide
    Arbitrary<List<byte[]>> sortKeys() {
        return Arbitraries.of((byte) 0, (byte) 1, (byte) 0xff)
                .array(byte[].class)
                .ofMaxSize(3)
                .list()
                .ofMinSize(2)
                .ofMaxSize(30);
    }

    @Property(tries = 200)
    void pagesHaveTheRangeInOrder(
            @ForAll("sortKeys") List<byte[]> sortKeys,
            @ForAll @IntRange(min = 1, max = 5) int limit,
            @ForAll boolean descending) {
        Shards raw = InMemoryShards.of(new Sorted()).shards();
        for (int i = 0; i < sortKeys.size(); i++) {
            raw.propose(bytes("k" + i), sortKeys.get(sortKeys.size() - 1 - i), TIMEOUT)
                    .join(); // the next one replaces it
            raw.propose(bytes("k" + i), sortKeys.get(i), TIMEOUT).join();
        }
        byte[] from = sortKeys.get(0);
        byte[] before = sortKeys.get(1);
        Search<byte[], byte[]> search = raw.search("t").limit(limit);
        search = from.length == 0 ? search : search.from(SortKey.of(from));
        search = before.length == 0 ? search : search.before(SortKey.of(before));
        Comparator<Integer> rising = Comparator.<Integer, byte[]>comparing(sortKeys::get, Arrays::compareUnsigned)
                .thenComparingLong(i -> RowKeys.hash(bytes("k" + i)));

        assertThat((descending ? search.descending() : search)
                        .stream(new byte[0]).map(MatchPage.Match::keyText))
                .containsExactlyElementsOf(IntStream.range(0, sortKeys.size())
                        .boxed()
                        .filter(i -> Arrays.compareUnsigned(sortKeys.get(i), from) >= 0)
                        .filter(i -> before.length == 0 || Arrays.compareUnsigned(sortKeys.get(i), before) < 0)
                        .sorted(descending ? rising.reversed() : rising)
                        .map(i -> "k" + i)
                        .toList());
        assertThat(raw.find("t", new byte[0], null, 100, TIMEOUT).join().matches())
                .extracting(match -> RowKeys.hash(match.key()))
                .hasSameSizeAs(sortKeys)
                .isSorted();
    }

    @Property(tries = 200)
    void numbersAndDatesKeepTheirOrder(@ForAll long one, @ForAll long other) {
        assertThat(Integer.signum(SortKey.of(one).compareTo(SortKey.of(other)))).isEqualTo(Long.compare(one, other));
        assertThat(Integer.signum(
                        SortKey.of(Instant.EPOCH.plusNanos(one)).compareTo(SortKey.of(Instant.EPOCH.plusNanos(other)))))
                .isEqualTo(Long.compare(one, other));
    }

    @Test
    void pageRunsOnlyItsOwnQueries() {
        IntStream.range(0, 3_000).forEach(i -> run("k" + i, "sort t " + i));

        MatchPage<String> page =
                shards.search("t").descending().limit(2).run("?").join();

        assertThat(page.answers()).containsExactly("k2999=", "k2998=");
        assertThat(lookups).isEqualTo(2);
        assertThat(shards.search("t")
                        .descending()
                        .after(page.nextText())
                        .limit(1)
                        .run("?")
                        .join()
                        .answers())
                .containsExactly("k2997=");
    }

    @Test
    void pageContinuesPastKeysThatTheQueryLeavesOut() {
        IntStream.range(0, 2_500).forEach(i -> run("k" + i, "sort t " + i + (i == 2_400 ? ";put x" : "")));

        MatchPage<String> page = shards.search("t").run("").join();

        assertThat(page.answers()).containsExactly("k2400=x");
        assertThat(page.next()).isNull();
    }

    @Test
    void pageOfLargeAnswersEndsAtAboutOneMebibyte() {
        IntStream.range(0, 12).forEach(i -> run("k" + i, "fill 200000;sort t " + i));

        assertThat(shards.search("t").run("?").join().matches()).hasSize(6);
        assertThat(shards.search("t").stream("?").map(MatchPage.Match::keyText))
                .containsExactlyElementsOf(
                        IntStream.range(0, 12).mapToObj(i -> "k" + i).toList());
    }

    @Test
    void failingKeyFailsOnlyItsOwnPage() {
        run("a", "sort t 1");
        run("bad", "sort t 2");
        run("c", "sort t 3");

        assertThat(shards.search("t").limit(1).run("?").join().answers()).containsExactly("a=");
        assertThatThrownBy(
                        () -> shards.search("t").reportingFailures().stream("?").toList())
                .isInstanceOf(FlotillaException.LookupFailed.class)
                .hasMessageContaining("\"bad\"");
        MatchPage<String> page = shards.search("t").reportingFailures().run("?").join();
        assertThat(page.answers()).containsExactly("a=", "c=");
        assertThat(page.failures()).extracting(MatchPage.Failure::keyText).containsExactly("bad");
    }

    @Test
    void changedOrForeignCursorIsRefused() {
        run("a", "sort t 1;sort u 1");
        run("b", "sort t 2;sort u 2");
        Search<String, String> search = shards.search("t").limit(1);
        byte[] cursor = Objects.requireNonNull(search.run("?").join().next());
        byte[] changed = cursor.clone();
        changed[changed.length - 1]++;

        assertThat(List.of(
                        search.after(changed),
                        search.after(new byte[4]),
                        search.after("not a cursor"),
                        search.descending().after(cursor),
                        search.from(SortKey.of(0)).after(cursor),
                        shards.search("u").after(cursor)))
                .allSatisfy(bad -> assertThatThrownBy(() -> bad.run("?").join())
                        .hasCauseInstanceOf(FlotillaException.InvalidRequest.class)
                        .hasMessageContaining("cursor"));
        assertThat(search.after(cursor).run("?").join().answers()).containsExactly("b=");
    }

    @Test
    void settingsAndSortKeysOutOfRangeAreRefused() {
        assertThat(List.of(
                        shards.search(""),
                        shards.search("t").limit(0),
                        shards.search("t").limit(1_001),
                        shards.search("t").timeout(Duration.ZERO)))
                .allSatisfy(bad -> assertThatThrownBy(() -> bad.run("?").join())
                        .hasCauseInstanceOf(FlotillaException.InvalidRequest.class));
        assertThatIllegalArgumentException().isThrownBy(() -> SortKey.of(""));
        assertThatThrownBy(() -> InMemoryShards.of(new Sorted())
                        .shards()
                        .propose(bytes("k"), new byte[256], TIMEOUT)
                        .join())
                .hasCauseInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("255");
    }

    @Test
    void streamExportsAllPagesAndUnindexRemovesASortedKey() {
        IntStream.range(0, 2_100).forEach(i -> run("k" + i, "put x;sort t 1"));
        run("k0", "unindex t");
        run("k1", "clear");

        assertThat(shards.stream(null, "?").map(MatchPage.Match::keyText).distinct())
                .hasSize(2_099);
        assertThat(shards.stream("t", "?")).hasSize(2_098);
        assertThat(shards.search("t").stream("?")).hasSize(2_098);
    }

    /** The calls of the manual's page on searches. */
    @Test
    void loadedKeysAreSearchedAndExported() {
        TypedShards<Script, String, String> orders = shards;
        String query = "?";
        List<KeyedCommand<Script>> rows = IntStream.range(0, 30)
                .mapToObj(i -> new KeyedCommand<>("k" + i, new Script("put x;sort ada " + i)))
                .toList();
        List<String> lines = new ArrayList<>();

        var report = orders.proposeAll(rows, 256);
        report.failures().forEach(failure -> lines.add(failure.command().key() + ": " + failure.cause()));
        var first = orders.search("ada").descending().limit(20).run(query).join();
        var second = orders.search("ada")
                .descending()
                .limit(20)
                .after(first.next())
                .run(query)
                .join();
        try (var all = orders.stream(null, query)) {
            all.forEach(match -> lines.add(match.keyText()));
        }

        assertThat(first.answers()).hasSize(20).startsWith("k29=x");
        assertThat(second.answers()).hasSize(10).endsWith("k0=x");
        assertThat(second.next()).isNull();
        assertThat(lines)
                .containsExactlyInAnyOrderElementsOf(
                        rows.stream().map(KeyedCommand::key).toList());
    }

    private void run(String key, String script) {
        shards.propose(key, new Script(script), TIMEOUT).join();
    }
}
