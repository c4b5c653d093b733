package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.OpenSnapshot;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.StateInfo;
import io.flotilla.internal.SnapshotCut;
import io.flotilla.statemachine.directory.OpenFiles;
import io.flotilla.statemachine.managed.Timeouts;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The exports that a backup is reading from this server. Each is cut first, and then read in place. It is closed when
 * its caller ends it or has not asked for a while, or when the disk is low, because an open export keeps obsolete files
 * from being deleted. Thread safe.
 */
final class Exports {
    static final int CHUNK_BYTES = 512 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(Exports.class);
    private static final int MAX_EXPORTS = 4;
    /** Bounds the cuts that wait for their download. Enough for a few backups of the largest sharded service. */
    private static final int MAX_CUTS = 4_096;
    /** A cut mostly waits for its leader, and all cuts must fit into one {@link CommandPause}. */
    private static final int CUTS_AT_ONCE = 64;
    /** The verification of a checkpoint opens its files. */
    private static final int DESCRIPTORS = 256;

    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(30);
    /** An export that has not begun its snapshot fails by itself within this time if its replica is stuck. */
    private static final long STUCK_NS = TimeUnit.SECONDS.toNanos(30);

    private static final AdminCall.Export RUNNING = new AdminCall.Export(false, 0, 0, "");

    private static final class Export {
        final long startedNs = System.nanoTime();
        /** Completes with the resource to close: the cut, or else the open snapshot. */
        final CompletableFuture<? extends Closeable> resource;
        /** Null unless the export began as a cut. */
        final @Nullable CompletableFuture<SnapshotCut> cut;
        /** Null until the cut is opened for download. Written under the lock of the exports. */
        volatile @Nullable CompletableFuture<OpenSnapshot> opened;

        volatile long usedNs = System.nanoTime();

        Export(CompletableFuture<? extends Closeable> resource, @Nullable CompletableFuture<SnapshotCut> cut) {
            this.resource = resource;
            this.cut = cut;
        }
    }

    private final ServerParts server;
    /** Two threads for each export, and one that ends the idle ones. */
    private final ScheduledThreadPoolExecutor threads;

    private final ThreadPoolExecutor cutters;

    /** Guarded by itself. */
    private final Map<String, Export> exports = new HashMap<>();

    Exports(ServerParts server) {
        this.server = server;
        this.threads = new ScheduledThreadPoolExecutor(2 * MAX_EXPORTS + 1, task -> server.newThread("export", task));
        threads.setKeepAliveTime(10, TimeUnit.SECONDS);
        threads.allowCoreThreadTimeOut(true);
        this.cutters = new ThreadPoolExecutor(
                CUTS_AT_ONCE,
                CUTS_AT_ONCE,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                task -> server.newThread("cut", task));
        cutters.allowCoreThreadTimeOut(true);
    }

    /** Starts an export unless it exists, and answers when it is done, or after half of the timeout. */
    CompletableFuture<AdminCall.Export> export(String name, long groupId, Duration timeout) {
        synchronized (exports) {
            if (!exports.containsKey(name)) {
                requireCapacity();
                CompletableFuture<OpenSnapshot> opened =
                        start(name, () -> server.host().groups().openSnapshot(groupId));
                add(name, new Export(opened, null)).opened = opened;
            }
        }
        return exportCut(name, groupId, timeout);
    }

    /** Starts a cut unless it exists, and answers as {@link #export} does. */
    CompletableFuture<AdminCall.Export> cut(String name, long groupId, Duration timeout) {
        Export export = beginCut(name, groupId, this::requireResources);
        return answer(export, groupId, export.resource.thenApply(cut -> new AdminCall.Export(true, 0, 0, "")), timeout);
    }

    /** Cuts these groups concurrently, and answers the term and the applied index of each replica after its cut. */
    CompletableFuture<AdminCall.Positions> cutAll(String prefix, List<Long> groups) {
        CompletableFuture<?> checked = CompletableFuture.runAsync(this::requireResources, threads);
        SortedMap<Long, AdminCall.Position> positions = new ConcurrentSkipListMap<>();
        return CompletableFuture.allOf(groups.stream()
                        .map(group -> beginCut(prefix + group, group, () -> Await.get(checked))
                                .resource
                                .thenRun(() -> {
                                    GroupInfo info = server.host().info(group);
                                    positions.put(
                                            group,
                                            new AdminCall.Position(info.leader().term(), info.appliedIndex()));
                                }))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> new AdminCall.Positions(positions));
    }

    private Export beginCut(String name, long groupId, Runnable check) {
        synchronized (exports) {
            Export export = exports.get(name);
            if (export != null) {
                return export;
            } else if (exports.size() >= MAX_CUTS) {
                throw new FlotillaException.Busy("server " + server.id() + " already keeps " + MAX_CUTS + " cuts");
            }
            CompletableFuture<SnapshotCut> cut =
                    start(name, check, () -> server.host().hooks().cutSnapshot(groupId), cutters);
            return add(name, new Export(cut, cut));
        }
    }

    /** As {@link #export}, for an export or a cut that exists. */
    CompletableFuture<AdminCall.Export> exportCut(String name, long groupId, Duration timeout) {
        Export export;
        CompletableFuture<OpenSnapshot> opened;
        synchronized (exports) {
            export = find(name);
            opened = export.opened;
            if (opened == null) {
                requireCapacity();
                opened = Objects.requireNonNull(export.cut).thenCompose(cut -> start(name, cut::open));
                export.opened = opened;
            }
        }
        return answer(
                export,
                groupId,
                opened.thenApply(open -> new AdminCall.Export(
                        true, open.info().index(), open.info().bytes(), "")),
                timeout);
    }

