package io.flotilla.statemachine;

import io.flotilla.statemachine.managed.LookupHold;

/** Tells a long operation of a state machine that it should end, usually because the replica stops. Thread safe. */
@FunctionalInterface
public interface StopSignal {
    /**
     * The signal of the lookup that this thread runs, in any kind of state machine. It is raised once nobody waits for
     * the answer: the read's deadline has passed, or the replica stops. Other threads may poll it while the lookup
     * runs. Once it has reported true, the engine discards what the lookup returns or throws, so a partial result
     * reaches no caller.
     *
     * @return outside a lookup, a signal that is never raised
     */
    static StopSignal ofLookup() {
        LookupHold hold = LookupHold.innermost();
        return hold == null ? LookupHold.NEVER : hold.stop();
    }

    /** True once the operation should end; it stays true. The operation then throws {@link StoppedException}. */
    boolean isStopped();

    /** Throws {@link StoppedException} if the operation should end. */
    default void throwIfStopped() throws StoppedException {
        if (isStopped()) {
            throw new StoppedException();
        }
    }
}
