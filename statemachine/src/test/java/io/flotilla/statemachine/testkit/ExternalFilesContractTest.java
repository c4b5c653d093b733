package io.flotilla.statemachine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The contract accepts a state machine whose snapshot consists of an external file and its metadata. */
class ExternalFilesContractTest extends StateMachineContract {
    @Override
    protected StateMachineFactory factory(Path directory) {
        return StateMachineFactory.inMemory((group, replica) -> new Text(directory));
    }

    @Override
    protected byte[] command(int number) {
        return new byte[] {(byte) number};
    }

    @Override
    protected Object query(int number) {
        return "text";
    }

    private static final class Text implements StateMachine {
        private final Path directory;
        private String text = "";
        private byte last;

        Text(Path directory) {
            this.directory = directory;
        }

        @Override
        public Result update(Command command) {
            last = command.copyBytes()[0];
            text += last + ",";
            return Result.of(text.length());
        }

        @Override
        public Object lookup(Object query) {
            return text + last;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            Path file = Files.writeString(directory.resolve("text"), text);
            files.add(7, file, new byte[] {last});
            Files.delete(file);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            assertThat(files).extracting(SnapshotFile::fileId).containsExactly(7L);
            text = Files.readString(files.get(0).file());
            last = files.get(0).metadata()[0];
        }
    }
}
