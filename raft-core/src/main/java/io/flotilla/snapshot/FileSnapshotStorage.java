package io.flotilla.snapshot;

import io.flotilla.FlotillaException;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.SnapshotStorage.NewFile;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.directory.DurableFiles;
import io.flotilla.statemachine.directory.ReplacementFile;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores snapshots in a directory, which is created on first use. A file is written under a temporary name, synced and
 * renamed, and then the directory is synced. A file with its final name is therefore complete. Thread safe.
 */
public final class FileSnapshotStorage implements SnapshotStorage {
    private static final String UNFINISHED = ".part";

    private final Path directory;
    /** Holds the imported states of on-disk state machines until their first start; null if there is none. */
    private final @Nullable FileSnapshotStorage imports;

    /** Opens the storage, and deletes the unfinished snapshots of an earlier process. Blocks. */
    public FileSnapshotStorage(Path directory) throws IOException {
        this(directory, null);
    }

    private FileSnapshotStorage(Path directory, @Nullable FileSnapshotStorage imports) throws IOException {
        this.imports = imports;
        this.directory = directory;
        for (String name : list()) {
            if (name.endsWith(UNFINISHED)
                    && SnapshotNames.hasOwnForm(name.substring(0, name.length() - UNFINISHED.length()))) {
                Files.delete(directory.resolve(name));
            }
        }
    }

    public Path directory() {
        return directory;
    }

    /** Where an import of this kind is written. An in-memory state keeps its snapshot, so that is not staged. */
    public FileSnapshotStorage forImport(int kindCode) {
        return imports != null && kindCode == StateMachineKind.ON_DISK.code() ? imports : this;
    }

    private Path find(String name) {
        Path own = directory.resolve(name);
        return imports != null && !Files.exists(own) && Files.exists(imports.find(name)) ? imports.find(name) : own;
    }

    @Override
    public List<String> names() throws IOException {
        return Stream.concat(list().stream(), imports == null ? Stream.empty() : imports.list().stream())
                .filter(name -> !name.endsWith(UNFINISHED))
                .distinct()
                .sorted()
                .toList();
    }

    /**
     * Starts writing a standalone file, whose directory must exist. On commit, it atomically replaces any existing
     * file. Several writers may overlap. It deletes what killed writers have left in the directory.
     */
    public static NewFile newFile(Path file) throws IOException {
        return new Writing(ReplacementFile.of(file));
    }

    /** Opens a file outside any storage. @throws FileNotFoundException if there is none */
    public static StoredFile openFile(Path file) throws IOException {
        try {
            return new Reading(new RandomAccessFile(file.toFile(), "r"));
        } catch (FileNotFoundException e) {
            // RandomAccessFile reports every failure this way, including a lack of permissions or descriptors.
            if (!Files.notExists(file)) {
                throw new IOException("cannot open snapshot " + e.getMessage(), e);
            }
            FileNotFoundException missing = new FileNotFoundException("no snapshot " + file);
            missing.initCause(e);
            throw missing;
        }
    }

    private List<String> list() throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(Files::isRegularFile) // skips lost+found, if this is a mount point
                    .map(file -> String.valueOf(file.getFileName()))
                    .sorted()
                    .toList();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    @Override
    public NewFile create(String name) throws IOException {
        DurableFiles.createIfMissing(directory);
        return new Writing(ReplacementFile.ofOnlyWriter(directory.resolve(name), UNFINISHED));
    }

    @Override
    public StoredFile open(String name) throws IOException {
        return openFile(find(name));
    }

    @Override
    public void delete(String name) throws IOException {
        Files.deleteIfExists(directory.resolve(name));
        if (imports != null) {
            imports.delete(name);
        }
    }

    private static final class Writing extends NewFile {
        /**
         * The number of bytes written between syncs. Syncing a large file at once would delay the log's syncs, and with
         * them every group on the host.
         */
        private static final int FLUSH_BYTES = 1 << 20;

        /** The JDK copies each write into a direct buffer of its size, which the thread then keeps. */
        private static final int WRITE_BYTES = 128 << 10;

        private final ReplacementFile file;
        private final FileChannel channel;
        private long unflushed;

        Writing(ReplacementFile file) {
            this.file = file;
            this.channel = file.channel();
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            for (int done = 0; done < length; ) {
                done += channel.write(ByteBuffer.wrap(bytes, offset + done, Math.min(WRITE_BYTES, length - done)));
            }
            unflushed += length;
            if (unflushed >= FLUSH_BYTES) {
                unflushed = 0;
                channel.force(false);
            }
        }

        @Override
        public void commit() throws IOException {
            file.commit();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    /** Avoids FileChannel, which one interrupted reader would close for all later reads. */
    private static final class Reading implements StoredFile {
        private final RandomAccessFile file;
        private final long length;

        Reading(RandomAccessFile file) throws IOException {
            this.file = file;
            this.length = file.length();
        }

        @Override
        public long length() {
            return length;
        }

        @Override
        public synchronized int read(long position, byte[] target, int offset, int count) throws IOException {
            file.seek(position);
            return file.read(target, offset, count);
        }

        @Override
        public synchronized void close() throws IOException {
            file.close();
        }
    }

    /** The configured storage, or else files in the host's directory. */
    public static SnapshotStorage of(NodeHostConfig config) {
        SnapshotStorage configured = config.snapshotStorage();
        if (configured != null) {
            return configured;
        }
        Path directory = config.directory().resolve("snapshots");
        try {
            Path state = config.stateDirectory();
            Path imports = state == null ? null : state.resolve("imports");
            return new FileSnapshotStorage(
                    directory, imports != null && Files.isDirectory(imports) ? new FileSnapshotStorage(imports) : null);
        } catch (IOException e) {
            throw new FlotillaException.BadDirectory("the snapshots in " + directory + " cannot be used: " + e, e);
        }
    }
}
