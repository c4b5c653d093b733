package io.flotilla.statemachine.managed;

import io.flotilla.statemachine.StopSignal;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A resource that a running lookup keeps open, such as a snapshot. The holds of one thread form a stack. Another thread
 * can release them early, so that a close need not wait for user code that hangs.
 */
public final class LookupHold {
    /** The signal of a lookup that must run to its end. */
    public static final StopSignal NEVER = () -> false;

    private static final ThreadLocal<@Nullable LookupHold> INNERMOST = new ThreadLocal<>();

    /** Frees the resource, on any thread. */
    @FunctionalInterface
    public interface Release {
        void run() throws Exception;
    }

    private final Release release;
    private final StopSignal stop;
    private final @Nullable LookupHold outer = INNERMOST.get();
    private final AtomicBoolean released = new AtomicBoolean();

    private LookupHold(Release release, StopSignal stop) {
        this.release = release;
        this.stop = stop;
    }

    /** Adds a hold to this thread. {@link #leave} must follow in a {@code finally} block. */
    public static LookupHold enter(Release release) {
        return enter(release, StopSignal.ofLookup());
    }

    /** As {@link #enter(Release)}, for the first hold of a lookup, which sets its {@link StopSignal#ofLookup}. */
    public static LookupHold enter(Release release, StopSignal stop) {
        LookupHold hold = new LookupHold(release, stop);
        INNERMOST.set(hold);
        return hold;
    }

    /** The last hold that this thread has entered; null outside a lookup. */
    public static @Nullable LookupHold innermost() {
        return INNERMOST.get();
    }

    public StopSignal stop() {
        return stop;
    }

    /** Removes the hold from this thread, and frees its resource unless it was revoked. */
    public void leave() throws Exception {
        INNERMOST.set(outer);
        releaseOnce();
    }

    /**
     * Frees this hold and the outer ones. The caller must ensure that the lookup is not using the state, and never will
     * again.
     */
    public void revoke() throws Exception {
        try {
            releaseOnce();
        } finally {
            if (outer != null) {
                outer.revoke();
            }
        }
    }

    /** Before {@link #leave}, whether the hold was revoked. */
    public boolean isReleased() {
        return released.get();
    }

    private void releaseOnce() throws Exception {
        if (released.compareAndSet(false, true)) {
            release.run();
        }
    }
}
