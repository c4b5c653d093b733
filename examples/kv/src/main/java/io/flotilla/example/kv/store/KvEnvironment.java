package io.flotilla.example.kv.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.internal.ByteViewProxy;
import io.flotilla.logdb.internal.DiskRoom;
import io.flotilla.logdb.internal.NewEnvironment;
import io.flotilla.logdb.internal.ReaderSlots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Dbi;
import org.lmdbjava.DbiFlags;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.LmdbException;
import org.lmdbjava.LmdbNativeException;
import org.lmdbjava.Stat;
import org.lmdbjava.Txn;

/**
 * The LMDB environment and its three databases: {@code data} ({@link DataKey} to {@link StoredValue}), {@code groups}
 * (group id to {@link GroupRecord}) and {@code meta} (format and identity). Commits are synchronous, in LMDB's safest
 * mode. Read transactions are not bound to threads, so one thread can prepare a snapshot and another can write it.
 */
final class KvEnvironment implements AutoCloseable {
    private static final int FORMAT_VERSION = 2;
    private static final String FILE = "data.mdb";
    private static final int FILE_MODE = 0600;
    private static final String IDENTITY = "identity";
    private static final String FORMAT = "format";

    /**
     * The preferred size of the memory map, which reserves only address space. It is larger than the disk, so that the
     * map never has to grow.
     */
    private static final long LARGEST_MAP_BYTES = 1L << 40;

    private static final long SMALLEST_MAP_BYTES = 1L << 30;

    /** Limit on concurrent lookups and snapshots, far above a node's thread count. */
    static final int MAX_READERS = 1024;

    static final List<String> DATABASES = List.of("data", "groups", "meta");

    private final Path directory;
    private final DiskRoom room;
    private final Env<DirectBuffer> env;
    final Dbi<DirectBuffer> data;
    final Dbi<DirectBuffer> groups;
    private final Dbi<DirectBuffer> meta;

    private KvEnvironment(Path directory, Env<DirectBuffer> env) {
        this.directory = directory;
        this.room = new DiskRoom(directory);
        this.env = env;
        data = env.dbiBuilder()
                .name("data")
                .defaultComparator()
                .flags(DbiFlags.MDB_CREATE)
                .open();
        groups = env.dbiBuilder()
                .name("groups")
                .defaultComparator()
                .flags(DbiFlags.MDB_CREATE)
                .open();
        meta = env.dbiBuilder()
                .name("meta")
                .defaultComparator()
                .flags(DbiFlags.MDB_CREATE)
                .open();
    }

    /**
     * Opens or creates the environment in an existing directory.
     *
     * @param identity recorded at creation, and compared at every later open
     */
    static KvEnvironment open(Path directory, String identity) throws KvStoreException {
        createIfAbsent(directory);
        Env<DirectBuffer> env = openWithLargestMap(directory);
        try {
            env.sync(true); // a killed process may have left unsynced writes in the page cache
            extendIfTruncated(env, directory.resolve(FILE));
            KvEnvironment opened = new KvEnvironment(directory, env);
            opened.checkOrRecord(FORMAT, Integer.toString(FORMAT_VERSION), directory);
            opened.checkOrRecord(IDENTITY, identity, directory);
            return opened;
        } catch (LmdbException e) {
            env.close();
            throw unusable(directory, e);
        } catch (KvStoreException e) {
            env.close();
            throw e;
        }
    }

    Txn<DirectBuffer> beginRead() {
        return env.txnRead();
    }

    KvStore.Usage usage() {
        try (Txn<DirectBuffer> txn = beginRead()) {
            Stat stat = data.stat(txn);
            return new KvStore.Usage(
                    (env.info().lastPageNumber + 1) * stat.pageSize,
                    (stat.branchPages + stat.leafPages + stat.overflowPages) * stat.pageSize);
        }
    }

    Txn<DirectBuffer> beginWrite() {
        env.readerCheck(); // a killed reader's slot would keep old pages from being reused
        return env.txnWrite();
    }

