package io.flotilla.example.kv.cluster;

import static java.util.Objects.requireNonNull;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.AdminService;
import io.flotilla.example.kv.store.BackupSource;
import io.flotilla.example.kv.store.KvPage;
import io.flotilla.example.kv.store.KvQuery;
import io.flotilla.example.kv.store.KvStoreException;
import io.flotilla.example.kv.store.KvView;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** The states of groups that this node holds for backups in progress. Thread safe. */
public final class BackupViews implements AutoCloseable {
    private static final int MAX_VIEWS = 32;
    private static final Duration IDLE = Duration.ofMinutes(1);

    /** A group that is downloaded within this time needs no copy. */
    private static final long COPY_DELAY_MS = 500;

    private record Held(BackupSource source, AtomicLong usedNs) {}

    private final NodeHost host;
    private final String self;
    private final Path directory;
    private final Executor executor;

    /** Has one task per view. Unlike the executor for reads, it rejects none under load. */
    private final ScheduledExecutorService copier =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("kv-backup", true));

    private final Map<Long, Held> views = new ConcurrentHashMap<>();
    /**
     * Generates view ids. The random start keeps an id from before a restart from matching a new view. JSON numbers are
     * exact up to 2^53.
     */
    private final AtomicLong ids = new AtomicLong(ThreadLocalRandom.current().nextLong(1L << 52));

    /** @param directory holds the temporary copies of groups */
    public BackupViews(NodeHost host, String self, Path directory, Executor executor) {
        this.host = host;
        this.self = self;
        this.directory = directory;
        this.executor = executor;
        NodeCalls.OPEN_BACKUP.register(host.calls(), this::captureView);
        NodeCalls.READ_BACKUP.register(
                host.calls(),
                request -> CompletableFuture.supplyAsync(() -> readPage(request.view(), request.after()), executor));
    }

    CompletableFuture<AdminService.BackupView> open(long group) {
        return host.groups()
                .findLeader(group, NodeCalls.TIMEOUT)
                .thenCompose(
                        leader -> NodeCalls.OPEN_BACKUP.call(host.calls(), leader.hostId(), group, NodeCalls.TIMEOUT));
    }

    CompletableFuture<byte[]> read(String hostId, long id, byte[] after) {
        return NodeCalls.READ_BACKUP.call(
                host.calls(), hostId, new NodeCalls.PageRequest(id, after), NodeCalls.TIMEOUT);
    }

    /**
     * Captures a view once a linearizable read shows that the replica has caught up. The read does not create the view
     * itself, because a timeout would then leak the view.
     */
    private CompletableFuture<AdminService.BackupView> captureView(long group) {
        return host.read(group, new KvQuery.Applied(), NodeCalls.TIMEOUT)
                .thenApplyAsync(
                        applied -> {
                            if (views.size() >= MAX_VIEWS) {
                                throw new FlotillaException.Busy(
                                        MAX_VIEWS + " backups are in progress on " + self + "; try again in a minute");
                            }
                            KvView view = (KvView) requireNonNull(host.staleRead(group, new KvQuery.Freeze()));
                            long id = ids.incrementAndGet();
                            hold(id, view);
                            return new AdminService.BackupView(self, id, view.highestRevision());
                        },
                        executor);
    }

    private void hold(long id, KvView view) {
        try {
            BackupSource source = new BackupSource(view, directory);
            views.put(id, new Held(source, new AtomicLong(System.nanoTime())));
            var unused = copier.schedule(() -> copy(source), COPY_DELAY_MS, TimeUnit.MILLISECONDS);
        } catch (KvStoreException e) {
            view.close();
            throw unavailable(e);
        }
    }

    /** Copies one page per task, so that a large group does not delay the others. */
    private void copy(BackupSource source) {
        if (source.copyNextPage()) {
            copier.execute(() -> copy(source));
        }
    }

    private byte[] readPage(long id, byte[] after) {
        Held held = views.get(id);
        if (held == null) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    "the backup has expired on " + self + ", or that node has restarted; start it again",
                    null);
        }
        held.usedNs.set(System.nanoTime());
        try {
            KvPage page = held.source.read(after);
            if (!page.more()) {
                views.remove(id);
                held.source.close();
            }
            return page.encode();
        } catch (KvStoreException e) {
            throw unavailable(e);
        }
    }

    /** Releases the views of abandoned backups, and those that have grown the state file too much. */
    public void expire() {
        views.forEach((id, held) -> {
            if (System.nanoTime() - held.usedNs.get() > IDLE.toNanos()) {
                views.remove(id);
                held.source.close();
            }
            try {
                held.source.limitGrowth();
            } catch (KvStoreException unreadable) {
                held.source.close();
            }
        });
    }

    /** Ends all backups, and deletes their temporary files. */
    @Override
    public void close() {
        copier.shutdownNow();
        views.values().forEach(held -> held.source.close());
        views.clear();
    }

    private FlotillaException unavailable(KvStoreException cause) {
        return new FlotillaException.Unavailable(Outcome.NOT_APPLIED, self + ": " + cause.getMessage(), cause);
    }
}
