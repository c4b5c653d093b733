package io.flotilla.host.names;

import io.flotilla.FlotillaException;
import io.flotilla.engine.runtime.TaskLoop;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;

/** Runs the file operations of a caller's exports and restores, in order. Its thread starts with the first one. */
final class FileThread {
    @FunctionalInterface
    interface Operation<T> {
        T run() throws IOException;
    }

    private final TaskLoop loop;
    /** The loop drops its own tasks when it stops. */
    private final Queue<Runnable> queue = new ConcurrentLinkedQueue<>();

    FileThread(TaskLoop loop) {
        this.loop = loop;
    }

    /** After {@link #close}, the operation runs on this thread, so that every call ends and closes its file. */
    <T> CompletableFuture<T> run(Operation<T> operation, Function<IOException, FlotillaException> onFailure) {
        CompletableFuture<T> result = new CompletableFuture<>();
        queue.add(() -> {
            try {
                result.complete(operation.run());
            } catch (IOException e) {
                result.completeExceptionally(onFailure.apply(e));
            } catch (RuntimeException e) { // the provider of a file system may throw anything
                result.completeExceptionally(onFailure.apply(new IOException(e)));
            }
        });
        loop.execute(this::runQueued);
        if (loop.isStopped()) {
            runQueued();
        }
        return result;
    }

    void close(long timeoutMs) {

        if (loop.stop(timeoutMs)) {
            runQueued();
        }
    }

    private void runQueued() {
        for (Runnable next = queue.poll(); next != null; next = queue.poll()) {
            next.run();
        }
    }
}
