package io.flotilla.rocksdb;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.rocksdb.LogFile;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WalFileType;

/**
 * Makes checkpoints by RocksDB's procedure for backups: it links the table files, and copies the manifest and the WAL.
 * The Java API's own checkpoint always flushes. That can start a compaction, whose inputs the checkpoint would then
 * keep on disk for the whole transfer. The OPTIONS file is left out: it has no checksum, and opening does not read it.
 */
final class Checkpoints {
    /** A copy leaves this much to the other groups, whose writes would fail on a full disk. */
    private static final long KEPT_BYTES = 8 << 20;

    private Checkpoints() {}

    /** No write may run, and the WAL must be flushed. Background flushes and compactions may continue. */
    static void create(RocksDB db, Path directory, Path target) throws IOException, RocksDBException {
        Files.createDirectory(target);
        db.disableFileDeletions();
        try {
            RocksDB.LiveFiles live = db.getLiveFiles(false);
            for (String file : live.files) {
                String name = nameOf(file);
                if (name.startsWith("MANIFEST")) {
                    copy(directory.resolve(name), target.resolve(name), live.manifestFileSize);
                    Files.writeString(target.resolve("CURRENT"), name + "\n"); // the live one may name a newer manifest
                } else if (!name.equals("CURRENT") && !name.startsWith("OPTIONS")) {
                    Files.createLink(target.resolve(name), directory.resolve(name));
                }
            }
            // A WAL that was flushed after the listing above is still here, because deletions are disabled.
            for (LogFile wal : db.getSortedWalFiles()) {
                if (wal.type() == WalFileType.kAliveLogFile) {
                    String name = nameOf(wal.pathName());
                    copy(directory.resolve(name), target.resolve(name), wal.sizeFileBytes());
                }
            }
        } finally {
            db.enableFileDeletions();
        }
    }

    private static String nameOf(String path) {
        return path.substring(path.lastIndexOf('/') + 1);
    }

    private static void copy(Path source, Path target, long length) throws IOException {
        long freeBytes = source.toFile().getUsableSpace();
        if (source.toFile().getTotalSpace() > 0 && freeBytes < length + Math.min(length, KEPT_BYTES)) {
            throw new IOException("not enough disk space: a checkpoint copies " + length + " bytes of " + source
                    + ", and " + freeBytes + " are free; free space");
        }
        try (FileChannel in = FileChannel.open(source);
                FileChannel out = FileChannel.open(target, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            for (long position = 0; position < length; ) {
                long count = in.transferTo(position, length - position, out);
                if (count == 0) {
                    throw Failures.damage(
                            source.resolveSibling(""), source.getFileName() + " has fewer than " + length + " bytes");
                }
                position += count;
            }
        }
    }
}
