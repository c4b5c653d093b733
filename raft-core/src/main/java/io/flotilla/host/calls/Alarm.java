package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.request.Futures;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One timer for all the calls in a queue, so that their number costs no time. Thread safe. */
final class Alarm {
    /** A pause of the engine cannot be cancelled, so it is short enough to end soon after the last call has left. */
    static final long MAX_PAUSE_NS = 250_000_000L;

    private final RequestPort requests;
    private final Consumer<@Nullable FlotillaException> action;

    // These two are guarded by this.
    private boolean armed;
    private long dueNs;

    /** @param action gets null when the alarm rings, and the error if the host is overloaded or has closed */
    Alarm(RequestPort requests, Consumer<@Nullable FlotillaException> action) {
        this.requests = requests;
        this.action = action;
    }

    /** Makes the alarm ring at {@code timeNs} or earlier. Hold no lock, because an error may be reported at once. */
    void ringBy(long timeNs) {
        long nowNs = requests.nowNs();
        long pauseNs = Math.max(1, Math.min(MAX_PAUSE_NS, timeNs - nowNs));
        long atNs = nowNs + pauseNs;
        synchronized (this) {
            if (armed && dueNs - atNs <= 0) {
                return;
            }
            armed = true;
            dueNs = atNs;
        }
        requests.delay(0, pauseNs, (nothing, refusal) -> {
            if (tryDisarm(atNs)) {
                action.accept(refusal == null ? null : Futures.toFlotillaException(refusal));
            }
        });
    }

    /** Returns false if an earlier time has replaced this one. */
    private synchronized boolean tryDisarm(long atNs) {
        boolean current = armed && dueNs == atNs;
        armed &= !current;
        return current;
    }
}
