package io.flotilla.shards;

import static io.flotilla.shards.format.Failures.checked;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.NodeHost;
import io.flotilla.config.Limits;
import io.flotilla.request.CancellingFuture;
import io.flotilla.shards.client.Finder;
import io.flotilla.shards.client.HostChecks;
import io.flotilla.shards.client.LoadShare;
import io.flotilla.shards.client.Poll;
import io.flotilla.shards.client.Router;
import io.flotilla.shards.client.SearchRange;
import io.flotilla.shards.client.Sender;
import io.flotilla.shards.client.ShardAdmin;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Names;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardIds;
import io.flotilla.shards.format.ShardLimits;
import io.flotilla.shards.format.Threads;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.recording.HandlerThread;
import io.flotilla.statemachine.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Calls a sharded service by routing key, and resizes it.
 *
 * <pre>{@code
 * Shards carts = Shards.of(client);
 * carts.propose(user, addItem, timeout).join();
 * carts.read(user, listItems, timeout).join();
 * carts.resize(16, timeout).join();
 * }</pre>
 *
 * <p>Thread safe, and no method blocks. Share one instance, because it caches the routes. Arrays are copied before a
 * call returns. Futures fail with a {@link FlotillaException}; with {@code InvalidRequest}, before anything is sent,
 * for an argument out of range. Timeouts must be positive, and are capped at one day. Callbacks must not block.
 */
public final class Shards {
    /** The id of the group that stores the routes. The groups with keys have the ids above it, below 2,000,000,000. */
    public static final long MAP_GROUP = ShardIds.MAP_GROUP;

    /** The most bytes of a routing key. */
    public static final int MAX_KEY_BYTES = ShardLimits.MAX_KEY_BYTES;

    /** The most groups of a service. */
    public static final int MAX_GROUPS = ShardLimits.MAX_GROUPS;

    /** The most keys of a {@link KeyPage}. */
    public static final int MAX_PAGE_KEYS = ShardLimits.MAX_PAGE_KEYS;

    /** The most bytes, in UTF-8, of a request id, an index term or the name of a timer. */
    public static final int MAX_NAME_BYTES = Names.MAX_BYTES;

    /** For the calls that have no timeout among their arguments. */
    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    private static final int CALL_RETENTION_SECONDS = 3_600;
    /** A person repeats an import, perhaps days later. */
    private static final Duration LOAD_RETENTION = Duration.ofDays(7);

    /** Null for {@link InMemoryShards}. */
    private final @Nullable GroupCaller groups;

    private final ShardScheduler scheduler;
    private final Sender router;
    private final Finder finder;
    private final LoadShare loadShare;
    /** 0 for the defaults. */
    private final int retentionSeconds;

    /** Null if a future completes on the thread that has its result. */
    private final @Nullable Executor callbacks;

    private Shards(
            @Nullable GroupCaller groups,
            ShardScheduler scheduler,
            Sender router,
            Finder finder,
            LoadShare loadShare,
            int retentionSeconds,
            @Nullable Executor callbacks) {
        this.callbacks = callbacks;
        this.groups = groups;
        this.scheduler = scheduler;
        this.router = router;
        this.finder = finder;
        this.loadShare = loadShare;
        this.retentionSeconds = retentionSeconds;
    }

    /**
     * @param caller a client or a host, which the caller still owns. A host checks each command with its own service,
     *     on the calling thread
     */
    public static Shards of(GroupCaller caller) {
        return of(caller, ShardScheduler.SYSTEM);
    }

    /** As {@link #of(GroupCaller)}, on other time, such as the simulator's. */
    public static Shards of(GroupCaller caller, ShardScheduler scheduler) {
        return of(Objects.requireNonNull(caller, "caller"), Objects.requireNonNull(scheduler, "scheduler"), false);
    }

    /** @param usesReserve whether its commands may use half of the reserve of a nearly full disk */
    static Shards of(GroupCaller caller, ShardScheduler scheduler, boolean usesReserve) {
        Router router = new Router(caller, scheduler, usesReserve);
        if (!(caller instanceof NodeHost)) {
            return create(caller, scheduler, router, router::likelyOwners);
        }
        HostChecks.Check check = HostChecks.of(caller);
        return create(
                caller,
                scheduler,
                (hash, request, command, timeoutMs) -> checked(() -> {
                    check.run(request, command);
                    return router.send(hash, request, command, timeoutMs);
                }),
                router::likelyOwners);
    }

    /** A client for keys without a cluster. */
    static Shards alone(Sender sender) {
        return create(null, ShardScheduler.SYSTEM, sender, () -> Ranges.EMPTY);
    }

