package io.flotilla.fleet.names;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.snapshot.FileSnapshotStorage;
import io.flotilla.snapshot.SnapshotReader;
import io.flotilla.spi.SnapshotStorage.StoredFile;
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
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A list of words, to which each command adds one. Results and answers show the group and its whole list. */
public final class Tenant implements StateMachine {
    public static final StateMachineFactory FACTORY =
            StateMachineFactory.inMemory((group, replica) -> new Tenant(group));

    /** A group at one moment. */
    public record State(long groupId, List<String> words) {
        public static State of(byte @Nullable [] answer) {
            List<String> lines = split(Objects.requireNonNull(answer));
            return new State(Long.parseLong(lines.get(0)), lines.subList(1, lines.size()));
        }

        public static State ofExport(Path file) {
            try (StoredFile stored = FileSnapshotStorage.openFile(file)) {
                SnapshotReader reader = new SnapshotReader(stored);
                return new State(reader.header().groupId(), split(reader.state().readAllBytes()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private final long groupId;
    private final List<String> words = new ArrayList<>();

    Tenant(long groupId) {
        this.groupId = groupId;
    }

    public static byte[] word(String word) {
        return word.getBytes(UTF_8);
    }

    private static List<String> split(byte[] text) {
        return new String(text, UTF_8).lines().toList();
    }

    @Override
    public Result update(Command command) {
        words.add(new String(command.copyBytes(), UTF_8));
        return new Result(words.size(), command.length() > 100 ? null : lookup(""));
    }

    @Override
    public byte[] lookup(Object query) {
        return word(groupId + "\n" + String.join("\n", words));
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
        out.write(word(String.join("\n", words)));
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
        words.clear();
        words.addAll(split(in.readAllBytes()));
    }
}
