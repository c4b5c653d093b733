package io.flotilla.statemachine.managed;

/** An internal interface of the state machines whose leader replaces commands before it appends them. */
public interface Preparing {
    /** Whether the leader passes its proposals to {@code lookup}, as a {@link Preparation}. It must not change. */
    boolean preparesCommands();

    /** Whether this state machine, of any kind, prepares its commands. */
    static boolean isUsedBy(Object machine) {
        return machine instanceof Preparing preparing && preparing.preparesCommands();
    }
}