    private static Shards create(
            @Nullable GroupCaller caller, ShardScheduler scheduler, Sender sender, Supplier<Ranges> likelyOwners) {
        Finder finder = new Finder(
                new Finder.Route(sender, likelyOwners),
                scheduler,
                timeout -> caller instanceof ClusterClient client
                        ? client.name(timeout)
                        : CompletableFuture.completedFuture(""));
        LoadShare loadShare = new LoadShare(likelyOwners, caller == null ? Long.MAX_VALUE : caller.maxBytesInMemory());
        return new Shards(caller, scheduler, sender, finder, loadShare, 0, null);
    }

    /**
     * Returns a client that shares these routes, and whose request ids are kept for another time than the default: one
     * hour, and seven days in a bulk load. Each stored id counts towards the size of its partition.
     *
     * @param retention 1 s to 30 days; it is rounded up to seconds
     * @throws FlotillaException.InvalidRequest if that is out of range
     */
    public Shards withRetention(Duration retention) {
        if (retention.compareTo(Duration.ofSeconds(1)) < 0
                || retention.compareTo(Duration.ofSeconds(Envelope.MAX_RETENTION_SECONDS)) > 0) {
            throw new FlotillaException.InvalidRequest("the retention must be 1 s to 30 days, not " + retention);
        }
        return new Shards(
                groups,
                scheduler,
                router,
                finder,
                loadShare,
                (int) retention.plusNanos(999_999_999).toSeconds(),
                callbacks);
    }

    /**
     * Returns a client that shares these routes, and completes each future in a task of its own. So a callback that
     * blocks delays no other result while the executor has a free thread. Futures then complete in any order.
     *
     * @param executor a task that it rejects runs on the thread that has the result
     */
    public Shards withCallbacksOn(Executor executor) {
        return new Shards(
                groups,
                scheduler,
                router,
                finder,
                loadShare,
                retentionSeconds,
                Objects.requireNonNull(executor, "executor"));
    }

    /** Whether this id is one of those for groups with keys. */
    public static boolean isShard(long groupId) {
        return ShardIds.isShard(groupId);
    }

    /**
     * Applies a command to the partition of a key, at most once, and exactly once if the call succeeds. It waits while
     * the key moves. One thread's commands to one key run in the order of the calls, unless a move, a retry after a
     * fault, or overload reorders them.
     *
     * @param key 1 to {@value #MAX_KEY_BYTES} bytes
     * @return the state machine's result. After the outcome {@code UNKNOWN}, another call could apply it twice. The
     *     outcome is never {@code APPLIED}, because a lost result may have been a refusal
     */
    public CompletableFuture<Result> propose(byte[] key, byte[] command, Duration timeout) {
        return checked(() -> propose(key, null, 0, command, timeout));
    }

    /**
     * As {@link #propose(byte[], byte[], Duration)}, but safe to repeat, from any process and after any outcome. While
     * the key retains the id, a repetition changes nothing, and returns the first result. The {@linkplain
     * #withRetention retention} counts from the last call with that id. The outcome {@code NOT_APPLIED} concerns only
     * this call.
     *
     * @param requestId 1 to {@value #MAX_NAME_BYTES} bytes in UTF-8; each key has its own ids
     * @return fails with {@code RequestIdReused} if the key has applied another command under this id, and with {@code
     *     Unsupported} unless the service is from {@link ShardService#builder}
     */
    public CompletableFuture<Result> propose(byte[] key, String requestId, byte[] command, Duration timeout) {
        Objects.requireNonNull(requestId, "requestId");
        return checked(() -> propose(key, requestId, 0, command, timeout));
    }

    /** Returns these shards with the retention of a bulk load. */
    Shards forLoads() {
        return retentionSeconds == 0 ? withRetention(LOAD_RETENTION) : this;
    }

    /** A command without an id or a version has the short envelope. Throws for a bad argument. */
    CompletableFuture<Result> propose(
            byte[] key, @Nullable String requestId, int version, byte[] command, Duration timeout) {
        long hash = hashOf(key);
        if (requestId == null && version <= 0) {
            return send(hash, Envelope.user(key, sized(command)), true, Poll.millisOf(timeout));
        }
        byte[] id = requestId == null ? new byte[0] : name("a request id", requestId);
        int seconds = retentionSeconds == 0 ? CALL_RETENTION_SECONDS : retentionSeconds;
        byte[] envelope = Envelope.extended(key, Math.max(0, version), id, seconds, sized(command));
        return send(hash, envelope, true, Poll.millisOf(timeout));
    }

