package io.flotilla.statemachine.directory;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Syncs files and directories concurrently, so that they share the disk's flushes. Not thread safe. */
final class SyncBatch {
    private static final int MAX_PATHS = 256;
    private static final int PATHS_PER_THREAD = 16;

    private final List<Path> pending = new ArrayList<>();
    private final Runnable onSynced;

    /** @param onSynced is called after each path, on any thread */
    SyncBatch(Runnable onSynced) {
        this.onSynced = onSynced;
    }

    /** Blocks if the batch is then full. */
    void add(Path path) throws IOException {
        pending.add(path);
        if (pending.size() == MAX_PATHS) {
            sync();
        }
    }

    /** Blocks until all paths are durable. */
    void sync() throws IOException {
        int threads = pending.size() / PATHS_PER_THREAD;
        // Another file system may be a simulated one, whose operations must keep their order.
        if (threads > 1 && pending.get(0).getFileSystem().equals(FileSystems.getDefault())) {
            syncConcurrently(threads);
        } else {
            for (Path path : pending) {
                syncOne(path);
            }
        }
        pending.clear();
    }

    private void syncConcurrently(int threads) throws IOException {
        String name = Thread.currentThread().getName() + "-sync";
        ExecutorService pool = Executors.newFixedThreadPool(threads, work -> new Thread(work, name));
        try {
            List<Callable<Path>> syncs = new ArrayList<>();
            pending.forEach(path -> syncs.add(() -> syncOne(path)));
            for (Future<Path> result : pool.invokeAll(syncs)) {
                result.get();
            }
        } catch (ExecutionException e) {
            throw new IOException("a file of the snapshot cannot be synced: " + e.getCause(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while syncing the files of a snapshot");
        } finally {
            pool.shutdown();
        }
    }

    private Path syncOne(Path path) throws IOException {
        if (Files.isDirectory(path)) {
            DurableFiles.sync(path);
        } else {
            try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
                file.force(true);
            }
        }
        onSynced.run();
        return path;
    }
}
