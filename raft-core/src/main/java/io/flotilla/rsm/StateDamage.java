package io.flotilla.rsm;

import io.flotilla.statemachine.DamagedStateException;
import org.jspecify.annotations.Nullable;

/** Whether a state machine has reported damage that no later snapshot has disproved. Thread safe. */
public final class StateDamage {
    private static final int MAX_REASON_CHARS = 500;

    private volatile @Nullable String reason;
    private long reports;
    private volatile Runnable listener = () -> {};

    /** The first report; null if the state is not known to be damaged. */
    public @Nullable String reason() {
        return reason;
    }

    /** Continues with the mark of an earlier run. Call before the replica starts. */
    public void restore(@Nullable String stored) {
        if (stored != null) {
            reason = stored;
        }
    }

    /** Sets the callback for a mark that was set or cleared. It must not block. Call before the replica starts. */
    public void setListener(Runnable onChange) {
        listener = onChange;
    }

    /** Sets the mark if {@code failure}, or one of its causes, is a {@link DamagedStateException}. */
    public void onFailure(Throwable failure) {
        DamagedStateException damage = Causes.find(failure, DamagedStateException.class);
        if (damage != null && mark(String.valueOf(damage.getMessage()))) {
            listener.run();
        }
    }

    private synchronized boolean mark(String message) {
        reports++;
        if (reason != null) {
            return false;
        }
        reason = message.substring(0, Math.min(MAX_REASON_CHARS, message.length()));
        return true;
    }

    /** The number of reports so far. Read it before a snapshot begins. */
    public synchronized long reports() {
        return reports;
    }

    /** Clears the mark after a snapshot has read the whole state, unless damage was reported meanwhile. */
    public void onVerified(long reportsBefore) {
        synchronized (this) {
            if (reason == null || reports != reportsBefore) {
                return;
            }
            reason = null;
        }
        listener.run();
    }
}
