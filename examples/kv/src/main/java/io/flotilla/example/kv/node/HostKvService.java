package io.flotilla.example.kv.node;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.example.kv.api.Deployment;
import io.flotilla.example.kv.api.KeyGroups;
import io.flotilla.example.kv.api.KvService;
import io.flotilla.example.kv.api.MemberChange;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.members.AddressBook;
import io.flotilla.example.kv.members.MemberChanges;
import io.flotilla.example.kv.store.KvCommand;
import io.flotilla.example.kv.store.KvQuery;
import io.flotilla.example.kv.store.KvValue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link KvService} on a {@link NodeHost}. Any node serves any key: proposals are forwarded to the leader.
 */
public final class HostKvService implements KvService, AutoCloseable {
    /** How long a request may take in all, as in the model. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Stale reads that wait for a thread; more are answered at once that the node is busy. */
    private static final int READ_QUEUE = 4096;

    private final KvConfig config;
    private final NodeHost host;
    private final Readiness readiness;
    private final AddressBook book;
    private final MemberChanges members;
    private final GroupReplicas replicas;
    private final BooleanSupplier lookupsMayBlock;

    /** For lookups while they may wait for pages from disk: no event loop does. */
    private final ThreadPoolExecutor readers;

    /** @param lookupsMayBlock whether a stale read may wait for the disk now */
    public HostKvService(
            KvConfig config,
            NodeHost host,
            GroupReplicas replicas,
            Readiness readiness,
            AddressBook book,
            BooleanSupplier lookupsMayBlock) {
        this.replicas = replicas;
        this.lookupsMayBlock = lookupsMayBlock;
        this.config = config;
        this.host = host;
        this.readiness = readiness;
        this.book = book;

        this.readers = new ThreadPoolExecutor(
                config.threads(),
                config.threads(),
                0,
                TimeUnit.MILLISECONDS,
                new ArrayBlockingQueue<>(READ_QUEUE),
                task -> new Thread(task, "kv-reader"),
                (task, pool) -> {
                    throw pool.isShutdown()
                            ? new FlotillaException.Stopped(Outcome.NOT_APPLIED, "the node is stopping")
                            : new FlotillaException.Busy(READ_QUEUE + " reads are already queued; try again");
                });
        this.members = new MemberChanges(host, config.hostId(), config.groups(), book, readers);
    }

    @Override
    public CompletableFuture<KvValue> get(byte[] key, boolean linearizable) {
        long group = groupOf(key);
        KvQuery query = new KvQuery.Get(key);
        if (linearizable) {
            return host.read(group, query, TIMEOUT).thenApply(HostKvService::value);
        }
        if (!lookupsMayBlock.getAsBoolean()) {
            return here(() -> value(host.staleRead(group, query)));
        }
        return apart(() -> value(host.staleRead(group, query)));
    }

    private static <T> CompletableFuture<T> here(Supplier<T> work) {
        try {
            return CompletableFuture.completedFuture(work.get());
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Runs what may block for a moment. */
    private <T> CompletableFuture<T> apart(Supplier<T> work) {
        try {
            return CompletableFuture.supplyAsync(work, readers);
        } catch (FlotillaException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public CompletableFuture<Long> put(byte[] key, byte[] value) {
        return propose(KvCommand.put(key, value));
    }

    @Override
    public CompletableFuture<Long> delete(byte[] key) {
        return propose(KvCommand.delete(key));
    }

    @Override
    public List<GroupInfo> groups() {
        return host.info().groups();
    }

    @Override
    public Map<String, String> addresses() {
        return book.addresses();
    }

    @Override
    public Deployment deployment() {
        return members.deployment();
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the inner future is what comes out
    public CompletableFuture<MemberChange> join(String address, @Nullable String hostId, long store) {
        return apart(() -> members.join(address, hostId, store)).thenCompose(change -> change);
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the inner future is what comes out
    public CompletableFuture<MemberChange> remove(@Nullable String address, @Nullable String hostId) {
        return apart(() -> members.remove(address, hostId)).thenCompose(change -> change);
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // thenCompose returns the inner future
    public CompletableFuture<MemberChange> cancel() {
        return apart(members::cancel).thenCompose(change -> change);
    }

    @Override
    public CompletableFuture<@Nullable Void> resume(long group) {
        return apart(() -> {
            replicas.resume(group);
            return null;
        });
    }

    @Override
    public String notReady() {
        return readiness.reason();
    }

    @Override
    public List<String> warnings() {
        return host.warnings();
    }

    @Override
    public void close() {
        readers.shutdownNow();
    }

    private CompletableFuture<Long> propose(KvCommand command) {
        return host.propose(groupOf(command.key()), command.encode(), TIMEOUT).thenApply(ProposalResult::index);
    }

    private long groupOf(byte[] key) {
        return KeyGroups.groupOf(key, config.groups());
    }

    private static KvValue value(@Nullable Object answer) {
        return (KvValue) Objects.requireNonNull(answer, "the state machine returned null");
    }
}
