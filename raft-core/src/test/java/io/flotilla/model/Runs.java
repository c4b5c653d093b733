package io.flotilla.model;

import io.flotilla.model.internal.RunCommands;
import io.flotilla.model.internal.SessionEntry;

/** Runs for tests. */
public final class Runs {
    private Runs() {}

    /** Returns the commands from number 5 on of session 3, whose token is 4. */
    public static RunCommands of(byte[] first, byte[]... others) {
        byte[] entry = SessionEntry.encode(SessionEntry.COMMAND, 3, 4, first);
        SessionEntry.putSequence(entry, 0, 5, 2);
        RunCommands run = RunCommands.startingWith(entry, 0);
        for (byte[] command : others) {
            run.add(command);
        }
        return run;
    }
}
