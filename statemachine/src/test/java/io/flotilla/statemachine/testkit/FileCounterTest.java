package io.flotilla.statemachine.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract passes a correct directory state machine, and finds the usual mistakes. */
class FileCounterTest extends DirectoryStateMachineContract {
    private Supplier<FileCounter> machines = () -> new FileCounter(100);

    @Override
    protected StateMachineFactory factory(Path directory) {
        return StateMachineFactory.inDirectory(directory, (group, replica) -> machines.get());
    }

    @Override
    protected byte[] command(int number) {
        return new byte[] {(byte) number};
    }

    @Override
    protected Object query(int number) {
        return "count";
    }

    @Override
    protected CrashDisk crashDisk(Path scratch) {
        return CrashDisk.inMemory();
    }

    @Test
    void findsAMissingSync() {
        machines = () -> new FileCounter(100) {
            @Override
            public void sync() {}
        };
        assertThatThrownBy(this::syncedCommandsSurviveACrash).hasMessageContaining("the applied index after a crash");
    }

    @Test
    @SuppressWarnings("JUnitMethodInvoked") // it tests the contract itself
    void findsAHardLinkToAFileThatChanges(@TempDir Path directory) {
        machines = () -> new FileCounter(100) {
            private Path file = directory;

            @Override
            public long open(Path path, StopSignal stop) throws IOException {
                file = Files.writeString(path.resolve("in-place"), "0");
                return super.open(path, stop);
            }

            @Override
            public void update(CommandBatch batch) {
                super.update(batch);
                try {
                    Files.writeString(file, Long.toString(batch.lastIndex()));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }

            @Override
            public void checkpoint(Path target) throws IOException {
                super.checkpoint(target);
                Files.createLink(target.resolve("in-place"), file);
            }
        };
        assertThatThrownBy(() -> finishedCheckpointDoesNotChange(directory))
                .hasMessageContaining("copy the files that change");
    }
}
