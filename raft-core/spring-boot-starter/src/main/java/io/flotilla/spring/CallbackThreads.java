package io.flotilla.spring;

import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The threads that complete futures, so that a callback that blocks stops no apply thread and no event loop. The bean
 * is not an {@code Executor} itself, because Spring Boot would then omit the application's task executor.
 */
final class CallbackThreads implements AutoCloseable {
    private final GrowingPool engine;
    private final GrowingPool application;

    /** @param loader the application's, which becomes the context class loader of each thread */
    CallbackThreads(@Nullable ClassLoader loader) {
        engine = new GrowingPool("flotilla-completion-engine-", loader);
        application = new GrowingPool("flotilla-completion-", loader);
    }

    /**
     * For the futures of a host or a client. The library's own work continues on them, so they have their own queue.
     */
    Executor ofEngine() {
        return engine;
    }

    /** For the futures of the {@code Shards} bean. */
    Executor ofApplication() {
        return application;
    }

    /** The queued tasks still run, so that no future stays incomplete. */
    @Override
    public void close() {
        engine.shutdown();
        application.shutdown();
    }
}
