package io.flotilla.shards;

import io.flotilla.FlotillaException;
import io.flotilla.shards.client.MatchStream;
import io.flotilla.shards.client.SearchRange;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Names;
import io.flotilla.shards.format.SortPositions;
import java.time.Duration;
import java.util.Base64;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A search of the keys that have an index term, in the order of their {@linkplain Partition#index(String, SortKey) sort
 * keys}. Keys without a sort key come first, and equal sort keys are in the order of the keys' hashes.
 *
 * <pre>{@code
 * MatchPage<Order> newest = orders.search("ada").descending().limit(20).run(new Get()).join();
 * }</pre>
 *
 * <p>The pages have each key exactly once that has the term and the same sort key throughout, also during a resize. A
 * key whose sort key changes between two pages can be missed or repeated. Each answer is a linearizable read, but the
 * answers are not from one point in time. Keys whose answer is null are left out, and so are those that the {@link
 * KeyAccess} denies to this client. A cursor shows a key and its sort key, but only one that the client may read.
 *
 * <p>Each page asks every group for up to {@link #limit} answers, so its work grows with the number of groups.
 *
 * <p>Immutable and thread safe: each setting returns a new search. {@link #run} checks the settings.
 */
public final class Search<Q, R> {
    private static final int DEFAULT_LIMIT = 100;

    private final Shards shards;
    private final String term;
    private final Function<Q, byte[]> encoder;
    private final Function<MatchPage<byte[]>, MatchPage<R>> decoder;
    private final Settings settings;

    /** Never changed once a {@code Search} refers to it. */
    private static final class Settings {
        @Nullable
        SortKey from;

        @Nullable
        SortKey before;

        boolean descending;
        int limit = DEFAULT_LIMIT;

        /** Gives null for the first page. It throws for text that is no cursor. */
        Supplier<byte @Nullable []> cursor = () -> null;

        boolean reportsFailures;
        Duration timeout = Shards.DEFAULT_TIMEOUT;

        Settings copy() {
            Settings copy = new Settings();
            copy.from = from;
            copy.before = before;
            copy.descending = descending;
            copy.limit = limit;
            copy.cursor = cursor;
            copy.reportsFailures = reportsFailures;
            copy.timeout = timeout;
            return copy;
        }
    }

    private Search(
            Shards shards,
            String term,
            Function<Q, byte[]> encoder,
            Function<MatchPage<byte[]>, MatchPage<R>> decoder,
            Settings settings) {
        this.shards = shards;
        this.term = term;
        this.encoder = encoder;
        this.decoder = decoder;
        this.settings = settings;
    }

    static <Q, R> Search<Q, R> of(
            Shards shards,
            String term,
            Function<Q, byte[]> encoder,
            Function<MatchPage<byte[]>, MatchPage<R>> decoder) {
        return new Search<>(shards, Objects.requireNonNull(term, "term"), encoder, decoder, new Settings());
    }

    /**
     * Returns the same search for other types of queries and answers.
     *
     * @param queries may throw {@link FlotillaException}, which fails the page
     * @param pages runs on the thread that completes a page, and must not block
     */
    public <P, A> Search<P, A> map(Function<P, Q> queries, Function<MatchPage<R>, MatchPage<A>> pages) {
        return new Search<>(shards, term, queries.andThen(encoder), decoder.andThen(pages), settings);
    }

    /** Starts at the highest sort key. */
    public Search<Q, R> descending() {
        return with(next -> next.descending = true);
    }

    /** Leaves out the keys with a lower sort key, or with none, in either direction. */
    public Search<Q, R> from(SortKey lowest) {
        Objects.requireNonNull(lowest, "lowest");
        return with(next -> next.from = lowest);
    }

    /** Leaves out the keys with this sort key or a higher one, in either direction. */
    public Search<Q, R> before(SortKey bound) {
        Objects.requireNonNull(bound, "bound");
        return with(next -> next.before = bound);
    }

    /**
     * Sets the most keys of a page: 1 to {@value Shards#MAX_PAGE_KEYS}, by default 100. A page also ends at about 1
     * MiB.
     */
    public Search<Q, R> limit(int keys) {
        return with(next -> next.limit = keys);
    }

    /**
     * Continues after a page of a search with the same term, range and direction.
     *
     * @param cursor {@link MatchPage#next}, which is copied; null for the first page
     */
    public Search<Q, R> after(byte @Nullable [] cursor) {
        byte[] own = cursor == null ? null : cursor.clone();
        return with(next -> next.cursor = () -> own);
    }

    /** As {@link #after(byte[])}, for {@link MatchPage#nextText}. */
    public Search<Q, R> after(@Nullable String cursor) {
        return with(next -> next.cursor = () -> cursor == null ? null : decode(cursor));
    }

    /** Lists a key whose query fails in {@link MatchPage#failures}, and continues after that key. */
    public Search<Q, R> reportingFailures() {
        return with(next -> next.reportsFailures = true);
    }

    /** Sets the time for one page. It must be positive, and is 30 s by default. */
    public Search<Q, R> timeout(Duration time) {
        Objects.requireNonNull(time, "time");
        return with(next -> next.timeout = time);
    }

    /**
     * Runs a query on the keys of the next page. Does not block. If the query leaves out many keys, the page can be
     * short or empty before the end.
     *
     * @return fails with {@code InvalidRequest} for a setting out of range, or a cursor that was changed or is from
     *     another search. Fails with {@code LookupFailed}, which names the key, if a query throws or its answer is too
     *     large
     */
    public CompletableFuture<MatchPage<R>> run(Q query) {
        return Failures.checked(() -> shards.search(
                        range(), encoder.apply(query), settings.cursor.get(), settings.limit, settings.timeout))
                .thenApply(decoder)
                .thenApply(page -> settings.reportsFailures ? page : Failures.requireNone(page, "reportingFailures"));
    }

    /**
     * Runs a query on all further keys, as {@link TypedShards#stream} does. A key whose query fails ends the stream.
     */
    public Stream<MatchPage.Match<R>> stream(Q query) {
        Search<Q, R> strict = with(next -> next.reportsFailures = false);
        return MatchStream.of(cursor -> (cursor == null ? strict : strict.after(cursor)).run(query));
    }

    private SearchRange range() {
        byte[] none = {};
        return new SearchRange(
                Names.encode("an index term", term, FlotillaException.InvalidRequest::new),
                settings.from == null ? none : SortPositions.of(settings.from.bytes(), none),
                settings.before == null ? SortPositions.end() : SortPositions.of(settings.before.bytes(), none),
                settings.descending);
    }

    private static byte[] decode(String cursor) {
        try {
            return Base64.getUrlDecoder().decode(cursor);
        } catch (IllegalArgumentException e) {
            throw SearchRange.invalidCursor();
        }
    }

    private Search<Q, R> with(Consumer<Settings> change) {
        Settings next = settings.copy();
        change.accept(next);
        return new Search<>(shards, term, encoder, decoder, next);
    }
}
