package io.flotilla.statemachine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.directory.Checkpoint;
import io.flotilla.statemachine.directory.DirectoryArchive;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * JUnit tests that every {@link DirectoryStateMachine} must pass. Return
 * {@code StateMachineFactory.inDirectory(directory, ...)} from {@link #factory}. The inherited tests open checkpoints
 * on other replicas, and crash the state machine on {@link #crashDisk}.
 */
public abstract class DirectoryStateMachineContract extends StateMachineContract {
    /**
     * Finds a hard link to a file that changes in place. A transfer reads the checkpoint long after it was finished.
     */
    @Test
    void finishedCheckpointDoesNotChange(@TempDir Path directory) throws Exception {
        assertThat(factory(directory).directoryRoot())
                .as("the root of the factory")
                .isNotNull();
        Checkpoint checkpoint;
        DirectoryArchive archive;
        byte[] before;
        try (ManagedStateMachine machine = factory(directory).make(1, 1)) {
            machine.open(() -> false);
            apply(machine, 0, COUNT / 2);
            checkpoint = (Checkpoint) Objects.requireNonNull(machine.prepareSnapshot());
            archive = checkpoint.finish(() -> false);
            before = bytesOf(archive);

            apply(machine, COUNT / 2, COUNT);
            machine.sync();
            Checkpoint next = (Checkpoint) Objects.requireNonNull(machine.prepareSnapshot());
            next.finish(() -> false);
            next.delete();
        }
        assertThat(bytesOf(archive))
                .as("a checkpoint after more updates; copy the files that change")
                .isEqualTo(before);
        checkpoint.delete();
    }

    private void apply(ManagedStateMachine machine, int from, int to) throws Exception {
        for (int number = from; number < to; number++) {
            machine.update(new CommandList(number + 1L, List.of(command(number))));
        }
    }

    private static byte[] bytesOf(DirectoryArchive archive) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DirectoryArchive.Reader reader = archive.newReader()) {
            reader.transferTo(bytes);
        }
        return bytes.toByteArray();
    }
}