    /** Performs a linearizable read of the partition of a key, and returns the state machine's answer. */
    public CompletableFuture<byte @Nullable []> read(byte[] key, byte[] query, Duration timeout) {
        return CancellingFuture.<Result, byte @Nullable []>map(
                checked(() -> send(hashOf(key), Envelope.user(key, sized(query)), false, Poll.millisOf(timeout))),
                Result::data);
    }

    /**
     * Lists the routing keys that have rows, in the order of their hashes. The pages have each key that exists
     * throughout exactly once, also during moves, and any other at most once.
     *
     * @param from null for the first page, and then {@link KeyPage#next}
     * @param limit 1 to {@value #MAX_PAGE_KEYS}
     */
    public CompletableFuture<KeyPage> keys(byte @Nullable [] from, int limit, Duration timeout) {
        byte[] start = from == null ? RowKeys.start(0) : from;
        return checked(() -> {
                    ShardLimits.requireWithin("the limit of a page", limit, MAX_PAGE_KEYS);
                    if (!RowKeys.hasHash(start)) {
                        throw new FlotillaException.InvalidRequest("from must be null, or the next of a page");
                    }
                    byte[] query =
                            Opcode.LIST.writer().bytes(start).number(limit).toBytes();
                    return send(RowKeys.hashOf(start), query, false, Poll.millisOf(timeout));
                })
                .thenApply(answer -> {
                    Wire.Reader in = new Wire.Reader(Objects.requireNonNull(answer.data()));
                    in.unsignedByte();
                    byte[] next = in.bytes();
                    List<byte[]> keys = new ArrayList<>();
                    while (in.hasMore()) {
                        keys.add(in.bytes());
                    }
                    return new KeyPage(keys, RowKeys.hasHash(next) ? next : null);
                });
    }

    /**
     * Runs a query on each key that has an {@linkplain Partition#index index term}, in the order of their hashes. The
     * pages have each key that has the term throughout exactly once, also during moves, and any other at most once.
     * Each answer is a linearizable read, but the answers are not from one point in time. A search asks every group.
     *
     * <p>It leaves out the keys whose answer is null, and those that the {@link KeyAccess} denies to this client. A
     * page ends at about 1 MiB, and early if time runs out after some groups have answered.
     *
     * @param term null to export all keys that have rows, which also needs the permission to list keys
     * @param from null for the first page, and then {@link MatchPage#next}
     * @param limit 1 to {@value #MAX_PAGE_KEYS}. A page exceeds it only by keys with the same hash as its last
     * @return fails with {@code LookupFailed}, which names the key, if a query throws or its answer is too large
     */
    public CompletableFuture<MatchPage<byte[]>> find(
            @Nullable String term, byte[] query, byte @Nullable [] from, int limit, Duration timeout) {
        return find(term, query, from, limit, false, timeout);
    }

    /**
     * As {@link #find}, but a key whose query fails appears in {@link MatchPage#failures}, and the search continues
     * after that key.
     */
    public CompletableFuture<MatchPage<byte[]>> findReportingFailures(
            @Nullable String term, byte[] query, byte @Nullable [] from, int limit, Duration timeout) {
        return find(term, query, from, limit, true, timeout);
    }

    private CompletableFuture<MatchPage<byte[]>> find(
            @Nullable String term,
            byte[] query,
            byte @Nullable [] from,
            int limit,
            boolean reportsFailures,
            Duration timeout) {
        return checked(() -> {
            ShardLimits.requireWithin("the limit of a page", limit, MAX_PAGE_KEYS);
            byte[] encoded = term == null ? new byte[0] : name("an index term", term);
            requireOutsideHandler();
            return handOver(finder.find(encoded, sized(query).clone(), from, limit, reportsFailures, timeout));
        });
    }

    /**
     * Begins a search of the keys that have an index term, in the order of their sort keys. Nothing is sent until
     * {@link Search#run}.
     */
    public Search<byte[], byte[]> search(String term) {
        return Search.of(this, term, query -> query, page -> page);
    }

    /** Throws for a bad argument. */
    CompletableFuture<MatchPage<byte[]>> search(
            SearchRange range, byte[] query, byte @Nullable [] cursor, int limit, Duration timeout) {
        ShardLimits.requireWithin("the limit of a page", limit, MAX_PAGE_KEYS);
        requireOutsideHandler();
        return handOver(finder.search(range, sized(query).clone(), cursor, limit, timeout));
    }

    LoadShare loadShare() {
        return loadShare;
    }

    ShardScheduler scheduler() {
        return scheduler;
    }

