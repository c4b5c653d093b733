package io.flotilla.sim.work;

/** The kinds of call from the engine to a state machine. */
public enum MachineCall {
    OPEN,
    UPDATE,
    LOOKUP,
    SYNC,
    SAVE,
    CLOSE
}
