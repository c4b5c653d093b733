package io.flotilla.shards;

import io.flotilla.Codec;
import io.flotilla.FlotillaException;
import io.flotilla.GroupCodec;
import io.flotilla.request.CancellingFuture;
import io.flotilla.shards.client.BulkLoad;
import io.flotilla.shards.client.MatchStream;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Names;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.statemachine.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Calls a {@link TypedPartitionMachine}. Routing keys are text, of 1 to {@value Shards#MAX_KEY_BYTES} bytes in UTF-8.
 * The rules of {@link Shards} apply.
 *
 * <pre>{@code
 * var orders = TypedShards.of(Shards.of(client), Orders.CODEC);
 * orders.propose("order-17", requestId, new Place("ada", "tea", 2), timeout).join();
 * }</pre>
 *
 * <p>A value that the codec cannot encode fails with {@code InvalidRequest}. A result that it cannot decode fails with
 * {@code ResultUnavailable}, and an answer with {@code LookupFailed}.
 */
public final class TypedShards<C, Q, R> {
    /** The memory of a command in flight beyond its key and payload: headers, a usual request id, and objects. */
    private static final int CALL_OVERHEAD_BYTES = 256;

    private final Shards shards;
    private final GroupCodec<C, Q, R> codec;
    private final Function<FlotillaException.Rejected, R> rejections;

    private TypedShards(Shards shards, GroupCodec<C, Q, R> codec, Function<FlotillaException.Rejected, R> rejections) {
        this.rejections = Objects.requireNonNull(rejections, "rejections");
        this.shards = Objects.requireNonNull(shards, "shards");
        this.codec = Objects.requireNonNull(codec, "codec");
    }

    /** The result shares the routes of {@code shards}, and is cheap to create. */
    public static <C, Q, R> TypedShards<C, Q, R> of(Shards shards, GroupCodec<C, Q, R> codec) {
        return new TypedShards<>(shards, codec, rejection -> {
            throw rejection;
        });
    }

    /**
     * Returns a client whose bulk loads turn an entity's rejection into a result. They then count it as {@linkplain
     * LoadReport#rejected rejected}, and do not hold back the later commands of its key.
     */
    public TypedShards<C, Q, R> loadingRejectionsAs(Function<FlotillaException.Rejected, R> result) {
        return new TypedShards<>(shards, codec, result);
    }

    /** As {@link Shards#propose(byte[], byte[], Duration)}. */
    public CompletableFuture<R> propose(String key, C command, Duration timeout) {
        return send(key, null, command, timeout);
    }

    /** As {@link Shards#propose(byte[], String, byte[], Duration)}. Equal commands must have equal encodings. */
    public CompletableFuture<R> propose(String key, String requestId, C command, Duration timeout) {
        return send(key, Objects.requireNonNull(requestId, "requestId"), command, timeout);
    }

    /** As {@link Shards#read}. */
    public CompletableFuture<@Nullable R> read(String key, Q query, Duration timeout) {
        return CancellingFuture.<byte @Nullable [], @Nullable R>map(
                Failures.checked(() -> shards.read(keyOf(key), encode(codec.queries(), query), timeout)),
                answer -> answer == null ? null : decodeAnswer(answer));
    }

    /** As {@link Shards#find}. */
    public CompletableFuture<MatchPage<R>> find(
            @Nullable String term, Q query, byte @Nullable [] from, int limit, Duration timeout) {
        return Failures.checked(() -> shards.find(term, encode(codec.queries(), query), from, limit, timeout))
                .thenApply(this::decodePage)
                .thenApply(page -> Failures.requireNone(page, "findReportingFailures"));
    }

    /** As {@link Shards#findReportingFailures}. */
    public CompletableFuture<MatchPage<R>> findReportingFailures(
            @Nullable String term, Q query, byte @Nullable [] from, int limit, Duration timeout) {
        return Failures.checked(
                        () -> shards.findReportingFailures(term, encode(codec.queries(), query), from, limit, timeout))
                .thenApply(this::decodePage);
    }

    /** As {@link Shards#search}. */
    public Search<Q, R> search(String term) {
        return Search.of(shards, term, query -> encode(codec.queries(), query), this::decodePage);
    }

    /**
     * Returns the matches of all pages of {@link #find}. <b>The stream blocks its reader,</b> for up to 30 s for each
     * page, so do not read it in a callback. It holds two pages, and nothing on a server. Reading it throws the {@link
     * FlotillaException} of a page that fails, and {@code CancellationException} if the thread is interrupted.
     *
     * @param term null to export all keys that have rows
     */
    public Stream<MatchPage.Match<R>> stream(@Nullable String term, Q query) {
        return MatchStream.of(cursor -> find(term, query, cursor, Shards.MAX_PAGE_KEYS, Shards.DEFAULT_TIMEOUT));
    }

    /**
     * As {@link #proposeAll(Iterable, int, Duration, BiConsumer)}, with 30 s for each command. It drops the results.
     */
    public LoadReport<C> proposeAll(Iterable<? extends KeyedCommand<C>> commands, int window) {
        return proposeAll(commands, window, Shards.DEFAULT_TIMEOUT, (command, result) -> {});
    }

    /**
     * Proposes many commands, and <b>blocks until all have ended</b>, so do not call it in a callback. A command starts
     * when the previous one of its key has ended. If a command fails, and is not itself invalid or too big, the key's
     * later commands fail unsent, so a repeated load keeps their order. A command that is refused with {@code Busy} is
     * repeated until its timeout. Only the calling thread reads the input and runs {@code onResult}; an exception of
     * either ends the load, and the commands in flight may still apply.
     *
     * <p>Whatever their windows, the loads of one {@link Shards} have at most 512 commands in flight to a group, and
     * hold at most a quarter of the caller's {@code maxBytesInMemory}, so that other calls are not refused. A load
     * stops in an outage: when a command times out, and its group has applied none of the load's commands for a third
     * of that timeout. The unsent commands of the window then fail with the outcome {@code NOT_APPLIED}. The request
     * ids of a load are retained for seven days, unless {@link Shards#withRetention} has set a time.
     *
     * @param commands read once, as the window has room
     * @param window the most commands that are read from the input and not yet complete, 1 to 65,536
     * @param timeout for each command, from when it is first sent
     * @param onResult gets each command that has a result
     * @throws LoadFailedException with the report, if a command has no result
     * @throws FlotillaException.InvalidRequest if the window or the timeout is out of range
     * @throws java.util.concurrent.CancellationException if the thread is interrupted
     */
    public LoadReport<C> proposeAll(
            Iterable<? extends KeyedCommand<C>> commands,
            int window,
            Duration timeout,
            BiConsumer<? super KeyedCommand<C>, ? super R> onResult) {
        return load(commands.iterator(), window, timeout, onResult);
    }

    /** As {@link #proposeAll(Iterable, int)}, for a stream, which the caller closes. */
    public LoadReport<C> proposeAll(Stream<? extends KeyedCommand<C>> commands, int window) {
        return proposeAll(commands, window, Shards.DEFAULT_TIMEOUT, (command, result) -> {});
    }

    /** As {@link #proposeAll(Iterable, int, Duration, BiConsumer)}, for a stream, which the caller closes. */
    public LoadReport<C> proposeAll(
            Stream<? extends KeyedCommand<C>> commands,
            int window,
            Duration timeout,
            BiConsumer<? super KeyedCommand<C>, ? super R> onResult) {
        return load(commands.iterator(), window, timeout, onResult);
    }

    private LoadReport<C> load(
            Iterator<? extends KeyedCommand<C>> commands,
            int window,
            Duration timeout,
            BiConsumer<? super KeyedCommand<C>, ? super R> onResult) {
        Shards loading = shards.forLoads();
        AtomicLong rejected = new AtomicLong();
        BulkLoad<C, R> load = new BulkLoad<>(
                commands,
                window,
                timeout,
                shards.scheduler(),
                shards.loadShare(),
                each -> request(loading, each, rejected),
                Objects.requireNonNull(onResult, "onResult"));
        boolean running = true;
        while (running) {
            running = Failures.await(load.advance());
        }
        LoadReport<C> all = load.report();
        LoadReport<C> report =
                new LoadReport<>(all.applied() - rejected.get(), rejected.get(), all.failures(), all.inputLeft());
        if (!report.failures().isEmpty()) {
            throw new LoadFailedException(report);
        }
        return report;
    }

    private MatchPage<R> decodePage(MatchPage<byte[]> page) {
        List<MatchPage.Match<R>> matches = new ArrayList<>();
        List<MatchPage.Failure> failures = new ArrayList<>(page.failures());
        for (MatchPage.Match<byte[]> match : page.matches()) {
            try {
                matches.add(new MatchPage.Match<>(match.key(), decodeAnswer(match.answer())));
            } catch (FlotillaException.LookupFailed e) {
                failures.add(new MatchPage.Failure(match.key(), String.valueOf(e.getMessage())));
            }
        }
        return new MatchPage<>(matches, page.next(), failures);
    }

    private CompletableFuture<R> send(String key, @Nullable String requestId, C command, Duration timeout) {
        int version = versionOf(command);
        return CancellingFuture.map(
                Failures.checked(() ->
                        shards.propose(keyOf(key), requestId, version, encode(codec.commands(), command), timeout)),
                this::decodeResult);
    }

    private BulkLoad.Request<R> request(Shards loading, KeyedCommand<C> input, AtomicLong rejected) {
        try {
            byte[] routingKey = keyOf(input.key());
            byte[] payload = encode(codec.commands(), input.command());
            int version = versionOf(input.command());
            return new BulkLoad.Request<>(
                    RowKeys.hash(routingKey),
                    (long) routingKey.length + payload.length + CALL_OVERHEAD_BYTES,
                    left -> Failures.checked(
                                    () -> loading.propose(routingKey, input.requestId(), version, payload, left))
                            .thenApply(this::decodeResult)
                            .exceptionallyCompose(failure -> recover(failure, rejected)));
        } catch (FlotillaException e) {
            return new BulkLoad.Request<>(0, 0, left -> CompletableFuture.failedFuture(e));
        }
    }

    private CompletableFuture<R> recover(Throwable failure, AtomicLong rejected) {
        return Failures.cause(failure) instanceof FlotillaException.Rejected rejection
                ? CompletableFuture.completedFuture(rejection)
                        .thenApply(rejections)
                        .thenApply(result -> {
                            rejected.incrementAndGet();
                            return result;
                        })
                : CompletableFuture.failedFuture(failure);
    }

    private int versionOf(C command) {
        return command instanceof VersionedCommand versioned ? versioned.applicationVersion() : 0;
    }

    private static byte[] keyOf(String key) {
        return Names.encode("a routing key", key, FlotillaException.InvalidRequest::new);
    }

    private static <T> byte[] encode(Codec<T> codec, T value) {
        try {
            return Objects.requireNonNull(codec.encode(value), "the codec returned null");
        } catch (Exception e) {
            throw new FlotillaException.InvalidRequest("the codec cannot encode the value: " + e, e);
        }
    }

    private R decodeResult(Result result) {
        try {
            return codec.results().decode(Objects.requireNonNull(result.data(), "the result has no data"));
        } catch (Exception e) {
            throw new FlotillaException.ResultUnavailable(
                    "the command was applied, but the codec cannot decode its result: " + e
                            + "; use the servers' codec");
        }
    }

    private R decodeAnswer(byte[] answer) {
        try {
            return codec.results().decode(answer);
        } catch (Exception e) {
            throw FlotillaException.LookupFailed.remote(
                    "the codec cannot decode the answer: " + e + "; use the servers' codec");
        }
    }
}
