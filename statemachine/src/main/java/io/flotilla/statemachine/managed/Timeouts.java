package io.flotilla.statemachine.managed;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Timeouts in real time, for the stores and the server. The engine has its own clock. */
public final class Timeouts {
    private Timeouts() {}

    /**
     * As {@link CompletableFuture#completeOnTimeout}. The first such call in a JVM starts a thread that never ends. It
     * must not inherit the context class loader, or an undeployed application would stay in memory.
     */
    public static <T> CompletableFuture<T> completeAfter(CompletableFuture<T> future, T value, long timeoutMs) {
        Thread thread = Thread.currentThread();
        ClassLoader original = thread.getContextClassLoader();
        thread.setContextClassLoader(ClassLoader.getSystemClassLoader());
        try {
            return future.completeOnTimeout(value, timeoutMs, TimeUnit.MILLISECONDS);
        } finally {
            thread.setContextClassLoader(original);
        }
    }
}
