package io.flotilla.logdb.internal;

import io.flotilla.buffer.ByteView;
import io.flotilla.statemachine.directory.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.DbiFlags;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.LmdbException;
import org.lmdbjava.PutFlags;
import org.lmdbjava.Txn;

/** Shrinks an LMDB environment, which never returns space to the file system by itself. */
public final class LmdbCompaction {
    private static final String FILE = "data.mdb";
    private static final String COPY = "compacted.mdb";
    private static final int FILE_MODE = 0600;
    private static final long TRANSACTION_BYTES = 16 << 20;

    private LmdbCompaction() {}

    /**
     * Copies all entries into full pages of a new file, which then replaces {@code data.mdb} atomically. Needs free
     * space for the copy. After a crash or an exception, the environment is intact. Blocks.
     *
     * @param directory of an environment that no process has open; the caller must hold a lock that ensures this
     * @param databases the names of all its databases; empty if it uses only the unnamed one
     */
    public static void rewrite(Path directory, List<String> databases) throws IOException {
        LmdbLibrary.load();
        Path file = directory.resolve(FILE);
        Path copy = directory.resolve(COPY);
        long mapBytes = 2 * Files.size(file) + 4 * TRANSACTION_BYTES;
        Files.deleteIfExists(copy);
        try {
            try (Env<DirectBuffer> source = open(file, mapBytes, databases.size(), EnvFlags.MDB_RDONLY_ENV);
                    Env<DirectBuffer> target = open(copy, mapBytes, databases.size(), EnvFlags.MDB_NOSYNC)) {
                if (databases.isEmpty()) {
                    copy(source, target, null);
                }
                for (String name : databases) {
                    copy(source, target, name);
                }
                target.sync(true);
            }
            Files.setOwner(copy, Files.getOwner(file)); // an administrator may run this for the service's user
            DurableFiles.replace(copy, file);
        } catch (LmdbException e) {
            throw new IOException(file + " cannot be compacted: " + e.getMessage() + "; check the free disk space", e);
        } finally {
            Files.deleteIfExists(copy);
        }
    }

    private static Env<DirectBuffer> open(Path file, long mapBytes, int databases, EnvFlags mode) {
        return Env.builder(ByteViewProxy.INSTANCE)
                .mapSize(mapBytes)
                .maxDbs(databases)
                .filePermissions(FILE_MODE)
                .flags(EnvFlags.MDB_NOSUBDIR, EnvFlags.MDB_NOLOCK, mode)
                .open(file);
    }

    private static void copy(Env<DirectBuffer> source, Env<DirectBuffer> target, @Nullable String name) {
        Dbi<DirectBuffer> from =
                source.dbiBuilder().name(name).defaultComparator().open();
        Dbi<DirectBuffer> to = target.dbiBuilder()
                .name(name)
                .defaultComparator()
                .flags(DbiFlags.MDB_CREATE)
                .open();
        try (Txn<DirectBuffer> read = source.txnRead();
                Cursor<DirectBuffer> cursor = from.openCursor(read)) {
            for (boolean more = cursor.first(); more; ) {
                try (Txn<DirectBuffer> write = target.txnWrite()) {
                    for (long bytes = 0; more && bytes < TRANSACTION_BYTES; more = cursor.next()) {
                        DirectBuffer value = cursor.val();
                        ((ByteView) to.reserve(write, cursor.key(), value.capacity(), PutFlags.MDB_APPEND))
                                .putBytes(0, value, 0, value.capacity());
                        bytes += (long) cursor.key().capacity() + value.capacity();
                    }
                    write.commit();
                }
            }
        }
    }
}
