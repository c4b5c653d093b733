package io.flotilla.sim.fleet.episode;

import io.flotilla.StateHash;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.testkit.FileCounter;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** A counter with one immutable table file, which its lookups, hashes and checkpoints check. */
class CheckedCounter extends FileCounter {
    static final String TABLE = "table";
    /** The query that reads the table. Any other query reads only the count. */
    static final String SCAN = "scan";

    private final int tableBytes;
    private Path table = Path.of("");

    CheckedCounter(int tableBytes) {
        super(0);
        this.tableBytes = tableBytes;
    }

    @Override
    public long open(Path directory, StopSignal stop) throws IOException {
        table = directory.resolve(TABLE);
        return super.open(directory, stop);
    }

    /** A new member starts without the table, so that only its snapshot takes space. */
    @Override
    public void update(CommandBatch batch) {
        try {
            if (!Files.exists(table)) {
                write(table, new byte[tableBytes]);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        super.update(batch);
    }

    /** Writes the start of a file durably. A sound table holds only zeros. */
    static void write(Path file, byte[] bytes) throws IOException {
        try (FileChannel out = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            out.write(ByteBuffer.wrap(bytes));
            out.force(true);
        }
    }

    static boolean isDamaged(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            return in.read() > 0;
        } catch (NoSuchFileException e) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void check(Path file) {
        if (isDamaged(file)) {
            throw new DamagedStateException("bad checksum in " + TABLE);
        }
    }

    @Override
    public Object lookup(Object query) {
        Long count = (Long) super.lookup(query);
        if (query.equals(SCAN)) {
            check(table);
        }
        StateHash hash = stop -> {
            check(table);
            return ByteBuffer.allocate(Long.BYTES).putLong(count).array();
        };
        return StateHash.QUERY.equals(query) ? hash : count;
    }

    @Override
    public void verify(StopSignal stop) {
        check(table);
    }

    @Override
    public void checkpoint(Path target) throws IOException {
        super.checkpoint(target);
        if (Files.exists(table)) {
            Files.createLink(target.resolve(TABLE), table);
        }
    }

    @Override
    public void finishCheckpoint(Path target, StopSignal stop) {
        check(target.resolve(TABLE));
    }
}
