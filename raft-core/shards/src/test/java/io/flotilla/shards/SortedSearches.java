package io.flotilla.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.RowKeys;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs ordered searches of {@link FeatureLists}, and compares their pages with a model. Half of the keys keep one sort
 * key. That of the others follows their last item, which each answer shows.
 */
final class SortedSearches {
    static final String TERM = "sorted";
    static final String IN_ORDER = "an ordered search has its range in order";
    static final String COMPLETE = "an ordered search has each key with a fixed sort key";

    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    /** Several keys share each of these. 0 stands for no sort key. */
    private static final int RANKS = 12;

    private record Place(int rank, long hash) {
        static final Comparator<Place> RISING =
                Comparator.comparingInt(Place::rank).thenComparingLong(Place::hash);
    }

    /** The searches that have reached their end. */
    int completed;

    private final Workload workload;
    private final ShardScheduler time;
    private final SplittableRandom random;
    private final Consumer<String> violation;

    SortedSearches(Workload workload, ShardScheduler time, SplittableRandom random, Consumer<String> violation) {
        this.workload = workload;
        this.time = time;
        this.random = random;
        this.violation = violation;
    }

    static void index(Partition partition, String item) {
        int rank = rankOf(partition.keyText(), item);
        if (rank == 0) {
            partition.index(TERM);
        } else {
            partition.index(TERM, rank);
        }
    }

    /** @param routers gives any client that runs; each page may use another */
    void start(Supplier<Shards> routers) {
        new Run(routers).read(null);
    }

    private static boolean isFixed(String key) {
        return key.hashCode() % 2 == 0;
    }

    private static int rankOf(String key, String lastItem) {
        return Math.floorMod((isFixed(key) ? key : lastItem).hashCode() / 2, RANKS);
    }

    private final class Run {
        private final Supplier<Shards> routers;
        private final long startMs = time.nowMs();
        private final boolean descending = random.nextBoolean();
        private final int from = random.nextBoolean() ? 0 : random.nextInt(RANKS / 2);
        private final int before = RANKS - (random.nextBoolean() ? 0 : random.nextInt(RANKS / 2));
        private final Set<String> seen = new HashSet<>();
        private @Nullable Place last;

        Run(Supplier<Shards> routers) {
            this.routers = routers;
        }

        void read(byte @Nullable [] cursor) {
            Search<byte[], byte[]> search = routers.get()
                    .search(TERM)
                    .before(SortKey.of(before))
                    .after(cursor)
                    .limit(1 + random.nextInt(12))
                    .timeout(TIMEOUT);
            search = from == 0 ? search : search.from(SortKey.of(from));
            var unused = (descending ? search.descending() : search)
                    .run(new byte[0])
                    .whenComplete((page, failure) -> {
                        if (failure != null) {
                            if (!Failures.isUnanswered(failure)
                                    && !(Failures.cause(failure) instanceof FlotillaException.Busy
                                            || Failures.cause(failure) instanceof FlotillaException.Stopped)) {
                                violation.accept("an ordered search has failed with " + failure);
                            }
                            return;
                        }
                        page.matches().forEach(this::check);
                        if (page.next() == null) {
                            finish();
                        } else {
                            time.schedule(random.nextInt(200), () -> read(page.next()));
                        }
                    });
        }

        private void check(MatchPage.Match<byte[]> match) {
            List<String> items = FeatureLists.itemsWithFeatures(new String(match.answer(), UTF_8));
            Place place = new Place(
                    items.isEmpty() ? -1 : rankOf(match.keyText(), items.get(items.size() - 1)),
                    RowKeys.hash(match.key()));
            if (place.rank < from
                    || place.rank >= before
                    || (last != null
                            && (descending ? Place.RISING.reversed() : Place.RISING).compare(last, place) >= 0)) {
                violation.accept(IN_ORDER + ", but " + match.keyText() + " has " + place + " after " + last);
            }
            last = place;
            seen.add(match.keyText());
        }

        private void finish() {
            completed++;
            workload.appends.stream()
                    .filter(each -> FeatureLists.usesFeatures(each.item) && each.ackedMs < startMs && !each.mayBeLost)
                    .map(each -> each.key)
                    .filter(key ->
                            isFixed(key) && rankOf(key, "") >= from && rankOf(key, "") < before && !seen.contains(key))
                    .findFirst()
                    .ifPresent(key -> violation.accept(COMPLETE + ", but lacks " + key));
        }
    }
}
