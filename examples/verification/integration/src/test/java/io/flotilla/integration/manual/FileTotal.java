package io.flotilla.integration.manual;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** The manual's directory state machine. It keeps a total and its index in one sector, which it changes in place. */
final class FileTotal implements DirectoryStateMachine {
    private Path file = Path.of("");
    private volatile long total;
    private long index;

    @Override
    public long open(Path directory, StopSignal stop) throws IOException {
        file = directory.resolve("total");
        if (Files.exists(file) && Files.size(file) > 0) {
            ByteBuffer stored = ByteBuffer.wrap(Files.readAllBytes(file));
            total = stored.getLong();
            index = stored.getLong();
        }
        return index;
    }

    @Override
    public void update(CommandBatch batch) {
        while (batch.next()) {
            long next = total + batch.command().copyBytes()[0];
            total = next;
            batch.result(next);
            index = batch.command().index();
        }
    }

    @Override
    public Object lookup(Object query) {
        return total;
    }

    @Override
    public void sync() throws IOException {
        try (var out = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                var directory = FileChannel.open(file.resolveSibling("."))) {
            out.write(ByteBuffer.allocate(16).putLong(total).putLong(index).flip());
            out.force(true);
            directory.force(true);
        }
    }

    @Override
    public void checkpoint(Path target) throws IOException {
        Files.copy(file, Files.createDirectory(target).resolve("total")); // a link would see later writes
    }
}
