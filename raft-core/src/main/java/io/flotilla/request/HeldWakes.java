package io.flotilla.request;

import java.util.ArrayList;
import java.util.List;

/**
 * Lets a thread that answers a batch of remote callers wake their senders once. If it woke them for each answer, they
 * would preempt it and send many small frames, and each frame brings a small batch of new requests. Only the wake-up is
 * held, and never the answer: a sender that runs for another reason sends it.
 */
public final class HeldWakes {
    private static final ThreadLocal<HeldWakes> OF_THREAD = ThreadLocal.withInitial(HeldWakes::new);

    private final List<Runnable> held = new ArrayList<>();
    private boolean holding;
    private boolean mayTakeLong;

    private HeldWakes() {}

    /** Holds this thread's wake-ups until {@link #release}, which must follow in a {@code finally} block. */
    public static void hold() {
        hold(false);
    }

    /** @param mayTakeLong whether user code can run between the next answer and the release */
    public static void hold(boolean mayTakeLong) {
        HeldWakes own = OF_THREAD.get();
        own.holding = true;
        own.mayTakeLong = mayTakeLong;
    }

    /**
     * Runs {@code wake} now, or at the release. Both tasks must be idempotent, and must not block.
     *
     * @param wakeSoon runs now if the release may take long, and must start a timer for the wake-up
     */
    public static void run(Runnable wake, Runnable wakeSoon) {
        HeldWakes own = OF_THREAD.get();
        if (!own.holding) {
            wake.run();
            return;
        }
        if (own.mayTakeLong) {
            wakeSoon.run();
        }
        if (own.held.isEmpty() || !wake.equals(own.held.get(own.held.size() - 1))) {
            own.held.add(wake);
        }
    }

    /** Runs the held wake-ups, if there are any, and holds no more. */
    public static void release() {
        HeldWakes own = OF_THREAD.get();
        if (own.holding) {
            own.holding = false;
            try {
                own.held.forEach(Runnable::run);
            } finally {
                own.held.clear();
            }
        }
    }
}
