package io.flotilla.statemachine.directory;

import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/** A checkpoint that a state machine has begun. Its holder must call {@link #finish} once, and then {@link #delete}. */
public final class Checkpoint {
    private final DirectoryStateMachine machine;
    private final Path target;

    public Checkpoint(DirectoryStateMachine machine, Path target) {
        this.machine = machine;
        this.target = target;
    }

    /** Lets the state machine complete the checkpoint, and lists it. Blocks; runs user code. */
    public DirectoryArchive finish(StopSignal stop) throws Exception {
        machine.finishCheckpoint(target, stop);
        stop.throwIfStopped();
        if (!Files.isDirectory(target, LinkOption.NOFOLLOW_LINKS)) {
            throw new IOException("the state machine has not created its checkpoint as the directory " + target);
        }
        return new DirectoryArchive(target);
    }

    /** Blocks. Idempotent. */
    public void delete() throws IOException {
        Directories.delete(target);
    }
}
