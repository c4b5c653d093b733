package io.flotilla.entities;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.Codec;
import io.flotilla.FlotillaException;
import io.flotilla.GroupCodec;
import io.flotilla.json.JsonCodecException;
import io.flotilla.request.CancellingFuture;
import io.flotilla.shards.KeyedCommand;
import io.flotilla.shards.LoadFailedException;
import io.flotilla.shards.LoadReport;
import io.flotilla.shards.MatchPage;
import io.flotilla.shards.Search;
import io.flotilla.shards.Shards;
import io.flotilla.shards.TypedShards;
import io.flotilla.shards.client.MatchStream;
import io.flotilla.shards.format.Failures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the entities of one kind. The rules of {@link Shards} apply: it is thread safe, its futures fail with a {@link
 * FlotillaException}, and their callbacks must not block.
 *
 * <pre>{@code
 * var accounts = EntityClient.of(Shards.of(client), Account.class);
 * Receipt receipt = accounts.call("ada", "request-1", new Transfer("bob", 30)).join();
 * }</pre>
 *
 * <p>An id is not empty. With its kind and a slash, it has at most 255 bytes in UTF-8.
 */
public final class EntityClient<E extends Entity<?>> {
    private static final Logger LOG = LoggerFactory.getLogger(EntityClient.class);
    private static final int MAX_NAMED_CODES = 10;
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    private final Shards shards;
    private final KindModel kind;
    private final Duration timeout;

    private EntityClient(Shards shards, KindModel kind, Duration timeout) {
        this.shards = Objects.requireNonNull(shards, "shards");
        this.kind = kind;
        this.timeout = Objects.requireNonNull(timeout, "timeout");
    }

    /**
     * Returns a client whose calls have a timeout of 30 s. It shares the routes of {@code shards}, and is cheap to
     * create.
     *
     * @throws IllegalArgumentException if the entity is invalid, as for {@link Entities#of}
     */
    public static <E extends Entity<?>> EntityClient<E> of(Shards shards, Class<E> entity) {
        return new EntityClient<>(shards, KindModel.of(entity), DEFAULT_TIMEOUT);
    }

    /** Returns a client with another timeout for each call, page or loaded command. It must be positive. */
    public EntityClient<E> withTimeout(Duration time) {
        return new EntityClient<>(shards, kind, time);
    }

    /**
     * Runs a command once. It is safe to repeat, from any process and after any outcome: while the entity {@linkplain
     * Shards#withRetention retains} the request id, a repetition gets the first answer or rejection.
     *
     * @param requestId 1 to 255 bytes in UTF-8; each entity has its own
     * @return the handler's answer. Fails with {@code Rejected} or {@code CallFailed} if the handler throws, with
     * {@code     Unsupported} if the leader's build does not know the command or the stored state, and with {@code
     * RequestIdReused} if another command had this request id
     */
    public <R extends @Nullable Object> CompletableFuture<R> call(String id, String requestId, Command<R> command) {
        Objects.requireNonNull(requestId, "requestId");
        return CancellingFuture.map(
                Failures.checked(() -> shards.propose(keyOf(id), requestId, encode(command), timeout)),
                result -> answerOf(command, result.data()));
    }

    /**
     * As {@link #call(String, String, Command)}, but a repetition after the outcome {@code UNKNOWN} could run it twice.
     */
    public <R extends @Nullable Object> CompletableFuture<R> call(String id, Command<R> command) {
        return CancellingFuture.map(
                Failures.checked(() -> shards.propose(keyOf(id), encode(command), timeout)),
                result -> answerOf(command, result.data()));
    }

    /** Performs a linearizable read. Fails with {@code Rejected} or {@code LookupFailed} if the handler throws. */
    public <R extends @Nullable Object> CompletableFuture<R> query(String id, Query<R> query) {
        return CancellingFuture.map(
                Failures.checked(() -> shards.read(keyOf(id), encode(query), timeout)),
                answer -> readAnswer(query.getClass(), answer));
    }

    /**
     * Begins a search of the entities that have an {@linkplain Context#index index term}. The keys of its matches are
     * ids.
     *
     * <pre>{@code
     * orders.search("ada", Get.class).descending().limit(20).run(new Get())
     * }</pre>
     */
    public <Q extends Query<R>, R> Search<Q, R> search(String term, Class<Q> query) {
        return shards.search(kind.qualify(term)).timeout(timeout).map(this::encode, page -> decode(query, page));
    }

    /**
     * Runs a query on every entity of this kind that has a state or a row, as {@link TypedShards#stream} does. <b>The
     * stream blocks its reader.</b> It passes over the keys of all kinds, and needs the permission to list keys.
     */
    public <R> Stream<MatchPage.Match<R>> export(Query<R> query) {
        byte[] qualified = kind.qualify(new String(encode(query), UTF_8)).getBytes(UTF_8);
        return MatchStream.of(cursor -> shards.find(null, qualified, cursor, Shards.MAX_PAGE_KEYS, timeout)
                .thenApply(page ->
                        Failures.requireNone(this.<R>decode(query.getClass(), page), "Shards.findReportingFailures")));
    }

    /** As {@link #load(Stream, int, BiConsumer)}. It logs the codes of the rejections. */
    public <C extends Command<?>> LoadReport<C> load(Stream<KeyedCommand<C>> commands, int window) {
        Map<String, Long> rejections = new TreeMap<>();
        LoadReport<C> report = load(commands, window, (command, rejection) -> {
            boolean isNamed = rejections.size() < MAX_NAMED_CODES || rejections.containsKey(rejection.code());
            rejections.merge(isNamed ? rejection.code() : "other codes", 1L, Long::sum);
        });
        if (!rejections.isEmpty()) {
            LOG.warn(
                    "a load of {} has had these rejections: {}; pass a callback to load to get them",
                    kind.name,
                    rejections);
        }
        return report;
    }

