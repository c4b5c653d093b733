package io.flotilla.transport.internal;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * Initializes a class of Netty on a thread of its own. Some of them keep an exception for a feature that is missing.
 * With Netty in a container's class loader, its stack trace would keep the first application in memory.
 */
public final class NettyStatics {
    private NettyStatics() {}

    /** @param method a reference to Netty's method; a lambda would put the caller's class on the stack */
    public static <T> T call(Supplier<T> method) {
        try {
            return CompletableFuture.supplyAsync(method, Thread.ofPlatform().name("flotilla-netty-init")::start)
                    .join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e;
        }
    }
}
