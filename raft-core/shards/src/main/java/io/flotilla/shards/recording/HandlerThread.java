package io.flotilla.shards.recording;

import io.flotilla.FlotillaException;
import io.flotilla.shards.format.RowKeys;
import org.jspecify.annotations.Nullable;

/** Marks a thread while it runs a handler, and resets what the handler has changed on it. */
public final class HandlerThread {
    private static final ThreadLocal<@Nullable HandlerThread> CURRENT = new ThreadLocal<>();

    private final byte[] key;
    private final @Nullable HandlerThread outer = CURRENT.get();
    private final Thread thread = Thread.currentThread();
    private final String name = thread.getName();
    private final int priority = thread.getPriority();
    private final @Nullable ClassLoader loader = thread.getContextClassLoader();
    private final boolean wasInterrupted = thread.isInterrupted();

    private HandlerThread(byte[] key) {
        this.key = key;
    }

    /** @throws FlotillaException.InvalidRequest within a handler, which could send the call at each of its runs */
    public static void requireOutsideHandler() {
        HandlerThread current = CURRENT.get();
        if (current != null) {
            throw new FlotillaException.InvalidRequest("a handler of key " + RowKeys.describe(current.key)
                    + " has called a client, but a handler can run more than once, and must not wait for other keys;"
                    + " use send of its context, or emit an event");
        }
    }

    /** {@link #leave} must follow in a {@code finally} block. */
    static HandlerThread enter(byte[] key) {
        HandlerThread entered = new HandlerThread(key);
        CURRENT.set(entered);
        return entered;
    }

    @SuppressWarnings("ThreadPriorityCheck") // it only undoes a handler's change
    void leave() {
        CURRENT.set(outer);
        if (!wasInterrupted) {
            var unused = Thread.interrupted();
        }
        if (!name.equals(thread.getName())) {
            thread.setName(name);
        }
        if (thread.getPriority() != priority) {
            thread.setPriority(priority);
        }
        thread.setContextClassLoader(loader);
    }
}
