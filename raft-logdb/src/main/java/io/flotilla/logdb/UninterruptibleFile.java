package io.flotilla.logdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * An open file that survives interrupts, unlike a {@link FileChannel}, which closes when a thread using it is
 * interrupted. The caller's interrupt status is preserved.
 *
 * <p>Positional reads and writes are idempotent, so an interrupted one is repeated on a new channel. An fsync must not
 * be repeated, because the kernel reports a write error only once. It uses an {@link AsynchronousFileChannel}, whose
 * {@code force} and {@code size} run on the calling thread and ignore interrupts.
 *
 * <p>Any thread may call {@link #size}. The other methods are for one thread at a time.
 */
final class UninterruptibleFile implements AutoCloseable {
    private final Path path;
    private final AsynchronousFileChannel control;
    private FileChannel data;

    /** Opens an existing file, which must not be a symbolic link. */
    UninterruptibleFile(Path path) throws IOException {
        this.path = path;
        control = AsynchronousFileChannel.open(path, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
        try {
            data = open(path);
        } catch (IOException e) {
            control.close();
            throw e;
        }
    }

    long size() throws IOException {
        return control.size();
    }

    /** Makes all written data durable (fdatasync). */
    void sync() throws IOException {
        control.force(false);
    }

    /** Like {@link FileChannel#read(ByteBuffer, long)}. */
    int read(ByteBuffer target, long position) throws IOException {
        return transfer(FileChannel::read, target, position);
    }

    /** Like {@link FileChannel#write(ByteBuffer, long)}. */
    int write(ByteBuffer source, long position) throws IOException {
        return transfer(FileChannel::write, source, position);
    }

    @Override
    public void close() throws IOException {
        try (control) {
            data.close();
        }
    }

    private int transfer(Transfer transfer, ByteBuffer buffer, long position) throws IOException {
        int start = buffer.position();
        boolean interrupted = false;
        try {
            while (true) {
                interrupted |= Thread.interrupted();
                try {
                    return transfer.run(data, buffer, position);
                } catch (ClosedByInterruptException e) {
                    buffer.position(start);
                    data = open(path);
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static FileChannel open(Path path) throws IOException {
        return FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
    }

    private interface Transfer {
        int run(FileChannel channel, ByteBuffer buffer, long position) throws IOException;
    }
}
