package io.flotilla.rocksdb;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.SplittableRandom;

/** A file that keeps the space for the open of a shared store, or for a deletion, on a full disk. Thread safe. */
final class Ballast {
    private static final long MAX_BYTES = 256 << 20;
    private static final int PIECE_BYTES = 64 << 10;
    /** A larger sync would delay those of the Raft log. */
    static final long SYNC_BYTES = 4 << 20;

    private final Path file;

    Ballast(Path file) {
        this.file = file;
    }

    /** The bytes that the file lacks on that disk. Blocks. */
    long missingBytes(long reserveBytes) {
        return Math.max(0, Math.min(MAX_BYTES, reserveBytes / 4) - file.toFile().length());
    }

    /** Adds up to {@code maxBytes}, if the whole file leaves RocksDB the room to resume. Blocks. */
    synchronized void grow(Disk disk, long maxBytes) {
        long missingBytes = missingBytes(disk.reserveBytes());
        long leftBytes = Math.min(maxBytes, missingBytes);
        if (leftBytes <= 0 || !new Disk(disk.freeBytes() - missingBytes, disk.reserveBytes()).hasRoomToResume()) {
            return;
        }
        try (FileOutputStream out = new FileOutputStream(file.toFile(), true)) {
            for (; leftBytes > 0; leftBytes -= SYNC_BYTES) {
                writeNoise(out, Math.min(leftBytes, SYNC_BYTES));
                out.getFD().sync();
            }
        } catch (IOException e) {
            // the next call continues
        }
    }

    /** A file system that compresses would give zeros no space. */
    private static void writeNoise(OutputStream out, long bytes) throws IOException {
        SplittableRandom random = new SplittableRandom();
        byte[] piece = new byte[PIECE_BYTES];
        for (long left = bytes; left > 0; left -= piece.length) {
            random.nextBytes(piece);
            out.write(piece, 0, (int) Math.min(left, piece.length));
        }
    }

    /** Returns whether there was a file to delete. Blocks. */
    synchronized boolean release() {
        return file.toFile().delete();
    }
}
