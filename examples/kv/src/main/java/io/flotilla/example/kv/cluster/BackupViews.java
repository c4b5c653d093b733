package io.flotilla.example.kv.cluster;

import static java.util.Objects.requireNonNull;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.AdminService;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.store.BackupSource;
import io.flotilla.example.kv.store.KvPage;
import io.flotilla.example.kv.store.KvQuery;
import io.flotilla.example.kv.store.KvStore;
import io.flotilla.example.kv.store.KvStoreException;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The states of groups that this node holds for backups in progress. Thread safe. */
public final class BackupViews implements AutoCloseable {
    private static final int MAX_BACKUPS = 32;
    private static final Duration IDLE = Duration.ofMinutes(1);

    /** How often a node whose part is being read keeps the other nodes' parts from expiring. */
    private static final Duration KEEP_INTERVAL = Duration.ofSeconds(10);

    /** A backup that is downloaded within this time needs no copy. */
    private static final long COPY_DELAY_MS = 500;

    /** The id of a view is that of its backup plus its group, which fits in these bits. */
    private static final long GROUP_MASK = (1 << 20) - 1;

    /** This node's part of a backup, and when it was last used, read, and announced to the other nodes. */
    private static final class Held {
        final BackupSource source;
        volatile long usedNs = System.nanoTime();
        volatile long readNs = usedNs;
        volatile long announcedNs = usedNs;

        Held(BackupSource source) {
            this.source = source;
        }
    }

    private final NodeHost host;
    private final String self;
    private final KvStore store;
    private final Path directory;

