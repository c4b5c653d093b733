package io.flotilla.statemachine.directory;

import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;

/** A directory state machine that can also install the snapshot of a {@link SharedStore}, a stream of rows. */
public interface RowLoader {
    /** The first bytes of such a stream, in ASCII. They are as many as those of a {@link DirectoryArchive}. */
    String MAGIC = "FLOTROW1";

    /** Turns the stream into a verified and durable state in an empty directory. Blocks; needs no open state. */
    void load(InputStream rows, Path directory, StopSignal stop) throws IOException, StoppedException;
}
