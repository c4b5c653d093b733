package io.flotilla.engine.flow;

import java.util.function.BooleanSupplier;

/** Work that waits for credit. It should hold no data that can stay in a log or a file. */
public interface Waiter {
    /** Sends one message. The first {@link PeerSender#tryAcquire} during this call succeeds. */
    void onCredit();

    /** Whether there is nothing left to send, so that the waiter can be dropped. */
    boolean isObsolete();

    static Waiter of(BooleanSupplier isNeeded, Runnable send) {
        return new Waiter() {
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
