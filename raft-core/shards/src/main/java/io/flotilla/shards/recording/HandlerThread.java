package io.flotilla.shards.recording;

import io.flotilla.FlotillaException;
import io.flotilla.request.EngineThreads;
import io.flotilla.request.TaskThread;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.partition.MustWait;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/** Marks a thread while it runs a handler, and resets what the handler has changed on it. */
public final class HandlerThread {
    private static final ThreadLocal<@Nullable HandlerThread> CURRENT = new ThreadLocal<>();

    private final byte[] key;
    private final Predicate<Object> reachesOwnService;
    private final Predicate<Set<String>> isLeftToOthers;
    private final @Nullable HandlerThread outer = CURRENT.get();
    private final Thread thread = Thread.currentThread();
    private final String name = thread.getName();
    private final int priority = thread.getPriority();
    private final @Nullable ClassLoader loader = thread.getContextClassLoader();
    private final @Nullable TaskThread taskThread = EngineThreads.taskThread();
    private final boolean wasInterrupted = thread.isInterrupted();
    private final @Nullable Map<String, String> mdc = MDC.getCopyOfContextMap();
    private boolean mustWait;

    private HandlerThread(byte[] key, Predicate<Object> reachesOwnService, Predicate<Set<String>> isLeftToOthers) {
        this.key = key;
        this.reachesOwnService = reachesOwnService;
        this.isLeftToOthers = isLeftToOthers;
    }

    /**
     * @param caller the host, the client or the sender through which a call would go
     * @throws FlotillaException.InvalidRequest within a handler of the same service, which could wait for itself
     */
    public static void requireOutsideHandler(Object caller) {
        HandlerThread current = CURRENT.get();
        if (current != null && current.reachesOwnService.test(caller)) {
            throw new FlotillaException.InvalidRequest("a handler of key " + RowKeys.describe(current.key)
                    + " has called its own service, but a handler can run more than once, and must not wait for other keys;"
                    + " use send of its context, or emit an event");
        }
    }

    /**
     * Called when the running handler meets names that this build does not know; does nothing for none.
     *
     * @throws MustWait if the call is left to another server
     */
    public static void onUnknown(Set<String> names) {
        HandlerThread current = names.isEmpty() ? null : CURRENT.get();
        if (current != null) {
            current.requireOwnCall(names);
        }
    }

    /**
     * Call it before the handler, without names.
     *
     * @throws MustWait if a call with these unknown names is left to another server
     */
    void requireOwnCall(Set<String> names) {
        if (mustWait || isLeftToOthers.test(names)) {
            mustWait = true;
            throw new MustWait("the call is left to a newer build");
        }
    }

    /** Whether the call must have no result, even if its handler has caught the exception. */
    boolean mustWait() {
        return mustWait;
    }

    /** {@link #leave} must follow in a {@code finally} block. */
    static HandlerThread enter(byte[] key, Predicate<Object> reachesOwnService, Predicate<Set<String>> isLeftToOthers) {
        HandlerThread entered = new HandlerThread(key, reachesOwnService, isLeftToOthers);
        CURRENT.set(entered);
        if (entered.taskThread != null) {
            // A handler may wait for another service, because its group goes on without this thread.
            EngineThreads.unmarkCurrentThread();
            EngineThreads.setTaskThread(null);
        }
        return entered;
    }

    @SuppressWarnings("ThreadPriorityCheck") // it only undoes a handler's change
    void leave() {
        CURRENT.set(outer);
        if (taskThread != null) {
            EngineThreads.markCurrentThread();
            EngineThreads.setTaskThread(taskThread);
        }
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
        MDC.clear();
        if (mdc != null) {
            MDC.setContextMap(mdc);
        }
    }
}
