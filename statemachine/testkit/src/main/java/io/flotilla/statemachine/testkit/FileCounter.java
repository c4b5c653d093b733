package io.flotilla.statemachine.testkit;

import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.directory.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A directory state machine in plain Java, for tests of the library. It counts its commands, and answers every query
 * with the count. Like a log-structured database, it writes immutable segments and a manifest that names them, and it
 * changes its directory when it opens it. A segment that is missing or has other bytes fails the start.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public class FileCounter implements DirectoryStateMachine {
    private static final String MANIFEST = "MANIFEST";
    private static final int KEPT_SEGMENTS = 3;

    /** The state, and the number of the last segment. */
    private record Manifest(long count, long index, long segment) {}

    private final int segmentBytes;
    private @Nullable Path directory;
    private Manifest synced = new Manifest(0, 0, 0);
    private volatile long count;
    private long index;

    /** @param segmentBytes the size of each of the up to three segments */
    public FileCounter(int segmentBytes) {
        this.segmentBytes = segmentBytes;
    }

    private Path directory() {
        return Objects.requireNonNull(directory);
    }

    private static Path segment(Path in, long number) {
        return in.resolve("segments").resolve(Long.toString(number));
    }

    private long firstSegment() {
        return Math.max(1, synced.segment - KEPT_SEGMENTS + 1);
    }

    private byte[] contentOf(long segment) {
        byte[] content = new byte[segmentBytes];
        Arrays.fill(content, (byte) segment);
        return content;
    }

    @Override
    public long open(Path path, StopSignal stop) throws IOException {
        directory = path;
        Files.createDirectories(path.resolve("segments"));
        if (Files.exists(path.resolve(MANIFEST))) {
            ByteBuffer stored = ByteBuffer.wrap(Files.readAllBytes(path.resolve(MANIFEST)));
            synced = new Manifest(stored.getLong(), stored.getLong(), stored.getLong());
        }
        for (long number = firstSegment(); number <= synced.segment; number++) {
            if (!Arrays.equals(Files.readAllBytes(segment(path, number)), contentOf(number))) {
                throw new IOException(segment(path, number) + " is damaged");
            }
        }
        count = synced.count;
        index = synced.index;
        writeSegment();
        return index;
    }

    @Override
    public void update(CommandBatch batch) {
        long next = count;
        while (batch.next()) {
            batch.result(++next);
        }
        count = next;
        index = batch.lastIndex();
    }

    /** Applies an entry that is no command, such as a timer. */
    protected final void skipTo(long entryIndex) {
        index = entryIndex;
    }

    @Override
    public Object lookup(Object query) {
        return count;
    }

    @Override
    public void sync() throws Exception {
        if (index != synced.index) {
            writeSegment();
        }
    }

    private void writeSegment() throws IOException {
        Manifest next = new Manifest(count, index, synced.segment + 1);
        Files.deleteIfExists(segment(directory(), next.segment));
        writeDurably(segment(directory(), next.segment), contentOf(next.segment));
        DurableFiles.sync(directory().resolve("segments"));
        DurableFiles.sync(directory());
        Path manifest = directory().resolve(MANIFEST + ".new");
        Files.deleteIfExists(manifest);
        writeDurably(
                manifest,
                ByteBuffer.allocate(3 * Long.BYTES)
                        .putLong(next.count)
                        .putLong(next.index)
                        .putLong(next.segment)
                        .array());
        Files.move(manifest, directory().resolve(MANIFEST), StandardCopyOption.ATOMIC_MOVE);
        DurableFiles.sync(directory());
        synced = next;
        Files.deleteIfExists(segment(directory(), next.segment - KEPT_SEGMENTS));
    }

    private static void writeDurably(Path file, byte[] content) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            for (ByteBuffer bytes = ByteBuffer.wrap(content); bytes.hasRemaining(); ) {
                channel.write(bytes);
            }
            channel.force(true);
        }
    }

    @Override
    public void checkpoint(Path target) throws IOException {
        Files.createDirectories(target.resolve("segments"));
        Files.createLink(target.resolve(MANIFEST), directory().resolve(MANIFEST));
        for (long number = firstSegment(); number <= synced.segment; number++) {
            Files.createLink(segment(target, number), segment(directory(), number));
        }
    }
}
