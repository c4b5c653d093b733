package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.OpenSnapshot;
import io.flotilla.Outcome;
import io.flotilla.StateInfo;
import io.flotilla.statemachine.OpenFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The exports that a backup is reading from this server. Each is read in place, and is closed when its caller ends it
 * or has not asked for a while, or when the disk needs the files that it keeps. Thread safe.
 */
final class Exports {
    static final int CHUNK_BYTES = 512 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(Exports.class);
    private static final int MAX_EXPORTS = 4;
    /** The verification of a checkpoint opens its files. */
    private static final int DESCRIPTORS = 256;

    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(30);
    /** An export that has not begun its snapshot fails by itself within this time if its replica is stuck. */
    private static final long STUCK_NS = TimeUnit.SECONDS.toNanos(30);

    private static final class Export {
        final CompletableFuture<OpenSnapshot> result = new CompletableFuture<>();
        final long startedNs = System.nanoTime();
        volatile long usedNs = System.nanoTime();
    }

    private final ServerParts server;

    /** One thread for each export, and one that ends the idle ones. */
    private final ScheduledThreadPoolExecutor threads;
    /** Guarded by itself. */
    private final Map<String, Export> exports = new HashMap<>();

    Exports(ServerParts server) {
        this.server = server;
        Path directory = server.settings().directory().resolve("exports"); // release 0.7 has copied them there
        this.threads = new ScheduledThreadPoolExecutor(MAX_EXPORTS + 1, task -> server.newThread("export", task));
        threads.setKeepAliveTime(10, TimeUnit.SECONDS);
        threads.allowCoreThreadTimeOut(true);
        try {
            for (String leftover : SyncedFiles.namesIn(directory)) {
                Files.deleteIfExists(directory.resolve(leftover));
            }
        } catch (IOException e) {
            LOG.warn("cannot delete the exports of an earlier run in {}: {}", directory, e.toString());
        }
    }

    /** Starts an export unless it exists, and answers when it is done, or after half of the timeout. */
    CompletableFuture<AdminCall.Export> export(String name, long groupId, Duration timeout) {
        if (!name.matches("[a-z0-9-]{1,64}")) {
            throw new FlotillaException.InvalidRequest("malformed name of an export");
        }
        Export export;
        synchronized (exports) {
            export = exports.get(name);
            if (export == null) {
                export = start(name, groupId);
            }
        }
        export.usedNs = System.nanoTime();
        if (!export.result.isDone() && export.usedNs - export.startedNs > STUCK_NS) {
            String status = server.host().info(groupId).status();
            if (status.startsWith("STUCK")) {
                return CompletableFuture.completedFuture(new AdminCall.Export(false, 0, 0, status));
            }
        }
        return export.result
                .thenApply(open -> new AdminCall.Export(
                        true, open.info().index(), open.info().bytes(), ""))
                .completeOnTimeout(
                        new AdminCall.Export(false, 0, 0, ""), timeout.toMillis() / 2, TimeUnit.MILLISECONDS);
    }

    /** Returns up to {@link #CHUNK_BYTES} from {@code offset}. Blocks. */
    byte[] read(String name, long offset) {
        Export export;
        synchronized (exports) {
            export = exports.get(name);
        }
        if (export == null || !export.result.isDone() || export.result.isCompletedExceptionally() || offset < 0) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED, "server " + server.id() + " no longer has the export", null);
        }
        export.usedNs = System.nanoTime();
        try {
            return export.result.join().read(offset, CHUNK_BYTES);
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
            var unused = export.result.whenComplete((info, failure) -> delete(name));
        }
        return new AdminCall.Done();
    }

    void close() {
        threads.shutdownNow();
        List<String> names;
        synchronized (exports) {
            names = List.copyOf(exports.keySet());
        }
        names.forEach(this::end);
    }

    private Export start(String name, long groupId) {
        if (exports.size() >= MAX_EXPORTS) {
            throw new FlotillaException.Busy("server " + server.id() + " already runs " + MAX_EXPORTS + " exports");
        }
        Export export = new Export();
        threads.execute(() -> run(name, groupId, export));
        exports.put(name, export);
        return export;
    }

    private void run(String name, long groupId, Export export) {
        try {
            OpenFiles files = OpenFiles.measure();
            for (String shortage : List.of(spaceShortage(), files.shortage(Math.min(DESCRIPTORS, files.limit() / 8)))) {
                if (!shortage.isEmpty()) {
                    throw new IOException(shortage);
                }
            }
            OpenSnapshot snapshot = server.host().groups().openSnapshot(groupId);
            if (!snapshot.info().linearizable()) {
                snapshot.close();
                throw new FlotillaException.NoLeader(groupId);
            }
            export.result.complete(snapshot);
        } catch (IOException | RuntimeException e) {
            export.result.completeExceptionally(new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED, "server " + server.id() + " cannot export it: " + e.getMessage(), e));
        }
        endWhenIdle(name, export);
    }

    private void endWhenIdle(String name, Export export) {
        synchronized (exports) {
            if (!export.equals(exports.get(name)) || threads.isShutdown()) {
                return;
            }
        }
        if (System.nanoTime() - export.usedNs > IDLE_NS
                || (!export.result.isCompletedExceptionally()
                        && !spaceShortage().isEmpty())) {
            delete(name);
        } else {
            var unused = threads.schedule(() -> endWhenIdle(name, export), 1, TimeUnit.SECONDS);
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
            var unused = export.result.thenAccept(snapshot -> {
                try {
                    snapshot.close();
                } catch (IOException e) {
                    LOG.warn(
                            "cannot close the export of group {}: {}",
                            snapshot.info().groupId(),
                            e.toString());
                }
            });
        }
    }
}
