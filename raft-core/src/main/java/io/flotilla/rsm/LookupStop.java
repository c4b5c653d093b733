package io.flotilla.rsm;

import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;

/** The signal of one lookup. It remembers whether the state machine has seen it raised. Thread safe. */
final class LookupStop implements StopSignal {
    private final StopSignal source;
    private volatile boolean seen;

    LookupStop(StopSignal source) {
        this.source = source;
    }

    @Override
    public boolean isStopped() {
        if (!seen && source.isStopped()) {
            seen = true;
        }
        return seen;
    }

    void throwIfSeen() throws StoppedException {
        if (seen) {
            throw new StoppedException();
        }
    }
}
