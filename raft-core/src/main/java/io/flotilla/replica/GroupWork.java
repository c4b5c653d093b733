package io.flotilla.replica;

import io.flotilla.FlotillaException;

/** User code for one replica, which may hang: what apply threads run. */
public interface GroupWork extends Runnable {
    /** Whose code it is. */
    ReplicaHandle handle();

    /** Rises while a long piece gets on; one that takes long without this hangs. Any thread. */
    default long progress() {
        return 0;
    }

    /** Another thread has taken the place of the one that runs it. */
    default void releaseThread() {}

    /** It will not run, or is not waited for any longer: its callers are told. May be called while another thread is in {@link #run}. */
    void abandon(FlotillaException cause);
}
