package io.flotilla.snapshot;

import io.flotilla.statemachine.directory.DurableFiles;
import io.flotilla.statemachine.directory.GenerationWriter;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Unpacks a peer's snapshot into a new generation of a replica's directory, which has the snapshot's name. Beside the
 * state, it stores the snapshot's header, followed by its big-endian CRC32C. Used by one thread at a time.
 */
public final class ReceivedDirectory implements IncomingSnapshot.Target {
    private final ReplicaDirectory directory;
    private final String name;
    private final GenerationWriter writer;
    private final SnapshotParser parser;
    private boolean created;

    ReceivedDirectory(ReplicaDirectory directory, String name, boolean acceptsRows, Runnable onSynced) {
        this.directory = directory;
        this.name = name;
        this.writer = new GenerationWriter(directory, name, acceptsRows, onSynced);
        this.parser = new SnapshotParser(writer);
    }

    @Override
    public void write(byte[] chunk) throws IOException {
        if (!created) {
            created = true;
            directory.createGeneration(name);
        }
        parser.add(chunk);
    }

    @Override
    public SnapshotHeader finish(long checksum) throws IOException {
        SnapshotHeader header = parser.finish(checksum);
        writer.finish();
        byte[] encoded = header.encode();
        ByteBuffer bytes = ByteBuffer.allocate(encoded.length + Integer.BYTES)
                .put(encoded)
                .putInt(checksumOf(encoded))
                .flip();
        try (FileChannel file = FileChannel.open(
                headerFile(directory, name), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            while (bytes.hasRemaining()) {
                file.write(bytes);
            }
            file.force(true);
        }
        DurableFiles.sync(directory.generation(name));
        return header;
    }

    @Override
    public void close() throws IOException {
        writer.close();
    }

    /** Reads the header of the snapshot from which a generation was unpacked. Blocks. */
    public static SnapshotHeader readHeader(ReplicaDirectory directory, String name) throws IOException {
        Path file = headerFile(directory, name);
        long length = Files.size(file) - Integer.BYTES;
        if (length >= 0 && length <= SnapshotWriter.MAX_BLOCK_BYTES) {
            byte[] stored = Files.readAllBytes(file);
            byte[] encoded = Arrays.copyOf(stored, (int) length);
            if (ByteBuffer.wrap(stored).getInt(encoded.length) == checksumOf(encoded)) {
                return SnapshotHeader.decode(encoded);
            }
        }
        throw new CorruptSnapshotException(file + " is damaged");
    }

    private static Path headerFile(ReplicaDirectory directory, String name) {
        return directory.generation(name).resolve("header");
    }

    private static int checksumOf(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