    /**
     * Whether the failure means that the disk or the map is full. The environment is unchanged then: partly written
     * pages belong to an aborted transaction, and a retry rewrites them. After a fatal failure, LMDB refuses the next
     * transaction with a different code.
     */
    boolean isFull(LmdbException failure) {
        if (failure instanceof Env.MapFullException) {
            return true;
        }
        return failure instanceof LmdbNativeException e && room.isMissing(e.resultCode());
    }

    /** Reads the value of an encoded {@link DataKey}. */
    KvValue get(Txn<DirectBuffer> txn, DirectBuffer key) throws KvStoreException {
        DirectBuffer found = data.get(txn, key);
        return found == null ? KvValue.ABSENT : StoredValue.decode(key, found);
    }

    /** Stores a value, or deletes the key if the value is absent. */
    void put(Txn<DirectBuffer> txn, DirectBuffer key, KvValue value) {
        if (value.value() == null) {
            data.delete(txn, key);
            return;
        }
        StoredValue.encode(key, value, (ByteView) data.reserve(txn, key, StoredValue.length(value)));
    }

    @Override
    public void close() {
        env.close();
        ReaderSlots.release(directory);
    }

    /** Allocates an off-heap buffer, which LMDB requires for keys. */
    static ByteView allocateDirect(int length) {
        return new ByteView(ByteBuffer.allocateDirect(length));
    }

    private void checkOrRecord(String name, String expected, Path directory) throws KvStoreException {
        DirectBuffer key = text(name);
        try (Txn<DirectBuffer> txn = env.txnWrite()) {
            String found = text(meta.get(txn, key));
            if (found == null) {
                meta.put(txn, key, text(expected));
                txn.commit();
            } else if (!found.equals(expected)) {
                throw new KvStoreException("the key-value store in " + directory + " was created with " + name + " \""
                        + found + "\"; this program was started with \"" + expected + "\"");
            }
        }
    }

    private static void createIfAbsent(Path directory) throws KvStoreException {
        try {
            NewEnvironment.makeIfAbsent(directory, FILE, FILE_MODE);
            ReaderSlots.prepare(directory, MAX_READERS);
        } catch (IOException | LmdbException e) {
            throw new KvStoreException("the key-value store in " + directory + " cannot be created or opened: " + e, e);
        }
    }

    private static Env<DirectBuffer> openWithLargestMap(Path directory) throws KvStoreException {
        LmdbException last = null;
        for (long bytes = LARGEST_MAP_BYTES; bytes >= SMALLEST_MAP_BYTES; bytes /= 4) {
            try {
                return Env.builder(ByteViewProxy.INSTANCE)
                        .mapSize(bytes)
                        .maxDbs(3)
                        .maxReaders(MAX_READERS)
                        .flags(EnvFlags.MDB_NOTLS)
                        .open(directory);
            } catch (LmdbException e) {
                last = e;
            }
        }
        throw unusable(directory, last);
    }

    /**
     * Extends a truncated file to its recorded length with a hole. A page of zeros is detected as corruption, whereas
     * a page beyond the end of the file would crash the process in native code.
     */
    private static void extendIfTruncated(Env<DirectBuffer> env, Path file) throws KvStoreException {
        long used = (env.info().lastPageNumber + 1) * env.stat().pageSize;
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            if (channel.size() < used) {
                channel.write(ByteBuffer.allocate(1), used - 1);
            }
        } catch (IOException e) {
            throw new KvStoreException("the key-value store in " + file + " cannot be opened: " + e, e);
        }
    }

    static KvStoreException unusable(Path directory, @Nullable LmdbException cause) {
        return new KvStoreException(
                "the key-value store in " + directory + " cannot be opened: "
                        + (cause == null ? "unknown cause" : cause.getMessage()),
                cause);
    }

    private static DirectBuffer text(String text) {
        byte[] bytes = text.getBytes(UTF_8);
        ByteView buffer = allocateDirect(bytes.length);
        buffer.putBytes(0, bytes);
        return buffer;
    }

    private static @Nullable String text(@Nullable DirectBuffer stored) {
        if (stored == null) {
            return null;
        }
        byte[] bytes = new byte[stored.capacity()];
        stored.getBytes(0, bytes);
        return new String(bytes, UTF_8);
    }
}