    /**
     * Changes the number of groups, and completes when the keys have moved. It replaces an unfinished resize, and
     * continues without its caller. A client needs the role administrator.
     *
     * @param groups 1 to {@value #MAX_GROUPS}
     * @return the status at the end, which lists the partitions that were too large to move. Fails with {@code
     *     DeadlineExceeded} and the outcome {@code APPLIED} if the resize continues, and with {@code MembershipChanged}
     *     if another has replaced it
     */
    public CompletableFuture<ShardStatus> resize(int groups, Duration timeout) {
        return handOver(admin().resize(groups, timeout));
    }

    /** As {@link #resize}, but completes once the resize is recorded. {@link #status} shows its progress. */
    public CompletableFuture<@Nullable Void> startResize(int groups, Duration timeout) {
        return handOver(admin().startResize(groups, timeout));
    }

    /** Returns the ranges, sizes and moves. It needs the map group, and waits up to 5 s for each of the others. */
    public CompletableFuture<ShardStatus> status(Duration timeout) {
        return handOver(admin().status(timeout));
    }

    /**
     * Makes the groups compare what they hold, as they do by themselves after a repair. The ranges of a group that has
     * lost all its replicas then appear in {@link ShardStatus#lost}. <b>Keys in transit to such a group return to their
     * source, without the writes that it has accepted.</b> All other groups must answer, and no move starts until they
     * do. A client needs the role administrator.
     *
     * @return the status afterwards. Fails with {@code DeadlineExceeded}, the obstacle and the outcome {@code APPLIED}
     *     if the reconciliation continues
     */
    public CompletableFuture<ShardStatus> reconcile(Duration timeout) {
        return handOver(admin().reconcile(timeout));
    }

    /**
     * Names the hosts that have kept their data, after a quorum repair of the metadata group. That repair can forget
     * hosts, so repaired groups serve nothing until this call. The reconciliation then waits until each is up and in
     * placement's configuration; meanwhile, another call replaces the names. <b>A forgotten host that is not named
     * loses its keys to older copies.</b> Without such a repair, the groups only compare what they hold. A client needs
     * the role administrator.
     *
     * @param hostIds at least one, and below 64 KiB together
     * @return the status after the reconciliation. Fails with {@code DeadlineExceeded}, the obstacle and the outcome
     *     {@code APPLIED} if that continues
     */
    public CompletableFuture<ShardStatus> confirmSurvivors(Collection<String> hostIds, Duration timeout) {
        return handOver(admin().confirmSurvivors(hostIds, timeout));
    }

    /**
     * Serves ranges again, <b>empty</b>, that a quorum repair has lost. A client needs the role administrator.
     *
     * @param lost {@link ShardStatus#lost}. Passing it confirms that the caller accepts that loss
     * @return the status once they are in service. Fails with {@code InvalidRequest} if other ranges are lost by now
     */
    public CompletableFuture<ShardStatus> acceptLoss(List<ShardStatus.Range> lost, Duration timeout) {
        return handOver(admin().acceptLoss(lost, timeout));
    }

    /**
     * Ends the warning that a repair may have lost or repeated messages. A client needs the role administrator.
     *
     * @return the status afterwards
     */
    public CompletableFuture<ShardStatus> acknowledgeRepair(Duration timeout) {
        return handOver(admin().acknowledgeRepair(timeout));
    }

    private void requireOutsideHandler() {
        HandlerThread.requireOutsideHandler(groups == null ? router : groups);
    }

    private CompletableFuture<Result> send(long hash, byte[] request, boolean command, long timeoutMs) {
        requireOutsideHandler();
        return handOver(router.send(hash, request, command, timeoutMs));
    }

    private <T extends @Nullable Object> CompletableFuture<T> handOver(CompletableFuture<T> result) {
        return callbacks == null ? Threads.guarded(result) : Threads.handOver(result, callbacks);
    }

    private static long hashOf(byte[] key) {
        ShardLimits.requireWithin("the length of a routing key", key.length, MAX_KEY_BYTES);
        return RowKeys.hash(key);
    }

    /** Checks the size before the envelope copies it. */
    private byte[] sized(byte[] payload) {
        int most = groups == null ? Limits.MAX_PAYLOAD_BYTES : groups.maxMessageBytes();
        if (payload.length > most) {
            throw new FlotillaException.PayloadTooBig("a command or query has " + payload.length
                    + " bytes, but maxMessageBytes is " + most + "; split it, or raise that setting");
        }
        return payload;
    }

    private static byte[] name(String what, String text) {
        return Names.encode(what, text, FlotillaException.InvalidRequest::new);
    }

    private ShardAdmin admin() {
        return new ShardAdmin(groups, scheduler);
    }
}