    /** Has about one task per backup. Unlike the executor for reads, it rejects none under load. */
    private final ScheduledExecutorService copier =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("kv-backup", true));

    /** By the id of the backup. */
    private final Map<Long, Held> parts = new ConcurrentHashMap<>();

    /** @param executor reads the pages */
    public BackupViews(KvConfig config, NodeHost host, KvStore store, Executor executor) {
        this.host = host;
        this.self = config.hostId();
        this.store = store;
        this.directory = config.stateDir();
        NodeCalls.OPEN_BACKUP.register(
                host.calls(), group -> capture(newId(), List.of(group)).thenApply(views -> views.get(0)));
        NodeCalls.READ_BACKUP.register(
                host.calls(),
                request -> CompletableFuture.supplyAsync(() -> readPage(request.view(), request.after()), executor));
        NodeCalls.KEEP_BACKUP.register(host.calls(), backup -> {
            Held held = parts.get(backup);
            if (held != null) {
                held.usedNs = System.nanoTime();
            }
            return CompletableFuture.completedFuture(NodeCall.Empty.EMPTY);
        });
    }

    /** Random, so that no id from before a restart matches. JSON numbers are exact up to 2^53. */
    static long newId() {
        return ThreadLocalRandom.current().nextLong(1L << 52) & ~GROUP_MASK;
    }

    /** Captures one group on its leader. */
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
     * Captures local replicas once linearizable reads show that they have caught up. The reads do not create the views
     * themselves, because a timeout would then leak them.
     */
    CompletableFuture<List<AdminService.BackupView>> capture(long backup, List<Long> groups) {
        return readProgress(groups).thenApplyAsync(progress -> hold(backup, progress), copier);
    }

    /** Fails if a client's write to one of the captured groups was committed before this call, and is not in it. */
    CompletableFuture<@Nullable Void> verify(long backup) {
        Map<Long, BackupSource.Captured> captured = require(backup).source.captured();
        return readProgress(captured.keySet())
                .thenAccept(progress -> progress.forEach((group, now) -> {
                    if (now.writtenIndex() > requireNonNull(captured.get(group)).appliedIndex()) {
                        throw new FlotillaException.Unavailable(
                                Outcome.NOT_APPLIED,
                                "group " + group + " was written while the groups were captured, because a node was"
                                        + " unreachable, or too slow for the pause",
                                null);
                    }
                }));
    }

    private CompletableFuture<Map<Long, KvQuery.Progress>> readProgress(Collection<Long> groups) {
        Map<Long, KvQuery.Progress> progress = new ConcurrentHashMap<>();
        return NodeCalls.all(groups.stream()
                        .map(group -> host.read(group, new KvQuery.ReadProgress(), NodeCalls.TIMEOUT)
                                .thenAccept(answer -> progress.put(group, (KvQuery.Progress) requireNonNull(answer))))
                        .toList())
                .thenApply(all -> progress);
    }

    private List<AdminService.BackupView> hold(long backup, Map<Long, KvQuery.Progress> progress) {
        if (parts.size() >= MAX_BACKUPS) {
            throw new FlotillaException.Busy(
                    MAX_BACKUPS + " backups are in progress on " + self + "; try again in a minute");
        }
        Map<Long, Long> nowMs = new TreeMap<>();
        progress.forEach((group, each) -> nowMs.put(group, each.nowMs()));
        BackupSource source;
        try {
            source = new BackupSource(store, nowMs, directory);
        } catch (KvStoreException e) {
            throw unavailable(e);
        }
        parts.put(backup, new Held(source));

        for (Map.Entry<Long, BackupSource.Captured> each : source.captured().entrySet()) {
            long group = each.getKey();
            if (each.getValue().appliedIndex()
                    < requireNonNull(progress.get(group)).writtenIndex()) {
                discard(backup);
                throw new FlotillaException.Unavailable(
                        Outcome.NOT_APPLIED, "group " + group + " has just left " + self + "; try again", null);
            }
        }
        var unused = copier.schedule(() -> copy(source), COPY_DELAY_MS, TimeUnit.MILLISECONDS);
        return viewsOf(backup, source.captured().keySet());
    }

    /** Returns the views of some captured groups, in the given order. */
    List<AdminService.BackupView> viewsOf(long backup, Collection<Long> groups) {
        Map<Long, BackupSource.Captured> captured = require(backup).source.captured();
        return groups.stream()
                .map(group -> new AdminService.BackupView(
                        self,
                        backup + group,
                        requireNonNull(captured.get(group)).highestRevision()))
                .toList();
    }

    /** Releases this node's part of a backup, if it has one. Does not block. */
    void discard(long backup) {
        Held held = parts.remove(backup);
        if (held != null) {
            copier.execute(held.source::close);
        }
    }

    /** Copies one page per task, so that a large group does not delay the others. */
    private void copy(BackupSource source) {
        if (source.copyNextPage()) {
            copier.execute(() -> copy(source));
        }
    }

    private byte[] readPage(long id, byte[] after) {
        long backup = id & ~GROUP_MASK;
        long group = id & GROUP_MASK;
        Held held = require(backup);
        held.readNs = System.nanoTime();
        held.usedNs = held.readNs;
        try {
            KvPage page = held.source.read(group, after);
            if (!page.more() && held.source.finish(group)) {
                discard(backup);
            }
            return page.encode();
        } catch (KvStoreException e) {
            throw unavailable(e);
        }
    }

    private Held require(long backup) {
        Held held = parts.get(backup);
        if (held == null) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    "the backup has expired on " + self + ", or that node has restarted; start it again",
                    null);
        }
        return held;
    }

    /** Releases abandoned backups, and those that have grown the state file too much. Run it periodically. */
    public void expire() {
        long nowNs = System.nanoTime();
        parts.forEach((backup, held) -> {
            if (nowNs - held.usedNs > IDLE.toNanos()) {
                discard(backup);
            } else if (held.readNs - held.announcedNs > 0 && nowNs - held.announcedNs > KEEP_INTERVAL.toNanos()) {
                held.announcedNs = nowNs;
                keepOtherParts(backup);
            }
            try {
                held.source.limitGrowth();
            } catch (KvStoreException unreadable) {
                held.source.close();
            }
        });
    }

    /** A client reads one group at a time, so the other nodes' parts can be unread for long. */
    private void keepOtherParts(long backup) {
        for (String node : host.addresses().keySet()) {
            var unused = NodeCalls.KEEP_BACKUP.call(host.calls(), node, backup, NodeCalls.TIMEOUT);
        }
    }

    /** Ends all backups, and deletes their temporary files. */
    @Override
    public void close() {
        parts.values().forEach(held -> held.source.close());
        parts.clear();
        copier.shutdownNow();
    }

    private FlotillaException unavailable(KvStoreException cause) {
        return new FlotillaException.Unavailable(Outcome.NOT_APPLIED, self + ": " + cause.getMessage(), cause);
    }
}
