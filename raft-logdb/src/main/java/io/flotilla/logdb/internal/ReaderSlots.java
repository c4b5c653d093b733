package io.flotilla.logdb.internal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import org.agrona.DirectBuffer;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.LmdbNativeException;

/**
 * Maintains LMDB's reader table, {@code lock.mdb}, which has one slot per reader in any process. An occupied slot
 * prevents reuse of the pages that its reader can see.
 */
public final class ReaderSlots {
    public static final String FILE = "lock.mdb";

    private static final int HEAD_BYTES = 128;
    private static final int SLOT_BYTES = 64;

    /** LMDB's error codes when another process holds the lock for this PID. */
    private static final Set<Integer> ID_TAKEN = Set.of(11, 13); // EAGAIN, EACCES

    private ReaderSlots() {}

    /**
     * Clears the slots of dead processes and allocates the table's disk space. LMDB would map a sparse file, which
     * crashes the process on a full disk. On btrfs, where overwrites need space too, the table becomes a link into
     * shared memory. Call this before each open, when the data file exists and this process does not have it open.
     *
     * @param count the environment's maximum number of readers; ignored while another process has it open
     * @throws IOException if the disk is full, or a reader in another container has this process's PID
     * @throws org.lmdbjava.LmdbException if the environment cannot be opened
     */
    public static void prepare(Path directory, int count) throws IOException {
        LmdbLibrary.load();
        int bytes = HEAD_BYTES + count * SLOT_BYTES;
        Path slots = directory.resolve(FILE);
        boolean inUse = Files.isRegularFile(slots, LinkOption.NOFOLLOW_LINKS) && !zeroFill(slots, bytes);
        if (!inUse && StoreDisk.isCopyOnWrite(directory)) {
            slots = placeInSharedMemory(directory);
        } else if (SlotsInMemory.isLink(slots, SlotsInMemory.MEMORY)) {
            // The directory was copied from btrfs or ZFS. The link dangles, or points to the original's table.
            Files.delete(slots);
        }
        if (inUse || !zeroFill(slots, bytes)) {
            clearDeadReaders(directory);
        }
    }

    /**
     * Frees the shared memory taken by {@link #prepare}, unless another process has the environment open. Call this
     * after closing the environment. After a kill, some tens of kilobytes stay allocated until the next release or a
     * reboot.
     */
    public static void release(Path directory) {
        try {
            if (SlotsInMemory.isLink(directory.resolve(FILE), SlotsInMemory.MEMORY)) {
                SlotsInMemory.remove(directory, SlotsInMemory.MEMORY);
            }
        } catch (IOException e) {
            // the memory stays allocated, as after a kill
        }
    }

    private static Path placeInSharedMemory(Path directory) throws IOException {
        try {
            return SlotsInMemory.createIfAbsent(directory, SlotsInMemory.MEMORY);
        } catch (IOException e) {
            // This system has no shared memory, so use the disk.
            Path slots = directory.resolve(FILE);
            if (Files.isSymbolicLink(slots)) {
                Files.delete(slots);
            }
            return slots;
        }
    }

    /**
     * Fills the file with zeros. Returns false if another process has it open, and so holds LMDB's lock on the first
     * byte.
     */
    private static boolean zeroFill(Path path, int bytes) throws IOException {
        try (FileChannel file = FileChannel.open(
                        path,
                        Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS),
                        StoreDisk.ownerOnly("rw-------"));
                FileLock alone = file.tryLock(0, 1, false)) {
            if (alone == null) {
                return false;
            }
            file.truncate(bytes); // LMDB would use the extra slots of a longer file
            ByteBuffer zeros = ByteBuffer.allocate(bytes);
            while (zeros.hasRemaining()) {
                file.write(zeros, zeros.position());
            }
            return true;
        }
    }

    /**
     * Clears the slots of killed processes. LMDB's check skips slots with this PID, which an earlier process in a
     * container may have had too. Such slots are cleared by running a read transaction and then closing the
     * environment.
     */
    private static void clearDeadReaders(Path directory) throws IOException {
        try (Env<DirectBuffer> env = Env.builder(ByteViewProxy.INSTANCE)
                .flags(EnvFlags.MDB_RDONLY_ENV, EnvFlags.MDB_NOTLS)
                .open(directory)) {
            env.readerCheck();
            env.txnRead().close();
        } catch (Env.ReadersFullException e) {
            // all slots are in use, so the caller's open fails in the same way
        } catch (LmdbNativeException e) {
            if (ID_TAKEN.contains(e.resultCode())) {
                throw new IOException(
                        directory + " is being read by a process in another container with the same PID as this one, "
                                + ProcessHandle.current().pid()
                                + ": stop that process, or run one of them with a different PID",
                        e);
            }
            throw e;
        }
    }
}
