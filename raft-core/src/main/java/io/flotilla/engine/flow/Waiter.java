package io.flotilla.engine.flow;

import java.util.function.BooleanSupplier;

/** Work that waits for credit. It should hold no data that can stay in a log or a file. */
public interface Waiter {
    /** Sends one message. The first {@link PeerSender#tryAcquire} during this call succeeds. */
    void onCredit();

    /** Whether there is nothing left to send, or no time to send it, so that the waiter can be dropped. */
    boolean isObsolete();

    /** Called instead of {@link #onCredit} when an obsolete waiter leaves its queue. */
    void onDropped();

    static Waiter of(BooleanSupplier isNeeded, Runnable send) {
        return of(isNeeded, send, () -> {});
    }

    static Waiter of(BooleanSupplier isNeeded, Runnable send, Runnable drop) {
        return new Waiter() {
            @Override
            public void onDropped() {
                drop.run();
            }

            @Override
            public void onCredit() {
                send.run();
            }

            @Override
            public boolean isObsolete() {
                return !isNeeded.getAsBoolean();
            }
        };
    }
}
