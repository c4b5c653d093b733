package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.SnapshotInfo;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The exports that a backup is reading from this server. Each is a file in {@code exports}, which is deleted when its
 * caller ends it or has not asked for a while. Thread safe.
 */
final class Exports {
    static final int CHUNK_BYTES = 512 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(Exports.class);
    private static final int MAX_EXPORTS = 4;
    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(30);
    /** An export that has not begun its snapshot fails by itself within this time if its replica is stuck. */
    private static final long STUCK_NS = TimeUnit.SECONDS.toNanos(30);

    private static final class Export {
        final CompletableFuture<SnapshotInfo> result = new CompletableFuture<>();
        final long startedNs = System.nanoTime();
        volatile long usedNs = System.nanoTime();
    }

    private final ServerParts server;
    private final Path directory;
    /** One thread for each export, and one that ends the idle ones. */
    private final ScheduledThreadPoolExecutor threads;
    /** Guarded by itself. */
    private final Map<String, Export> exports = new HashMap<>();

    Exports(ServerParts server) {
        this.server = server;
        this.directory = server.settings().directory().resolve("exports");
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
                .thenApply(info -> new AdminCall.Export(true, info.index(), info.bytes(), ""))
                .completeOnTimeout(
                        new AdminCall.Export(false, 0, 0, ""), timeout.toMillis() / 2, TimeUnit.MILLISECONDS);
    }

    /** Returns up to {@link #CHUNK_BYTES} from {@code offset}. Blocks. */
    byte[] read(String name, long offset) {
        Export export;
        synchronized (exports) {
            export = exports.get(name);
        }
        if (export == null || !export.result.isDone() || offset < 0) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED, "server " + server.id() + " no longer has the export", null);
        }
        export.usedNs = System.nanoTime();
        try (RandomAccessFile file =
                new RandomAccessFile(directory.resolve(name).toFile(), "r")) {
            byte[] chunk = new byte[(int) Math.max(0, Math.min(CHUNK_BYTES, file.length() - offset))];
            file.seek(offset);
            file.readFully(chunk);
            return chunk;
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
            Files.createDirectories(directory);
            SnapshotInfo info = server.host().exportSnapshot(groupId, directory.resolve(name));
            if (!info.linearizable()) {
                throw new FlotillaException.NoLeader(groupId);
            }
            export.result.complete(info);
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
        if (System.nanoTime() - export.usedNs > IDLE_NS) {
            delete(name);
        } else {
            var unused = threads.schedule(() -> endWhenIdle(name, export), 1, TimeUnit.SECONDS);
        }
    }

    private void delete(String name) {
        try {
            Files.deleteIfExists(directory.resolve(name));
        } catch (IOException e) {
            LOG.warn("cannot delete the export {}: {}", directory.resolve(name), e.toString());
        }
        synchronized (exports) {
            exports.remove(name);
        }
    }
}