    /** Returns up to {@link #CHUNK_BYTES} from {@code offset}. Blocks. */
    byte[] read(String name, long offset) {
        Export export = find(name);
        CompletableFuture<OpenSnapshot> opened = export.opened;
        if (opened == null || !opened.isDone() || opened.isCompletedExceptionally() || offset < 0) {
            throw missing();
        }
        export.usedNs = System.nanoTime();
        try {
            return opened.join().read(offset, CHUNK_BYTES);
        } catch (IOException e) {
            throw new FlotillaException.Unavailable(Outcome.NOT_APPLIED, "cannot read the export: " + e, e);
        }
    }

    /** An export that still runs keeps its place until it is done. */
    AdminCall.Done end(String name) {
        Export export;
        synchronized (exports) {
            export = exports.get(name);
        }
        if (export != null) {
            var unused = export.resource.whenComplete((any, failure) -> delete(name));
        }
        return new AdminCall.Done();
    }

    /** Keeps or ends all exports whose names have this prefix. */
    AdminCall.Done keepCuts(String prefix, boolean keep) {
        Map<String, Export> all;
        synchronized (exports) {
            all = Map.copyOf(exports);
        }
        all.forEach((name, export) -> {
            if (name.startsWith(prefix) && keep) {
                export.usedNs = System.nanoTime();
            } else if (name.startsWith(prefix)) {
                end(name);
            }
        });
        return new AdminCall.Done();
    }

    void close() {
        threads.shutdownNow();
        cutters.shutdownNow();
        keepCuts("", false);
    }

    private CompletableFuture<AdminCall.Export> answer(
            Export export, long groupId, CompletableFuture<AdminCall.Export> done, Duration timeout) {
        export.usedNs = System.nanoTime();
        if (!done.isDone() && export.usedNs - export.startedNs > STUCK_NS) {
            GroupInfo replica = server.host().info(groupId);
            if (replica.has(ProblemKind.STUCK)) {
                return CompletableFuture.completedFuture(new AdminCall.Export(false, 0, 0, replica.status()));
            }
        }
        return Timeouts.completeAfter(done, RUNNING, timeout.toMillis() / 2);
    }

    private Export find(String name) {
        synchronized (exports) {
            Export export = exports.get(name);
            if (export == null) {
                throw missing();
            }
            return export;
        }
    }

    private FlotillaException missing() {
        return new FlotillaException.Unavailable(
                Outcome.NOT_APPLIED, "server " + server.id() + " no longer has the export", null);
    }

    private void requireCapacity() {
        if (exports.values().stream().filter(export -> export.opened != null).count() >= MAX_EXPORTS) {
            throw new FlotillaException.Busy("server " + server.id() + " already runs " + MAX_EXPORTS + " exports");
        }
    }

    private Export add(String name, Export export) {
        exports.put(name, export);
        var unused = export.resource.whenCompleteAsync((any, failure) -> endWhenIdle(name, export), threads);
        return export;
    }

    private <T> CompletableFuture<T> start(String name, Supplier<T> work) {
        return start(name, this::requireResources, work, threads);
    }

    private <T> CompletableFuture<T> start(String name, Runnable check, Supplier<T> work, Executor on) {
        if (!name.matches("[a-z0-9-]{1,64}")) {
            throw new FlotillaException.InvalidRequest("malformed name of an export");
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        check.run();
                        return work.get();
                    } catch (RuntimeException e) {
                        throw new FlotillaException.Unavailable(
                                Outcome.NOT_APPLIED,
                                "server " + server.id() + " cannot export it: " + e.getMessage(),
                                e);
                    }
                },
                on);
    }

    private void requireResources() {
        OpenFiles files = OpenFiles.measure();
        for (String shortage : List.of(spaceShortage(), files.shortage(Math.min(DESCRIPTORS, files.limit() / 8)))) {
            if (!shortage.isEmpty()) {
                throw new FlotillaException.Busy(shortage);
            }
        }
    }

    private void endWhenIdle(String name, Export export) {
        synchronized (exports) {
            if (!export.equals(exports.get(name)) || threads.isShutdown()) {
                return;
            }
        }
        if (System.nanoTime() - export.usedNs > IDLE_NS
                || (!export.resource.isCompletedExceptionally()
                        && !spaceShortage().isEmpty())) {
            delete(name);
        } else {
            // The host's report is costly, and a backup can have hundreds of cuts.
            var unused =
                    threads.schedule(() -> endWhenIdle(name, export), export.opened == null ? 5 : 1, TimeUnit.SECONDS);
        }
    }

    /** A disk that is low is a reason for a backup, so an export may use half of the reserve. */
    private String spaceShortage() {
        StateInfo disk = server.host().info().state();
        return disk.freeBytes() < 0 || disk.freeBytes() >= disk.reserveBytes() / 2
                ? ""
                : "its state disk has " + disk.freeBytes() + " bytes free, and an export needs "
                        + disk.reserveBytes() / 2 + "; free space";
    }

    private void delete(String name) {
        Export export;
        synchronized (exports) {
            export = exports.remove(name);
        }
        if (export != null) {
            var unused = export.resource.thenAccept(Exports::close);
        }
    }

    private static void close(Closeable export) {
        try {
            export.close();
        } catch (IOException e) {
            LOG.warn("cannot close an export: {}", e.toString());
        }
    }
}
