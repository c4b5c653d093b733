package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.LeaderInfo;
import io.flotilla.example.kv.api.AdminService;
import io.flotilla.example.kv.api.Deployment;
import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.api.MemberChange;
import io.flotilla.example.kv.api.OpResult;
import io.flotilla.example.kv.api.ResponseMemory;
import io.flotilla.example.kv.api.ScanResult;
import io.flotilla.example.kv.api.Swap;
import io.flotilla.example.kv.api.TxnResult;
import io.flotilla.example.kv.api.Watch;
import io.flotilla.example.kv.api.WatchCursor;
import io.flotilla.example.kv.store.KeyFilter;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvQuery;
import io.flotilla.example.kv.store.KvTxn;
import io.flotilla.example.kv.store.KvValue;
import io.flotilla.example.kv.watch.WatchHub;
import io.flotilla.model.Membership;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A map-backed store that fails or hangs on demand. */
public final class FakeKvService implements KvService {
    public final Map<String, KvValue> values = new ConcurrentHashMap<>();
    public final AtomicLong index = new AtomicLong();
    public volatile boolean lastReadWasLinearizable;
    public volatile @Nullable WatchHub watches;
    public volatile ResponseMemory memory =
            new ResponseMemory(256 << 20, Duration.ofSeconds(30), ForkJoinPool.commonPool());
    public volatile String notReady = "";
    public volatile List<String> warnings = List.of();

    /** The result of every membership change, and the last change requested. */
    public volatile MemberChange change = new MemberChange(MemberChange.State.DONE, "OK");

    public volatile String lastChange = "";

    /** When set, the answer to a request for the leaders. */
    public volatile AdminService.@Nullable Routes routes;

    public final AtomicInteger routeRequests = new AtomicInteger();

    /** When set, every call fails with it. */
    public volatile @Nullable RuntimeException failure;

    /** When set, calls about this key stay open until {@link #release}. */
    public volatile @Nullable String heldKey;

    /** How many of them there were. */
    public final AtomicInteger held = new AtomicInteger();

    public final CompletableFuture<Void> release = new CompletableFuture<>();

    @Override
    public CompletableFuture<KvValue> get(byte[] key, boolean linearizable) {
        lastReadWasLinearizable = linearizable;
        return when(key, () -> values.getOrDefault(text(key), KvValue.ABSENT));
    }

    @Override
    public CompletableFuture<Long> put(byte[] key, byte[] value) {
        return when(key, () -> {
            values.put(text(key), new KvValue(value, index.incrementAndGet()));
            return index.get();
        });
    }

    @Override
    public CompletableFuture<Long> delete(byte[] key) {
        return when(key, () -> {
            values.remove(text(key));
            return index.incrementAndGet();
        });
    }

    @Override
    public CompletableFuture<Swap> compareAndSet(byte[] key, byte @Nullable [] value, long ifRevision) {
        throw unsupported();
    }

    @Override
    public CompletableFuture<List<OpResult>> batch(List<KvBatch.Op> ops, ResponseMemory.Permit permit) {
        throw unsupported();
    }

    @Override
    public CompletableFuture<ScanResult> scan(KvQuery.Scan scan, boolean linearizable, ResponseMemory.Permit permit) {
        lastReadWasLinearizable = linearizable;
        throw unsupported();
    }

    @Override
    public CompletableFuture<Swap> putWithTtl(byte[] key, byte[] value, long ttlMs, long ifRevision) {
        throw unsupported();
    }

    @Override
    public CompletableFuture<TxnResult> transact(KvTxn txn, ResponseMemory.Permit permit) {
        throw unsupported();
    }

    @Override
    public Watch watch(KeyFilter filter, @Nullable WatchCursor cursor) {
        WatchHub hub = watches;
        if (hub == null) {
            throw unsupported();
        }
        return hub.open(filter, cursor);
    }

    @Override
    public CompletableFuture<Optional<KvValue>> getIfSmall(byte[] key, boolean linearizable, int maxBytes) {
        return get(key, linearizable)
                .thenApply(found -> Optional.of(found).filter(new KvQuery.SmallGet(maxBytes, key)::accepts));
    }

    @Override
    public ResponseMemory responseMemory() {
        return memory;
    }

    @Override
    public AdminService admin() {
        return (AdminService) Proxy.newProxyInstance(
                AdminService.class.getClassLoader(),
                new Class<?>[] {AdminService.class},
                (proxy, method, arguments) -> {
                    AdminService.Routes answer = routes;
                    if (answer == null || !method.getName().equals("routes")) {
                        throw unsupported();
                    }
                    routeRequests.incrementAndGet();
                    return CompletableFuture.completedFuture(answer);
                });
    }

    private static FlotillaException unsupported() {
        return new FlotillaException.Unsupported("tested with real nodes");
    }

    @Override
    public List<GroupInfo> groups() {
        Membership membership = Membership.ofVoters(new TreeMap<>(Map.of(1L, "n1", 2L, "n2", 3L, "n3")));
        LeaderInfo leader = new LeaderInfo(4, 2, "n2", 7);
        SortedMap<Long, Long> matched = new TreeMap<>(Map.of(1L, 11L, 2L, 12L));
        return List.of(new GroupInfo(4, 2, membership, 1, "leader", leader, 12, 11, 10, 1, "ok", matched, List.of()));
    }

    @Override
    public Map<String, String> addresses() {
        return Map.of("n1", "127.0.0.1:7001", "n2", "127.0.0.1:7002");
    }

    @Override
    public Deployment deployment() {
        return new Deployment("fake", 2, List.of(new Deployment.Host("n1", "127.0.0.1:7001", true)));
    }

    @Override
    public CompletableFuture<MemberChange> join(String address, @Nullable String hostId, long store) {
        return change("join " + address + " " + hostId + " " + Long.toHexString(store));
    }

    @Override
    public CompletableFuture<MemberChange> remove(@Nullable String address, @Nullable String hostId) {
        return change("remove " + address + " " + hostId);
    }

    @Override
    public CompletableFuture<MemberChange> cancel() {
        return change("cancel");
    }

    private CompletableFuture<MemberChange> change(String asked) {
        lastChange = asked;
        RuntimeException thrown = failure;
        return thrown != null ? CompletableFuture.failedFuture(thrown) : CompletableFuture.completedFuture(change);
    }

    @Override
    public CompletableFuture<@Nullable Void> resume(long group) {
        return change("resume " + group).thenApply(done -> null);
    }

    @Override
    public String notReady() {
        return notReady;
    }

    @Override
    public List<String> warnings() {
        return warnings;
    }

    private <T> CompletableFuture<T> when(byte[] key, java.util.function.Supplier<T> action) {
        RuntimeException thrown = failure;
        if (thrown != null) {
            return CompletableFuture.failedFuture(thrown);
        }
        boolean isHeld = text(key).equals(heldKey);
        held.addAndGet(isHeld ? 1 : 0);
        return (isHeld ? release : CompletableFuture.completedFuture((Void) null)).thenApply(ignored -> action.get());
    }

    private static String text(byte[] key) {
        return new String(key, UTF_8);
    }
}
