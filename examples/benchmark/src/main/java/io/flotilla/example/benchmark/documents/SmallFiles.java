package io.flotilla.example.benchmark.documents;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A state of 20,000 files of 1 KiB, which the first command creates. It is not durable: the benchmark crashes no host.
 */
final class SmallFiles implements DirectoryStateMachine {
    static final int FILES = 20_000;

    private static final String INDEX = "index";

    private Path directory = Path.of("");
    private long index;

    @Override
    public long open(Path path, StopSignal stop) throws IOException {
        directory = path;
        index = Files.exists(path.resolve(INDEX)) ? Long.parseLong(Files.readString(path.resolve(INDEX))) : 0;
        return index;
    }

    @Override
    public void update(CommandBatch batch) throws IOException {
        for (int file = 0; index == 0 && file < FILES; file++) {
            Files.write(directory.resolve("file-" + file), new byte[1024]);
        }
        while (batch.next()) {
            index = batch.command().index();
        }
    }

    @Override
    public Object lookup(Object query) {
        return FILES;
    }

    @Override
    public void sync() {}

    @Override
    public void checkpoint(Path target) throws IOException {
        Files.writeString(Files.createDirectory(target).resolve(INDEX), Long.toString(index));
    }

    @Override
    public void finishCheckpoint(Path target, StopSignal stop) throws IOException {
        for (int file = 0; file < FILES; file++) {
            Files.createLink(target.resolve("file-" + file), directory.resolve("file-" + file));
        }
    }
}
