package io.flotilla.host.names;

import io.flotilla.FlotillaException;
import io.flotilla.engine.runtime.TaskLoop;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs the file operations of a caller's exports and restores, in order. Its thread starts with the first one. */
final class FileThread {
    @FunctionalInterface
    interface Operation<T> {
        T run() throws IOException;
    }

    private final TaskLoop loop;
    /** Guarded by itself, as is {@link #closed}. */
    private final ArrayDeque<Runnable> queue = new ArrayDeque<>();

    private boolean closed;

    FileThread(TaskLoop loop) {
        this.loop = loop;
    }

    /** After {@link #close}, the operation runs on this thread, so that every call ends and closes its file. */
    <T> CompletableFuture<T> run(Operation<T> operation, Function<IOException, FlotillaException> onFailure) {
        CompletableFuture<T> result = new CompletableFuture<>();
        boolean queued;
        synchronized (queue) {
            queue.add(() -> {
                try {
                    result.complete(operation.run());
                } catch (IOException e) {
                    result.completeExceptionally(onFailure.apply(e));
                } catch (RuntimeException e) { // the provider of a file system may throw anything
                    result.completeExceptionally(onFailure.apply(new IOException(e)));
                }
            });
            queued = !closed;
        }
        if (queued) {
            loop.execute(this::runQueued);
        } else {
            runQueued();
        }
        return result;
    }

    void close(long timeoutMs) {
        synchronized (queue) {
            closed = true;
        }
        if (loop.stop(timeoutMs)) {
            runQueued();
        }
    }

    private void runQueued() {
        for (Runnable next = poll(); next != null; next = poll()) {
            next.run();
        }
    }

    private @Nullable Runnable poll() {
        synchronized (queue) {
            return queue.poll();
        }
    }
}
