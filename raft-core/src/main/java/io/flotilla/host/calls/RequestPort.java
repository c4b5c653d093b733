package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.config.Limits;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.Measurements;
import io.flotilla.request.MemoryLimit;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.RoutedRequest;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Takes requests to the leaders of their groups, for a host or a client. Retries and sessions use it. Thread safe. */
public interface RequestPort {
    /** Gives a request its memory permit and queues it, or fails it. */
    default void offer(RoutedRequest<?> request) {
        FlotillaException refusal = tryOffer(request);
        if (refusal != null) {
            request.reject(refusal);
        }
    }

    /** As {@link #offer}, but runs no callback: it returns the error with which to reject the request, or null. */
    @Nullable
    FlotillaException tryOffer(RoutedRequest<?> request);

    /** Calls {@code then} after {@code delayNs}. On overload or after a close, calls it with an error instead. */
    void delay(long groupId, long delayNs, CallerFuture.Observer<@Nullable Void> then);

    /** Runs a task that completes a future, on a thread for such tasks, or else on this one. */
    void runCallback(Runnable task);

    /** Why a request with this timeout would be refused now; null if it would not. */
    @Nullable
    FlotillaException refusal(long timeoutNs);

    /** False after a local failure that makes a retry pointless. */
    boolean canRoute(long groupId);

    /** The memory limit that proposals to this group count against. */
    MemoryLimit limitOf(long groupId);

    /** The memory limit of the calls that wait in a {@link CallPacer}. */
    MemoryLimit waitingCalls();

    /** How many calls a {@link CallPacer} runs at once. */
    int maxPacedCalls();

    /** The error for {@code bytes} that do not fit in {@link #limitOf}. */
    FlotillaException busyError(long groupId, long bytes);

    /** What to check after a group has not answered in time. */
    String timeoutRemedy(long groupId);

    /** The time for one attempt of a request to a host that may never answer. */
    long attemptTimeoutNs();

    MessageLimits limits();

    /** The {@link io.flotilla.request.Proposal#offset} for a session's command of that many bytes. */
    int headroom(int commandLength);

    Measurements metrics();

    long nowNs();

    static boolean isLarge(int length) {
        return length > Limits.MAX_FRAME_BYTES;
    }

    /** Copies a command. Throws as {@link #copyLarge} does. */
    default byte[] copyOf(long groupId, byte[] payload) {
        return isLarge(payload.length) ? copyLarge(groupId, payload.length, payload::clone) : payload.clone();
    }

    /**
     * Makes the copy of a large command under a permit, so that many callers at once cannot fill the heap with copies
     * that are then refused.
     *
     * @throws FlotillaException if the group has no memory for it, or its replica is stopping
     */
    default byte[] copyLarge(long groupId, int length, Supplier<byte[]> copier) {
        MemoryLimit limit = limitOf(groupId);
        if (!limit.tryAcquire(length)) {
            throw busyError(groupId, length);
        }
        try {
            return copier.get();
        } finally {
            limit.release(length);
        }
    }
}