    /**
     * Runs many commands, whose keys are ids, and <b>blocks until all have ended</b>. The rules of {@link
     * TypedShards#proposeAll(Iterable, int, Duration, BiConsumer)} apply. Answers are dropped. The caller closes the
     * stream.
     *
     * @param onRejected gets each rejected command, on the calling thread. A rejection is a result, and no failure
     * @throws LoadFailedException with the report, if a command has no result
     */
    public <C extends Command<?>> LoadReport<C> load(
            Stream<KeyedCommand<C>> commands,
            int window,
            BiConsumer<? super KeyedCommand<C>, FlotillaException.Rejected> onRejected) {
        // The input travels as the command, so that the report and the callback have it unchanged.
        Codec<KeyedCommand<C>> inputs = new LoadCodec<>(input -> encodeFor(input.key(), input.command()), null);
        Codec<Optional<FlotillaException.Rejected>> results = new LoadCodec<>(any -> new byte[0], Optional.empty());
        try {
            LoadReport<?> report = TypedShards.of(shards, new GroupCodec<>(inputs, inputs, results))
                    .loadingRejectionsAs(Optional::of)
                    .proposeAll(
                            commands.map(each -> new KeyedCommand<>(kind.qualify(each.key()), each.requestId(), each)),
                            window,
                            timeout,
                            (sent, rejection) -> rejection.ifPresent(each -> onRejected.accept(sent.command(), each)));
            return ofInputs(report);
        } catch (LoadFailedException e) {
            throw new LoadFailedException(ofInputs(e.report()));
        }
    }

    private static <C> LoadReport<C> ofInputs(LoadReport<?> report) {
        List<LoadReport.Failure<C>> failures =
                report.failures().stream().map(EntityClient::<C>ofInput).toList();
        return new LoadReport<>(report.applied(), report.rejected(), failures, report.inputLeft());
    }

    @SuppressWarnings("unchecked") // the load has sent each input as its command
    private static <C> LoadReport.Failure<C> ofInput(LoadReport.Failure<?> failure) {
        return new LoadReport.Failure<>(
                failure.index(), (KeyedCommand<C>) failure.command().command(), failure.cause());
    }

    /** A load encodes only commands, and every answer stands for the same value. */
    private record LoadCodec<T>(
            Function<T, byte[]> encoder, @Nullable T answer) implements Codec<T> {
        @Override
        public byte[] encode(T value) {
            return encoder.apply(value);
        }

        @Override
        public T decode(byte[] json) {
            return Objects.requireNonNull(answer);
        }
    }

    private byte[] encodeFor(String id, Object command) {
        var unused = keyOf(id);
        return encode(command);
    }

    private byte[] keyOf(String id) {
        return kind.keyOf(id, FlotillaException.InvalidRequest::new);
    }

    private byte[] encode(Object input) {
        if (kind.handlerOf(input.getClass()) == null) {
            throw new FlotillaException.InvalidRequest(kind.type.getSimpleName() + " has no handler for "
                    + input.getClass().getName() + "; use the client of the entity that has one");
        }
        try {
            return kind.requests.encode(input);
        } catch (JsonCodecException e) {
            throw new FlotillaException.InvalidRequest(String.valueOf(e.getMessage()), e);
        }
    }

    private <R extends @Nullable Object> R answerOf(Command<R> command, byte @Nullable [] json) {
        try {
            return decodeAnswer(command.getClass(), json);
        } catch (JsonCodecException e) {
            throw new FlotillaException.ResultUnavailable(
                    "the command was applied, but this client " + e.getMessage() + "; upgrade the client");
        }
    }

    @SuppressWarnings("TypeParameterUnusedInFormals") // the query names that type
    private <R extends @Nullable Object> R readAnswer(Class<?> query, byte @Nullable [] json) {
        try {
            return decodeAnswer(query, json);
        } catch (JsonCodecException e) {
            throw FlotillaException.LookupFailed.remote("this client " + e.getMessage() + "; upgrade the client");
        }
    }

    // The handler's check at the start makes the cast safe, and only a nullable answer is null.
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals", "NullAway"})
    private <R extends @Nullable Object> R decodeAnswer(Class<?> input, byte @Nullable [] json) {
        return json == null
                ? null
                : (R) Objects.requireNonNull(kind.handlerOf(input)).decodeAnswer(json);
    }

    private <R> MatchPage<R> decode(Class<?> query, MatchPage<byte[]> page) {
        List<MatchPage.Match<R>> matches = new ArrayList<>();
        List<MatchPage.Failure> failures = new ArrayList<>();
        page.failures().forEach(each -> failures.add(new MatchPage.Failure(idOf(each.key()), each.reason())));
        for (MatchPage.Match<byte[]> match : page.matches()) {
            try {
                matches.add(new MatchPage.Match<>(idOf(match.key()), readAnswer(query, match.answer())));
            } catch (FlotillaException.LookupFailed e) {
                failures.add(new MatchPage.Failure(idOf(match.key()), String.valueOf(e.getMessage())));
            }
        }
        return new MatchPage<>(matches, page.next(), failures);
    }

    private byte[] idOf(byte[] key) {
        return Arrays.copyOfRange(key, Math.min(key.length, kind.name.length() + 1), key.length);
    }
}
